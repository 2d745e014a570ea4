/* The table of families. A name that an architecture lacks is skipped there. */
#include "common/os/syscalls.h"

#include <stddef.h>
#include <string.h>

#define FAMILY_MAX 9

static const struct {
	const char *name;
	const char *calls[FAMILY_MAX + 1];
} families[] = {
	/* basic */
	{"@clock",
	 {"clock_gettime", "clock_gettime64", "clock_getres",
	  "clock_getres_time64", "gettimeofday", "time"}},
	{"@exit", {"exit", "exit_group"}},
	{"@lock", {"futex", "futex_time64", "futex_waitv", "sched_yield"}},
	{"@memory",
	 {"brk", "mmap", "mmap2", "mremap", "munmap", "mprotect", "madvise"}},
	/* Allocators and qsort() size their memory by these. */
	{"@machine", {"getcpu", "sched_getaffinity", "sysinfo", "uname"}},
	{"@random", {"getrandom"}},
	{"@self", {"getpid", "gettid"}},
	{"@signal",
	 {"rt_sigaction", "rt_sigprocmask", "rt_sigreturn", "sigreturn",
	  "restart_syscall", "tgkill"}},
	{"@sleep", {"nanosleep", "clock_nanosleep", "clock_nanosleep_time64"}},
	{"@thread", {"rseq", "set_robust_list"}},

	/* descriptors */
	{"@close", {"close", "close_range"}},
	{"@dup", {"dup", "dup2", "dup3"}},
	{"@fcntl", {"fcntl", "fcntl64"}},
	{"@read", {"read", "readv", "pread64", "preadv", "preadv2"}},
	{"@seek", {"lseek", "_llseek"}},
	{"@write", {"write", "writev", "pwrite64", "pwritev", "pwritev2"}},

	/* waiting */
	/* libev renews its set after an event for a closed descriptor that
	 * another process still has open. */
	{"@epoll",
	 {"epoll_create", "epoll_create1", "epoll_ctl", "epoll_wait",
	  "epoll_pwait", "epoll_pwait2"}},
	{"@eventfd", {"eventfd", "eventfd2"}},
	{"@poll",
	 {"poll", "ppoll", "ppoll_time64", "select", "_newselect", "pselect6",
	  "pselect6_time64"}},
	{"@timerfd", {"timerfd_settime", "timerfd_settime64"}},

	/* files */
	{"@access", {"access", "faccessat", "faccessat2"}},
	{"@chmod", {"chmod", "fchmod", "fchmodat", "fchmodat2"}},
	{"@fadvise", {"fadvise64", "fadvise64_64", "arm_fadvise64_64"}},
	{"@ftruncate", {"ftruncate", "ftruncate64"}},
	{"@mkdir", {"mkdir", "mkdirat"}},
	{"@open", {"open", "openat", "openat2"}},
	{"@readlink", {"readlink", "readlinkat"}},
	{"@readdir", {"getdents", "getdents64"}},
	{"@rename", {"rename", "renameat", "renameat2"}},
	{"@stat",
	 {"stat", "stat64", "fstat", "fstat64", "lstat", "lstat64",
	  "newfstatat", "fstatat64", "statx"}},
	{"@statfs", {"statfs", "statfs64", "fstatfs", "fstatfs64"}},
	{"@symlink", {"symlink", "symlinkat"}},
	{"@sync",
	 {"fsync", "fdatasync", "msync", "sync_file_range", "sync_file_range2",
	  "arm_sync_file_range"}},
	{"@unlink", {"unlink", "unlinkat", "rmdir"}},

	/* sockets */
	{"@accept", {"accept", "accept4"}},
	{"@receive",
	 {"recv", "recvfrom", "recvmsg", "recvmmsg", "recvmmsg_time64"}},
	{"@send", {"send", "sendto", "sendmsg", "sendmmsg"}},
	{"@sockopt",
	 {"getsockopt", "setsockopt", "getsockname", "getpeername"}},

	/* the process */
	{"@adjtime", {"adjtimex", "clock_adjtime", "clock_adjtime64"}},
	{"@clone", {"clone", "clone3"}},
	{"@priority", {"getpriority", "setpriority"}},
	{"@scheduler", {"sched_setattr", "sched_setscheduler"}},
	{"@user",
	 {"getuid", "getuid32", "geteuid", "geteuid32", "getgid", "getgid32",
	  "getegid", "getegid32"}},
};

const char *const syscalls_basic[] = {
	"@clock", "@exit",   "@lock",  "@machine", "@memory", "@random",
	"@self",  "@signal", "@sleep", "@thread",  NULL,
};

const char *const *syscalls_family(const char *name)
{
	for (size_t i = 0; i < sizeof(families) / sizeof(*families); i++)
		if (strcmp(name, families[i].name) == 0)
			return families[i].calls;
	return NULL;
}
