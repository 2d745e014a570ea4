/* One list; by strace, with room for what C library, LMDB and kernel may do
 * instead. */
#include "storaged/calls.h"

#include <stddef.h>

#include "common/os/confine.h"

void calls_confine(void)
{
	static const char *const all[] = {
		/* the loop, and what wakes it */
		"epoll_wait", "epoll_ctl", "futex", "rt_sigreturn",
		"restart_syscall", "clock_gettime", "clock_nanosleep",
		"exit_group",
		/* chunks, packs, snapshots; LMDB, which a snapshot opens anew
		 */
		"openat", "close", "read", "write", "writev", "pread64",
		"preadv2", "pwrite64", "pwritev", "lseek", "fdatasync", "fsync",
		"sync_file_range", "fadvise64", "ftruncate", "copy_file_range",
		"newfstatat", "fstatfs", "faccessat2", "access", "getdents64",
		"mkdir", "mkdirat", "rename", "renameat", "unlink", "unlinkat",
		"fcntl", "chmod", "msync", "uname", "memfd_create", "symlink",
		/* clients, peers, raftd, the supervisor */
		"socket", "connect", "bind", "listen", "accept4", "sendmsg",
		"recvmsg", "sendto", "recvfrom", "setsockopt", "getsockopt",
		"getrandom", "geteuid", "dup", "dup3", "ioctl", "getpeername",
		/* memory, and threads that come as they are needed */
		"mmap", "munmap", "mprotect", "mremap", "madvise", "brk",
		"clone3", "clone", "set_robust_list", "rseq",
		"sched_getaffinity", "rt_sigaction", "rt_sigprocmask", "exit",
		/* processor time of the other daemons */
		"clock_getres",
		/* abort() */
		"getpid", "gettid", "tgkill",
		/* is there room for a new TLS key */
		"poll", "ppoll", NULL};

	confine_calls(all);
}
