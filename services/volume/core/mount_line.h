/* One line of /proc/PID/mountinfo (proc(5)). Pure; any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_CORE_MOUNT_LINE_H
#define RAFTFS_SERVICES_VOLUME_CORE_MOUNT_LINE_H

#include <stdbool.h>

struct mount_line {
	const char *device; /* "0:52"; a mount and its binds have the same */
	const char *root, *path, *flags;
	const char *type, *source, *options;
};

/* Splits and unescapes `text` in place. False: it is malformed. */
bool mount_line_parse(char *text, struct mount_line *line);

#endif
