/* Compares this node's state with those of the other nodes (E6).
 *
 * A digest costs no scan (state_digest()). All nodes keep one for the last
 * entry of each second of log time, and one for their present state. So they
 * have indexes in common under load and at rest, without an entry in the log.
 *
 * A node asks its peers once a second until a majority has confirmed its
 * present state; an idle cluster sends nothing.
 * storaged/core/copies/agreement.h decides. A node that is outvoted rebuilds.
 * Chunks and objects are deleted, and snapshots are sent, only up to the entry
 * that a majority has confirmed. If no majority can compare for 3 s, and no
 * node differs, snapshots are sent without it: the receiver may be that
 * majority.
 */
#ifndef RAFTFS_STORAGED_COPIES_AGREEMENT_H
#define RAFTFS_STORAGED_COPIES_AGREEMENT_H

#include "proto/control.pb-c.h"
#include "storaged/runtime.h"

struct agreement;

struct agreement_deps {
	const struct runtime *rt;
	struct state *state;
	struct applier *applier;
	const struct members *members;
	struct cluster *cluster;
	struct chunk_gc *chunk_gc;
	struct raftd_link *raftd_link;
	struct rebuild *rebuild;
};

/* NULL: out of memory. Free it after cluster_stop_asking(). */
struct agreement *agreement_new(const struct agreement_deps *deps);
void agreement_free(struct agreement *agreement);

/* Keeps the digest of the committed state: a second of log time has ended. */
void agreement_keep_digest(struct agreement *agreement);

/* Forgets what is known about the state: a snapshot has replaced it. */
void agreement_restart(struct agreement *agreement);

/* Up to this entry, data may be deleted. */
uint64_t agreement_confirmed_index(const struct agreement *agreement);

/* Once a second. */
void agreement_tick(struct agreement *agreement);

/* Add the digests for a peer, or the result for an operator. The status then
 * points into `agreement` until the next call. No read of the state may be
 * open.
 */
void agreement_tell_digests(struct agreement *agreement,
			    DistributedFs__StorageStatus *status);
void agreement_report(struct agreement *agreement,
		      DistributedFs__StorageStatus *status);

#endif
