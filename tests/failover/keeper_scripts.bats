#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# keeper_scripts.bats - holdfast-keeper with scripts of Serviceguard.
# shellcheck disable=SC2016

bats_require_minimum_version 1.5.0
load keeper

setup_file() { box_up; }
teardown_file() { box_down; }

@test "a script that fails to start is not stopped; those before it are" {
	script pre
	for row in '1 start' '2 start here'; do
		script bad "exit ${row%% *}"
		start "external_pre_script $T/pre" "external_script $T/bad" "${SLEEPER[@]}"
		await "halted ${row#* } none ended*"
		trace_is 'pre start,bad start,pre stop'
		rm "$T/trace"
	done
	script bad 'sleep 1002'
	start "external_script $T/bad" 'run_script_timeout 0.2'
	await 'halted start timeout none ended*'
	run ! grep stop "$T/trace"
	is_gone 'sleep 1002'
}

@test "S11: a script whose start is killed is stopped, after all that the start has left" {
	for shot in 'kill -KILL $$' 'kill -KILL $PPID' 'touch begun'; do
		script shot '[ "$1" = start ] || { ! grep -qs . "/proc/$(<pid)/cmdline"; exit; }' \
			'setsid sleep 1002 & echo $! >pid' "$shot" 'wait'
		start "external_script $T/shot"
		[[ $shot == kill* ]] || { eventually test -e "$T/begun" && ask tell halted; }
		await 'halted*ended*'
		[[ $(ask read) == 'halted '@(start here|none)' none'* ]]
		trace_is 'shot start,shot stop'
		rm "$T/trace"
	done
}

@test "a script whose stop leaves its daemon is named, and no other" {
	script tidy true
	script hasty '[ "$1" != start ] || setsid sleep 1002 &'
	start "external_script $T/tidy" "external_script $T/hasty"
	await 'running*'
	ask tell halted
	await 'halted*ended*'
	logged 'hasty: its stop has left processes'
	run ! logged 'tidy: its stop has left\|: drain is cut short'
}

@test "a halt script that fails or hangs is told, and runs once" {
	script bad '[ "$1" = start ]'
	start "external_script $T/bad"
	await 'running*'
	halt 'none halt'
	trace_is 'bad start,bad stop'
	script bad '[ "$1" = start ] || sleep 1002'
	start "external_script $T/bad" 'halt_script_timeout 0.2'
	await 'running*'
	halt 'none halt timeout'
	is_gone 'sleep 1002'
}

@test "a halt cuts a start short, and stop_by a slow stop" {
	script slow '[ "$1" = stop ] || sleep 1002'
	start "external_script $T/slow"
	eventually pid_of 'sleep 1002'
	halt
	trace_is 'slow start,slow stop'
	script deaf 'trap "" TERM' 'sleep 1003'
	start 'service_name s' "service_cmd $T/deaf" 'service_halt_timeout 4000'
	eventually pid_of 'sleep 1003'
	ask tell halted stop_ms=400
	await 'halted none none ended*'
}

