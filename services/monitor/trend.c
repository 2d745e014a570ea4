/* A ring of points for each node. */
#include "services/monitor/trend.h"

#include <string.h>

#include "health/known.h"
#include "proto/activity.h"

#define UNKNOWN INT64_MIN

static const char *const kind_names[TREND_KINDS] = {
	[TREND_OFFSET] = "offset_ns",
	[TREND_BOUND] = "bound_ns",
	[TREND_RTT] = "rtt_ns",
	[TREND_READS] = "reads",
	[TREND_WRITES] = "writes",
	[TREND_READ_BYTES] = "read_bytes",
	[TREND_WRITTEN_BYTES] = "written_bytes",
};

static const char *const latency_names[TREND_LATENCIES] = {
	[TREND_READ_P50] = "read_p50_ns",
	[TREND_READ_P99] = "read_p99_ns",
	[TREND_WRITE_P50] = "write_p50_ns",
	[TREND_WRITE_P99] = "write_p99_ns",
};

static void clear_point(int64_t point[TREND_KINDS])
{
	for (int kind = 0; kind < TREND_KINDS; kind++)
		point[kind] = UNKNOWN;
}

static struct trend_node *ring_of(struct trend *trend, const char *name)
{
	struct trend_node *oldest = &trend->nodes[0];

	for (size_t i = 0; i < CONFIG_NODES_MAX; i++) {
		if (strcmp(trend->nodes[i].name, name) == 0)
			return &trend->nodes[i];
		if (trend->nodes[i].seen < oldest->seen)
			oldest = &trend->nodes[i];
	}
	snprintf(oldest->name, sizeof(oldest->name), "%s", name);
	for (size_t at = 0; at < TREND_POINTS; at++)
		clear_point(oldest->values[at]);
	return oldest;
}

/* clock: the status of this node's timesyncd, which measures all others. */
static void take_clock(int64_t point[TREND_KINDS], const char *name,
		       const DistributedFs__TimesyncStatus *clock)
{
	if (strcmp(clock->node, name) == 0 && clock->cluster_ns != 0)
		point[TREND_OFFSET] = 0;
	for (size_t i = 0; i < clock->n_peers; i++) {
		const DistributedFs__TimesyncPeer *peer = clock->peers[i];

		if (strcmp(peer->name, name) != 0 || (peer->reach & 3) == 0)
			continue; /* another, or silent for two exchanges */
		if (peer->delay_ns > 0)
			point[TREND_RTT] = peer->delay_ns;
		if (peer->claims)
			point[TREND_OFFSET] = peer->offset_ns;
	}
}

static int64_t bound_of(const DistributedFs__TimesyncStatus *clock)
{
	return known_bound(clock) ? clock->bound_ns : UNKNOWN;
}

static void take_counters(int64_t point[TREND_KINDS],
			  const DistributedFs__ControlReply *reply)
{
	const DistributedFs__StorageStatus *storage = reply->storage;

	point[TREND_READS] =
		(int64_t)(storage->reads_by_lease + storage->reads_by_raftd);
	point[TREND_WRITES] = (int64_t)storage->writes;
	if (reply->activity == NULL)
		return;
	point[TREND_READ_BYTES] = (int64_t)reply->activity->read_bytes;
	point[TREND_WRITTEN_BYTES] = (int64_t)reply->activity->written_bytes;
}

static void add_since(struct latency *sum, const struct latency *before,
		      const DistributedFs__Durations *durations)
{
	struct latency recent;

	activity_read_durations(durations, &recent);
	latency_subtract(&recent, before);
	sum->count += recent.count;
	for (size_t i = 0; i < LATENCY_BUCKETS; i++)
		sum->in_bucket[i] += recent.in_bucket[i];
}

static void take_latency(struct trend_node *ring,
			 const DistributedFs__ControlReply *reply,
			 struct latency *reads, struct latency *writes)
{
	const DistributedFs__Activity *activity =
		reply == NULL ? NULL : reply->activity;

