/* Single calls, and families of common/os/syscalls.c. */
#include "services/objectd/calls.h"

#include <curl/curl.h>
#include <stddef.h>

#include "common/os/confine.h"
#include "common/os/resolver.h"

void calls_confine_objectd_files(const char *run_dir)
{
	const curl_version_info_data *curl = curl_version_info(CURLVERSION_NOW);
	struct confine_path paths[CONFINE_AUTHORITIES + 4] = {0};
	struct confine_path *next = paths + CONFINE_AUTHORITIES;

	resolver_start_helper();
	confine_authorities(paths);
	/* Other distributions keep the certificates elsewhere. */
	if (curl->cainfo != NULL)
		*next++ = (struct confine_path){curl->cainfo, CONFINE_READ};
	if (curl->capath != NULL)
		*next++ = (struct confine_path){curl->capath, CONFINE_READ};
	*next = (struct confine_path){run_dir, CONFINE_SOCKETS};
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
