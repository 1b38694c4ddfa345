#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# customer-call.sh - what the vendor's code does around the customer's functions. Both bash and ksh93 read it.
#
# Caller: customer-script, which has the exit statuses. $0 is the control script, and $1 start, stop or validate.
# $holdfast_ranges has the lines of the customer's part, as in "1,40 41,52". It shares this shell, so our names begin with holdfast_.
# shellcheck disable=SC2154,SC2317 # the caller sets variables; traps and the customer call functions

typeset +x holdfast_cleaning holdfast_ranges holdfast_folder
# In a function of ksh, $0 is its name.
holdfast_file=$0
# The same text as customer-script has checked.
holdfast_part=$(LC_ALL=C sed -E "$holdfast_cleaning; ${holdfast_ranges##*,}q" "$0")
# S1: an empty text would succeed in everything.
[ -n "$holdfast_part" ] || exit 1
# Where it is installed, or else where it is built.
holdfast_keeper=$holdfast_folder/../holdfast-keeper
[ -e "$holdfast_keeper" ] || holdfast_keeper=$holdfast_folder/../../../bin/holdfast-keeper

# S1: where ksh gives up a function midway, that returns with an error. One that ends with test_return never does otherwise.
# Under bash only a trap of the script on ERR makes it count.
function holdfast_end_check {
	(($? == 0)) || [[ -n ${BASH_VERSION-} && -z ${holdfast_err_trap-} ]] || {
		echo "$holdfast_file: its $holdfast_stage function has ended with an error, and not with test_return"
		exit 125
	}
}

# Set the variable of this name: how many subshells deep the caller is.
function holdfast_depth {
	if [ -n "${BASH_VERSION-}" ]; then holdfast_depth=$BASH_SUBSHELL; else eval 'holdfast_depth=${.sh.subshell}'; fi
}

# From a subshell: end the script with a failure, unless it has ended already.
function holdfast_abort {
	! command -p grep -aqs customer-call /proc/$$/cmdline || kill -s RTMAX $$
	exit 125
}

# All that a stop does. In a "function", ksh would turn set -e off.
holdfast_halt() {
	holdfast_stage=halt holdfast_owes_toolkit=yes
	! typeset -f customer_defined_halt_cmds >/dev/null || customer_defined_halt_cmds
	holdfast_end_check
	holdfast_owes_toolkit=
	holdfast_toolkit stop
}

# The EXIT trap of a halt. The customer's function may exit: that spares no toolkit, and undoes no failure.
function holdfast_halt_end {
	typeset holdfast_ending=$?
	[ -z "${holdfast_owes_toolkit-}" ] || holdfast_toolkit stop
	exit $((holdfast_ending ? holdfast_ending : exit_value))
}

# test_return NUMBER: judge the command before it. A start that fails is undone, and ends; a halt goes on.
# The vendor's numbers end at 53. A later one counts only if the admin has given it a case in the vendor's function.
function test_return {
	typeset holdfast_status=$?
	[ "$holdfast_status" -ne 0 ] || return 0
	echo "${FUNCNAME[1]-$holdfast_stage}: exit status $holdfast_status before test_return ${1-}"
	if [[ ${1-} == +([0-9]) ]] && [ "$1" -gt 53 ] &&
		! command -p grep -aqE "^[[:space:]0-9|(\"']*\<$1\>[[:space:]0-9|\"']*\)" "$holdfast_file"; then
		return 0
	fi
	# S1: in a pipeline, the variable and the exit would reach nobody.
	holdfast_depth
	((holdfast_depth == holdfast_own_depth)) || holdfast_abort
	exit_value=1
	[ "$holdfast_stage" != halt ] || return 0
	# In a shell of its own, for the customer's function may exit. In a list, its set -e would not count.
	set +e
	(
		trap holdfast_halt_end EXIT
		exit_value=0 holdfast_own_depth=1
		if [ "$holdfast_stage" = toolkit ]; then
			holdfast_stage=halt
			holdfast_toolkit stop
		else
			holdfast_halt
		fi
		exit "$exit_value"
	)
	exit $(($? ? 125 : 1))
}

# ---- toolkits ----

