# SPDX-License-Identifier: GPL-2.0-or-later
#
# addresses.bash - what the suites about floating addresses share.

# shellcheck source=tests/cluster/nodes.bash
source "$BATS_TEST_DIRNAME/../cluster/nodes.bash"

lan=$BATS_TEST_DIRNAME/lan.py

# driver NODE CALL IP ...: see address_try.c
driver() { on "$1" "$HOLDFAST_BUILD/tests/address_try" "${@:2}"; }

# has NODE IP [PATTERN], lacks NODE IP
has() { on "$1" ip -o address show to "$2" | grep -qE "${3:-.}"; }
lacks() {
	local found
	found=$(on "$1" ip -o address show to "$2") && [ -z "$found" ]
}

# serves NODE IP
serves() {
	on "$1" setsid --fork "$lan" serve "$2" >"server.$2" 2>&1
	eventually grep -q listens "server.$2"
}

# client_waits IP, client_is_reset IP
client_waits() {
	nodes room setsid --fork "$lan" wait "$1" >"client.$1" 2>&1
	eventually grep -q greeted "client.$1"
}
client_is_reset() { eventually grep -q reset "client.$1"; }

# answers NODE OP MEMBERS TEXT
answers() { [[ $(nodes ask "$1" "$2" "$3") == *"$4"* ]]; }
