/* Shared by the programs that test the properties of a mounted tree. Each
 * property is named by a sentence, and is tested in a folder of its own. */
#ifndef RAFTFS_TESTS_SYSTEM_PROGRAMS_PROPERTY_H
#define RAFTFS_TESTS_SYSTEM_PROGRAMS_PROPERTY_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

struct property {
	const char *sentence;
	/* Returns true if the property holds. It runs in an empty working
	 * directory. `there` is the path of the same directory through another
	 * node. */
	bool (*holds)(const char *there);
};

/* Tests each property in a new folder below `here`. `there` is the same
 * directory through another node. Prints "ok: " or "not ok: " with each
 * sentence, and returns 0 if all held. */
static inline int properties_check(const struct property *properties,
				   size_t count, const char *here,
				   const char *there)
{
	int broken = 0;

	for (size_t i = 0; i < count; i++) {
		char folder[4096];
		char same[4096];
		bool held;

		snprintf(folder, sizeof(folder), "%s/%s", here,
			 properties[i].sentence);
		snprintf(same, sizeof(same), "%s/%s", there,
			 properties[i].sentence);
		held = mkdir(folder, 0755) == 0 && chdir(folder) == 0 &&
		       properties[i].holds(same);
		printf("%s: %s\n", held ? "ok" : "not ok",
		       properties[i].sentence);
		fflush(stdout);
		broken += !held;
	}
	return broken > 0;
}

/* If the mount has the option attr_timeout (set by modes.sh), waits until the
 * kernel's cached attributes have expired. */
static inline void outwait_kernel(void)
{
	const char *mode = getenv("MOUNT_MODE");

	if (mode != NULL && strstr(mode, "attr_timeout") != NULL)
		usleep(1100000);
}

/* Waits for `count` children. Returns true if all exited with status 0. */
static inline bool all_exit_well(int count)
{
	bool well = true;
	int status;

	while (count-- > 0)
		well = wait(&status) > 0 && status == 0 && well;
	return well;
}

#endif
