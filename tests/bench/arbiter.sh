#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# arbiter.sh - arbiterd beside etcd and the bare disk: one node alone, and 300 nodes of 150 clusters at once.
#
# A round is what a decision costs: one durable write, and one read. The bare disk only writes its sector.
# $CLUSTERS sets their number, $TMPDIR the disk. The nodes run here too; for etcd each has a process.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
export HOLDFAST_BIN=${HOLDFAST_BIN:-$root/build/bin}
HOLDFAST_BUILD=${HOLDFAST_BIN%/*}
clusters=${CLUSTERS:-150}
# shellcheck source=tests/cluster/stores.bash
source "$root/tests/cluster/stores.bash"
work=$(mktemp -d)
trap 'finish server; finish etcd; rm -rf "$work"' EXIT
cd "$work"
stores_setup

# bare WRITERS ROUNDS: prints as store_client --summary
bare() {
	python3 - "$@" <<-'PYTHON'
		import os, sys, threading, time
		writers, rounds = map(int, sys.argv[1:])
		times, began = [], []
		start = threading.Barrier(writers, lambda: began.append(time.monotonic()))
		def write(number):
		    fd = os.open(f"bare{number // 2}", os.O_WRONLY | os.O_CREAT | os.O_DSYNC)
		    os.write(fd, bytes(17 * 512))
		    start.wait()
		    for _ in range(rounds):
		        before = time.monotonic()
		        os.pwrite(fd, b"x" * 512, 512 * (1 + number % 2))
		        times.append(1000 * (time.monotonic() - before))
		threads = [threading.Thread(target=write, args=[number]) for number in range(writers)]
		for step in threading.Thread.start, threading.Thread.join:
		    for thread in threads:
		        step(thread)
		print(len(times) / (time.monotonic() - began[0]), sorted(times)[len(times) // 2], max(times))
	PYTHON
}

# measure NAME PROCESS
measure() {
	echo "1 $1 $(client --summary --writes 300) $(peak_kib "$2")"
	echo "$((2 * clusters)) $1 $(client --summary --clusters "$clusters" --nodes 2 --writes 10) $(peak_kib "$2")"
}

peak_kib() { awk '/^VmHWM/ { print $2 }' "/proc/$1/status"; }

server_start env
for name in demo $(seq -f demo%g "$clusters"); do enrol "$name" >/dev/null; done
{
	echo "1 disk $(bare 1 300)"
	echo "$((2 * clusters)) disk $(bare $((2 * clusters)) 10)"
	measure arbiterd "$server"
	etcd_start http
	measure etcd "$etcd"
} >results
sort -sn results | awk '
	BEGIN { print "nodes  store     rounds/s  of the disk\047s  median ms  most ms  server MiB" }
	$2 == "disk" { disk = $3 }
	{ printf "%5d  %-8s  %8d  %13.2f  %9.2f  %7.1f  %10s\n", $1, $2, $3, $3 / disk, $4, $5, $6 ? sprintf("%.1f", $6 / 1024) : "-" }'
