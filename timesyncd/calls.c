/* One list; by strace, with room for what C library and kernel may do instead.
 * Most is for the driftfile, the control socket and notes to the supervisor:
 * time itself needs the first two lines. */
#include "timesyncd/calls.h"

#include "common/os/confine.h"

#define CALLS                                                                  \
	"epoll_wait", "epoll_ctl", "recvmsg", "sendmsg", "clock_gettime",      \
		"rt_sigreturn", "restart_syscall", "exit_group", "read",       \
		"write", "pread64", "openat", "newfstatat", "fcntl", "fsync",  \
		"rename", "unlink", "close", "mmap", "munmap", "brk", "futex", \
		"socket", "connect", "bind", "accept4", "setsockopt",          \
		"getsockopt", "sendto", "getrandom", "ioctl", "dup3",          \
		"rt_sigprocmask", "getpid", "gettid", "tgkill", "clock_getres"

void calls_confine(const struct config *config)
{
	static const char *const all[] = {CALLS, NULL};
	static const char *const adjtimex[] = {CALLS, "adjtimex",
					       "clock_adjtime", NULL};
	bool needed = config->time_sync.discipline_system_clock ||
		      config->time_sync.reference == CONFIG_REFERENCE_SYSTEM;

	confine_calls(needed ? adjtimex : all);
}
