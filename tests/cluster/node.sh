#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# node.sh DIR N - the first process of cluster node N: its own files, then corosync and Pacemaker
#
# Started by world.sh in namespaces of its own, and killed with all it has started when the power goes.
# What the programs find under the usual paths is new at each boot, the number of the boot included.
set -eu
dir=$1
n=$2
pcmk=/var/lib/pacemaker

hostname "node$n"
mount -t tmpfs none /dev/shm
mount -t tmpfs none /var/lib/corosync
mount -t tmpfs none /var/log
mount -t tmpfs none "$pcmk"
mkdir -p /var/log/corosync /var/log/cluster /var/log/pacemaker "$pcmk"/{blackbox,cib,cores,pengine}
cp "$dir/cib.xml" "$pcmk/cib/cib.xml"
chmod 600 "$pcmk/cib/cib.xml"
chown -R hacluster:haclient "$pcmk"

# Agents are looked for in one folder only; ours come first.
mkdir -p "$dir/node$n/sbin"
mount --bind /usr/sbin "$dir/node$n/sbin"
mount -t tmpfs none /usr/sbin
ln -s "$dir/node$n"/sbin/* /usr/sbin/
ln -sf "$HOLDFAST_BIN"/fence_* /usr/sbin/

# A machine of nodes.sh has a /run of its own, with its disks.
[ -n "${NODES_INSIDE:-}" ] || mount -t tmpfs none /run
mkdir -p /run/lock /run/resource-agents
cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id

mount --bind "$dir/corosync" /etc/corosync
corosync -f &
echo $! >/run/corosync
until corosync-cfgtool -s >/dev/null 2>&1; do sleep 0.1; done
export PCMK_logfile="$dir/node$n/log" PCMK_logfacility=none PCMK_logpriority=none
pacemakerd &
wait
