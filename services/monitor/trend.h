/* Keeps recent values of each node, for the charts on the monitor's web page.
 * No I/O. */
#ifndef RAFTFS_SERVICES_MONITOR_TREND_H
#define RAFTFS_SERVICES_MONITOR_TREND_H

#include "health/collect.h"
#include "common/latency.h"
#include "common/output/json.h"
#include "common/units.h"

#define TREND_POINTS 400u
/* The least time between two points. */
#define TREND_STEP_NS (1500 * NS_PER_MS)

enum trend_kind {
	TREND_OFFSET, /* the node's cluster time minus that of this node */
	/* the bound on the error of the node's clock, as the node reports it */
	TREND_BOUND,
	TREND_RTT, /* round trip of time packets from this node */
	/* This kind and the following ones come from counters of the node's
	 * storaged. */
	TREND_READS,
	TREND_WRITES,
	TREND_READ_BYTES,
	TREND_WRITTEN_BYTES,
	TREND_KINDS
};

/* Percentiles of the latency of all nodes' requests since the previous
 * point. */
enum trend_latency {
	TREND_READ_P50,
	TREND_READ_P99,
	TREND_WRITE_P50,
	TREND_WRITE_P99,
	TREND_LATENCIES
};

struct trend_node {
	char name[CONFIG_NAME_MAX]; /* "" if this slot is free */
	/* The value of trend.count when this node last had a data point. */
	uint64_t seen;
	int64_t values[TREND_POINTS][TREND_KINDS];
	/* The remaining fields are the values that the node's storaged reported
	 * at the last data point. */
	/* identifies one run of storaged; 0 if storaged did not answer */
	uint64_t instance;
	struct latency reads, writes;
};

/* A ring of the last TREND_POINTS data points; point i is at index i %
 * TREND_POINTS. A zeroed struct is empty. */
struct trend {
	uint64_t count;
	int64_t raw_ns[TREND_POINTS];
	int64_t latency_ns[TREND_POINTS][TREND_LATENCIES];
	struct trend_node nodes[CONFIG_NODES_MAX];
};

/* Add a point, unless the last point is too recent. The first of `nodes` is
 * this node. A new node replaces the one that was not seen for the longest
 * time. */
void trend_add(struct trend *trend, const struct collect_nodes *nodes,
	       int64_t raw_ns);

/* Writes the members "age_ms": [...], "latency": {KIND: [...]} and "nodes":
 * {NAME: {KIND: [...]}} into an open JSON object. The oldest point is first; an
 * unknown value is null. */
void trend_print(const struct trend *trend, int64_t raw_ns, struct json *json);

#endif
