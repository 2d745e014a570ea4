/* The node's directory in the BPF file system.
 *
 *	raftfs-v1/n1/		maps and links; named like the node's cgroup,
 *				with "+2" if another node has that name
 *	raftfs-v1/n1/cgroup	-> that cgroup, which identifies the owner
 *	raftfs-v1/@office/n1	-> ../n1, for node n1 of the cluster "office"
 *
 * The file system forbids dots in names; they become colons.
 */
#ifndef RAFTFS_BPF_PINS_H
#define RAFTFS_BPF_PINS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/err.h"

#define PINS_BPFFS "/sys/fs/bpf"
#define PINS_ROOT  PINS_BPFFS "/raftfs-v1"
/* The name of a symbolic link in the node's run_dir. It points to the node's
 * directory below PINS_ROOT. */
#define PINS_LINK     "probes"
#define PINS_PATH_MAX 1024

struct pins {
	char name[256]; /* the name of the node's directory in PINS_ROOT */
};

/* Writes the path of the pin `name` into `path`, and returns `path`. The name
 * "" gives the node's directory. */
const char *pins_path(const struct pins *pins, const char *name,
		      char path[PINS_PATH_MAX]);

/* Makes PINS_ROOT, and mounts bpffs if necessary. Errors are logged: NOTSUP,
 * DENIED, IO. */
RFS_MUST_USE enum rfs_err pins_make_root(void);

/* Makes an empty pin directory for the node that runs in `cgroup`. Also removes
 * the pins of cgroups that are gone. Errors are logged: NOTSUP, DENIED, IO. */
RFS_MUST_USE enum rfs_err pins_create(const char *cgroup, const char *cluster,
				      const char *node, struct pins *pins);

/* pins_find() finds the pins of a cgroup, and pins_cgroup() the cgroup of the
 * pins. Both return false if they find nothing. */
bool pins_find(const char *cgroup, struct pins *pins);
bool pins_cgroup(const struct pins *pins, char cgroup[PINS_PATH_MAX]);

/* Open the node's directory, or the pinned object `name`. Both return a
 * descriptor, or -1 with errno set. */
int pins_open(const struct pins *pins);
int pins_get(const struct pins *pins, const char *name);

/* Fills `info`, a bpf_map_info or bpf_link_info, for a descriptor from
 * pins_get(). Returns false with errno set on failure. */
bool pins_describe(int fd, void *info, size_t bytes);

/* Returns true if the node has a tracer, the process behind `raftfs probes on`
 * (bpf/tracer.h). A tracer is recognized by its lock on the node's pin
 * directory. */
bool pins_are_traced(const struct pins *pins);

/* Remove all pins of the node in that cgroup, and its directory. */
void pins_remove(const char *cgroup);

#endif
