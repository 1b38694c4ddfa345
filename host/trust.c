/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * trust.c - see trust.h.
 */
#include "host/trust.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/text.h"
#include "host/file.h"

enum { LINKS_MAX = 40, OWN_MAX = 32, INTERPRETERS_MAX = 5, HEAD_BYTES = 256 };

#define OTHERS_WRITE (S_IWGRP | S_IWOTH)
#define WITHOUT_LINK "name a path without that link"
#define MOUNTED_NOSYMFOLLOW 0x2000 /* in f_flags, statfs(2); glibc 2.36 has no name for it */

/* On the way from / to the file. */
struct walk {
	const char *path;	 /* as it was given */
	char real[PATH_MAX];	 /* of `folder`, free of links; "" for / */
	char rest[2 * PATH_MAX]; /* still to go */
	int folder;
	unsigned links;
	int allows_foreign; /* folders of other users */
	int is_for_mount;   /* see trust_mount_check() */
	/* This program, and each folder on the way to it: who can write there has changed it already. */
	char own_way[PATH_MAX];
	struct own {
		uid_t uid;
		gid_t gid;
		mode_t mode;
	} own[OWN_MAX];
	size_t own_count;
};

/* ---- judgement ---- */

static int owner_ok(const struct walk *walk, const struct stat *st)
{
	for (size_t i = 0; i < walk->own_count; i++)
		if (walk->own[i].uid == st->st_uid)
			return 1;
	return st->st_uid == 0 || st->st_uid == geteuid();
}

/* Who else may write it, beside those who may write this program as well? */
static mode_t writable_by(const struct walk *walk, const struct stat *st)
{
	mode_t others = st->st_mode & OTHERS_WRITE;

	if (geteuid() != 0 && st->st_uid == geteuid())
		others &= ~(mode_t)S_IWGRP;
	for (size_t i = 0; i < walk->own_count; i++)
		others &= ~(walk->own[i].mode &
			    (walk->own[i].gid == st->st_gid ? OTHERS_WRITE : S_IWOTH));
	return others;
}

/* The command that mends it goes behind the error. Half a path would be another file, and a user may have put shell
 * commands into the name. */
static int mend(struct err *err, const char *command, const char *name)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
				    "0123456789/._-+,:@=";
	int length = snprintf(err->next, sizeof err->next, "run: %s %s", command, name);

	if (length < 0 || (size_t)length >= sizeof err->next || name[strspn(name, plain)] ||
	    name[0] == '-')
		snprintf(err->next, sizeof err->next, "run %s on it", command);
	return err->rc;
}

static int foreign(const char *what, const char *name, const struct stat *st, struct err *err)
{
	err_set(err, RC_CONFIG, NULL, "%s: %sbelongs to another user (uid %u)", name, what,
		(unsigned)st->st_uid);
	return mend(err, S_ISLNK(st->st_mode) ? "chown -h root" : "chown root", name);
}

/* Was this program started from below this folder? */
static int is_own_way(const struct walk *walk)
{
	size_t length = strlen(walk->real);

	return strncmp(walk->own_way, walk->real, length) == 0 && walk->own_way[length] == '/';
}

static int folder_judge(const struct walk *walk, struct err *err)
{
	const char *name = walk->real[0] ? walk->real : "/";
	struct stat st;

	if (is_own_way(walk))
		return 0;
	if (fstat(walk->folder, &st) != 0)
		return err_set(err, RC_INTERNAL, NULL, "%s: %s", name, strerror(errno));
	if (!owner_ok(walk, &st))
		return foreign("this folder ", name, &st, err);
	if (st.st_mode & S_ISVTX || !writable_by(walk, &st))
		return 0;
	err_set(err, RC_CONFIG, NULL,
		"%s: others may write to this folder (mode %04o), and so replace %s", name,
		(unsigned)(st.st_mode & 07777), walk->path);
	return mend(err, "chmod go-w", name);
}

/* Is it sticky and open to others, as /tmp is? Then they can add names to it. */
static int folder_is_open(int folder)
{
	struct stat st;

	return fstat(folder, &st) != 0 || (st.st_mode & S_ISVTX && st.st_mode & OTHERS_WRITE);
}

