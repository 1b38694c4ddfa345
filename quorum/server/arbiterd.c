/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * arbiterd.c - main of the quorum server: options, folder, user, sockets; see arbiterd.h and arbiterd(8).
 */
#include "quorum/server/arbiterd.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <malloc.h>
#include <sodium.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/cluster_conf.h"
#include "base/option.h"
#include "host/confine.h"
#include "host/file.h"
#include "host/machine.h"
#include "host/trust.h"
#include "quorum/server/arbiterd_socket.h"
#include "watchdog/client/notify_io.h"

static struct {
	const char *folder, *address, *socket;
	unsigned port;
	int adopts, help, version;
} given = { .folder = "/var/lib/holdfast-arbiter", .port = CLUSTER_SERVER_PORT };

static const struct option_row rows[] = {
	{ "folder", 0, "PATH", "directory with a file for each cluster; arbiterd runs as its owner",
	  .text = &given.folder },
	{ "listen", 0, "ADDRESS", "listen only on this numeric IP address",
	  .text = &given.address },
	{ "port", 0, "N", "the TCP port; 0 takes a free one", .number = &given.port,
	  .most = 65535 },
	{ "socket", 0, "PATH", "the socket for holdfast arbiter", .text = &given.socket },
	{ "adopt", 0, NULL, "take over files that were moved here, and exit; see the manual first",
	  .flag = &given.adopts },
	{ "help", 0, NULL, "this text", .flag = &given.help },
	{ "version", 0, NULL, "the version", .flag = &given.version },
	{ 0 },
};

/* Root becomes its owner, so no other user's link may choose it. Returns -1 with errno, or with RC_CONFIG in *err. */
static int folder_open(struct err *err)
{
	const int flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;
	int way, fd;

	if (geteuid())
		return open(given.folder, flags);
	way = trust_folder_open(given.folder, 0, NULL, err);
	if (way < 0)
		return -1;
	fd = openat(way, ".", flags);
	close(way);
	return fd;
}

/* Returns it open and locked, for as long as the process lives; or an rc. */
static int folder_take(struct stat *about, struct err *err)
{
	const int fd = folder_open(err);

	if (fd < 0 && err->rc == RC_CONFIG)
		return err->rc;
	if (fd < 0 || fstat(fd, about))
		return err_set(err, RC_CONFIG, "make it: install -d -m 700 -o USER -g GROUP FOLDER",
			       "%s: %s", given.folder, strerror(errno));
	if (geteuid() == 0 && (about->st_uid == 0 || about->st_gid == 0))
		return err_set(
			err, RC_CONFIG, "give it to a user of its own: chown USER: FOLDER",
			"%s: belongs to root or its group, and arbiterd does not run as root",
			given.folder);
	if (about->st_mode & (S_IWGRP | S_IWOTH))
		return err_set(err, RC_CONFIG, "chmod 700 it", "%s: others may write it",
			       given.folder);
	/* Whoever can open it can lock it, and so keep arbiterd from starting. */
	if (about->st_mode & (S_IRGRP | S_IROTH))
		return err_set(err, RC_CONFIG, "chmod 700 it", "%s: others may read it",
			       given.folder);
	if (flock(fd, LOCK_EX | LOCK_NB))
		return err_set(err, RC_BUSY, "stop that one, or give another --folder",
			       "%s: another arbiterd uses it", given.folder);
	return fd;
}

static int privileges_drop(int folder, const struct stat *about, struct err *err)
{
	struct rlimit files;
	int error;

	if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
		files.rlim_cur = files.rlim_max;
		setrlimit(RLIMIT_NOFILE, &files);
	}
	if (fchdir(folder) || (geteuid() == 0 && (setgroups(0, NULL) || setgid(about->st_gid) ||
						  setuid(about->st_uid))))
		return err_set(err, RC_CONFIG, "start it as that user",
			       "%s: cannot enter it as its owner: %s", given.folder,
			       strerror(errno));
	confine_secrets();
	error = confine_network();
	if (error)
		daemon_log(DAEMON_WARN, "its system calls are not restricted: %s", strerror(error));
	return 0;
}

/* Become the owner of the folder, and read its files. Their origin names the machine and the folder (S12). */
static int files_load(int folder, const struct stat *about, struct err *err)
{
	uint8_t machine[MACHINE_BYTES], boot[MACHINE_BYTES], hash[crypto_generichash_BYTES_MIN];
	char identity[FOLDER_IDENTITY_BYTES];
	struct bytes_in in = bytes_in(hash, sizeof hash);

	if (machine_identify(machine, boot, err) || privileges_drop(folder, about, err))
		return err->rc;
	if (folder_identify(".", identity))
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", given.folder, strerror(errno));
	crypto_generichash(hash, sizeof hash, (const uint8_t *)identity, strlen(identity), machine,
			   sizeof machine);
	return served_load(bytes_get64(&in) ?: 1, given.adopts, err);
}

static int adopt(struct err *err)
{
	struct stat about = { 0 };
	const int folder = folder_take(&about, err);

	if (folder < 0 || files_load(folder, &about, err))
		return err->rc;
	for (const struct served *cluster = served_all; cluster; cluster = cluster->next)
		if (cluster->state != SERVED_UP)
			return err_set(err, RC_STATE, "see DAMAGE in arbiterd(8)",
				       "cluster %s: cannot be adopted: %s", cluster->name,
				       cluster->why);
	return 0;
}

/* No answer is ahead of the disk, so there is nothing to finish. */
static void stop(int)
{
	_exit(0);
}

static int serve(struct err *err)
{
	static struct stream_listener *listener;
	static struct rpc_server *admin;
	const struct rpc_service service = { .name = "arbiterd",
					     .path = given.socket
							     ?: rpc_daemon_socket(&arbiterd_daemon),
					     .run = admin_run };
	uv_loop_t *loop = uv_default_loop();
	struct stat about = { 0 };
	int folder = folder_take(&about, err);

	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	signal(SIGTERM, stop);
	signal(SIGUSR1, stop);
	mallopt(M_ARENA_MAX, 1);
	if (folder < 0 ||
	    stream_listen(&listener, loop, &clients_service, given.address, &given.port, NULL,
			  err) ||
	    rpc_server_open(&admin, loop, &service, err) || files_load(folder, &about, err))
		return err->rc;
	daemon_log(DAEMON_INFO, "serves at port %u", given.port);
	notify_send("READY=1");
	return uv_run(loop, UV_RUN_DEFAULT);
}

int main(int argc, char **argv)
{
	struct err err = { 0 };
	char help[2048];

	if (options_read(rows, NULL, argc - 1, argv + 1, &err) > 0)
		err_set(&err, RC_CONFIG, "see --help", "unexpected argument \"%.64s\"", argv[1]);
	if (given.help) {
		options_help(rows, help, sizeof help);
		printf("Usage: arbiterd [OPTION]...\n\n"
		       "The quorum server: it breaks the ties of clusters that have no lock "
		       "disk.\n\n"
		       "%s\nManual: man arbiterd\n",
		       help);
		return 0;
	}
	if (given.version) {
		puts("arbiterd " HOLDFAST_VERSION);
		return 0;
	}
	if (!err.rc && (given.adopts ? adopt(&err) : serve(&err)) == 0)
		return 0;
	daemon_log(DAEMON_FAULT, "%s%s%s", err.text, err.next[0] ? "; " : "", err.next);
	return err.rc == RC_CONFIG ? 2 : 1;
}
