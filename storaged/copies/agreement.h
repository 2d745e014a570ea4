/* Compares this node's state with those of the other nodes (E6).
 *
 * A digest costs no scan (state_digest()). All nodes keep a digest for the last
 * entry of each second of log time, and a digest for their present state. So
 * they have indexes in common under load and at rest, without an entry in the
 * log.
 *
 * A node asks its peers once a second until a majority has confirmed its
 * present state; an idle cluster sends nothing.
 * storaged/core/copies/agreement.h decides. A node that is outvoted rebuilds.
 * Chunks and objects are deleted, and snapshots are sent, only up to the entry
 * that a majority has confirmed. If no majority can compare for 3 s, and no
 * node differs, snapshots are sent without confirmation, because the receiver
 * may be needed for a majority.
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

/* Returns NULL if out of memory. Free the result after
 * cluster_stop_asking(). */
struct agreement *agreement_new(const struct agreement_deps *deps);
void agreement_free(struct agreement *agreement);

/* Call it when a second of log time has ended. It keeps the digest of the
 * committed state. */
void agreement_keep_digest(struct agreement *agreement);

/* Call it when a snapshot has replaced the state. It forgets all that is known
 * about the old state. */
void agreement_restart(struct agreement *agreement);

/* Returns the last entry at which a majority has confirmed this node's state.
 * Data that was freed up to this entry may be deleted. */
uint64_t agreement_confirmed_index(const struct agreement *agreement);

/* Call it once a second. */
void agreement_tick(struct agreement *agreement);

/* agreement_tell_digests() adds the digests for a peer to *status, and
 * agreement_report() the result for an operator. The status then points into
 * `agreement` until the next call. No read of the state may be open. */
void agreement_tell_digests(struct agreement *agreement,
			    DistributedFs__StorageStatus *status);
void agreement_report(struct agreement *agreement,
		      DistributedFs__StorageStatus *status);

#endif
