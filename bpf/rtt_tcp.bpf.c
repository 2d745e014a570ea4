// SPDX-License-Identifier: (GPL-2.0-only OR BSD-2-Clause)
/* Round-trip time to each peer, as TCP measures it, one row a daemon and peer.
 *
 * Hook    cgroup_skb ingress on the node's raftd and storaged cgroups. sockops
 *         would miss connections that are older than the probe: its RTT
 *         callback can only be enabled from another callback.
 * Sample  the least and the smoothed RTT, whenever TCP has had more data
 *         acknowledged. The hook runs before TCP, so it sees an acknowledgement
 *         one packet later; on an idle link that is the next keepalive.
 * Maps    rtt_tcp (pinned): the least RTT, which is the path's.
 *         rtt_tcp_smoothed (pinned): it includes delayed acknowledgements.
 *         endpoints: where peers listen; the loader fills it.
 *         path_rtt (pinned): the least of each connection, for timesyncd,
 *         which compares it with its own packets' (bpf/path_rtt.h).
 * Scope   connections this node dialled, IPv4 and IPv6.
 * Cost    per packet two lookups; per sample three more, six adds and two
 *         bucket scans.
 * Loss    rows are made by the loader: none can be missing. Adds of one row
 *         from several CPUs are atomic; min, max and last may lose a race.
 */
#include <linux/bpf.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>

#include "bpf/path_rtt.h"
#include "bpf/rtt_tcp.h"
#include "bpf/stats.bpf.h"

#define FAMILY_IPV4 2
#define FAMILY_IPV6 10

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 2 * PROBE_PEERS_MAX * RTT_TCP_ADDRESSES_MAX);
	__type(key, struct endpoint_key);
	__type(value, struct endpoint);
} endpoints SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_ARRAY);
	__uint(map_flags, BPF_F_MMAPABLE);
	__uint(max_entries, PATH_RTT_ROWS);
	__type(key, __u32);
	__type(value, struct path_rtt);
} path_rtt SEC(".maps");

struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(max_entries, 2 * PROBE_PEERS_MAX);
	__type(key, struct peer_key);
	__type(value, struct rtt_stats);
} rtt_tcp SEC(".maps"), rtt_tcp_smoothed SEC(".maps");

/* tcp_sock.delivered at the last sample of a connection. */
struct {
	__uint(type, BPF_MAP_TYPE_SK_STORAGE);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__type(key, int);
	__type(value, __u32);
} sampled SEC(".maps");

static __always_inline struct endpoint *peer_of(const struct bpf_sock *sk)
{
	struct endpoint_key key = {};

	if (sk->family == FAMILY_IPV4) {
		__u32 address = sk->dst_ip4;

		key.address[10] = key.address[11] = 0xff;
		__builtin_memcpy(key.address + 12, &address, sizeof(address));
	} else if (sk->family == FAMILY_IPV6) {
		__u32 word;

		word = sk->dst_ip6[0];
		__builtin_memcpy(key.address, &word, 4);
		word = sk->dst_ip6[1];
		__builtin_memcpy(key.address + 4, &word, 4);
		word = sk->dst_ip6[2];
		__builtin_memcpy(key.address + 8, &word, 4);
		word = sk->dst_ip6[3];
		__builtin_memcpy(key.address + 12, &word, 4);
	} else {
		return NULL;
	}
	key.port = bpf_ntohs(sk->dst_port);
	return bpf_map_lookup_elem(&endpoints, &key);
}

static __always_inline void note_path(__u32 least_us, __u32 row)
{
	struct path_rtt *path = bpf_map_lookup_elem(&path_rtt, &row);

	if (!path)
		return;
	*(volatile __u64 *)&path->least_us = least_us;
	*(volatile __u64 *)&path->at_ns = bpf_ktime_get_boot_ns();
}

static __always_inline void sample(struct bpf_sock *sk,
				   const struct bpf_tcp_sock *tcp)
{
	struct endpoint *endpoint = peer_of(sk);
	__u32 delivered = tcp->delivered;
	__u32 srtt_us = tcp->srtt_us >> 3;
	__u32 least_us = tcp->rtt_min; /* all ones before the first sample */
	struct rtt_stats *stats;
	__u32 *last;

	if (!endpoint || srtt_us == 0 || least_us == ~0u)
		return;
	last = bpf_sk_storage_get(&sampled, sk, NULL,
				  BPF_SK_STORAGE_GET_F_CREATE);
	if (!last || *last == delivered)
		return;
	/* The first sample may be old, and timesyncd trusts at_ns. */
	if (*last != 0)
		note_path(least_us, endpoint->path_row);
	*last = delivered;
	stats = bpf_map_lookup_elem(&rtt_tcp, &endpoint->peer);
	if (stats)
		stats_add(stats, least_us);
	stats = bpf_map_lookup_elem(&rtt_tcp_smoothed, &endpoint->peer);
	if (stats)
		stats_add(stats, srtt_us);
}

SEC("cgroup_skb/ingress")
int watch_rtt(struct __sk_buff *skb)
{
	struct bpf_sock *sk = skb->sk;
	struct bpf_tcp_sock *tcp;

	if (sk)
		sk = bpf_sk_fullsock(sk);
	if (!sk)
		return 1;
	tcp = bpf_tcp_sock(sk);
	if (tcp)
		sample(sk, tcp);
	return 1; /* every packet passes */
}

char LICENSE[] SEC("license") = "Dual BSD/GPL";
