/* SPDX-License-Identifier: LGPL-2.1-or-later
 *
 * confine.c - see confine.h.
 *
 * The filter is a deny list. An allow list would be tighter, but a newer C library may use other
 * system calls and break the agent. A broken fence agent costs more than a few system calls left to
 * a process without privileges.
 */
#include "host/confine.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <termios.h>
#include <unistd.h>

#include <linux/audit.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>

/* AddressSanitizer traces its own process at the end, and wants all addresses there are. */
#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define CONFINE_IS_TRACED 1
#endif
#elif defined(__SANITIZE_ADDRESS__)
#define CONFINE_IS_TRACED 1
#endif

/* Nobody's: neither a user nor a service runs under it (Debian policy, 9.2.2), so that none may signal us. */
enum { CONFINE_ID = 65533 };

void confine_secrets(void)
{
	struct rlimit limit = { 0, 0 };

	/* None can fail for a process about itself; without them we are no worse off. */
	prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	getrlimit(RLIMIT_CORE, &limit);
	limit.rlim_cur = 0;
	setrlimit(RLIMIT_CORE, &limit);
}

void confine_memory(size_t bytes)
{
#ifndef CONFINE_IS_TRACED
	const struct rlimit limit = { bytes, bytes };

	/* First the right to lock all that there can be: else it would find no memory in the end. */
	if (setrlimit(RLIMIT_MEMLOCK, &limit) == 0)
		mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT);
	setrlimit(RLIMIT_AS, &limit);
#else
	(void)bytes;
#endif
}

/* ---- system calls ---- */

#if defined(__x86_64__)
#define CONFINE_ARCH AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define CONFINE_ARCH AUDIT_ARCH_AARCH64
#elif defined(__riscv) && __riscv_xlen == 64
#define CONFINE_ARCH AUDIT_ARCH_RISCV64
#elif defined(__powerpc64__) && defined(__LITTLE_ENDIAN__)
#define CONFINE_ARCH AUDIT_ARCH_PPC64LE
#endif

#ifdef CONFINE_ARCH

#define LOAD(member) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member))
#define RETURN(what) BPF_STMT(BPF_RET | BPF_K, (what))
#define REFUSE(error) RETURN(SECCOMP_RET_ERRNO | ((error) & SECCOMP_RET_DATA))
/* Refuse the system call whose number is loaded. */
#define NO(call) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_##call, 0, 1), REFUSE(EPERM)
/* Allow the call if this value is loaded. */
#define YES(value) BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (value), 0, 1), RETURN(SECCOMP_RET_ALLOW)
/* Allow every system call but this one. */
#define ONLY(call)                                                                                 \
	LOAD(nr), BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_##call, 1, 0), RETURN(SECCOMP_RET_ALLOW)

#define NAMESPACES                                                                                 \
	(CLONE_NEWNS | CLONE_NEWUSER | CLONE_NEWPID | CLONE_NEWNET | CLONE_NEWUTS | CLONE_NEWIPC | \
	 CLONE_NEWCGROUP)

static struct sock_filter filter[] = {
	LOAD(arch),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, CONFINE_ARCH, 1, 0),
	REFUSE(EPERM),
	LOAD(nr),
#ifdef __x86_64__
	/* The numbers of x32 mean the same once more. */
	BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0x40000000, 0, 1),
	REFUSE(ENOSYS),
#endif
	/* other processes */
	NO(ptrace),
	NO(process_vm_readv),
	NO(process_vm_writev),
	NO(process_madvise),
	NO(pidfd_getfd),
	NO(kcmp),
	/* the kernel's larger and rarely needed parts */
	NO(bpf),
	NO(perf_event_open),
	NO(userfaultfd),
	NO(io_uring_setup),
	NO(io_uring_enter),
	NO(io_uring_register),
	NO(add_key),
	NO(request_key),
	NO(keyctl),
	NO(personality),
	NO(open_by_handle_at),
	/* file systems and namespaces */
	NO(mount),
	NO(umount2),
	NO(move_mount),
	NO(open_tree),
	NO(fsopen),
	NO(fsmount),
	NO(pivot_root),
	NO(chroot),
	NO(setns),
	NO(unshare),
	/* Its flags are in memory, out of sight of a filter; the C library takes clone() then. */
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_clone3, 0, 1),
	REFUSE(ENOSYS),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_clone, 0, 4),
	LOAD(args[0]),
	BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, NAMESPACES, 0, 1),
	REFUSE(EPERM),
	RETURN(SECCOMP_RET_ALLOW),
	/* networks that no device is on */
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_socket, 0, 6),
	LOAD(args[0]),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET, 4, 0),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_INET6, 3, 0),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_UNIX, 2, 0),
	BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, AF_NETLINK, 1, 0),
	REFUSE(EAFNOSUPPORT),
	RETURN(SECCOMP_RET_ALLOW),
};

static int filter_set(struct sock_filter *program, size_t length)
{
	const struct sock_fprog all = { .len = (unsigned short)length, .filter = program };

	/* For all threads, should a library have begun one. */
	return syscall(__NR_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &all)
		       ? errno
		       : 0;
}

/* Many commands of fcntl() and ioctl() make the kernel send a signal: to the owner of a file, or to
 * the processes of a terminal. So these two have allow lists. */