static int is_mounted_on(int folder)
{
	struct statx found;

	return statx(folder, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, 0, &found) != 0 ||
	       found.stx_attributes & STATX_ATTR_MOUNT_ROOT;
}

static int file_judge(const struct walk *walk, const char *name, const struct stat *st,
		      enum trust kind, struct err *err)
{
	unsigned mode = st->st_mode & 07777;

	if (!S_ISREG(st->st_mode))
		return err_set(err, RC_CONFIG, "name a file", "%s: not a regular file", name);
	if (!owner_ok(walk, st))
		return foreign("", name, st, err);
	if (kind == TRUST_SECRET && mode & (S_IRWXG | S_IRWXO)) {
		err_set(err, RC_CONFIG, NULL,
			"%s: holds secrets, but is open to others (mode %04o)", name, mode);
		return mend(err, "chmod 600", name);
	}
	if (writable_by(walk, st)) {
		err_set(err, RC_CONFIG, NULL, "%s: others may write this file (mode %04o)", name,
			mode);
		return mend(err, "chmod go-w", name);
	}
	if (kind == TRUST_PROGRAM && !(mode & (S_IXUSR | S_IXGRP | S_IXOTH))) {
		err_set(err, RC_CONFIG, NULL, "%s: not an executable program", name);
		return mend(err, "chmod +x", name);
	}
	return 0;
}

/* ---- the way ---- */

static int failed(const struct walk *walk, int error, struct err *err)
{
	err_set(err, RC_INTERNAL, NULL, "%s: %s", walk->path, strerror(error));
	errno = error;
	return RC_INTERNAL;
}

