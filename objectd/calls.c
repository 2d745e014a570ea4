/* Single calls, and families of common/os/syscalls.c. */
#include "objectd/calls.h"

#include <stddef.h>

#include "common/os/confine.h"

void calls_confine_objectd(void)
{
	static const char *const calls[] = {
		/* the loop, and libcurl's waits */
		"@epoll", "@poll", "@eventfd", "@timerfd",
		/* storaged, the store, name servers, the supervisor */
		"socket", "@accept", "bind", "connect", "shutdown", "@sockopt",
		"@send", "@receive", "@read", "@write",
		/* secrets, certificates, a new configuration or log */
		"@open", "@close", "@seek", "@stat", "@fcntl", "@dup", "ioctl",
		"@readdir", "@access", "@user",
		/* workers that are still starting */
		"@priority", "@scheduler",
		/* its socket, at the end */
		"@unlink", NULL};

	/* Without confine_files(): a reload may name any file. */
	confine_calls(calls);
}
