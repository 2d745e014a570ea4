/* Keeps the probe raft_phases attached to the USDT points of raftd and
 * storaged.
 *
 * It attaches to processes, not to files: other nodes that run the same program
 * pay nothing, and an upgrade may replace the file.
 */
#ifndef RAFTFS_BPF_POINTS_H
#define RAFTFS_BPF_POINTS_H

#include <bpf/libbpf.h>
#include <stdint.h>
#include <sys/types.h>

#define POINTS_DAEMONS 2
#define POINTS_MAX     5 /* of one daemon */

struct points_process {
	pid_t pid; /* 0: not attached */
	struct bpf_link *links[POINTS_MAX];
};

struct points {
	const struct bpf_object *programs;		 /* borrowed */
	struct points_process processes[POINTS_DAEMONS]; /* zero at first */
};

/* Attach to the processes that are now in the node's cgroup. Returns the number
 * of daemons left out: they do not run, or their program lacks the points. */
unsigned int points_follow(struct points *points, const char *cgroup);
void points_detach(struct points *points);

/* Measure what one attached point costs its process. -1: see errno. */
int64_t points_trap_ns(const struct points *points);

#endif
