/* Keeps the BPF probe raft_phases attached to the static tracepoints (USDT) of
 * the daemons raftd and storaged.
 *
 * The probe is attached to processes, not to program files. Therefore it does
 * not slow other nodes that run the same program, and an upgrade may replace
 * the file.
 */
#ifndef RAFTFS_BPF_POINTS_H
#define RAFTFS_BPF_POINTS_H

#include <bpf/libbpf.h>
#include <stdint.h>
#include <sys/types.h>

#define POINTS_DAEMONS 2
#define POINTS_MAX     5 /* most USDT tracepoints in one daemon */

struct points_process {
	pid_t pid; /* 0 while the probe is not attached */
	struct bpf_link *links[POINTS_MAX];
};

struct points {
	/* The loaded BPF programs of the probe; the caller keeps ownership. */
	const struct bpf_object *programs;
	/* One slot for each traced daemon. The caller zeroes them at first. */
	struct points_process processes[POINTS_DAEMONS];
};

/* Attach to the processes that are now in the node's cgroup. Returns the number
 * of daemons that are left out, because they do not run or their program lacks
 * the USDT points. */
unsigned int points_follow(struct points *points, const char *cgroup);
void points_detach(struct points *points);

/* Measures the time that a process loses each time it passes an attached USDT
 * point. Returns -1 with errno set on failure. */
int64_t points_trap_ns(const struct points *points);

#endif
