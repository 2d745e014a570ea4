/* Compares this node's replicated state with those of the other nodes, by
 * exchanging checksums of the state ("digests"; rule E6).
 *
 * Getting a digest needs no scan (state_digest()). Each node keeps the digest
 * of its present state, and one for the last entry of each second of log time.
 * So the nodes have digests of the same entries, both under load and when idle.
 * The comparison adds nothing to the log.
 *
 * A node asks its peers once a second, until a majority has confirmed its
 * present state. An idle cluster sends nothing. A node that differs from a
 * majority rebuilds its state; storaged/core/copies/agreement.h decides that.
 *
 * A node deletes chunks and objects, and sends Raft snapshots, only up to the
 * entry that a majority has confirmed. There is one exception, because the
 * receiver of a snapshot may be needed for a majority. If no majority can
 * compare for 3 s, and no node differs, snapshots are sent without
 * confirmation.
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

/* Saves the checksum of the committed state, for comparison with other nodes.
 * Call it whenever the timestamp of a log entry is in a later second than that
 * of the entry before it. */
void agreement_keep_digest(struct agreement *agreement);

/* Call it when a snapshot has replaced the state. It forgets all that is known
 * about the old state. */
void agreement_restart(struct agreement *agreement);

/* Returns the last entry at which a majority has confirmed this node's state.
 * Data that was freed up to this entry may be deleted. */
uint64_t agreement_confirmed_index(const struct agreement *agreement);

/* Call it once a second. */
void agreement_tick(struct agreement *agreement);

/* agreement_tell_digests() adds this node's checksums of the state to *status,
 * for a peer. agreement_report() adds the result of the comparison, for an
 * operator. *status then points into `agreement` until the next call. The
 * caller must have no read transaction open. */
void agreement_tell_digests(struct agreement *agreement,
			    DistributedFs__StorageStatus *status);
void agreement_report(struct agreement *agreement,
		      DistributedFs__StorageStatus *status);

#endif
