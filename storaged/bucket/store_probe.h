/* Checks whether this node reaches the cluster's objects.
 *
 * The probe reads the object `identity` of the present generation every few
 * seconds. So a node whose configuration names another bucket, prefix or key
 * neither uploads, deletes nor evicts. If the identity is lost or damaged,
 * another object is the proof (specimen.h), and the node stores the identity
 * again.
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
	uint64_t home; /* identifies where this node's data lies (host_id.h) */
};

/* Returns NULL if out of memory. deps->store_probe is not used. */
struct store_probe *store_probe_new(const struct objects_deps *deps);
void store_probe_free(
	struct store_probe *store_probe); /* after bucket_stop(); may be NULL */

/* Call it once a second. */
void store_probe_tick(struct store_probe *store_probe);
/* Tells the probe whether this node has applied all that was committed when its
 * state was opened. */
void store_probe_set_caught_up(struct store_probe *store_probe,
			       bool is_caught_up);
/* The configuration has changed, or a request has failed: probe again. */
void store_probe_doubt(struct store_probe *store_probe);

/* These report that the object store has refused a PUT or DELETE, or has
 * accepted an upload again. */
void store_probe_refused(struct store_probe *store_probe);
void store_probe_accepted(struct store_probe *store_probe);
/* Returns true if the latest of those two reports was a refusal, at most an
 * hour ago. */
bool store_probe_was_refused(const struct store_probe *store_probe);
/* Call it while an upload pauses after its failure, so that the refusal is
 * still reported. */
void store_probe_keep_refusal(struct store_probe *store_probe);

/* Returns true if the state has caught up since the start, and has not gone
 * back to an earlier entry. */
bool store_probe_is_current(const struct store_probe *store_probe);
/* Returns true if objectd still has the settings with which the identity was
 * found. Otherwise an upload that has just ended may lie elsewhere, or have
 * another key. */
bool store_probe_is_same_store(const struct store_probe *store_probe);
/* Returns true if both functions above do, and the last probe found the
 * identity. */
bool store_probe_is_good(const struct store_probe *store_probe);
/* Returns true if the last finished probe found the identity, with objectd's
 * present settings. store_probe_doubt() does not change the result. */
bool store_probe_is_trusted(const struct store_probe *store_probe);
/* Returns true if the identity was found a moment ago. While this function is
 * called, probes run more often. It does not read the state. */
bool store_probe_confirm(struct store_probe *store_probe);
/* Returns a message that says why this node cannot use the object store.
 * Returns "" if there is no fault, or if the object store is off. */
const char *store_probe_fault(const struct store_probe *store_probe);

/* Reads the catalog. Returns false if the object store is off, or if the state
 * cannot be read. */
bool store_probe_catalog(const struct store_probe *store_probe,
			 struct catalog *catalog);
/* Reads the catalog like store_probe_catalog(). Returns true only if also
 * store_probe_is_good() holds, this node leads, and the generation belongs to
 * this cluster by lineage and home (generation.h). */
bool store_probe_leads(const struct store_probe *store_probe,
		       struct catalog *catalog);

/* Returns OK if this node may send a PUT for the object `id` now.
 *
 * Returns BUSY if the object store's settings are not proven, because a PUT
 * with a wrong key could later replace the right object (O7). Returns STALE if
 * the caller must give the object up: the log has abandoned it and would not
 * record it (O2), another node leads, or the object store is not on.
 */
RFS_MUST_USE enum rfs_err
store_probe_admit_put(const struct store_probe *store_probe, uint64_t id);

/* store_probe_member_ids() gives the ids of all members, in the encoding of
 * commands.h. */
#define MEMBER_IDS_BYTES (CONFIG_NODES_MAX * sizeof(uint32_t))
struct bytes store_probe_member_ids(const struct objects_deps *deps,
				    uint8_t ids[MEMBER_IDS_BYTES]);

uint64_t store_probe_new_generation(void);
/* Put the identity of a new generation, and read it back. */
void store_probe_found(struct store_probe *store_probe, uint64_t generation,
		       void (*done)(void *ctx, enum rfs_err err), void *ctx);

#endif