/* Into `name` of the folder where we stand; NULL: to the root. */
static int folder_enter(struct walk *walk, const char *name, struct err *err)
{
	int next = name ? openat(walk->folder, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
			: open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
	size_t length = name ? strlen(walk->real) : 0;

	if (next < 0)
		return failed(walk, errno, err);
	if (walk->folder >= 0)
		close(walk->folder);
	walk->folder = next;
	if (name && strcmp(name, "..") == 0) {
		while (length > 0 && walk->real[length] != '/')
			length--;
	} else if (name) {
		int added = snprintf(walk->real + length, sizeof walk->real - length, "/%s", name);

		if (added < 0 || (size_t)added >= sizeof walk->real - length)
			return failed(walk, ENAMETOOLONG, err);
		length += (size_t)added;
	}
	walk->real[length] = '\0';
	return walk->allows_foreign ? 0 : folder_judge(walk, err);
}

static int is_on_root_mount(int fd)
{
	struct statx its, root;

	return statx(fd, "", AT_EMPTY_PATH, STATX_MNT_ID, &its) == 0 &&
	       statx(AT_FDCWD, "/", 0, STATX_MNT_ID, &root) == 0 && its.stx_mask & STATX_MNT_ID &&
	       its.stx_mnt_id == root.stx_mnt_id;
}

/* Whoever can write a disk chooses the owners of the links on it. */
static int is_on_foreign_disk(const struct walk *walk, int link)
{
	struct statfs fs;

	if (fstatfs(link, &fs) != 0 || fs.f_flags & MOUNTED_NOSYMFOLLOW)
		return 1;
	return walk->is_for_mount && fs.f_type != TMPFS_MAGIC && !is_on_root_mount(link);
}

/* What the link says comes before the rest. */
static int link_follow(struct walk *walk, int link, const char *name, struct err *err)
{
	char target[sizeof walk->rest], shown[PATH_MAX + NAME_MAX + 2];
	struct stat st;
	ssize_t length = readlinkat(link, "", target, PATH_MAX);
	int written;

	if (length < 0 || fstat(link, &st) != 0)
		return failed(walk, errno, err);
	if (length == PATH_MAX || ++walk->links > LINKS_MAX)
		return failed(walk, length == PATH_MAX ? ENAMETOOLONG : ELOOP, err);
	snprintf(shown, sizeof shown, "%s/%s", walk->real, name);
	if (!owner_ok(walk, &st))
		return foreign("this link ", shown, &st, err);
	if (is_on_foreign_disk(walk, link))
		return err_set(err, RC_CONFIG, WITHOUT_LINK,
			       "%s: this link lies on a disk that others may have written", shown);
	/* The owner of a folder can rename root's links in it. */
	if (walk->allows_foreign && folder_judge(walk, err))
		return err->rc;
	/* A link stays root's when a user moves it there from a folder of his. */
	if (folder_is_open(walk->folder))
		return err_set(err, RC_CONFIG, WITHOUT_LINK,
			       "%s: this link lies in a folder where another user can place one",
			       shown);
	written = snprintf(target + length, sizeof target - (size_t)length, "%s", walk->rest);
	if (written < 0 || (size_t)written >= sizeof target - (size_t)length)
		return failed(walk, ENAMETOOLONG, err);
	memcpy(walk->rest, target, (size_t)(length + written) + 1);
	return target[0] == '/' ? folder_enter(walk, NULL, err) : 0;
}

/* The next word of the way into name; 0 when there is none. */
static size_t word_take(struct walk *walk, char name[NAME_MAX + 1])
{
	size_t blank = strspn(walk->rest, "/"), length = strcspn(walk->rest + blank, "/");

	if (length > NAME_MAX)
		return length;
	memcpy(name, walk->rest + blank, length);
	name[length] = '\0';
	blank += length;
	memmove(walk->rest, walk->rest + blank, strlen(walk->rest + blank) + 1);
	return length;
}

/* One word further. 1: `name` is the file itself, in walk->folder, and *st is of it; 0: go on. */
static int walk_step(struct walk *walk, char name[NAME_MAX + 1], struct stat *st, struct err *err)
{
	size_t length = word_take(walk, name);
	int fd, rc;

	if (length == 0)
		return err_set(err, RC_CONFIG, "name a file", "%s: not a regular file", walk->path);
	if (length > NAME_MAX)
		return failed(walk, ENAMETOOLONG, err);
	if (strcmp(name, ".") == 0)
		return 0;
	if (strcmp(name, "..") == 0)
		return folder_enter(walk, name, err);
	fd = openat(walk->folder, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return failed(walk, errno, err);
	if (fstat(fd, st) != 0)
		rc = failed(walk, errno, err);
	else if (S_ISLNK(st->st_mode))
		rc = link_follow(walk, fd, name, err);
	else if (S_ISDIR(st->st_mode))
		rc = folder_enter(walk, name, err);
	else
		rc = walk->rest[0] ? failed(walk, ENOTDIR, err) : 1;
	close(fd);
	return rc;
}

static void own_find(struct walk *walk)
{
	ssize_t length = readlink("/proc/self/exe", walk->own_way, sizeof walk->own_way - 1);
	char way[PATH_MAX];
	struct stat st;

	walk->own_count = 0;
	walk->own_way[length > 0 ? length : 0] = '\0';
	snprintf(way, sizeof way, "%s", walk->own_way);
	while (way[0] == '/' && walk->own_count < OWN_MAX) {
		if (stat(way, &st) == 0)
			walk->own[walk->own_count++] = (struct own){
				.uid = st.st_uid,
				.gid = st.st_gid,
				/* In a sticky folder nobody replaces what others have there. */
				.mode = st.st_mode & S_ISVTX ? 0 : st.st_mode,
			};
		*strrchr(way, '/') = '\0';
	}
}

static int walk_begin(struct walk *walk, const char *path, struct err *err)
{
	char here[PATH_MAX] = "";
	int length;

	walk->path = path;
	walk->folder = -1;
	walk->links = 0;
	walk->allows_foreign = walk->is_for_mount = 0;
	own_find(walk);
	if (!path[0])
		return failed(walk, ENOENT, err);
	if (path[0] != '/' && !getcwd(here, sizeof here))
		return failed(walk, errno, err);
	length = snprintf(walk->rest, sizeof walk->rest, "%s/%s", here, path);
	return length < 0 || (size_t)length >= sizeof walk->rest ? failed(walk, ENAMETOOLONG, err)
								 : 0;
}

/* The walk has just left a folder like /tmp, or has found the file in it. Will the path lead there again? */
static int open_folder_judge(const struct walk *walk, enum trust kind, int is_found,
			     struct err *err)
{
	if (!is_found && is_own_way(walk))
		return 0;
	if (geteuid() == 0 && (kind == TRUST_SCRIPT || kind == TRUST_PROGRAM))
		return err_set(err, RC_CONFIG, "move it below folders of root, such as /usr/local",
			       "%s: lies below a folder that is open to all, like /tmp",
			       walk->path);
	/* A user can rename his folder also below a mount. */
	if (!is_found && is_mounted_on(walk->folder))
		return err_set(err, RC_CONFIG, "mount it in a folder of root, such as /srv",
			       "%s: this mount may cover a folder that another user can replace",
			       walk->real);
	return 0;
}

/* The descriptor of the judged file, opened with `flags`; -1 with *err. */
static int file_open(const char *path, enum trust kind, int flags, struct err *err)
{
	char name[NAME_MAX + 1], real[PATH_MAX + NAME_MAX + 2];
	struct walk walk;
	struct stat st = { 0 };
	int fd = -1, error, rc = walk_begin(&walk, path, err);

	if (rc == 0)
		rc = folder_enter(&walk, NULL, err);
	while (rc == 0) {
		/* The caller of trust_check() goes by the path. */
		const int is_open = flags == O_PATH && folder_is_open(walk.folder);

		rc = walk_step(&walk, name, &st, err);
		if (rc >= 0 && is_open && strcmp(name, ".") != 0 &&
		    open_folder_judge(&walk, kind, rc, err))
			rc = RC_CONFIG;
	}
	if (rc > 0) {
		snprintf(real, sizeof real, "%s/%s", walk.real, name);
		rc = file_judge(&walk, walk.links ? real : path, &st, kind, err);
	}
	/* It is still the same: none but those who are trusted can have replaced it. */
	if (rc == 0) {
		fd = openat(walk.folder, name, flags | O_NOFOLLOW | O_CLOEXEC | O_NOCTTY);
		if (fd < 0)
			failed(&walk, errno, err);
	}
	error = errno;
	if (walk.folder >= 0)
		close(walk.folder);
	errno = error;
	return fd;
}

int trust_open(const char *path, enum trust kind, struct err *err)
{
	return file_open(path, kind, O_RDONLY, err);
}

static int may_be_supplied_by_a_user(const char *missing)
{
	struct err ignored;
	int is_foreign = 0;
	const int folder = trust_folder_open(missing, 0, &is_foreign, &ignored);

	if (folder >= 0)
		close(folder);
	return is_foreign;
}

/* An interpreter may be a script in turn: execve(2). One that is missing in root's folders is left to that call. */
static int interpreters_check(const char *path, struct err *err)
{
	char head[HEAD_BYTES], interpreter[HEAD_BYTES];
	struct err why;

	for (int depth = 0; depth < INTERPRETERS_MAX; depth++) {
		int fd;

		if (file_read(depth ? interpreter : path, head, sizeof head) <= 0)
			break;
		head[strcspn(head, "\n")] = '\0';
		if (sscanf(head, "#! %255[^ \t]", interpreter) != 1)
			break;
		fd = file_open(interpreter, TRUST_PROGRAM, O_PATH, &why);
		if (fd < 0 && why.rc != RC_CONFIG && !may_be_supplied_by_a_user(interpreter))
			break;
		if (fd < 0) {
			text_clean(why.text, sizeof why.text, why.text, strlen(why.text));
			return err_set(err, RC_CONFIG,
				       why.next[0] ? why.next : "install it below folders of root",
				       "%s: its interpreter %s", path, why.text);
		}
		close(fd);
	}
	return 0;
}

int trust_check(const char *path, enum trust kind, struct err *err)
{
	int fd = file_open(path, kind, O_PATH, err);

	if (fd < 0)
		return err->rc;
	close(fd);
	return kind == TRUST_PROGRAM ? interpreters_check(path, err) : 0;
}

static int is_at_end(const char *rest)
{
	return !rest[strspn(rest, "/")];
}

/* Make the next folder of the way. Returns 0, or the errno. */
static int next_make(const struct walk *walk, mode_t last_mode)
{
	const char *word = walk->rest + strspn(walk->rest, "/");
	const size_t length = strcspn(word, "/");
	char name[NAME_MAX + 2];

	snprintf(name, sizeof name, "%.*s", (int)length, word);
	if (faccessat(walk->folder, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
		return EEXIST;
	return mkdirat(walk->folder, name, is_at_end(word + length) ? last_mode : 0755) ? errno : 0;
}

int trust_folder_open(const char *path, mode_t mode, int *foreign, struct err *err)
{
	char name[NAME_MAX + 1];
	struct err ignored;
	struct walk walk;
	struct stat st = { 0 };
	int is_foreign = 0, unmade = 0, rc = walk_begin(&walk, path, err);

	walk.allows_foreign = 1;
	if (rc == 0)
		rc = folder_enter(&walk, NULL, err);
	while (rc == 0 && !is_at_end(walk.rest)) {
		is_foreign |= folder_judge(&walk, &ignored) || folder_is_open(walk.folder);
		unmade = mode ? next_make(&walk, mode) : 0;
		rc = walk_step(&walk, name, &st, err);
	}
	if (foreign)
		*foreign = is_foreign;
	if (rc == 0)
		return walk.folder;
	if (walk.folder >= 0)
		close(walk.folder);
	if (rc > 0)
		failed(&walk, ENOTDIR, err);
	else if (unmade && unmade != EEXIST)
		failed(&walk, unmade, err);
	if (unmade == EPERM)
		snprintf(err->next, sizeof err->next,
			 "if it lies in a former mount point, chattr -i that");
	if (rc == RC_CONFIG) {
		snprintf(err->next, sizeof err->next, WITHOUT_LINK);
		errno = ELOOP;
	}
	return -1;
}

int trust_parent_open(const char *path, int makes, int *foreign, const char **name, struct err *err)
{
	size_t length = strlen(path);
	char way[PATH_MAX + 2];

	while (length > 1 && path[length - 1] == '/')
		length--;
	while (length > 0 && path[length - 1] != '/')
		length--;
	if (name)
		*name = path + length;
	if (length >= PATH_MAX) {
		err_set(err, RC_INTERNAL, NULL, "%s: %s", path, strerror(ENAMETOOLONG));
		errno = ENAMETOOLONG;
		return -1;
	}
	/* The dot makes the walk judge the folder itself. */
	snprintf(way, sizeof way, "%.*s.", (int)length, path);
	return trust_folder_open(way, makes ? 0755 : 0, foreign, err);
}

/* To the end of the path, through folders of anybody. Returns the last folder, or a negative code. */
static int links_judge(const char *path, int is_for_mount, char name[NAME_MAX + 1], struct stat *st,
		       struct err *err)
{
	struct walk walk;
	int error, rc = walk_begin(&walk, path, err);

	walk.allows_foreign = 1;
	walk.is_for_mount = is_for_mount;
	if (rc == 0)
		rc = folder_enter(&walk, NULL, err);
	while (rc == 0 && !is_at_end(walk.rest))
		rc = walk_step(&walk, name, st, err);
	/* It has ended in a folder. */
	if (rc == 0 && fstat(walk.folder, st) != 0)
		rc = failed(&walk, errno, err);
	if (rc >= 0)
		return walk.folder;
	if (rc == RC_CONFIG)
		snprintf(err->next, sizeof err->next, WITHOUT_LINK);
	error = errno;
	if (walk.folder >= 0)
		close(walk.folder);
	errno = error;
	return rc;
}

int trust_find(const char *path, char name[NAME_MAX + 1], struct stat *st, struct err *err)
{
	return links_judge(path, 0, name, st, err);
}

int trust_mount_check(const char *path, struct err *err)
{
	char name[NAME_MAX + 1];
	struct err why;
	struct stat st;
	const int folder = links_judge(path, 1, name, &st, &why);

	if (folder >= 0)
		close(folder);
	if (folder != RC_CONFIG)
		return 0;
	*err = why;
	return RC_CONFIG;
}
