/* Single calls, and families of common/os/syscalls.c. */
#include "services/grpc/calls.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/confine.h"
#include "common/os/resolver.h"

/* True also if that is not known. dir has no links. */
static bool may_lie_below(const char *path, const char *dir)
{
	char real[PATH_MAX];

	return realpath(path, real) == NULL ||
	       strncmp(real, dir, strlen(dir)) == 0;
}

/* A server that runs alone outlives the node, whose run_dir systemd removes and
 * makes again. A rule belongs to an inode, so it takes the directory above,
 * unless the node's key or data is there. */
static const char *around_run_dir(const struct config *config,
				  char above[PATH_MAX])
{
	char path[CONFIG_PATH_MAX];

	snprintf(path, sizeof(path), "%s", config->run_dir);
	if (realpath(dirname(path), above) == NULL ||
	    may_lie_below(config->key_file, above) ||
	    may_lie_below(config->data_dir, above))
		return config->run_dir;
	return above;
}

void calls_confine_server(const struct config *config, bool alone)
{
	static const char *const calls[] = {
		/* the loop */
		"@epoll", "@poll",
		/* clients, control sockets, the keeper, the supervisor */
		"socket", "bind", "listen", "@accept", "connect", "@sockopt",
		"@send", "@receive", "@read", "@write",
		/* the clock page, a new configuration or log */
		"@open", "@close", "@seek", "@stat", "@fcntl", "@dup", "ioctl",
		NULL};
	char above[PATH_MAX];
	struct confine_path paths[2] = {
		{alone ? around_run_dir(config, above) : config->run_dir,
		 CONFINE_READ},
	};

	if (alone)
		resolver_start_helper();
	confine_files(paths);
	confine_calls(calls);
}

void calls_confine_keeper(void)
{
	static const char *const calls[] = {
		/* the server */
		"@send", "@receive",
		/* configuration and certificates */
		"@open", "@close", "@read", "@seek", "@stat", "@fcntl", "ioctl",
		"@readlink", "@access", "@user",
		/* the node's own certificate */
		"@write", "@mkdir", "@readdir", "fchmod", "@sync", "@rename",
		"@unlink", NULL};

	/* Without confine_files(): a reload may name any file. */
	confine_calls(calls);
}
