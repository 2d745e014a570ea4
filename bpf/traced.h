/* The BPF maps of the probes that run only after `raftfs probes on`. A row is
 * created by its first event. Every number has a named field, so that bpftool's
 * output is readable. */
#ifndef RAFTFS_BPF_TRACED_H
#define RAFTFS_BPF_TRACED_H

#include "bpf/probe.h"

#define TRACED_ROWS_MAX 16
/* The name of an entry in the node's directory in the BPF file system. The
 * tracer, the process behind `raftfs probes on`, exits when this entry is
 * removed. */
#define TRACED_SWITCH "tracing"

/* The key of the maps sync_cost, raft_phases and probe_cost: the name of a
 * daemon, of a phase of a request, or of a probe. */
struct traced_key {
	char name[16];
};

/* A row of the map sync_cost: the sums over all threads of a daemon. Bytes
 * include IP headers. */
struct daemon_cost {
	__u64 cpu_ns;
	__u64 cpu_wait_ns; /* time spent runnable, but not running */
	__u64 wakeups;
	__u64 sent_packets;
	__u64 sent_bytes;
	__u64 received_packets;
	__u64 received_bytes;
};

/* A histogram of durations. Each field counts the samples below its limit that
 * the previous field does not count. */
struct phase_buckets {
	__u64 under_2us, under_5us, under_10us;
	__u64 under_20us, under_50us, under_100us;
	__u64 under_200us, under_500us, under_1ms;
	__u64 under_2ms, under_5ms, under_10ms;
	__u64 under_20ms, under_50ms, under_100ms;
	__u64 under_200ms, under_500ms, under_1s;
	__u64 longer;
};

#define PHASE_BUCKETS (sizeof(struct phase_buckets) / sizeof(__u64))

static inline __u64 phase_bucket_end_ns(__u32 bucket)
{
	__u64 end_ns = 2000;

	for (__u32 i = 0; i < bucket; i++)
		end_ns = i % 3 == 0 ? end_ns * 5 / 2 : end_ns * 2;
	return end_ns;
}

/* A row of the map raft_phases: the measured durations of one phase, such as
 * "commit". */
struct phase_stats {
	__u64 count;
	__u64 sum_ns;
	__u64 min_ns;
	__u64 max_ns;
	struct phase_buckets histogram;
};

/* A row of the map probe_cost: the overhead of one probe. User space
 * (bpf/tracer.h) writes it. */
struct probe_cost {
	__u64 elapsed_ns; /* time since the probes were switched on */
	__u64 events;
	/* Time spent in the probe's programs, as the kernel counts it. */
	__u64 run_ns;
	/* Estimated time that the daemons have lost in the traps of their
	 * static tracepoints (USDT). */
	__u64 trap_ns;
	/* The number of daemons to which the probe is not attached now. */
	__u64 missing_daemons;
};

#endif
