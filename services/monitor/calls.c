/* Single calls, and families of common/os/syscalls.c. */
#include "services/monitor/calls.h"

#include <stddef.h>

#include "common/os/confine.h"

void calls_confine_monitor(void)
{
	static const char *const all[] = {
		/* the loop, and that of libmicrohttpd */
		"@epoll", "@eventfd", "@poll",
		/* HTTP, control sockets, the supervisor */
		"socket", "bind", "listen", "@accept", "connect", "shutdown",
		"@sockopt", "@receive", "@send",
		/* the fault history, /proc, a new configuration or log */
		"@open", "@close", "@read", "@write", "@seek", "@stat",
		"@fcntl", "ioctl", "@dup", "@fadvise", "@ftruncate",
		/* a thread for each question */
		"@clone", "@priority", NULL};

	confine_calls(all);
}