static int commands_refuse(void)
{
	struct sock_filter fcntls[] = {
		ONLY(fcntl),
		LOAD(args[1]),
		YES(F_DUPFD),
		YES(F_DUPFD_CLOEXEC),
		YES(F_GETFD),
		YES(F_SETFD),
		YES(F_GETFL),
		YES(F_GETLK),
		YES(F_SETLK),
		YES(F_SETLKW),
		YES(F_OFD_GETLK),
		YES(F_OFD_SETLK),
		YES(F_OFD_SETLKW),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, F_SETFL, 0, 3),
		LOAD(args[2]),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_ASYNC, 1, 0),
		RETURN(SECCOMP_RET_ALLOW),
		REFUSE(EPERM),
	};
	struct sock_filter ioctls[] = {
		ONLY(ioctl),
		LOAD(args[1]),
		YES(FIONREAD),
		YES(FIONBIO),
		YES(TCGETS),
		/* for the resolver, and addresses such as fe80::1%eth0 */
		YES(SIOCGIFINDEX),
		YES(SIOCGIFNAME),
		YES(SIOCGIFCONF),
		YES(SIOCGIFFLAGS),
		YES(SIOCGIFADDR),
		YES(SIOCGIFNETMASK),
		REFUSE(EPERM),
	};
	int error = filter_set(fcntls, sizeof fcntls / sizeof fcntls[0]);

	return error ? error : filter_set(ioctls, sizeof ioctls / sizeof ioctls[0]);
}

/* No other programs. And all confined processes have one user, and must not end one another. What is left is
 * abort(), and to look at limits of its own. */
static int others_refuse(void)
{
	struct sock_filter others[] = {
		LOAD(nr),
		NO(execve),
		NO(execveat),
		NO(kill),
		NO(tkill),
		NO(pidfd_send_signal),
		NO(rt_sigqueueinfo),
		NO(rt_tgsigqueueinfo),
		NO(setpriority),
		NO(sched_setscheduler),
		NO(sched_setattr),
		NO(sched_setparam),
		NO(sched_setaffinity),
		NO(ioprio_set),
		NO(setpgid),
		NO(setsid),
		/* memory beyond confine_memory() */
		NO(memfd_create),
		NO(shmget),
		NO(semget),
		NO(msgget),
		NO(mq_open),
	/* A child would outlive whoever ends this process. */
#ifdef __NR_fork
		NO(fork),
		NO(vfork),
#endif
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_clone, 0, 4),
		LOAD(args[0]),
		BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, CLONE_THREAD, 1, 0),
		REFUSE(EPERM),
		RETURN(SECCOMP_RET_ALLOW),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_tgkill, 0, 4),
		LOAD(args[0]),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)getpid(), 1, 0),
		REFUSE(EPERM),
		RETURN(SECCOMP_RET_ALLOW),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_prlimit64, 0, 3),
		LOAD(args[0]),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, 0, 1, 0),
		REFUSE(EPERM),
		RETURN(SECCOMP_RET_ALLOW),
	};
	int error = filter_set(others, sizeof others / sizeof others[0]);

	return error ? error : commands_refuse();
}

int confine_late_writes(void)
{
	struct sock_filter rings[] = {
		LOAD(nr),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_io_uring_setup, 0, 1),
		REFUSE(ENOSYS),
		RETURN(SECCOMP_RET_ALLOW),
	};

	return filter_set(rings, sizeof rings / sizeof rings[0]);
}

static int calls_refuse(void)
{
	return filter_set(filter, sizeof filter / sizeof filter[0]);
}
#else
static int others_refuse(void)
{
	return ENOSYS;
}

static int calls_refuse(void)
{
	return ENOSYS;
}

int confine_late_writes(void)
{
	return ENOSYS;
}
#endif

/* ---- root ---- */

static int root_drop(void)
{
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct none[2] = { 0 };

	if (geteuid() == 0 &&
	    (setgroups(0, NULL) || setresgid(CONFINE_ID, CONFINE_ID, CONFINE_ID) ||
	     setresuid(CONFINE_ID, CONFINE_ID, CONFINE_ID)))
		return errno;
	/* A unit may give capabilities to any user, or let them outlast root. */
	return syscall(__NR_capset, &head, none) ? errno : 0;
}

int confine_network(void)
{
	int error, refused;

#ifdef CONFINE_IS_TRACED
	return 0;
#endif
	error = root_drop();
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
		return errno;
	/* The change of user has set it to what the kernel's settings say. */
	prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
	refused = calls_refuse();
	if (refused == 0)
		refused = others_refuse();
	return error ? error : refused;
}

int confine_disks(void)
{
	/* The last four are to find, confine and end the process of an iSCSI session. */
	const unsigned needed = 1u << CAP_SYS_RAWIO | 1u << CAP_DAC_READ_SEARCH | 1u << CAP_SETUID |
				1u << CAP_SETGID | 1u << CAP_KILL;
	struct __user_cap_header_struct head = { .version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct had[2] = { 0 }, kept[2] = { 0 };

#ifdef CONFINE_IS_TRACED
	return 0;
#endif
	/* Without it root would get all capabilities back with the next program. */
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || syscall(__NR_capget, &head, had))
		return errno;
	kept[0].permitted = had[0].permitted & needed;
	kept[0].effective = had[0].effective & needed;
	kept[0].inheritable = had[0].inheritable & needed;
	return syscall(__NR_capset, &head, kept) ? errno : calls_refuse();
}
