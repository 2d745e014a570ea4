// SPDX-License-Identifier: (GPL-2.0-only OR BSD-2-Clause)
/* How long each phase of a write takes on this node.
 *
 *	append --append--> sync_start --sync--> sync_done
 *	append --replicate--> replicated (by each follower)
 *	append --commit--> commit
 *	apply_start --apply--> apply_done
 *
 * Hook    USDT points of raftd and storaged; on_NAME belongs to point NAME.
 * Maps    raft_phases (pinned).
 * Scope   one sample for entries that were appended or applied together.
 * Cost    a trap at each point, in these two processes only.
 * Loss    one event completes at most WALK_MAX appends, the newest ones.
 */
#include "bpf/traced.bpf.h"

#include <asm/ptrace.h>
#include <stdbool.h>

#include <bpf/usdt.bpf.h>

#define APPENDS	 8192
#define WALK_MAX 128

enum phase { APPEND, SYNC, REPLICATE, COMMIT, APPLY, PHASES };

static const struct traced_key names[PHASES] = {
	{"append"}, {"sync"}, {"replicate"}, {"commit"}, {"apply"},
};

/* Stored at last_index % APPENDS; first_index - 1 leads to the one before. */
struct append {
	__u64 first_index;
	__u64 last_index;
	__u64 term_led; /* 0: appended as a follower */
	__u64 at_ns;
};

struct mark_key {
	__u32 phase;
	__u32 who; /* a follower, a thread, or 0 */
};

MAP(appends, ARRAY, APPENDS, __u32, struct append);
/* When a phase began, or the at_ns of the newest append that completed it. */
MAP(marks, LRU_HASH, 4096, struct mark_key, __u64);
MAP(raft_phases, HASH, TRACED_ROWS_MAX, struct traced_key, struct phase_stats);

/* Not static: the verifier then checks it once, not in each turn of a loop.
 * Each phase ends in one thread, so a row has one writer. */
__noinline int add_sample(__u64 phase, __u64 ns)
{
	static const struct phase_stats zero;
	struct phase_stats *stats;
	__u32 bucket;

	if (phase >= PHASES)
		return 0;
	stats = row_of(&raft_phases, &names[phase], &zero);
	if (!stats)
		return 0;
#pragma unroll
	for (bucket = 0; bucket < PHASE_BUCKETS - 1; bucket++)
		if (ns < phase_bucket_end_ns(bucket))
			break;
	((__u64 *)&stats->histogram)[bucket]++;
	if (stats->count == 0 || ns < stats->min_ns)
		stats->min_ns = ns;
	if (ns > stats->max_ns)
		stats->max_ns = ns;
	stats->sum_ns += ns;
	stats->count++;
	return 0;
}

static __always_inline __u64 *mark_of(enum phase phase, __u32 who)
{
	const struct mark_key key = {phase, who};
	const __u64 zero = 0;

	return row_of(&marks, &key, &zero);
}

static __always_inline struct append *slot_of(__u64 last_index)
{
	const __u32 slot = last_index % APPENDS;

	return bpf_map_lookup_elem(&appends, &slot);
}

/* All appends up to index have completed the phase. With a term, only those
 * count that this node made as its leader. */
static __always_inline int complete(enum phase phase, __u32 who, __u64 index,
				    __u64 term)
{
	const __u64 now_ns = bpf_ktime_get_ns();
	__u64 *mark = mark_of(phase, who);
	__u64 counted_ns;

	if (!mark)
		return 0;
	counted_ns = *mark;
	for (int i = 0; i < WALK_MAX; i++) {
		const struct append *append = slot_of(index);

		if (!append || append->last_index != index ||
		    append->at_ns <= counted_ns || append->at_ns > now_ns ||
		    (term != 0 && append->term_led != term))
			break;
		if (i == 0)
			*mark = append->at_ns;
		add_sample(phase, now_ns - append->at_ns);
		index = append->first_index - 1;
	}
	return 0;
}

static __always_inline int begin(enum phase phase)
{
	__u64 *mark = mark_of(phase, (__u32)bpf_get_current_pid_tgid());

	if (mark)
		*mark = bpf_ktime_get_ns();
	return 0;
}

static __always_inline int end(enum phase phase)
{
	__u64 *mark = mark_of(phase, (__u32)bpf_get_current_pid_tgid());

	if (mark && *mark != 0) {
		add_sample(phase, bpf_ktime_get_ns() - *mark);
		*mark = 0;
	}
	return 0;
}

SEC("usdt")
int BPF_USDT(on_append, __u64 index, __u64 count, __u64 term_led)
{
	const __u64 last_index = index + count - 1;
	struct append *append = slot_of(last_index);

	if (append)
		*append = (struct append){index, last_index, term_led,
					  bpf_ktime_get_ns()};
	return 0;
}

SEC("usdt")
int BPF_USDT(on_sync_start, __u64 index)
{
	complete(APPEND, 0, index, 0);
	return begin(SYNC);
}

SEC("usdt")
int BPF_USDT(on_sync_done)
{
	return end(SYNC);
}

SEC("usdt")
int BPF_USDT(on_replicated, __u64 index, __u64 node, __u64 term)
{
	return complete(REPLICATE, node, index, term);
}

SEC("usdt")
int BPF_USDT(on_commit, __u64 index)
{
	return complete(COMMIT, 0, index, 0);
}

SEC("usdt")
int BPF_USDT(on_apply_start)
{
	return begin(APPLY);
}

SEC("usdt")
int BPF_USDT(on_apply_done)
{
	return end(APPLY);
}

/* The tracer times a point of its own to learn the cost of a trap. */
SEC("usdt")
int BPF_USDT(on_calibrate)
{
	return 0;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
