#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# examples.bats - the examples are installed, and serve real clients through a failover. Those that need Debian's
# kernel do so in tests/lab/cases/example.py.

bats_require_minimum_version 1.5.0
# shellcheck source=tests/failover/cluster.bash
source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
	cluster_begin 2 --shared postgresql --shared mariadb --bmc --watchdog none --set 'MEMBER_TIMEOUT 4s'
	examples_copy a b
}

# Servers that are not root may be unable to reach the source tree.
examples_copy() {
	local node
	for node; do
		on "$node" sh -c "cp -r '$BATS_TEST_DIRNAME/../../examples' /run && chmod -R a+rX,go-w /run/examples"
	done
}

example() { on a "/run/examples/$1/install" "${@:2}"; }

# on_disk EXAMPLE ADDRESS [OPTION...]
on_disk() { example "$1" --disk "/dev/shared/$1" --directory "/run/srv/$1" --address "${@:2}"; }

has_no_packages() { [ "$(nodes ask a packages | jq '.packages | length')" = 0 ]; }

postgresql() { PGPASSWORD=$(<postgresql.password) PGCONNECT_TIMEOUT=10 nodes room psql -XqAt -h 10.13.1.101 -U app -c "$1"; }

mariadb() {
	MYSQL_PWD=$(<mariadb.password) nodes room mariadb --no-defaults --connect-timeout 10 -N -h 10.13.1.102 -u app -e "$1" app
}

# get URL: notes each answer
get() { nodes room curl --noproxy '*' -si --max-time 5 "$1" | tee -a answers.trace; }

# shellcheck disable=SC2053 # a pattern
gives() { [[ $(get "$1") == $2 ]]; }

@test "each example has --help, and refuses wrong use" {
	local install
	for install in "$BATS_TEST_DIRNAME"/../../examples/*/install; do
		run -0 "$install" --help
		[[ $output == Usage:*--address* && -s ${output##*More: } ]]
		run -2 "$install"
		[[ $output == *' is needed; see --help' ]]
	done
	run -2 example web --address 10.13.1.100 --root '/a;reboot'
	run -2 example web --address 10.13.1.100 --bogus
	run -2 example web --address
	run -0 example web --address=10.13.1.100 --name x --print
	[[ $output == *'x-servers = up'*10.13.1.100* && $output != *@* && $output != *monitored_subnet* ]]
	run -0 example web --address 10.13.1.100 --monitor 10.13.1.0 --print
	[ "$(grep -c '^monitored_subnet *10.13.1.0$' <<<"$output")" = 1 ]
	has_no_packages
}

@test "a disk with data is refused, and stays as it is" {
	local disk=$NODES/mariadb.shared
	refused() {
		head -c 8M "$disk" >before
		run -1 on_disk mariadb 10.13.1.102 --user nobody "${@:2}"
		[[ $output == *"$1"* ]]
		cmp -n 8M "$disk" before
	}
	refused 'no data to keep' --keep-data
	refused 'would hide' --directory /run/examples
	debugfs -w -R 'mkdir precious' "$disk"
	refused 'has data'
	debugfs -w -R 'feature needs_recovery' "$disk"
	refused 'is mounted on some machine' --keep-data
	dd if=/dev/zero of="$disk" bs=4M count=1 conv=notrunc
	echo raw | dd of="$disk" bs=1M seek=1 conv=notrunc
	refused 'has data (of no known kind)'
	dd if=/dev/zero of="$disk" bs=4M count=1 conv=notrunc
	has_no_packages
}

@test "an installation that fails leaves no package" {
	# shellcheck disable=SC2016 # for the inner shell
	programs_fake() { on "$1" sh -c 'for name in postgres pg_isready; do install -D /bin/true /run/programs/$name; done'; }
	programs_fake a
	run -1 on_disk postgresql 10.13.1.101 --programs /run/programs
	[[ $output == *'postgres is not installed on b'* ]]
	programs_fake b
	run -1 on_disk postgresql 10.13.1.101 --programs /run/programs
	[[ $output == *initdb* ]]
	has_no_packages
}

@test "web: the address leaves a node whose server fails for good" {
	local node
	for node in a b; do on "$node" sh -c 'mkdir -m 755 /run/pages && echo hello | install /dev/stdin /run/pages/index.html'; done
	example web --address 10.13.1.100 --root /run/pages --monitor 10.13.1.0
	added=(web web-servers)
	eventually gives 10.13.1.100 '*X-Served-By: a*hello'
	eventually gives 10.13.1.2 '*X-Served-By: b*hello'
	run -1 example web --address 10.13.1.100
	[[ $output == *'web-servers exists'* ]]
	added+=(second second-servers)
	run ! example web --name second --address 10.13.1.104 --root /run/pages
	on a holdfast package log second-servers | grep 'another program listens on port 80'
	on a sh -c 'rm -r /run/pages && xargs kill -KILL </run/holdfast-web/web-servers/pid'
	eventually gives 10.13.1.100 '*X-Served-By: b*hello'
}

@test "a power cut: PostgreSQL and MariaDB keep each commit, and no client sees the slow starter load" {
	local database
	on_disk postgresql 10.13.1.101
	logged a 'lock postgresql: taken by root'
	run -1 on_disk mariadb 10.13.1.102 --user nobody --unguarded
	[[ $output == *'leave out --unguarded' ]]
	on a sh -c 'umask 77; cmgetconf | grep -v "^GUARDED_DISK mariadb" >/run/new.conf && cmapplyconf -f -C /run/new.conf'
	on_disk mariadb 10.13.1.102 --user nobody --unguarded
	run ! grep 'GUARDED_DISK mariadb' "$NODES/a/state/cluster.conf"
	example slow-start --address 10.13.1.103 --seconds 2
	eventually gives 10.13.1.103:8080 '*ready on a'
	for database in postgresql mariadb; do
		on a cat "/run/srv/$database/password" >"$database.password"
		"$database" 'CREATE TABLE t (n int); INSERT INTO t VALUES (1), (2)'
	done
	nodes power off a
	eventually gives 10.13.1.103:8080 '*ready on b'
	run -1 grep loading answers.trace
	for database in postgresql mariadb; do
		runs_on b "$database"
		eventually "$database" 'SELECT 1'
		[ "$("$database" 'INSERT INTO t VALUES (4); SELECT sum(n) FROM t')" = 7 ]
		run -1 grep -rFf "$database.password" "$NODES/log" "$NODES"/?/state
	done

	on b holdfast package stop postgresql mariadb
	on b holdfast package remove --yes postgresql
	nodes power on a
	whole a b
	examples_copy a
	run -1 on_disk postgresql 10.13.1.101
	[[ $output == *'has data'* ]]
	on_disk postgresql 10.13.1.101 --keep-data
	eventually postgresql 'SELECT 1'
	[ "$(postgresql 'SELECT sum(n) FROM t')" = 7 ]
}
