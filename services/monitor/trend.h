/* Recent values of each node, for the charts of the page. No I/O. */
#ifndef RAFTFS_SERVICES_MONITOR_TREND_H
#define RAFTFS_SERVICES_MONITOR_TREND_H

#include "health/collect.h"
#include "common/latency.h"
#include "common/output/json.h"
#include "common/units.h"

#define TREND_POINTS  400u
#define TREND_STEP_NS (1500 * NS_PER_MS) /* between points, at least */

enum trend_kind {
	TREND_OFFSET, /* its cluster time minus this node's */
	TREND_BOUND,  /* of its clock, as it reports itself */
	TREND_RTT,    /* of time packets from this node */
	TREND_READS,  /* counters of its storaged, from here on */
	TREND_WRITES,
	TREND_READ_BYTES,
	TREND_WRITTEN_BYTES,
	TREND_KINDS
};

/* Of the requests to all nodes since the point before. */
enum trend_latency {
	TREND_READ_P50,
	TREND_READ_P99,
	TREND_WRITE_P50,
	TREND_WRITE_P99,
	TREND_LATENCIES
};

struct trend_node {
	char name[CONFIG_NAME_MAX]; /* "": free */
	uint64_t seen;		    /* trend.count at its last point */
	int64_t values[TREND_POINTS][TREND_KINDS];
	/* Its storaged at the last point. */
	uint64_t instance; /* 0: it did not answer */
	struct latency reads, writes;
};

/* Empty when zeroed. Point i is at i % TREND_POINTS. */
struct trend {
	uint64_t count;
	int64_t raw_ns[TREND_POINTS];
	int64_t latency_ns[TREND_POINTS][TREND_LATENCIES];
	struct trend_node nodes[CONFIG_NODES_MAX];
};

/* Add a point, unless the last one is too recent. The first of `nodes` is this
 * node. A new node replaces the one that was not seen for the longest time. */
void trend_add(struct trend *trend, const struct collect_nodes *nodes,
	       int64_t raw_ns);

/* The members "age_ms": [...], "latency": {KIND: [...]} and "nodes": {NAME:
 * {KIND: [...]}} of an open object. The oldest point is first; an unknown value
 * is null. */
void trend_print(const struct trend *trend, int64_t raw_ns, struct json *json);

#endif
