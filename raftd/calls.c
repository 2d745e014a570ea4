/* Single calls, and families of common/os/syscalls.c. */
#include "raftd/calls.h"

#include <stdio.h>

#include "common/os/confine.h"
#include "proto/key_history.h"
#include "proto/tls.h"

void calls_confine_raftd_files(const struct config *config)
{
	char history[CONFIG_PATH_MAX + 16];

	snprintf(history, sizeof(history), "%s." KEY_HISTORY_ENDING,
		 config->key_file);
	/* All of data_dir: it replaces members.conf there. */
	const struct confine_path paths[] = {
		{config->data_dir, CONFINE_ALL},
		{config->run_dir, CONFINE_SOCKETS},
		{history, CONFINE_READ},
		{.path = NULL},
	};

	tls_pool_memory();
	confine_files(paths);
}

void calls_confine_raftd(void)
{
	static const char *const all[] = {
		/* the loop, and what wakes it */
		"@epoll", "@timerfd", "@scheduler", "@priority",
		/* the log, and what lies beside it */
		"@open", "@close", "@read", "@write", "@seek", "@sync",
		"@fadvise", "@ftruncate", "@stat", "@readdir", "@mkdir",
		"@rename", "@unlink", "@fcntl", "@statfs",
		/* peers, storaged, the supervisor */
		"socket", "connect", "@accept", "@send", "@receive", "@sockopt",
		"@dup", "ioctl",
		/* is there room for a new TLS key */
		"@poll", NULL};

	confine_calls(all);
}
