/* Single calls, and families of common/os/syscalls.c. Most are for the drift
 * file, the control socket and notes to the supervisor: time itself needs the
 * first three. */
#include "timesyncd/calls.h"

#include <stdio.h>

#include "common/os/confine.h"

/* Without stream sockets it reaches neither files.sock nor a storage port. */
#define CALLS                                                                  \
	"@epoll", "@receive", "@send", "@read", "@write", "@seek", "@open",    \
		"@close", "@stat", "@fcntl", "@sync", "@rename", "@unlink",    \
		CONFINE_DATAGRAMS, "connect", "bind", "@accept", "@sockopt",   \
		"ioctl", "@dup"

void calls_confine(const struct config *config)
{
	static const char *const all[] = {CALLS, NULL};
	static const char *const adjtimex[] = {CALLS, "@adjtime", NULL};
	bool needed = config->time_sync.discipline_system_clock ||
		      config->time_sync.reference == CONFIG_REFERENCE_SYSTEM;
	char own[CONFIG_PATH_MAX + 16];

	snprintf(own, sizeof(own), "%s/timesyncd", config->data_dir);
	confine_files((const struct confine_path[]){{own, CONFINE_ALL},
						    {.path = NULL}});
	confine_calls(needed ? adjtimex : all);
}
