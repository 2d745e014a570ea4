/* Walks from the cgroup of this process up to the root. */
#include "common/os/memory.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#define LINE_BYTES 1024

/* The rest of the file's first line with this prefix; "" if there is none. */
static void read_line(const char *path, const char *prefix,
		      char rest[LINE_BYTES])
{
	FILE *file = fopen(path, "re");
	char line[LINE_BYTES];

	rest[0] = '\0';
	while (file && rest[0] == '\0' && fgets(line, sizeof(line), file)) {
		line[strcspn(line, "\n")] = '\0';
		if (strncmp(line, prefix, strlen(prefix)) == 0)
			snprintf(rest, LINE_BYTES, "%s", line + strlen(prefix));
	}
	if (file)
		fclose(file);
}

uint64_t memory_limit_bytes(const char *root)
{
	const long pages = MAX(sysconf(_SC_PHYS_PAGES), 0);
	uint64_t bytes = (uint64_t)pages * (uint64_t)getpagesize();
	char path[PATH_MAX];
	char group[LINE_BYTES];
	char limit[LINE_BYTES];

	snprintf(path, sizeof(path), "%s/proc/self/cgroup", root);
	read_line(path, "0::", group);
	for (char *end = strchr(group, '\0'); end; end = strrchr(group, '/')) {
		*end = '\0';
		snprintf(path, sizeof(path), "%s/sys/fs/cgroup%s/memory.max",
			 root, group);
		read_line(path, "", limit);
		/* "max" gives 0. */
		const uint64_t most = strtoull(limit, NULL, 10);

		if (most > 0)
			bytes = MIN(bytes, most);
	}
	return bytes;
}
