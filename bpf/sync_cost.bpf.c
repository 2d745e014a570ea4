// SPDX-License-Identifier: (GPL-2.0-only OR BSD-2-Clause)
/* The cost of each daemon of one node, as the kernel sees it.
 *
 * Hook    sched_switch and sched_wakeup; cgroup_skb on the node's cgroup.
 * Maps    sync_cost (pinned).
 *         daemons: cgroup id to name; the tracer fills it. A restarted daemon
 *         has the same cgroup.
 * Scope   IP packets; unix sockets do not pass these hooks.
 * Cost    a lookup at every context switch and wake-up of the host.
 * Loss    a thread's time is added when it leaves the CPU.
 */
#include "bpf/traced.bpf.h"

#include <bpf/bpf_core_read.h>
#include <bpf/bpf_tracing.h>

/* The fields in use; libbpf finds their offsets in the running kernel. */
#pragma clang attribute push(__attribute__((preserve_access_index)),           \
			     apply_to = record)
struct kernfs_node {
	__u64 id;
};
struct cgroup {
	struct kernfs_node *kn;
};
struct css_set {
	struct cgroup *dfl_cgrp;
};
struct sched_entity {
	__u64 sum_exec_runtime;
};
struct sched_info {
	__u64 run_delay;
};
struct task_struct {
	int pid;
	struct sched_entity se;
	struct sched_info sched_info;
	struct css_set *cgroups;
};
#pragma clang attribute pop

/* The scheduler's totals of a thread when it got this CPU. */
struct arrival {
	__u64 cpu_ns;
	__u64 wait_ns;
	int pid;
};

MAP(daemons, HASH, TRACED_ROWS_MAX, __u64, struct traced_key);
MAP(arrivals, PERCPU_ARRAY, 1, __u32, struct arrival);
MAP(sync_cost, HASH, TRACED_ROWS_MAX, struct traced_key, struct daemon_cost);
/* No program uses it; it is here to get its type information. */
MAP(probe_cost, HASH, TRACED_ROWS_MAX, struct traced_key, struct probe_cost);

static __always_inline struct daemon_cost *cost_of_cgroup(__u64 id)
{
	static const struct daemon_cost zero;
	struct traced_key *key = bpf_map_lookup_elem(&daemons, &id);

	return key ? row_of(&sync_cost, key, &zero) : NULL;
}

static __always_inline struct daemon_cost *cost_of(struct task_struct *task)
{
	return cost_of_cgroup(task->cgroups->dfl_cgrp->kn->id);
}

static __always_inline __u64 wait_ns(struct task_struct *task)
{
	if (!bpf_core_field_exists(task->sched_info.run_delay))
		return 0;
	return task->sched_info.run_delay;
}

/* The scheduler adds the wait of `next` after this hook, so that wait is part
 * of the difference when the thread leaves. */
SEC("tp_btf/sched_switch")
int BPF_PROG(count_switch, int preempt, struct task_struct *prev,
	     struct task_struct *next)
{
	const __u32 only = 0;
	struct arrival *arrival = bpf_map_lookup_elem(&arrivals, &only);
	struct daemon_cost *cost = cost_of(prev);

	if (!arrival)
		return 0;
	if (cost && arrival->pid == prev->pid) {
		__sync_fetch_and_add(&cost->cpu_ns, prev->se.sum_exec_runtime -
							    arrival->cpu_ns);
		__sync_fetch_and_add(&cost->cpu_wait_ns,
				     wait_ns(prev) - arrival->wait_ns);
	}
	arrival->pid = next->pid;
	arrival->cpu_ns = next->se.sum_exec_runtime;
	arrival->wait_ns = wait_ns(next);
	return 0;
}

SEC("tp_btf/sched_wakeup")
int BPF_PROG(count_wakeup, struct task_struct *task)
{
	struct daemon_cost *cost = cost_of(task);

	if (cost)
		__sync_fetch_and_add(&cost->wakeups, 1);
	return 0;
}

static __always_inline void add_packets(struct __sk_buff *skb, __u64 *packets,
					__u64 *bytes)
{
	__u32 segments = skb->gso_segs;

	__sync_fetch_and_add(packets, segments ? segments : 1);
	__sync_fetch_and_add(bytes, skb->len);
}

SEC("cgroup_skb/egress")
int count_sent(struct __sk_buff *skb)
{
	struct daemon_cost *cost = cost_of_cgroup(bpf_skb_cgroup_id(skb));

	if (cost)
		add_packets(skb, &cost->sent_packets, &cost->sent_bytes);
	return 1;
}

SEC("cgroup_skb/ingress")
int count_received(struct __sk_buff *skb)
{
	struct daemon_cost *cost = cost_of_cgroup(bpf_skb_cgroup_id(skb));

	if (cost)
		add_packets(skb, &cost->received_packets,
			    &cost->received_bytes);
	return 1;
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