@test "a program that others could change is refused" {
	script open
	chown 54321 "$T/open"
	run -1 validate "external_script $T/open"
	[[ $output == *"belongs to another user"*"chown root"* ]]
	start 'service_name s' "service_cmd $T/open"
	await 'halted start here none ended*another user*'
	[ ! -e "$T/trace" ]
	for before in X=1 "X='a b' _y2=\$HOME/a\\ b exec"; do
		run -1 validate 'service_name s' "service_cmd $before $T/open"
		[[ $output == *"belongs to another user"* ]]
	done
	for word in '${PEV_HOME}/open' "$T/op*" "${T#/}/open" ".$T/open" "($T/open)" "{ $T/open; }" $'exec\t'"$T/open" \
		"2>/dev/null $T/open" "exec 2>&1 $T/open"; do
		run -1 validate "pev_home $T" 'service_name s' "service_cmd $word"
		[[ $output == *"belongs to another user"* ]]
	done
	cp -p "$T/open" "$T/1~rc}"
	run -1 validate 'service_name s' "service_cmd $T/1~rc}" 'service_user root'
	[[ $output == *"belongs to another user"* ]]
	cp -p "$T/open" "$T/open$"
	run -1 validate 'service_name s' "service_cmd $T/open$"
	run -1 validate 'pev_home /not/yet' 'service_name s' 'service_cmd $PEV_HOME/made'
	validate 'service_name s' 'service_cmd /bin/true$1'
	validate 'pev_home /bin' 'service_name s' 'service_cmd $PEV_HOME/true'
	validate 'service_name s' 'service_cmd /$(echo bin)/true'
	validate 'service_name s' "service_cmd X='a $T/open' Y=\${Z:-a $T/open } /bin/true"
	run -1 validate "${SLEEPER[@]}" 'service_user nosuch'
	[ "$output" = "service s: there is no user nosuch; add it on each node" ]
	printf '#! /no/ksh -p\n' | install /dev/stdin "$T/ksh"
	run -1 validate "external_script $T/ksh"
	[[ $output == *"$T/ksh: its interpreter /no/ksh: No such file or directory; install it on each node" ]]
}

@test "a missing program is found however its path is written" {
	local command
	for command in "'$T/lost' -x" lost ./lost '$PEV_HOME/lost' '$UNSET/lost' 'env A=1 lost' '/usr/bin/env -u A lost' \
		'exec nice -n 5 timeout 9 lost' "/bin/sh -e $T/lost" "bash -c 'exec lost'" "cd $T && ./lost" \
		'export A; umask 077; lost' 'true | lost' 'PATH=/lost sleep 1' '>/dev/null lost'; do
		run -1 validate "pev_home $T" 'service_name s' "service_cmd $command" 'service_user root'
		[[ $output == *@(lost: No such file|is in no directory of PATH)* ]]
	done
	run -1 validate "${SLEEPER[@]}" 'service_ready_cmd lost'
	script there
	for command in 'sleep 1' "cd $T && ./there" "PATH=$T there" "nice -n 5 sh $T/there" 'env --chdir=/bin ./true' \
		'! false' 'f() { true; }; f' "bash -c 'shopt -s extglob; ((1))'" '[ -e / ] && sleep 1' \
		'while true; do lost; done' 'true || lost' ". $T/there; lost" "cp /bin/true $T/new && $T/new" '$PEV_NICE true lost'; do
		validate 'pev_nice nice -n 5' 'service_name s' "service_cmd $command"
	done
	validate 'fs_name later' 'fs_directory /run/later' 'fs_type tmpfs' 'service_name s' 'service_cmd cd /run/later; sh ./x'
}

@test "a script that Linux cannot run is refused with the cause" {
	local row
	for row in 'CRLF:#!/bin/sh\r\ntrue\r\n' 'byte order mark:\xef\xbb\xbf#!/bin/sh\n' 'UTF-16:\xff\xfe#\0!\0' 'is empty:' \
		'interpreter lost:#!/usr/bin/env lost\n'; do
		printf %b "${row#*:}" | install /dev/stdin "$T/bad"
		run -1 validate "run_script $T/bad"
		[[ $output == *"$T/bad"*"${row%%:*}"* ]]
		run -1 validate 'service_name s' "service_cmd $T/bad"
		[[ $output == *"$T/bad"*"${row%%:*}"* ]]
	done
}

@test "a control script with a byte order mark and CRLF runs like any other" {
	local shell
	for shell in bash ksh; do
		printf '%b\r\n' "\xef\xbb\xbf#!/bin/$shell" '# M\xfcller\0' 'WORD=up' 'function customer_defined_run_cmds' '{' \
			"echo \$WORD >>$T/trace" '}' 'function customer_defined_halt_cmds' '{' "echo down >>$T/trace" '}' >"$T/control"
		validate "customer_script $T/control"
		start "customer_script $T/control"
		await 'running*'
		halt
	done
	trace_is up,down,up,down
}

