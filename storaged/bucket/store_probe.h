/* Checks whether this node reaches the cluster's objects in the object store.
 *
 * Each cluster writes into its own folder of the bucket, called a generation.
 * Every few seconds, the probe reads the object `identity` in that folder. A
 * node that is configured with another bucket, prefix or key fails this check.
 * It then neither uploads, deletes nor evicts.
 *
 * If `identity` is lost or damaged, reading another known object serves as
 * proof (specimen.h). The node then uploads `identity` again.
 */
#ifndef RAFTFS_STORAGED_BUCKET_STORE_PROBE_H
#define RAFTFS_STORAGED_BUCKET_STORE_PROBE_H

#include "storaged/core/objects/catalog.h"
#include "storaged/bucket/bucket.h"
#include "storaged/log/submit.h"

struct store_probe;

/* The other modules that most files of storaged/bucket need. */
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
/* Call it after bucket_stop(). It accepts NULL. */
void store_probe_free(struct store_probe *store_probe);

/* Call it once a second. */
void store_probe_tick(struct store_probe *store_probe);
/* Tells the probe whether this node has caught up. That means it has applied
 * all log entries that were committed when it opened its state. */
void store_probe_set_caught_up(struct store_probe *store_probe,
			       bool is_caught_up);
/* Discards the result of the last probe, so that the object store is probed
 * again. Call it when the configuration has changed or a request has failed. */
void store_probe_doubt(struct store_probe *store_probe);

/* These report that the object store has refused a PUT or DELETE, or has
 * accepted an upload again. */
void store_probe_refused(struct store_probe *store_probe);
void store_probe_accepted(struct store_probe *store_probe);
/* Returns true if store_probe_refused() was called at most an hour ago, and
 * store_probe_accepted() was not called since. */
bool store_probe_was_refused(const struct store_probe *store_probe);
/* A refusal by the object store is normally reported for only an hour. This
 * call keeps the last refusal from expiring. Call it while a failed upload
 * waits for its next attempt. */
void store_probe_keep_refusal(struct store_probe *store_probe);

/* Returns true if this node's replicated state has caught up with the log since
 * the start, and has not gone back to an earlier entry. */
bool store_probe_is_current(const struct store_probe *store_probe);
/* Returns true if objectd, the daemon that talks to the object store, still has
 * the settings with which the probe succeeded. If false, an upload that has
 * just ended may have gone to another bucket, or used another encryption key.
 */
bool store_probe_is_same_store(const struct store_probe *store_probe);
/* Returns true if the last probe found the cluster's object `identity` in the
 * bucket, and that result still applies. It applies while
 * store_probe_is_current() and store_probe_is_same_store() are both true. */
bool store_probe_is_good(const struct store_probe *store_probe);
/* Returns true if the last finished probe found the cluster's object
 * `identity`, and objectd's settings have not changed since.
 * store_probe_doubt() does not change the result. */
bool store_probe_is_trusted(const struct store_probe *store_probe);
/* Returns true if a probe (a test read from the object store) has succeeded
 * very recently. It also starts a new probe if that result will soon be too
 * old, so frequent calls cause more probes. The function does not read the
 * replicated state. */
bool store_probe_confirm(struct store_probe *store_probe);
/* Returns a message that says why this node cannot use the object store.
 * Returns "" if there is no fault, or if the object store is off. */
const char *store_probe_fault(const struct store_probe *store_probe);

/* Reads the catalog, the replicated record of the object store's mode and
 * totals. Returns false if the object store is off, or if the state cannot be
 * read. */
bool store_probe_catalog(const struct store_probe *store_probe,
			 struct catalog *catalog);
/* Reads the catalog like store_probe_catalog(), but returns true only under
 * three further conditions. store_probe_is_good() is true. This node is the
 * leader. And the bucket's folder belongs to this cluster, not to a cluster
 * from which this one was copied (generation.h). */
bool store_probe_leads(const struct store_probe *store_probe,
		       struct catalog *catalog);

/* Returns OK if this node may send a PUT for the object `id` now.
 *
 * Returns BUSY if no probe has confirmed the object store's settings. A PUT
 * with a wrong encryption key could otherwise replace the right object later
 * (O7).
 *
 * Returns STALE if the caller must give the upload up. That is so if a log
 * entry has cancelled the upload, which then cannot be recorded (O2). It is
 * also so if another node leads, or if the object store is not on.
 */
RFS_MUST_USE enum rfs_err
store_probe_admit_put(const struct store_probe *store_probe, uint64_t id);

/* store_probe_member_ids() writes the node id of each member into `ids`, as a
 * u32, and returns the filled bytes. The log commands in
 * core/objects/commands.h take this list as member_ids. */
#define MEMBER_IDS_BYTES (CONFIG_NODES_MAX * sizeof(uint32_t))
struct bytes store_probe_member_ids(const struct objects_deps *deps,
				    uint8_t ids[MEMBER_IDS_BYTES]);

uint64_t store_probe_new_generation(void);
/* Creates a new folder ("generation") in the bucket: uploads its object
 * `identity`, and reads that object back. done() gets the result. */
void store_probe_found(struct store_probe *store_probe, uint64_t generation,
		       void (*done)(void *ctx, enum rfs_err err), void *ctx);

#endif
