/* Found by strace, with room for what the C library may use instead. */
#include "client/monitor/calls.h"

#include "common/os/confine.h"

void calls_confine(void)
{
	static const char *const all[] = {
		/* the loop, and that of libmicrohttpd */
		"epoll_create1", "epoll_ctl", "epoll_wait", "eventfd2", "poll",
		"ppoll", "clock_gettime", "clock_getres", "clock_nanosleep",
		"restart_syscall", "rt_sigreturn", "exit_group",
		/* HTTP, control sockets, the supervisor */
		"socket", "bind", "listen", "accept4", "connect", "shutdown",
		"getsockname", "getsockopt", "setsockopt", "recvfrom",
		"recvmsg", "sendto", "sendmsg",
		/* the fault history, /proc, a new configuration or log */
		"openat", "close", "read", "pread64", "write", "lseek",
		"newfstatat", "fstat", "fcntl", "ioctl", "pwrite64", "dup3",
		/* memory, and a thread for each question */
		"brk", "mmap", "mremap", "munmap", "mprotect", "madvise",
		"clone", "clone3", "futex", "rseq", "set_robust_list",
		"sched_getaffinity", "rt_sigaction", "rt_sigprocmask",
		"getrandom", "setpriority", "exit",
		/* abort() */
		"getpid", "gettid", "tgkill", NULL};

	confine_calls(all);
}
