/* Single calls, and families of common/os/syscalls.c. */
#include "storaged/calls.h"

#include <stdio.h>

#include "common/os/confine.h"
#include "common/os/process.h"
#include "proto/tls.h"

void calls_confine_files(const struct config *config)
{
	char own[CONFIG_PATH_MAX + 16];

	snprintf(own, sizeof(own), "%s/storaged", config->data_dir);
	/* On a full disk it makes its directory later, when there is room. */
	const bool made = process_make_dir(own) == RFS_ERR_OK;
	const struct confine_path paths[] = {
		{made ? own : config->data_dir, CONFINE_ALL},
		{config->run_dir, CONFINE_SOCKETS},
		{config->chunk_dir[0] ? config->chunk_dir : NULL, CONFINE_ALL},
		{.path = NULL},
	};

	tls_pool_memory();
	confine_files(paths);
}

void calls_confine(void)
{
	static const char *const all[] = {
		/* the loop; threads that come as they are needed */
		"@epoll", "@clone", "@priority",
		/* chunks, packs, snapshots; LMDB, which a snapshot opens anew
		 */
		"@open", "@close", "@read", "@write", "@seek", "@sync",
		"@fadvise", "@ftruncate", "syncfs", "@stat", "@statfs",
		"@access", "@readdir", "@mkdir", "@rename", "@unlink", "@fcntl",
		"@chmod", "memfd_create", "@symlink", "fallocate", "linkat",
		/* clients, peers, raftd, the supervisor */
		"socket", "connect", "bind", "listen", "@accept", "@send",
		"@receive", "@sockopt", "@user", "@dup", "ioctl",
		/* is there room for a new TLS key */
		"@poll", NULL};

	confine_calls(all);
}
