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

#define PINS_BPFFS    "/sys/fs/bpf"
#define PINS_ROOT     PINS_BPFFS "/raftfs-v1"
#define PINS_LINK     "probes" /* in run_dir: to the directory below PINS_ROOT */
#define PINS_PATH_MAX 1024

struct pins {
	char name[256]; /* of the directory */
};

/* The path of one pin, or with "" of the directory. Returns path. */
const char *pins_path(const struct pins *pins, const char *name,
		      char path[PINS_PATH_MAX]);

/* Make PINS_ROOT, and mount bpffs if necessary. Logged: NOTSUP, DENIED, IO. */
RFS_MUST_USE enum rfs_err pins_make_root(void);

/* Make an empty directory for the node in that cgroup. Also removes the pins of
 * cgroups that are gone. Errors as above. */
RFS_MUST_USE enum rfs_err pins_create(const char *cgroup, const char *cluster,
				      const char *node, struct pins *pins);

/* From the cgroup to its pins, and back. False: there are none. */
bool pins_find(const char *cgroup, struct pins *pins);
bool pins_cgroup(const struct pins *pins, char cgroup[PINS_PATH_MAX]);

/* A descriptor of the directory, or of a pinned object. -1: see errno. */
int pins_open(const struct pins *pins);
int pins_get(const struct pins *pins, const char *name);

/* Fill the bpf_map_info or bpf_link_info of such an object. False: see errno.
 */
bool pins_describe(int fd, void *info, size_t bytes);

/* Whether a tracer (bpf/tracer.h) runs: it locks the directory. */
bool pins_are_traced(const struct pins *pins);

/* Remove all pins of the node in that cgroup, and its directory. */
void pins_remove(const char *cgroup);

#endif
