/* Loading the probes: open, set, load, fill, attach, pin; go on without, if
 * refused.
 *
 * Maps and links are pinned under <bpffs>/raftfs-v1/<node>/ (mode 0700, the
 * name is that of the cgroup directory, see bpf/pins.h), so that they go on
 * counting without a process, and bpftool finds them by name.
 */
#ifndef RAFTFS_BPF_LOADER_H
#define RAFTFS_BPF_LOADER_H

#include "bpf/pins.h"
#include "common/err.h"
#include "common/config/config.h"

struct bpf_map;

/* Call first: keeps libbpf's messages for loader_off(). */
void loader_init(void);

/* Load the probes that are always on, below the node's cgroup. Pins of an
 * earlier start are replaced.
 *
 * OK: all of them count. Otherwise one line per probe that is off was logged,
 * with the reason; those that could be loaded count all the same. */
RFS_MUST_USE enum rfs_err loader_up(const struct config *config,
				    const char *cgroup);

/* Pin a map under its name, in place of an earlier one. 0, or -errno. */
int loader_pin(struct bpf_map *map, const struct pins *pins);

/* Log "probe PROBE is off: cannot DOING" with errno, which is returned, and
 * with libbpf's reason. */
enum rfs_err loader_off(const char *probe, const char *doing);

#endif