@test "an external script has the functions and variables of Serviceguard" {
	# Most scripts do not read cmcluster.conf if they have SG_UTILS.
	script sg 'had=${!SG*}' '. "${SGCONFFILE:=/etc/cmcluster.conf}"' \
		'[ "$had" = "${!SG*}" ] || exit 1' '. "$SGCONF/scripts/mscripts/utils.sh"' '. "$SG_UTILS"' \
		'sg_source_pkg_env $*' 'sg_log 0 "$1 $SG_PACKAGE_NAME ${SG_SERVICE_CMD[0]} $PEV_X"' '[ -n "$PEV_X" ]'
	run -1 validate "external_script $T/sg" "${SLEEPER[@]}"
	[[ $output == "script $T/sg: "*"validate $P /bin/sleep 1001" ]]
	start "external_script $T/sg" "${SLEEPER[@]}" "pev_x \"it's \$(so)\""
	await 'running*'
	logged "sg: start $P /bin/sleep 1001 it's \$(so)"
}

@test "SGCONF is the folder of the admin's scripts" {
	script own '. "$SGCONFFILE"' '[ "$0" = "$SGCONF/p/own" ]'
	# The other tests must not see that folder.
	text 'external_script $SGCONF/p/own' | inside unshare --mount sh -ec '
		mount -t tmpfs -o mode=755 etc /etc
		install -Dt /etc/cmcluster/p "$0"
		holdfast-keeper --validate' "$T/own"
	trace_is 'own validate'
}

@test "of a legacy control script only the customer's functions run" {
	cat >"$T/control" <<-END
		. /etc/cmcluster.conf
		FS[0]=/run/legacy
		function customer_defined_run_cmds
		{
		{
		echo run \${FS[0]} \$PACKAGE >>$T/trace
		}
		test_return 51
		}
		function customer_defined_halt_cmds
		{
		false
		test_return 52
		echo halt \${0##*/} >>$T/trace
		}
		echo vendor >>$T/trace
	END
	validate "customer_script $T/control"
	start "customer_script $T/control" 'fs_name legacy' 'fs_directory /run/legacy' 'fs_type tmpfs'
	await 'running*'
	halt 'none halt'
	trace_is "run /run/legacy $P,halt control"
}

@test "a halt script is run as what it is, whatever the run script is" {
	printf '%s\n' "customer_defined_run_cmds() { echo run >>$T/trace; }" "customer_defined_halt_cmds() { echo halt >>$T/trace; }" \
		'# END OF CUSTOMER DEFINED FUNCTIONS' "echo vendor >>$T/trace" >"$T/control"
	script plain '# like customer_defined_halt_cmds()'
	local one=("customer_script $T/control" "halt_script $T/plain") other=("run_script $T/plain" "halt_script $T/control")
	validate "${one[@]}"
	start "${one[@]}"
	await 'running*'
	halt
	trace_is 'run,plain stop'
	run -1 validate "${other[@]}"
	[[ $output == *'make this template the run_script too'* ]]
	echo 'customer_defined_halt_cmds() {' >"$T/plain"
	run -1 validate "${one[@]}"
}

@test "a legacy control script does not start without the disks that its arrays name, but without the rest" {
	printf '%s\n' ". $T/more" "customer_defined_run_cmds() { echo run >>$T/trace; }" >"$T/control"
	for line in 'FS[3]=/run/lost' 'VG=(lost)' 'IP=192.0.2.9; MD[0]=/dev/md0'; do
		echo "$line" >"$T/more"
		start "customer_script $T/control" "${SLEEPER[@]}"
		await '@(running|halted*ended)*'
		[[ $(ask read) == 'halted start here none'* ]]
	done
	logged 'FS.3.=/run/lost is no resource'
	echo 'SERVICE_NAME=("s " lost); LV[0]=/dev/raw; FS[1]=""; IP=192.0.2.8' >"$T/more"
	start "customer_script $T/control" "${SLEEPER[@]}"
	await '@(running|halted*ended)*'
	trace_is run
	logged 'IP.0.=192.0.2.8 is no resource of the package, which starts without it'
	logged 'SERVICE_NAME.1.=lost is no resource'
}

@test "a legacy start that fails is undone; the admin's own numbers count only with a case" {
	cat >"$T/control" <<-END
		readonly status=0
		function customer_defined_run_cmds
		{
		STEPS=(one two)
		echo | while read -r _; do exit 0; done
		echo \${STEPS[1]} >>$T/trace
		false; test_return 60
		echo on >>$T/trace
		false; test_return 61
		echo never >>$T/trace
		}
		function customer_defined_halt_cmds
		{
		echo undone >>$T/trace
		}
		# END OF CUSTOMER DEFINED FUNCTIONS
		61) exit 1 ;;
	END
	start "customer_script $T/control"
	await 'halted start none ended*'
	trace_is 'two,on,undone'
}

