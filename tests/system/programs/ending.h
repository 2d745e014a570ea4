/* Makes SIGTERM a request to finish in an orderly way. So a script can keep
 * clients busy for as long as its own steps take on this host. */
#ifndef RAFTFS_TESTS_SYSTEM_PROGRAMS_ENDING_H
#define RAFTFS_TESTS_SYSTEM_PROGRAMS_ENDING_H

#include <signal.h>
#include <string.h>

static volatile sig_atomic_t ending;

static inline void ending_take(int signal)
{
	(void)signal;
	ending = 1;
}

/* Installs the handler. Interrupted system calls are restarted. */
static inline void ending_prepare(void)
{
	struct sigaction action;

	memset(&action, 0, sizeof(action));
	action.sa_handler = ending_take;
	action.sa_flags = SA_RESTART;
	sigaction(SIGTERM, &action, NULL);
}

#endif
