/* The read barrier: a read waits here until this node's state is fresh enough
 * to answer from.
 *
 * A read first gets a read index. With a lease, the index comes from two shared
 * pages, without a message. Otherwise it comes from raftd, in one answer for
 * all reads that wait at that moment. The read then waits until the state has
 * applied that index.
 *
 * Commands that this node has received and not applied hold back only the
 * answers that they may change (storaged/log/unapplied.h).
 */
#ifndef RAFTFS_STORAGED_LOG_READ_BARRIER_H
#define RAFTFS_STORAGED_LOG_READ_BARRIER_H

#include <stdint.h>

#include "common/err.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/runtime.h"

struct read_barrier;

struct read_barrier_deps {
	const struct runtime *rt;
	struct state *state;
	struct unapplied *unapplied;
	struct raftd_link *raftd_link;
	struct counters *counters;
};

struct read_barrier *read_barrier_new(const struct read_barrier_deps *deps);
/* Ends the waiting reads with CLOSED; pass no read afterwards. It and
 * read_barrier_free() accept NULL. */
void read_barrier_stop(struct read_barrier *barrier);
/* Call it after read_barrier_stop(). */
void read_barrier_free(struct read_barrier *barrier);

/* OK means that the present state has every change that was acknowledged before
 * the read came, and that can affect the query's answer. NO_QUORUM means that
 * no read index could be obtained. */
typedef void read_barrier_done(void *ctx, enum rfs_err err);

/* `query` describes the read; its name is borrowed until done(). NULL stands
 * for a read that may depend on everything. stale_ns is the age that the answer
 * may have, or 0 for a fresh answer. done() may be called from inside this
 * call. */
void read_barrier_pass(struct read_barrier *barrier,
		       const struct conflicts_query *query, int64_t stale_ns,
		       read_barrier_done *done, void *ctx);

/* Like read_barrier_pass(), for a request that no program waits for, or that
 * leads to an entry. It does not renew the lease, because a renewal may cost
 * each disk a sync (G6). */
void read_barrier_pass_patiently(struct read_barrier *barrier,
				 const struct conflicts_query *query,
				 read_barrier_done *done, void *ctx);

/* Returns true if the state has all that was acknowledged more than age_ns
 * ago. */
bool read_barrier_is_recent(const struct read_barrier *barrier, int64_t age_ns);

/* Returns the arrival time of the read that has waited longest, or 0 if no read
 * waits. */
int64_t read_barrier_oldest_raw_ns(const struct read_barrier *barrier);

/* Call it when a new term has begun. The waiting reads then try again. */
void read_barrier_retry(struct read_barrier *barrier);

/* Call it when the state has gone back by some entries. The barrier forgets its
 * proof of the state's age. */
void read_barrier_undone(struct read_barrier *barrier);

/* Call it when entries were applied or received, after unapplied.h was told. */
void read_barrier_look_again(struct read_barrier *barrier);

#endif