# The vendor's code would run the script of a toolkit, which lies beside the file. Print its path.
function holdfast_toolkit_path {
	typeset holdfast_nfs=${holdfast_file%/*}/hanfs.${HA_NFS_SCRIPT_EXTENSION:-sh}
	case ${HA_APP_SERVER-} in
	'' | [Nn][Oo]) [ -x "$holdfast_nfs" ] && echo "$holdfast_nfs" ;;
	*) echo "${holdfast_file%/*}/toolkit.sh" ;;
	esac
}

# holdfast_is_for_sh FILE: as the keeper judges a script
function holdfast_is_for_sh {
	typeset holdfast_head
	holdfast_head=$(command -p head -c 64 "$1" | command -p tr -d '\0' | command -p head -n 1)
	[[ $holdfast_head != @('#!'|$'\177')* || $holdfast_head == '#!'*( )?(/usr)/?(s)bin/sh*( ) ]]
}

function holdfast_plain_value {
	printf '%s\n' "$holdfast_part" | LC_ALL=C sed -nE "s/^\s*(export\s+)?$1=[\"']?([[:alnum:]._-]*).*/\2/p" | tail -n 1
}

# A validation runs nothing of the file, so only plain values choose the toolkit. One that is missing may lie on a file
# system of the package.
function holdfast_toolkit_validate {
	typeset script shell
	HA_APP_SERVER=$(holdfast_plain_value HA_APP_SERVER)
	HA_NFS_SCRIPT_EXTENSION=$(holdfast_plain_value HA_NFS_SCRIPT_EXTENSION)
	script=$(holdfast_toolkit_path)
	[ -e "$script" ] || return 0
	"$holdfast_keeper" --trust "$script" || return
	holdfast_is_for_sh "$script" && return
	shell=$(sed -nE '1s/^#! *([^ ]*).*/\1/p' "$script")
	[[ -x $script && -x ${shell:-$script} ]] && return
	echo "$script: cannot be run; make it executable, and install ${shell:-it} on each node"
	return 1
}

# holdfast_toolkit start|stop
function holdfast_toolkit {
	typeset holdfast_script
	holdfast_script=$(holdfast_toolkit_path) || return 0
	if "$holdfast_keeper" --trust "$holdfast_script"; then
		if holdfast_is_for_sh "$holdfast_script"; then /bin/bash "$holdfast_script" "$1"; else "$holdfast_script" "$1"; fi
	else
		[ "$1" = stop ] || exit 1
		false
	fi
	test_return 50
}

# ---- arrays ----

# holdfast_array_check ARRAY RESOURCES: tell what the first names that is no resource of the package.
# An address or a service is only missed. Without its storage a package would write into a bare mount point, so that fails.
function holdfast_array_check {
	typeset -n holdfast_items=$1 holdfast_resources=$2
	typeset holdfast_index holdfast_item holdfast_resource holdfast_name
	typeset holdfast_cure="write it out in this file, then: cmapplyconf -P with the package's original file"
	for holdfast_index in "${!holdfast_items[@]}"; do
		holdfast_item=${holdfast_items[$holdfast_index]##+([[:space:]])}
		holdfast_item=${holdfast_item%%+([[:space:]])}
		# An LV without FS is used raw.
		[[ -n $holdfast_item && ($1 != LV || -n ${FS[$holdfast_index]}) ]] || continue
		for holdfast_resource in "${holdfast_resources[@]}"; do
			holdfast_resource=${holdfast_resource%%+(/)} holdfast_name=${holdfast_item%%+(/)}
			[ "${holdfast_resource#/dev/}" != "${holdfast_name#/dev/}" ] || continue 2
		done
		holdfast_name="$holdfast_file: ${1}[$holdfast_index]=$holdfast_item is no resource of the package"
		if [[ $1 != @(IP|SERVICE_NAME) ]]; then
			echo "$holdfast_name; $holdfast_cure"
			return 1
		fi
		echo "$holdfast_name, which starts without it; $holdfast_cure"
	done
}

# The file may have changed since the apply, or source another. control_script_compare() foretells this.
function holdfast_arrays_check {
	set +efu
	[ -z "${BASH_VERSION-}" ] || shopt -s extglob
	eval "$SG_PACKAGE_VARIABLES"
	for holdfast_pair in VG:SG_VG LV:SG_FS_NAME FS:SG_FS_DIRECTORY IP:SG_IP_ADDRESS SERVICE_NAME:SG_SERVICE_NAME \
		{MD,CVM_DG,VXVM_DG,DEFERRED_RESOURCE_NAME,DTC_NAME,XFS}:holdfast_none; do
		holdfast_array_check "${holdfast_pair%:*}" "${holdfast_pair#*:}" || return
	done
}

# ---- where the shell would go on after a fault (S1) ----

# holdfast_source_check FILE [ARGUMENT...]: the variables of a file that cannot be sourced would be missed.
function holdfast_source_check {
	[ "${1-}" != -- ] || shift
	# A pipe can be read only once.
	[ ! -p "${1-}" ] && [ ! -S "${1-}" ] || return 0
	if [ -n "${BASH_VERSION-}" ]; then
		"$BASH" -O extglob -n -- "${1-}"
	else
		command -p ksh93 -n -- "${1-}" 2>/dev/null
	fi || holdfast_unread=${1:-a file}
}

function holdfast_has_all_sources {
	[ -z "$holdfast_unread" ] && return
	echo "$holdfast_file: cannot source $holdfast_unread; if that may be missing, ask first: [ ! -r FILE ] || . FILE"
	return 1
}

function holdfast_word_refuse {
	echo "$holdfast_file: only ksh knows \"$1\"; begin the file with #!/bin/ksh" >&2
	holdfast_abort
}

# holdfast_options_check COMMAND
function holdfast_options_check {
	[[ $1 != typeset*(' '[-+]+([[:alnum:]]))' '-*([[:lower:]])[EHLRZ]* &&
		$1 != *([[:upper:]_])?(=*([! ])' ')set*(' '[-+]+([[:lower:]]))' '[-+]*([[:lower:]])[As]* ]] ||
		holdfast_word_refuse "${1:0:40}"
}

# shellcheck disable=SC2016 # the texts run later
function holdfast_bash_guard {
	typeset word
	for word in print integer whence autoload; do
		eval "function $word { holdfast_word_refuse $word; }"
	done
	set -T
	trap 'case ${holdfast_part:+head}:$BASH_COMMAND in
	head:". "* | head:"source "*) eval "holdfast_source_check ${BASH_COMMAND#* }" ;;
	*"set "[-+]*) holdfast_options_check "$BASH_COMMAND" ;;
	esac' DEBUG
}

