# SPDX-License-Identifier: GPL-2.0-or-later
#
# installer.bash - what the `install` of every example does. That declares its options, and calls installer_run.
#
#  1. The options fill the @words@ of the example's package files.
#  2. The packages are added with auto_run off, so every node checks them before any data is written.
#  3. The example's prepare() makes the data. If that fails, the packages are removed again.
#  4. The packages start.
# shellcheck source-path=SCRIPTDIR
set -eu -o pipefail
umask 022
PATH=$PATH:/usr/sbin:/sbin
self=$(realpath "$0")
declare -A value=([here]=${self%/*} [common]=${self%/*/*}/common [installing]=no) argument=() meaning=()
options=() added=() add_options=()

die() {
	echo "install: $1" >&2
	exit "${2:-1}"
}

# option NAME ARGUMENT DEFAULT MEANING: without a default it is needed; without an argument it is yes or no
option() {
	options+=("$1")
	argument[$1]=$2 value[$1]=$3 meaning[$1]=$4
}

# What an example may define anew.
derive() { :; }  # more values, from the options
examine() { :; } # refuse, before anything has changed
prepare() { :; } # make the data

help_print() {
	local name needed='' lines='' default
	for name in "${options[@]}"; do
		default=${argument[$name]:+${value[$name]:+; default: ${value[$name]}}}
		[ -n "${value[$name]}" ] || needed+=" --$name ${argument[$name]}"
		printf -v lines '%s  %-22s %s\n' "$lines" "--$name ${argument[$name]}" "${meaning[$name]}$default"
	done
	printf '%s\n' "Usage: $0$needed [OPTION]..." "" "$1" "Run it once, as root, on a node of a running cluster." "" \
		"$lines" "Exit status: 0 it runs, 1 it does not, 2 wrong use." "More: ${value[here]}/README.md"
}

# options_read SUMMARY ARGUMENT...
options_read() {
	local summary=$1 name
	while shift && [ $# -gt 0 ]; do
		[[ $1 != -h && $1 != --help ]] || { help_print "$summary" && exit; }
		[[ $1 != --*=* ]] || set -- "${1%%=*}" "${1#*=}" "${@:2}"
		name=${1#--}
		[[ $1 == --?* && -n ${meaning[$name]:-} ]] || die "$1 is no option; see --help" 2
		value[$name]=yes
		[ -n "${argument[$name]}" ] || continue
		[ $# -gt 1 ] || die "$1 needs ${argument[$name]}" 2
		shift
		value[$name]=$1
	done
	for name in "${options[@]}"; do
		value[$name]=${value[$name]/%\/NAME//${value[name]}}
		option_check "$name"
	done
}

# Values go into lines for a shell, and into the files of servers. So they have nothing that needs quotes.
option_check() {
	local form='[[:alnum:]][[:alnum:]_.:,/@=+-]*' what='a word without blanks and quotes'
	case ${argument[$1]} in
	PATH | DEVICE) form=/$form what='an absolute path without blanks and quotes' ;;
	NUMBER) form='0|[1-9][0-9]{0,4}' what='a number' ;;
	IP) form='[[:xdigit:]:.]+' what='an address without a prefix length' ;;
	esac
	[ -n "${value[$1]}" ] || die "--$1 is needed; see --help" 2
	[[ ${value[$1]} =~ ^($form)$ ]] || die "--$1 takes $what" 2
}

# fill FILE: print that file of the example with the values in it
fill() {
	local text name
	text=$(<"${value[here]}/$1")
	for name in "${!value[@]}"; do text=${text//"@$name@"/"${value[$name]}"}; done
	echo "$text"
	[ "${value[monitor]:-none}" = none ] || ! grep -q '^\s*ip_address' <<<"$text" || echo "monitored_subnet       ${value[monitor]}"
}

# For examine(), where a file system is to be mounted.
directory_check() {
	[ -z "$(ls -A "${value[directory]}" 2>/dev/null)" ] ||
		die "${value[directory]} has files, which the disk would hide; choose another --directory"
}

name_in() { fill "$1" | awk '$1 == "package_name" { print $2 }'; }

undo() {
	local name
	for name in "${added[@]}"; do holdfast package remove --yes "$name" || true; done
	rm -rf "$scratch"
}

# installer_run SUMMARY 'FILE...' ARGUMENT...: the package files stand in the order of their start
installer_run() {
	local file files
	read -ra files <<<"$2"
	option monitor SUBNET none 'move it also when its node loses the link to this other subnet'
	option print '' no 'only print the package files'
	options_read "$1" "${@:3}"
	derive
	if [ "${value[print]}" = yes ]; then
		for file in "${files[@]}"; do fill "$file" && echo; done
		exit
	fi
	[ "$EUID" -eq 0 ] || die "only root can add a package"
	for file in "${files[@]}"; do
		! holdfast package list "$(name_in "$file")" &>/dev/null ||
			die "the package $(name_in "$file") exists; choose another --name, or see holdfast package remove"
	done
	examine
	cd /
	scratch=$(mktemp -d)
	trap undo EXIT
	value[installing]=yes
	for file in "${files[@]}"; do
		echo "Checking $(name_in "$file") on all nodes."
		{ fill "$file" && echo 'auto_run no'; } >"$scratch/$file"
		holdfast package add "${add_options[@]}" "$scratch/$file" >/dev/null || exit 1
		added=("$(name_in "$file")" "${added[@]}")
	done
	prepare
	# A package that does not start stays, for its log tells why.
	added=()
	value[installing]=no
	for file in "${files[@]}"; do
		fill "$file" >"$scratch/$file"
		holdfast package add --replace "$scratch/$file" >/dev/null
	done
	for file in "${files[@]}"; do
		holdfast package start "$(name_in "$file")" ||
			die "the package and its data stay; mend the cause and start it, or see holdfast package remove and $0 --help"
	done
}