	if (activity == NULL) {
		ring->instance = 0;
		return;
	}
	if (ring->instance == activity->instance) {
		add_since(reads, &ring->reads, activity->read);
		add_since(writes, &ring->writes, activity->write);
	}
	ring->instance = activity->instance;
	activity_read_durations(activity->read, &ring->reads);
	activity_read_durations(activity->write, &ring->writes);
}

static int64_t percentile_ns(const struct latency *latency,
			     unsigned int permille)
{
	return latency->count == 0 ? UNKNOWN
				   : latency_percentile_ns(latency, permille);
}

void trend_add(struct trend *trend, const struct collect_nodes *nodes,
	       int64_t raw_ns)
{
	const DistributedFs__ControlReply *own = nodes->node[0].timesync;
	size_t at = trend->count % TREND_POINTS;
	size_t last = (at + TREND_POINTS - 1) % TREND_POINTS;
	struct latency reads = {.count = 0}, writes = {.count = 0};

	if (trend->count > 0 && raw_ns - trend->raw_ns[last] < TREND_STEP_NS)
		return;
	trend->count++;
	trend->raw_ns[at] = raw_ns;
	for (size_t i = 0; i < CONFIG_NODES_MAX; i++)
		clear_point(trend->nodes[i].values[at]);
	for (size_t i = 0; i < nodes->count; i++) {
		const struct collect_node *node = &nodes->node[i];
		struct trend_node *ring = ring_of(trend, node->name);

		ring->seen = trend->count;
		ring->values[at][TREND_BOUND] = bound_of(collect_clock(node));
		take_latency(ring, node->storage, &reads, &writes);
		if (own != NULL && own->timesync != NULL)
			take_clock(ring->values[at], node->name, own->timesync);
		if (node->storage != NULL && node->storage->storage != NULL)
			take_counters(ring->values[at], node->storage);
	}
	trend->latency_ns[at][TREND_READ_P50] = percentile_ns(&reads, 500);
	trend->latency_ns[at][TREND_READ_P99] = percentile_ns(&reads, 990);
	trend->latency_ns[at][TREND_WRITE_P50] = percentile_ns(&writes, 500);
	trend->latency_ns[at][TREND_WRITE_P99] = percentile_ns(&writes, 990);
}

static void print_value(struct json *json, int64_t value)
{
	if (value == UNKNOWN)
		json_text(json, NULL, NULL);
	else
		json_int(json, NULL, value);
}

static void print_ring(const struct trend_node *ring, uint64_t first,
		       uint64_t end, struct json *json)
{
	json_open(json, ring->name, '{');
	for (int kind = 0; kind < TREND_KINDS; kind++) {
		json_open(json, kind_names[kind], '[');
		for (uint64_t i = first; i < end; i++)
			print_value(json, ring->values[i % TREND_POINTS][kind]);
		json_close(json, ']');
	}
	json_close(json, '}');
}

void trend_print(const struct trend *trend, int64_t raw_ns, struct json *json)
{
	uint64_t end = trend->count;
	uint64_t first = end > TREND_POINTS ? end - TREND_POINTS : 0;

	json_open(json, "age_ms", '[');
	for (uint64_t i = first; i < end; i++)
		json_int(json, NULL,
			 (raw_ns - trend->raw_ns[i % TREND_POINTS]) /
				 NS_PER_MS);
	json_close(json, ']');
	json_open(json, "latency", '{');
	for (int kind = 0; kind < TREND_LATENCIES; kind++) {
		json_open(json, latency_names[kind], '[');
		for (uint64_t i = first; i < end; i++)
			print_value(json,
				    trend->latency_ns[i % TREND_POINTS][kind]);
		json_close(json, ']');
	}
	json_close(json, '}');
	json_open(json, "nodes", '{');
	for (size_t i = 0; i < CONFIG_NODES_MAX; i++)
		if (trend->nodes[i].seen > first)
			print_ring(&trend->nodes[i], first, end, json);
	json_close(json, '}');
}
