#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
#
# database.sh - PostgreSQL on the disk of `nodes.sh up --shared db`, for the drill, the demo and the benchmark.
#
#	programs	print the folder of its programs; fails if it is not installed
#	create		on a machine that may write the disk: a database in /run/db/pg, with the table of client.py
#	package		print a package that serves it at 10.13.1.100
set -eu
for programs in /usr/lib/postgresql/*/bin; do :; done
[ -x "$programs/postgres" ]

owner() { setpriv --reuid postgres --regid postgres --clear-groups "$programs/$1" "${@:2}" >/dev/null; }

case $1 in
programs) echo "$programs" ;;
create)
	cd /
	mount --mkdir /dev/shared/db /run/db
	install -d -o postgres -m 700 /run/db/{pg,sockets}
	owner initdb --no-sync --no-locale --auth trust --wal-segsize 1 --data-checksums /run/db/pg
	echo "host all all 10.13.0.0/16 trust" >>/run/db/pg/pg_hba.conf
	# The machines share /dev/shm and /tmp.
	printf '%s\n' "listen_addresses = '*'" "unix_socket_directories = '/run/db/sockets'" "shared_buffers = 16MB" \
		"dynamic_shared_memory_type = sysv" "recovery_init_sync_method = syncfs" >>/run/db/pg/postgresql.conf
	owner postgres --single -D /run/db/pg -c log_checkpoints=off postgres <<<"CREATE TABLE rows (number bigint)"
	umount /run/db
	;;
package)
	printf '%s\n' "package_name db" "disks_only yes" "ip_wait auto" \
		"fs_name /dev/shared/db" "fs_directory /run/db" "fs_type ext4" \
		"ip_address 10.13.1.100" "service_name postgres" "service_user postgres" \
		"service_cmd \"rm -f /run/db/pg/postmaster.pid /run/db/sockets/.s.*; exec $programs/postgres -D /run/db/pg\""
	;;
esac
