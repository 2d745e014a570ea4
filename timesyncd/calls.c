/* Single calls, and families of common/os/syscalls.c. Most are for the drift
 * file, the control socket and notes to the supervisor: time itself needs the
 * first three. */
#include "timesyncd/calls.h"

#include "common/os/confine.h"

#define CALLS                                                                  \
	"@epoll", "@receive", "@send", "@read", "@write", "@seek", "@open",    \
		"@close", "@stat", "@fcntl", "@sync", "@rename", "@unlink",    \
		"socket", "connect", "bind", "@accept", "@sockopt", "ioctl",   \
		"@dup"

void calls_confine(const struct config *config)
{
	static const char *const all[] = {CALLS, NULL};
	static const char *const adjtimex[] = {CALLS, "@adjtime", NULL};
	bool needed = config->time_sync.discipline_system_clock ||
		      config->time_sync.reference == CONFIG_REFERENCE_SYSTEM;

	confine_calls(needed ? adjtimex : all);
}