# ---- the call ----

case $1 in
start) holdfast_stage=run ;;
stop) holdfast_stage=halt ;;
*)
	holdfast_toolkit_validate
	exit
	;;
esac
exit_value=0 holdfast_own_depth=0 holdfast_unread=''
trap '[ -z "$holdfast_part" ] || exit 2; exit 125' RTMAX
[ -e /etc/cmcluster.conf ] || holdfast_part=${holdfast_part//\/etc\/cmcluster.conf/$SGCONFFILE}
# The options of its first line come first.
holdfast_pieces=("$(printf '%s\n' "$holdfast_part" | sed -nE '1s/^#!.*sh[0-9]* +(-[aefuvx]+) *$/set \1/p')")
for holdfast_range in $holdfast_ranges; do
	holdfast_pieces+=("$(printf '%s\n' "$holdfast_part" | sed -n "${holdfast_range}p")") || exit 1
done
if [ -n "${BASH_VERSION-}" ]; then
	holdfast_bash_guard
else
	trap 'case ${.sh.command} in ". "* | "source "*) eval "holdfast_source_check ${.sh.command#* }" ;; esac' DEBUG
fi
for holdfast_piece in "${holdfast_pieces[@]}" holdfast_part=; do
	# After "command", a fault does not end ksh.
	command eval "$holdfast_piece"$'\nholdfast_piece=read'
	[ "$holdfast_piece" = read ] || break
done
if [ -n "$holdfast_part" ]; then
	echo "$holdfast_file: the shell has given up before the end of the customer's functions"
	exit 2
fi
[ -n "${BASH_VERSION-}" ] || trap - DEBUG
holdfast_err_trap=$(trap -p ERR)
PATH=$PATH:$SGSBIN
# S1: after an error in an expansion, bash gives up the whole command. Then the caller exits with 125.
if [ "$holdfast_stage" = run ]; then
	holdfast_has_all_sources || exit 2
	(holdfast_arrays_check) || exit 2
	holdfast_stage=toolkit
	holdfast_toolkit start
	holdfast_stage=run
	! typeset -f customer_defined_run_cmds >/dev/null || customer_defined_run_cmds
	holdfast_end_check
	exit "$exit_value"
else
	[ -n "$(trap -p EXIT)" ] || trap holdfast_halt_end EXIT
	holdfast_halt
	holdfast_has_all_sources || exit
	exit "$exit_value"
fi
