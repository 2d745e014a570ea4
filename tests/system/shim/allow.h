/* Lets a preloaded test library (a shim) open its files and make its system
 * calls inside a daemon's sandbox. Call these functions from constructors,
 * which run before the daemon reads the exceptions from RAFTFS_ALLOW. */
#ifndef RAFTFS_TESTS_SYSTEM_SHIM_ALLOW_H
#define RAFTFS_TESTS_SYSTEM_SHIM_ALLOW_H

#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>

/* Appends `more` to RAFTFS_ALLOW, in that variable's format. NULL does
 * nothing. */
static inline void allow(const char *more)
{
	const char *before = getenv("RAFTFS_ALLOW");
	char all[4096];

	if (more == NULL)
		return;
	snprintf(all, sizeof(all), "%s:%s", before != NULL ? before : "", more);
	setenv("RAFTFS_ALLOW", all, 1);
}

/* Allows the directory of the file that this environment variable names, if it
 * is set. */
static inline void allow_beside(const char *variable)
{
	const char *file = getenv(variable);
	char path[1024];

	if (file == NULL)
		return;
	snprintf(path, sizeof(path), "%s", file);
	allow(dirname(path));
}

#endif
