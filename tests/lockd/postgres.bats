#!/usr/bin/env bats
# SPDX-License-Identifier: GPL-2.0-or-later
#
# postgres.bats - the drill of tests/drill/postgres.py, in its shortest form. `make lock-drill` has the long one.

bats_require_minimum_version 1.5.0
load lockd

setup_file() { export BATS_TEST_TIMEOUT=400; }

@test "PostgreSQL survives a few kills, stops and cuts on two nodes, without two writers" {
	needs_groups
	[ "$(id -u)" -eq 0 ] || skip "only root can run it as its own user"
	id postgres && [ -d /usr/lib/postgresql ] || skip "PostgreSQL is not installed"
	# Sockets have short names.
	TMPDIR=/tmp "$BATS_TEST_DIRNAME/../drill/postgres.py" 5 3 3>&-
}
