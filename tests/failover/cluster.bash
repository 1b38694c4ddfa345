# SPDX-License-Identifier: GPL-2.0-or-later
#
# cluster.bash - one cluster with packaged for all tests of a file. Each test leaves it whole, and without packages.

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"
# shellcheck source=tests/failover/no_retries.bash
source "$BATS_TEST_DIRNAME/no_retries.bash"

# cluster_begin COUNT [OPTION...]: for setup_file
cluster_begin() {
	export BATS_NO_PARALLELIZE_WITHIN_FILE=true
	BATS_TEST_TMPDIR=$BATS_FILE_TMPDIR nodes_setup
	cluster "$@" --packages
}

teardown_file() { [ ! -e "${NODES:-}/log" ] || nodes down; }

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	log_from=$(($(wc -l <"$NODES/log") + 1))
	added=()
}

teardown() {
	local name
	said
	nodes ask a packages
	tail -n 20 ./*.trace "$NODES"/?/state/packages/*.log 2>/dev/null || true
	for name in "${added[@]}"; do op a package-stop "name: \"$name\", with_dependants: true"; done
	for name in "${added[@]}"; do eventually op a package-delete "name: \"$name\"" >/dev/null; done
	[ ! -e twice ]
}

# What the daemons have said during this test.
said() { tail -n "+${log_from:-1}" "$NODES/log"; }
has_said() { said | grep -qE "$1"; }

# op NODE OP [MEMBERS, as for jq]: prints the answer, and fails with it
op() {
	local members answer
	members=$(jq -nc "{${3:-}}")
	answer=$(nodes ask "$1" "$2" "${members:1:-1}")
	echo "$answer"
	[[ $answer == *'"ok":true'* ]]
}

# package NAME [LINE...]: its service holds a lock that all machines share, so that a second copy is noticed
package() {
	cat >"$1.sh" <<-SCRIPT
		#!/bin/bash
		cd $PWD
		exec 9>$1.lock
		flock -n 9 || touch twice
		echo \$\$ >$1.\$HOSTNAME.pid
		echo "start $1 \$HOSTNAME" >>services.trace
		exec sleep 900
	SCRIPT
	chmod +x "$1.sh"
	printf '%s\n' "package_name $1" 'node_name a' 'node_name *' "service_name $1" "service_cmd $PWD/$1.sh" \
		"service_ready_cmd \"/usr/bin/test -s $PWD/$1.\$(hostname).pid\"" "${@:2}" | no_retries >"$1.conf"
	added=("$1" "${added[@]}")
	op a package-apply "texts: [$(jq -Rs . "$1.conf")]"
}

# package_is NODE NAME FILTER
package_is() { [ "$(nodes ask "$1" packages "\"name\":\"$2\"" | jq ".quorate and (.packages[0] | $3)")" = true ]; }

# runs_on NODE NAME: wait for that
runs_on() { eventually package_is "$1" "$2" ".settled and .state == \"running\" and .on == [\"$1\"]"; }

service_kill() { on "$1" kill -KILL "$(<"$2.$1.pid")"; }

# started LINES: the services that were started, joined by commas
started() { [ "$(sed 's/^start //' services.trace | paste -sd,)" = "$1" ]; }

# whole NODE...: wait until these are the members, and nobody is lost
whole() { members "$@" && await "$1" '.lost == []'; }
