/* Does this node reach the cluster's objects?
 *
 * It reads the identity of the present generation every few seconds. So a node
 * whose configuration names another bucket, prefix or key neither uploads,
 * deletes nor evicts.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_REACH_H
#define RAFTFS_STORAGED_OBJECTS_REACH_H

#include "storaged/core/objects/catalog.h"
#include "storaged/objects/bucket.h"

struct reach;

/* Most modules of this folder use these. */
struct objects_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	const struct members *members;
	struct submit *submit;
	struct counters *counters;
	struct bucket *bucket;
	struct reach *reach;
	uint64_t home; /* home.h */
};

/* NULL: no memory. deps->reach is not used. */
struct reach *reach_new(const struct objects_deps *deps);
void reach_free(struct reach *reach); /* after bucket_stop(); may be NULL */

/* Once a second. */
void reach_tick(struct reach *reach);
/* This node has applied all that was committed when its state was opened. */
void reach_set_caught_up(struct reach *reach, bool is_caught_up);
/* The configuration has changed, or a request has failed: look again. */
void reach_doubt(struct reach *reach);

/* The store has refused a PUT or DELETE, or has taken an upload again. */
void reach_refused(struct reach *reach);
void reach_accepted(struct reach *reach);

/* The state is not one from before a restart. */
bool reach_is_current(const struct reach *reach);
/* objectd's settings are those with which the identity was found. Otherwise an
 * upload that has just ended may lie elsewhere, or have another key. */
bool reach_is_same_store(const struct reach *reach);
/* Both, and the last look found the identity. */
bool reach_is_good(const struct reach *reach);
/* The identity was found a moment ago. While it is called, the looks follow
 * each other quickly. It does not read the state. */
bool reach_confirm(struct reach *reach);
/* Why not, for people; "" if it is, or if the store is off. */
const char *reach_fault(const struct reach *reach);

/* Reads the catalog. False: the store is off, or the state cannot be read. */
bool reach_catalog(const struct reach *reach, struct catalog *catalog);
/* reach_catalog() and reach_is_good(); this node leads, and the generation is
 * this cluster's by lineage and home (owner.h). */
bool reach_leads(const struct reach *reach, struct catalog *catalog);

/* Submit a command, unless the last one of this kind is still under way. Its
 * result shows in the state. */
struct reach_order {
	bool is_under_way;
};
bool reach_order(const struct objects_deps *deps, struct reach_order *order,
		 const struct command *command);

/* The ids of all members, as orders.h has them. */
#define REACH_IDS_BYTES (CONFIG_NODES_MAX * sizeof(uint32_t))
struct bytes reach_member_ids(const struct objects_deps *deps,
			      uint8_t ids[REACH_IDS_BYTES]);

uint64_t reach_new_generation(void);
/* Put the identity of a new generation. */
void reach_found(struct reach *reach, uint64_t generation,
		 void (*done)(void *ctx, enum rfs_err err), void *ctx);

#endif