@test "S11: a control script for ksh is run by ksh" {
	script hanfs.sh
	cat >"$T/control" <<-END
		#!/usr/bin/ksh
		. /etc/cmcluster.conf
		SERVICE_NAME[2]=" lost "
		: <<'OLD'
		function former { :; }
		OLD
		alias say=print
		function await { integer i=1.5; }
		if true; then
		function unused { :; }
		fi
		function customer_defined_run_cmds { say run \$1 >>$T/trace; false; test_return 60; }
		function customer_defined_halt_cmds
		{
		set -A ALL one "t w o"
		integer i=0
		while ((i < \${#ALL[@]})); do print "\${ALL[i]}"; await; i=i+1; done >>$T/trace
		test_return 52
		}
		# END OF CUSTOMER DEFINED FUNCTIONS
	END
	validate "customer_script $T/control"
	start "customer_script $T/control"
	await 'running*'
	halt
	trace_is 'hanfs.sh start,run,one,t w o,hanfs.sh stop'
	logged 'SERVICE_NAME.2.=lost is no resource'
}

# start_ends OUTCOME LINE...: of a control script with these lines
start_ends() {
	printf '%s\n' "${@:2}" "function customer_defined_halt_cmds { echo undone >>$T/trace; }" >"$T/control"
	start "customer_script $T/control"
	await 'halted*ended*'
	[[ $(ask read) == "halted $1 ended"* ]]
}

@test "S1: its failures count as under bash" {
	start_ends 'start here none' '#!/bin/ksh' 'VG[0]=lost'
	start_ends 'start here none' '#!/bin/ksh' break
	printf '%s\n' 'ONE=1' 'if then' >"$T/broken file"
	start_ends 'start here none' '#!/bin/ksh' "folder=$T" '. "$folder/broken file"'
	start_ends 'start here none' '#!/bin/ksh' ". $T/missing"
	start_ends 'start halt' '#!/bin/ksh' 'function customer_defined_run_cmds { echo $((1 / 0)); test_return 51; }'
	start_ends 'start none' '#!/bin/bash -eu' 'function customer_defined_run_cmds { false; true; }'
	for shell in bash ksh; do
		start_ends 'start halt' "#!/bin/$shell" 'function customer_defined_run_cmds { { false; test_return 51; } | cat; }'
	done
	[ ! -e "$T/trace" ]
	start_ends 'start none' '#!/bin/ksh' 'function customer_defined_run_cmds { false; test_return 51; }'
	trace_is undone
}

@test "S1: an exit of the halt function hides no failure, and spares no toolkit" {
	script hanfs.sh
	for shell in bash ksh; do
		for row in 'true; test_return 52; exit 0:none none' 'false; test_return 52; exit 0:none halt' 'exit 3:none halt' \
			'echo $((1 / 0)); test_return 52:none halt' 'false; test_return 61:none halt' \
			'{ false; test_return 52; } | cat; test_return 52:none halt' '(false; test_return 52); true:none halt'; do
			printf '%s\n' "#!/bin/$shell" "function customer_defined_halt_cmds { ${row%:*}; }" \
				'# END OF CUSTOMER DEFINED FUNCTIONS' ' 60|"61" ) exit_value=1 ;;' >"$T/control"
			start "customer_script $T/control"
			await 'running*'
			halt "${row#*:}"
			trace_is 'hanfs.sh start,hanfs.sh stop'
			rm "$T/trace"
		done
	done
}

@test "S1: a halt function runs in the script's own shell, with no options of ours" {
	for shell in bash ksh; do
		printf '%s\n' "#!/bin/$shell" 'trap '\''exit $BAD'\'' EXIT' 'BAD=0' \
			'function customer_defined_halt_cmds { BAD=1; }' >"$T/control"
		start "customer_script $T/control"
		await 'running*'
		halt 'none halt'
	done
	for text in $'trap "exit 1" ERR\ncustomer_defined_halt_cmds() { return 1; }' $'#!/bin/ksh -e\ncustomer_defined_halt_cmds() { false; true; }'; do
		echo "$text" >"$T/control"
		start "customer_script $T/control"
		await 'running*'
		halt 'none halt'
	done
	echo "function customer_defined_halt_cmds { if !(echo halt >>$T/trace); then exit 1; fi; }" >"$T/control"
	start "customer_script $T/control"
	await 'running*'
	halt
	trace_is halt
}

@test "S1: under bash a word of ksh is refused by the check, or else fails the call" {
	for word in 'set -A X a' 'integer i=0' print 'x=$(print -n "a")' 'true && typeset -Z3 y=7'; do
		printf '%s\n' '#!/bin/sh' "function customer_defined_halt_cmds { $word; }" >"$T/control"
		run -1 validate "customer_script $T/control"
		[[ $output == *'control:2: only ksh knows'*'#!/bin/ksh' ]]
		echo "function word { $word; }" >"$T/library"
		start_ends 'start halt' ". $T/library" 'function customer_defined_run_cmds { word; exit 0; }'
	done
	start_ends 'start here none' ". $T/library" word
	start_ends 'start here none' 'HERE=${BASH_SOURCE[0]%/*}'
	logged 'control:1: the script has its name only in'
	printf '%s\n' 'print() { :; }' 'function customer_defined_halt_cmds {' 'print x; integer=1; [[ $1 = whence ]]; echo integer x # set -A X a' \
		'ksh <<END' 'set -A X a' 'END' '}' >"$T/control"
	validate "customer_script $T/control"
}

@test "S11: a toolkit is run by the shell that it names" {
	printf '%s\n' 'customer_defined_run_cmds() { :; }' >"$T/control"
	for head in '#!/bin/dash' '#! /usr/bin/sh' '# none'; do
		printf '%s\n' "$head" "echo \$1 \${BASH_VERSION:+by bash} >>$T/trace" | install /dev/stdin "$T/hanfs.sh"
		start "customer_script $T/control"
		await 'running*'
		halt
	done
	trace_is 'start,stop,start by bash,stop by bash,start by bash,stop by bash'
	echo '#! /no/ksh -p' >"$T/hanfs.sh"
	run -1 validate "customer_script $T/control"
	[[ $output == *'install /no/ksh on each node'* ]]
}

@test "S11: a legacy start that cannot be undone is a failed halt" {
	for undo in 'false; test_return 52' 'exit 2' 'set -e; false; true'; do
		printf '%s\n' 'customer_defined_run_cmds() { false; test_return 51; }' \
			"customer_defined_halt_cmds() { echo undo >>$T/trace; $undo; }" >"$T/control"
		start "customer_script $T/control"
		await 'halted*ended*'
		[[ $(ask read) == 'halted start halt ended'* ]]
	done
	trace_is undo,undo,undo
}

@test "a legacy control script starts and stops its toolkit" {
	printf '%s\n' 'HA_APP_SERVER="post-IP"' "customer_defined_run_cmds() { echo run >>$T/trace; }" >"$T/control"
	start "customer_script $T/control"
	await 'halted start none ended*'
	script toolkit.sh
	start "customer_script $T/control"
	await 'running*'
	halt
	trace_is 'toolkit.sh start,run,toolkit.sh stop'
}

@test "a toolkit below a folder of another user is not run" {
	mkdir "$T/app"
	script app/kit
	for pair in HA_APP_SERVER='"pre-IP"':toolkit.sh HA_NFS_SCRIPT_EXTENSION=db:hanfs.db; do
		printf '%s\n' "${pair%:*}" 'customer_defined_run_cmds() { :; }' >"$T/control"
		ln -s app/kit "$T/${pair#*:}"
		chown root "$T/app"
		start "customer_script $T/control"
		await 'running*'
		chown 54321 "$T/app"
		halt 'none halt'
		run -1 validate "customer_script $T/control"
		[[ $output == *"app: this folder belongs to another user"*"chown root"* ]]
		start "customer_script $T/control"
		await 'halted start none ended*'
	done
	trace_is 'app/kit start,app/kit start'
	echo 'customer_defined_run_cmds() { :; }' >"$T/control"
	validate "customer_script $T/control"
}

@test "a script for sh has arrays, and learns why it is halted" {
	script bad 'exit 1'
	for head in '#!/bin/sh' '# none'; do
		printf '%s\n' "$head" 'set -e; A[1]=$1' "[[ \${A[1]} != stop ]] || echo \$SG_HALT_REASON >>$T/why" >"$T/sh"
		chmod 755 "$T/sh"
		validate "external_script $T/sh"
	done
	start "external_script $T/sh"
	await 'running*'
	halt
	start "external_script $T/sh" "external_script $T/bad"
	await 'halted start none ended*'
	[ "$(xargs <"$T/why")" = 'user_halt failure' ]
}

@test "cmrunserv and cmhaltserv: in a control script, and by the admin" {
	script control 'cmgetpkgenv ${NODE:+$PACKAGE} >env' '[ "$1" = start ] || exec cmhaltserv old' \
		'cmrunserv -r 1 old ">>/dev/null 2>&1 exec sleep 1002"'
	start "run_script $T/control" 'service_name old'
	await 'running none none alive up/0 up/0 '
	grep -Fx "SG_SERVICE_NAME[0]='old'" "$T/env"
	inside kill "$(eventually pid_of 'sleep 1002')"
	await 'running none none alive up/0 up/1 '
	inside cmhaltserv -t old
	run -1 inside cmrunserv old
	[[ $output == *"runs already"* ]]
	run -1 inside cmhaltserv other
	inside cmhaltserv old
	is_gone 'sleep 1002'
	await 'running none none alive up/0 down/1 '
	inside cmrunserv old
	eventually pid_of 'sleep 1002'
	halt
}

@test "S11: cmrunserv starts no container that would outlast a kill" {
	script docker 'exec sleep 1002'
	script control "[ \$1 = stop ] || cmrunserv old '$T/docker run image'"
	start "run_script $T/control" 'service_name old'
	await '@(running|failing|halted)*'
	logged 'its container would outlast a kill'
	run -1 grep docker "$T/trace"
}

@test "S1: a customer's function that bash gives up midway has failed" {
	printf '%s\n' 'function customer_defined_run_cmds { :; }' 'function customer_defined_halt_cmds { echo $((08 - 1)); }' >"$T/control"
	start "customer_script $T/control"
	await 'running*'
	halt 'none halt'
}

@test "S1: so has a control script whose variables cannot be sourced" {
	echo ONE=1 >"$T/variables"
	printf '%s\n' "cd $T" '. variables' 'function customer_defined_halt_cmds { :; }' >"$T/control"
	start "customer_script $T/control"
	await 'running*'
	echo 'TWO="' >>"$T/variables"
	halt 'none halt'
	start "customer_script $T/control"
	await 'halted start here*'
	logged 'cannot source variables'
}

@test "S11: a halt script that signals its process group has failed, and runs once" {
	for signal in TERM KILL; do
		rm -f "$T/trace"
		script rash "[ \$1 = start ] || kill -$signal 0"
		start "external_script $T/rash"
		await 'running*'
		halt 'none halt'
		trace_is 'rash start,rash stop'
	done
	script tidy 'trap "" TERM' 'kill 0'
	start "external_script $T/tidy"
	await 'running*'
	halt
}

@test "S11: a halt script that the end of the lease cuts short has failed, and runs once" {
	script slow '[ "$1" = start ] || sleep 1002'
	start "external_script $T/slow"
	await 'running*'
	ask tell halted
	eventually pid_of 'sleep 1002'
	ask tell halted stop_ms=400
	await 'halted none halt ended*'
	trace_is 'slow start,slow stop'
}

# Its stop only sends a signal. Its daemon then needs the file `saver.go` to save its data.
hasty_start() {
	script saver 'trap "touch told" TERM' 'echo $$ >pid' "$UNTIL_TOLD" 'touch saved'
	script hasty 'case $1 in' 'start) ./saver saver & until [ -s pid ]; do sleep 0.05; done ;;' \
		'stop) kill "$(<pid)"; [ -e seen ] || rm pid ;;' '*) [ -e pid ] && [ ! -e saved ] || exit 7 ;;' 'esac'
	start "$@"
	await 'running*'
	ask tell halted
	eventually logged ': drain$\|is halted'
}

@test "a daemon may save its data after the stop of its agent has returned" {
	hasty_start 'agent_name a' "agent_type ocf:$T/hasty"
	touch "$T/saver.go"
	await 'halted none none*'
	[ -e "$T/saved" ]
}

@test "so it may if the monitor sees it meanwhile" {
	touch "$T/seen"
	hasty_start 'agent_name a' "agent_type ocf:$T/hasty"
	touch "$T/saver.go"
	await 'halted none none*'
	[ -e "$T/saved" ]
}

@test "what only the monitor sees is waited for too" {
	script remote 'case $1 in start) touch on ;; monitor) [ -e on ] || exit 7 ;; esac'
	start 'agent_name a' "agent_type ocf:$T/remote"
	await 'running*'
	ask tell halted
	eventually logged ': drain$\|is halted'
	: >"$T/trace"
	eventually awk 'END { exit NR < 3 }' "$T/trace"
	run ! grep stop "$T/trace"
	rm "$T/on"
	await 'halted none none*'
}

@test "S11: one that does not end is killed, and the next stop has lost no time" {
	script next
	hasty_start "external_script $T/next" "external_script $T/hasty" 'halt_script_timeout 8'
	await 'halted none none*'
	run ! inside pgrep -x saver
	trace_is 'next start,hasty start,saver saver,hasty stop,next stop'
}

@test "a killed keeper or drain repeats no script" {
	hasty_start "external_script $T/hasty"
	eventually logged 'get SIGTERM'
	call_kill
	keeper_kill
	ask adopt halted
	touch "$T/saver.go"
	await 'halted none none*'
	[ -e "$T/saved" ]
	trace_is 'hasty start,saver saver,hasty stop'
}

@test "su is not told to cut the stop of its child short" {
	script saver 'trap "sleep 3; touch saved; exit" TERM' 'touch ready' "$UNTIL_TOLD"
	start 'service_name s' "service_cmd /sbin/runuser -u root $T/saver"
	eventually test -e "$T/ready"
	halt
	[ -e "$T/saved" ]
}

@test "the end of the lease ends that wait, and the script has not failed" {
	hasty_start "external_script $T/hasty"
	ask tell halted stop_ms=20000
	await 'halted none none*'
}
