/* Loads, attaches and pins the BPF probes of a node. If the kernel refuses a
 * probe, the node runs without that probe.
 *
 * Maps and links are pinned under <bpffs>/raftfs-v1/<node>/, so that the probes
 * go on counting without a process, and bpftool finds them by name. That
 * directory has mode 0700, and is named like the node's cgroup (bpf/pins.h).
 */
#ifndef RAFTFS_BPF_LOADER_H
#define RAFTFS_BPF_LOADER_H

#include "bpf/pins.h"
#include "common/err.h"
#include "common/config/config.h"

struct bpf_map;

/* Call this before the other functions. It captures libbpf's messages, so that
 * loader_off() can log why a probe failed. */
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

/* Logs that a probe could not be started: "probe PROBE is off: cannot DOING",
 * with errno and libbpf's reason. Returns errno as an enum rfs_err. */
enum rfs_err loader_off(const char *probe, const char *doing);

#endif
