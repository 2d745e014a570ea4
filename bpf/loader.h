/* Loads, attaches and pins the BPF probes. If the kernel refuses a probe, the
 * node runs without that probe.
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

/* Call this first. It makes libbpf's messages available to loader_off(). */
void loader_init(void);

/* Load the probes that are always on, below the node's cgroup. Pins of an
 * earlier start are replaced.
 *
 * Returns OK if all probes run. Otherwise it has logged one line, with the
 * reason, for each probe that is off. The other probes still run.
 */
RFS_MUST_USE enum rfs_err loader_up(const struct config *config,
				    const char *cgroup);

/* Pins a map under its name, and replaces an earlier pin of that name. Returns
 * 0 or -errno. */
int loader_pin(struct bpf_map *map, const struct pins *pins);

/* Logs "probe PROBE is off: cannot DOING" with errno and libbpf's reason.
 * Returns errno as an enum rfs_err. */
enum rfs_err loader_off(const char *probe, const char *doing);

#endif
