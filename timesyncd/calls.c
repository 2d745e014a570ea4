/* Single calls, and families of common/os/syscalls.c. Most are for the drift
 * file, the control socket and notes to the supervisor: time itself needs the
 * first three. "@adjtime" only reads, unless the process has CAP_SYS_TIME. */
#include "timesyncd/calls.h"

#include <libgen.h>
#include <stdio.h>

#include "common/config/config_refclocks.h"
#include "common/config/config_solo.h"
#include "common/os/confine.h"
#include "common/os/resolver.h"
#include "timesyncd/references/opener.h"
#include "timesyncd/disk/leaplist.h"

#define CALLS                                                                  \
	"@epoll", "@receive", "@send", "@read", "@write", "@seek", "@open",    \
		"@close", "@stat", "@fcntl", "@sync", "@rename", "@unlink",    \
		"connect", "bind", "@accept", "@sockopt", "ioctl", "@dup",     \
		"@adjtime"

/* A reload may bring names, so the resolver starts without any. */
static void confine_paths(const struct config *config)
{
	char own[CONFIG_PATH_MAX + 16], path[CONFIG_PATH_MAX];
	const struct config_refclocks refclocks = config_refclocks_of(config);
	struct confine_path paths[CONFINE_AUTHORITIES + 6] = {
		{own, CONFINE_ALL}};
	struct confine_path *next = paths + 1;

	snprintf(own, sizeof(own), "%s/timesyncd", config->data_dir);
	if (config->time_sync.reference == CONFIG_REFERENCE_NTP)
		resolver_start_helper();
	opener_start(config, config_is_solo(config));
	if (config->time_sync.discipline_system_clock || refclocks.count > 0)
		*next++ = (struct confine_path){LEAPLIST_DIR, CONFINE_READ};
	/* It has no supervisor, and reads its file itself at a reload. */
	if (config_is_solo(config)) {
		snprintf(path, sizeof(path), "%s", config->path);
		*next++ = (struct confine_path){dirname(path), CONFINE_READ};
		*next++ =
			(struct confine_path){config->run_dir, CONFINE_SOCKETS};
	}
	if (config_uses_nts(config)) {
		confine_authorities(next);
		next += CONFINE_AUTHORITIES;
		*next = (struct confine_path){config->time_sync.nts_ca,
					      CONFINE_READ};
	}
	confine_files(paths);
}

void calls_confine_timesyncd(const struct config *config)
{
	/* Without unix stream sockets it cannot reach files.sock, and without
	 * TCP no storage port. */
	const char *const calls[] = {
		CALLS,
		config_uses_nts(config) ? CONFINE_INTERNET : CONFINE_DATAGRAMS,
		/* Naming a family twice does no harm. */
		config_is_solo(config) ? "@poll" : "@stat",
		config_is_solo(config) ? "@readdir" : "@stat",
		NULL,
	};

	confine_paths(config);
	confine_calls(calls);
}

void calls_confine_follower(const struct config *config)
{
	const char *const calls[] = {
		CALLS, CONFINE_DATAGRAMS, "@poll", "@readdir", NULL,
	};
	char own[CONFIG_PATH_MAX + 16], path[CONFIG_PATH_MAX];

	snprintf(own, sizeof(own), "%s/timesyncd", config->data_dir);
	snprintf(path, sizeof(path), "%s", config->path);
	opener_start(config, true);
	confine_files((const struct confine_path[]){
		{own, CONFINE_ALL},
		{config->run_dir, CONFINE_SOCKETS},
		{dirname(path), CONFINE_READ},
		{LEAPLIST_DIR, CONFINE_READ},
		{.path = NULL}});
	confine_calls(calls);
}
