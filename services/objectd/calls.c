/* Single calls, and families of common/os/syscalls.c. */
#include "services/objectd/calls.h"

#include <stddef.h>

#include "common/os/confine.h"
#include "common/os/resolver.h"

void calls_confine_objectd_files(const char *run_dir)
{
	struct confine_path paths[CONFINE_AUTHORITIES + 2] = {
		[CONFINE_AUTHORITIES] = {run_dir, CONFINE_SOCKETS}};

	resolver_start_helper();
	confine_authorities(paths);
	confine_files(paths);
}

void calls_confine_objectd(void)
{
	static const char *const calls[] = {
		/* the loop, and libcurl's waits */
		"@epoll", "@poll", "@eventfd", "@timerfd",
		/* storaged, the store, the resolver, the supervisor */
		"socket", "@accept", "bind", "connect", "shutdown", "@sockopt",
		"@send", "@receive", "@read", "@write",
		/* certificates, a new configuration or log */
		"@open", "@close", "@seek", "@stat", "@fcntl", "@dup", "ioctl",
		"@readdir", "@access", "@user",
		/* workers that are still starting */
		"@priority", "@scheduler",
		/* its socket, at the end */
		"@unlink", NULL};

	confine_calls(calls);
}

void calls_confine_secrets_reader(void)
{
	static const char *const calls[] = {"@send",  "@receive", "@open",
					    "@close", "@read",	  "@stat",
					    "@write", NULL};

	/* Without confine_files(): a reload may name any file. */
	confine_calls(calls);
}
