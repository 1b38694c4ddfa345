# SPDX-License-Identifier: GPL-2.0-or-later
#
# control.bash - for suites that use `holdfast lock run`: the control groups of its commands.

# in_hierarchy COMMAND...: with the hierarchy "holdfast" on /mnt, for COMMAND alone
in_hierarchy() {
	unshare --mount --propagation private sh -c 'mount -t cgroup -o none,name=holdfast none /mnt && exec "$@"' sh "$@"
}

# needs_groups: for tests of `lock run`
needs_groups() { in_hierarchy true 2>/dev/null || skip "no hierarchy of control groups can be made here"; }

# group_of PROCESS: in the hierarchy "holdfast"; empty: it is in none
group_of() { sed -n 's|^[0-9]*:name=holdfast:/\(.*\)/all$|\1|p' "/proc/$1/cgroup"; }

# groups_clean FOLDER [ID...]: end what killed lockds have left of the clusters whose disks are files there,
# or whose ids follow
# groups_clean: remove the empty groups of requests that were killed before they got a lock; only while no test runs
groups_clean() {
	in_hierarchy python3 -S - "$@" 2>/dev/null <<-'PY' || true
		import contextlib, glob, json, os, signal, sys, time
		clusters = set()
		for path in glob.glob(sys.argv[1] + "/disk*") if sys.argv[1:] else []:
		    with open(path, "rb") as disk:
		        clusters.add(int.from_bytes(disk.read(24)[16:24], "little", signed=True))
		for text in sys.argv[2:]:
		    clusters.add(int.from_bytes(bytes.fromhex(text), "big", signed=True))
		# Inner groups first: they keep the outer ones.
		for group in sorted(glob.glob("/mnt/**/lock.*", recursive=True), key=len, reverse=True):
		    # The machines of nodes.sh clean up after themselves, and may be those of a demo that runs meanwhile.
		    if group.startswith("/mnt/room."):
		        continue
		    try:
		        if not sys.argv[1:] and "user.holdfast.lock" not in os.listxattr(group):
		            if os.path.exists(group + "/all"):
		                os.rmdir(group + "/all")
		        elif json.loads(os.getxattr(group, "user.holdfast.lock"))["cluster"] not in clusters:
		            continue
		        until = time.monotonic() + 10
		        while os.path.exists(group + "/all") and time.monotonic() < until:
		            for pid in open(group + "/all/cgroup.procs").read().split():
		                # It may have ended by itself since the list was read.
		                with contextlib.suppress(ProcessLookupError):
		                    os.kill(int(pid), signal.SIGKILL)
		            try:
		                os.rmdir(group + "/all")
		            except OSError:
		                time.sleep(0.02)
		        unified = os.getxattr(group, "user.holdfast.v2").decode()
		        # Version 2 first, with the groups inside it: if that fails, the note is there for the next try.
		        for place in "/sys/fs/cgroup/", "/sys/fs/cgroup/unified/":
		            for folder, _, _ in os.walk(place + unified, topdown=False):
		                os.rmdir(folder)
		        os.rmdir(group)
		    except (OSError, ValueError):
		        pass
	PY
}
