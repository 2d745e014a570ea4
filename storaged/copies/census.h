/* Collects the ledgers of all members, so that any node can count copies
 * (core/copies/tally.h).
 *
 * The members are asked only while a known ledger lists something, or while
 * somebody asks this node. A sound, idle cluster sends nothing.
 */
#ifndef RAFTFS_STORAGED_COPIES_CENSUS_H
#define RAFTFS_STORAGED_COPIES_CENSUS_H

#include "proto/scrub.pb-c.h"
#include "storaged/core/copies/tally.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct census;

struct census_deps {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct cluster *cluster;
	const struct ledger *ledger;
	struct chunk_scrub *scrub;
	const struct state_scrub *state_scrub;
};

/* NULL: no memory. Free it after cluster_stop_asking(); it may be NULL. */
struct census *census_new(const struct census_deps *deps);
void census_free(struct census *census);

/* Once a second. */
void census_tick(struct census *census);

/* Ask the members now, unless that was done a moment ago. */
void census_refresh(struct census *census);

/* chunk_scrub_verify() on all members but `except`, which may be 0. Each counts
 * as working until it has answered. */
void census_verify(struct census *census, DistributedFs__VerifyDepth depth,
		   uint32_t except);

/* This node, or one that has a link to it and does not leave requests open. */
bool census_answers(const struct census *census, uint32_t node);

/* The ledgers as they are known now. The result reads kv, and is valid until
 * the loop runs again. */
const struct tally *census_tally(struct census *census, struct kv *kv);

/* For the status of this node, valid until the next call. with_ids: for a peer.
 * The fields about files are left to the caller. */
DistributedFs__CopiesStatus *census_status(struct census *census, struct kv *kv,
					   bool with_ids);

/* Reports the last answer of each member; valid as above. */
void census_report(struct census *census, DistributedFs__CopiesReport *report);

#endif
