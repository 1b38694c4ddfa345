#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# saved_files.bats - every kind of hand-edited file goes through the one reader (base/lines.h).
# shellcheck disable=SC2086 # a reader is a command with its arguments

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PATH=$HOLDFAST_BIN:$PATH
	umask 077
	export HOLDFAST_STATE_DIR=$PWD/state HOLDFAST_CLUSTERD_SOCKET=$PWD/none HOLDFAST_AGENT_PATH=$HOLDFAST_BIN
	printf '%s\n' 'CLUSTER_NAME c' 'NODE_NAME a' 'HEARTBEAT_IP 127.0.0.1' >cluster
	printf '%s\n' 'package_name p' 'service_name s' 'service_cmd /bin/sleep 9' >package
	printf '%s\n' 'FENCE_DEVICE d' 'FENCE_AGENT fence_testing' 'NODE_NAME n' 'FENCE_LEVEL 1 d:1' >fence
	printf '%s\n' "$PWD/package" >list
	cp "$BATS_TEST_DIRNAME/../../fence-agents/devices/apc-rpdu.conf" .
	holdfast key new key >/dev/null
	readers=('cmcheckconf -k -C cluster' 'cmcheckconf -k -C cluster -P package' 'cmcheckconf -k -C cluster -p list'
		'holdfast fence list -c fence' 'holdfast device check apc-rpdu.conf' 'holdfast key show key')
}

@test "a byte order mark, CRLF, bytes in comments and the case of keywords change nothing" {
	local reader file before
	for reader in "${readers[@]}"; do
		file=${reader##* }
		before=$($reader 2>&1)
		LC_ALL=C sed -i -E 's/^[A-Za-z_]+ /\L\u&/; 1s/^/\xef\xbb\xbf/; s/$/ # M\xfcller \x1b\x00 \xe2\x80\x9c\r/' "$file"
		run -0 $reader
		[ "$output" = "$before" ]
	done
}

@test "UTF-16, no-break spaces and curly quotes are refused by name, with file and line" {
	local reader file
	for reader in "${readers[@]}"; do
		file=${reader##* }
		cp "$file" good
		iconv -t UTF-16 good >"$file"
		run ! $reader
		[[ $output == *"$file:1: "*UTF-16* ]]
		printf '\nA\xc2\xa0b\n' | cat - good >"$file"
		run ! $reader
		[[ $output == *"$file:2:2: a no-break space"* ]]
		printf '\nA \xe2\x80\x9cb\n' | cat - good >"$file"
		run ! $reader
		[[ $output == *"$file:2:3: a curly quote"* ]]
		cp good "$file"
	done
}

@test "an agent's option without FENCE_OPTION is not taken for a setting of the cluster" {
	echo 'cluster_name c' >>fence
	holdfast fence list -c fence
	echo 'ipaddr 192.0.2.1' >>fence
	run ! holdfast fence list -c fence
	[[ $output == *"fence:6:1: unknown name"* ]]
}

@test "a control script is read like the other files" {
	printf '%s\n' 'package_name p' "run_script $PWD/control" >package
	printf '%b\r\n' '\xef\xbb\xbfSERVICE_NAME[0]=s # \0' "SERVICE_CMD[0]=\"/bin/sleep \\\\" '9"' >control
	run -0 cmcheckconf -k -C cluster -P package
	[[ $output == *"its arrays become resources"* ]]
	printf 'IP[0]=\xe2\x80\x9c10.0.0.9\xe2\x80\x9d\n' >>control
	run ! cmcheckconf -k -C cluster -P package
	[[ $output == *"control:4:7: a curly quote"* ]]
}

login() { printf '%b\r\n' "$@" action=status plug=1 "state_file=$PWD/plugs" expect_password=secret7 | fence_testing; }

@test "so are an agent's options and secrets; a failed login names a stray blank" {
	printf '\xef\xbb\xbfsecret7\r\n' >secret
	login "\xef\xbb\xbfpassword_file=$PWD/secret"
	login 'password_script=/bin/echo secret7'
	echo 'secret7 ' >secret
	run -1 login "password_file=$PWD/secret"
	[[ $output == *"$PWD/secret ends in a blank"* && $output != *secret7* ]]
	echo secret7 | iconv -t UTF-16 >secret
	run -1 login "password_file=$PWD/secret"
	[[ $output == *"secret:1: "*UTF-16* ]]
	printf '%05000d' 0 >secret
	run -1 login "password_file=$PWD/secret"
	[[ $output == *"4096 bytes"* ]]
	run -1 login 'password\xc2\xa0=secret7'
	[[ $output == *"stdin:1: a no-break space"* ]]
}
