/* In a cascade, each node passes a new chunk on to the next node. This file
 * orders the nodes, measures the transfer rate, and detects a slow link. */
#include "storaged/core/copies/cascade.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define DIRECT_MAX_BYTES (256 * KIB)
#define PROBE_NS	 (2 * NS_PER_SEC)
#define PROBE_MAX_NS	 (128 * NS_PER_SEC)
/* Now and then a chunk takes another route, to compare the links' rates (a
 * probe). At least this many chunks are sent between two probes. That limit
 * matters on a slow link, where so many chunks take longer than PROBE_NS. */
#define PROBE_GAP_CHUNKS 16u
#define PACE_LIFE_NS	 (2 * PROBE_NS)
#define RIVALS_NS	 (2 * NS_PER_SEC)
/* Smaller transfers are not measured: their time shows mostly latency, or the
 * burst of a traffic shaper. */
#define SAMPLE_MIN_BYTES (512 * KIB)
/* A node passes a chunk on in slices that take about this long to send. Longer
 * slices would delay the chunk at each node; shorter ones would cost more
 * processor time. */
#define SLICE_MS	8
#define SLICE_MIN_BYTES (32 * KIB)
#define ASIDE_MIN_NS	NS_PER_SEC
#define ASIDE_MAX_NS	(32 * NS_PER_SEC)
#define PROVEN_CHUNKS	3u
/* A link counts as slow when it has made too little progress in MISSES_MAX
 * checks in a row. A check with far too little progress counts WIDE_FACTOR
 * times.
 *
 * Two short delays must not make a link count as slow. First, a chunk that
 * tests another route may briefly use most of a shared link; MISSES_MAX checks
 * take longer than that. Second, TCP may wait for its shortest retransmission
 * timeout; MISSES_MAX / WIDE_FACTOR checks take longer than that.
 */
#define MISSES_MAX  12u
#define WIDE_FACTOR 3u
/* A link must reach this percentage of the best measured rate. The value is
 * below 50, because a healthy link gives only half the rate while two transfers
 * share it. */
#define SLOW_PERCENT	    40
#define FLOOR_BYTES_PER_SEC (384 * KIB)

bool cascade_route_remove(struct cascade_route *route,
			  const struct cascade_route *part)
{
	struct cascade_route rest = {.count = 0};

	for (uint32_t i = 0; i < route->count; i++) {
		bool stays = true;

		for (uint32_t j = 0; j < part->count; j++)
			stays &= part->nodes[j] != route->nodes[i];
		if (stays)
			rest.nodes[rest.count++] = route->nodes[i];
	}
	if (rest.count + part->count != route->count)
		return false;
	*route = rest;
	return true;
}

bool cascade_is_worthwhile(uint64_t bytes, uint64_t direct_bytes)
{
	return bytes + direct_bytes > DIRECT_MAX_BYTES;
}

void cascade_note_rival(struct cascade *cascade, uint64_t bytes, int64_t now_ns)
{
	if (cascade_is_worthwhile(bytes, 0))
		cascade->rivals_until_ns = now_ns + RIVALS_NS;
}

/* Sorts by the distance from `self` on the ring of node ids. The unsigned
 * difference of two ids gives that order, because it wraps around. */
void cascade_sort(uint32_t self, struct cascade_route *route)
{
	for (uint32_t i = 1; i < route->count; i++) {
		const uint32_t node = route->nodes[i];
		uint32_t at = i;

		for (; at > 0 && route->nodes[at - 1] - self > node - self;
		     at--)
			route->nodes[at] = route->nodes[at - 1];
		route->nodes[at] = node;
	}
}

static void put_last(uint32_t node, struct cascade_route *route)
{
	if (cascade_route_remove(route, &(struct cascade_route){{node}, 1}))
		route->nodes[route->count++] = node;
}

void cascade_order(struct cascade *cascade, uint32_t self, uint32_t leader,
		   struct cascade_route *route, int64_t now_ns)
{
	CHECK(route->count >= 2);
	cascade_sort(self, route);
	if (now_ns >= cascade->rivals_until_ns)
		put_last(leader, route);
	cascade->probe_gap -= cascade->probe_gap > 0;
	if (cascade->probe_gap > 0 || now_ns < cascade->probe_ns)
		return;
	cascade->probe_gap = PROBE_GAP_CHUNKS;
	cascade->pause_ns =
		MIN(MAX(4 * cascade->pause_ns, PROBE_NS), PROBE_MAX_NS);
	cascade->probe_ns = now_ns + cascade->pause_ns;
	put_last(route->nodes[0], route);
}

void cascade_measure(struct cascade *cascade, uint64_t bytes, int64_t took_ns,
		     int64_t now_ns)
{
	if (bytes < SAMPLE_MIN_BYTES || took_ns <= 0)
		return;
	const uint64_t rate = bytes * NS_PER_SEC / (uint64_t)took_ns;

	if (rate < cascade->pace_bytes_per_sec &&
	    now_ns < cascade->pace_until_ns)
		return;
	if (rate < cascade->pace_bytes_per_sec / 2)
		cascade->probe_ns = cascade->pause_ns = 0;
	cascade->pace_bytes_per_sec = rate;
	cascade->pace_until_ns = now_ns + PACE_LIFE_NS;
}

uint64_t cascade_slice_bytes(const struct cascade *cascade)
{
	const uint64_t bytes = cascade->pace_bytes_per_sec / 1000 * SLICE_MS;

	return MAX(bytes - bytes % SLICE_MIN_BYTES, SLICE_MIN_BYTES);
}

/* Normally peers pass chunks on to each other. This takes a peer out of that
 * route for a while, so that it gets its chunks directly from the uploader. If
 * the peer fails again within a few chunks, that time doubles. */
void cascade_set_aside(struct cascade_peer *peer, int64_t now_ns)
{
	peer->credit_count = 0;
	if (cascade_is_aside(peer, now_ns)) {
		peer->aside_until_ns =
			MAX(peer->aside_until_ns, now_ns + ASIDE_MIN_NS);
		return;
	}
	peer->aside_ns =
		MIN(MAX(2 * peer->aside_ns, ASIDE_MIN_NS), ASIDE_MAX_NS);
	peer->aside_until_ns = now_ns + peer->aside_ns;
}

void cascade_credit(struct cascade_peer *peer)
{
	peer->credit_count++;
	peer->aside_ns -= peer->aside_ns / 8;
}

bool cascade_is_proven(const struct cascade_peer *peer)
{
	return peer->credit_count >= PROVEN_CHUNKS;
}

bool cascade_is_aside(const struct cascade_peer *peer, int64_t now_ns)
{
	return now_ns < peer->aside_until_ns;
}

/* Each call is one check of the link. The link passes if it has delivered all
 * bytes that were outstanding at the last check, or has reached SLOW_PERCENT of
 * the best measured rate. The function counts failed checks and not elapsed
 * time, because this node may have been paused. */
bool cascade_hop_is_slow(struct cascade_hop *hop)
{
	const uint64_t rate = MAX(hop->pace_bytes_per_sec / 100 * SLOW_PERCENT,
				  FLOOR_BYTES_PER_SEC);

	if (hop->received >= hop->goal)
		hop->miss_count = 0;
	else if ((hop->received - hop->start) * WIDE_FACTOR <
		 hop->goal - hop->start)
		hop->miss_count += WIDE_FACTOR;
	else
		hop->miss_count++;
	hop->start = hop->received;
	hop->goal =
		MIN(hop->sent, hop->received + rate / 1000 * CASCADE_LOOK_MS);
	return hop->miss_count >= MISSES_MAX;
}
