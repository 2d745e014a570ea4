/* Does this node reach the cluster's objects?
 *
 * It reads the identity of the present generation every few seconds. So a node
 * whose configuration names another bucket, prefix or key neither uploads,
 * deletes nor evicts. If the identity is lost or damaged, another object is the
 * proof (specimen.h), and the node stores the identity again.
 */
#ifndef RAFTFS_STORAGED_BUCKET_STORE_PROBE_H
#define RAFTFS_STORAGED_BUCKET_STORE_PROBE_H

#include "storaged/core/objects/catalog.h"
#include "storaged/bucket/bucket.h"
#include "storaged/log/submit.h"

struct store_probe;

/* Most modules of this folder use these. */
struct objects_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	const struct members *members;
	struct submit *submit;
	struct counters *counters;
	struct bucket *bucket;
	struct store_probe *store_probe;
	struct store_route *route;
	struct suspects *suspects;
	struct backlog_wait *backlog_wait;
	uint64_t home; /* host_id.h */
};

/* NULL: no memory. deps->store_probe is not used. */
struct store_probe *store_probe_new(const struct objects_deps *deps);
void store_probe_free(
	struct store_probe *store_probe); /* after bucket_stop(); may be NULL */

/* Once a second. */
void store_probe_tick(struct store_probe *store_probe);
/* This node has applied all that was committed when its state was opened. */
void store_probe_set_caught_up(struct store_probe *store_probe,
			       bool is_caught_up);
/* The configuration has changed, or a request has failed: probe again. */
void store_probe_doubt(struct store_probe *store_probe);

/* The store has refused a PUT or DELETE, or has taken an upload again. */
void store_probe_refused(struct store_probe *store_probe);
void store_probe_accepted(struct store_probe *store_probe);
/* The last of these two was a refusal, at most an hour ago. */
bool store_probe_was_refused(const struct store_probe *store_probe);
/* An upload pauses after its failure: go on reporting that fault. */
void store_probe_keep_refusal(struct store_probe *store_probe);

/* The state is not one from before a restart. */
bool store_probe_is_current(const struct store_probe *store_probe);
/* objectd's settings are those with which the identity was found. Otherwise an
 * upload that has just ended may lie elsewhere, or have another key. */
bool store_probe_is_same_store(const struct store_probe *store_probe);
/* Both, and the last probe found the identity. */
bool store_probe_is_good(const struct store_probe *store_probe);
/* The last probe that ended found the identity, with objectd's present
 * settings. A doubt does not change this. */
bool store_probe_is_trusted(const struct store_probe *store_probe);
/* The identity was found a moment ago. While it is called, the probes follow
 * each other quickly. It does not read the state. */
bool store_probe_confirm(struct store_probe *store_probe);
/* Why not, for people; "" if it is, or if the store is off. */
const char *store_probe_fault(const struct store_probe *store_probe);

/* Reads the catalog. False: the store is off, or the state cannot be read. */
bool store_probe_catalog(const struct store_probe *store_probe,
			 struct catalog *catalog);
/* store_probe_catalog() and store_probe_is_good(); this node leads, and the
 * generation is this cluster's by lineage and home (generation.h). */
bool store_probe_leads(const struct store_probe *store_probe,
		       struct catalog *catalog);

/* May this node send a PUT for this object now? BUSY: the store is not proven;
 * a PUT with a wrong key could later replace the right one (O7). STALE: give
 * the object up, because the log would not record it (O2), another node leads,
 * or the store is not on. */
RFS_MUST_USE enum rfs_err
store_probe_admit_put(const struct store_probe *store_probe, uint64_t id);

/* The ids of all members, as commands.h has them. */
#define MEMBER_IDS_BYTES (CONFIG_NODES_MAX * sizeof(uint32_t))
struct bytes store_probe_member_ids(const struct objects_deps *deps,
				    uint8_t ids[MEMBER_IDS_BYTES]);

uint64_t store_probe_new_generation(void);
/* Put the identity of a new generation, and read it back. */
void store_probe_found(struct store_probe *store_probe, uint64_t generation,
		       void (*done)(void *ctx, enum rfs_err err), void *ctx);

#endif
