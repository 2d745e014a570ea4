/* The read barrier: a read waits here until this node's state is fresh enough
 * to answer it.
 *
 * A read first gets a Raft read index. If the node has a lease, the index comes
 * from two shared-memory pages, without a message. Otherwise raftd is asked,
 * once for all reads that are waiting. The read then waits until the state has
 * applied that index.
 *
 * A command that this node has received but not applied delays only the reads
 * whose answer it may change (storaged/log/unapplied.h).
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
/* Ends the waiting reads with CLOSED. Do not call read_barrier_pass()
 * afterwards. This function and read_barrier_free() accept NULL. */
void read_barrier_stop(struct read_barrier *barrier);
/* Call it after read_barrier_stop(). */
void read_barrier_free(struct read_barrier *barrier);

/* OK means that the present state has every change that was acknowledged before
 * the read came, and that can affect the query's answer. NO_QUORUM means that
 * no read index could be obtained. */
typedef void read_barrier_done(void *ctx, enum rfs_err err);

/* Calls done() when the state is fresh enough for a read, perhaps from inside
 * this call. `query` says what the read depends on, and NULL means everything.
 * The name in `query` is borrowed until done(). stale_ns is the age that the
 * answer may have, or 0 for a fresh answer. */
void read_barrier_pass(struct read_barrier *barrier,
		       const struct conflicts_query *query, int64_t stale_ns,
		       read_barrier_done *done, void *ctx);

/* Like read_barrier_pass(), for a request that no program waits for, or that
 * will write a log entry anyway. It does not trigger a renewal of the Raft
 * lease, because a renewal may cost a sync on every node's disk (rule G6). */
void read_barrier_pass_patiently(struct read_barrier *barrier,
				 const struct conflicts_query *query,
				 read_barrier_done *done, void *ctx);

/* Returns true if this node's state has every change that the cluster
 * acknowledged more than age_ns ago. */
bool read_barrier_is_recent(const struct read_barrier *barrier, int64_t age_ns);

/* Returns the arrival time of the read that has waited longest, or 0 if no read
 * waits. */
int64_t read_barrier_oldest_raw_ns(const struct read_barrier *barrier);

/* Call it when a new term has begun. The waiting reads then try again. */
void read_barrier_retry(struct read_barrier *barrier);

/* Call it when the state has fallen back to an earlier log index. The barrier
 * then forgets when the state was last known to be up to date. */
void read_barrier_undone(struct read_barrier *barrier);

/* Lets the waiting reads check whether they can go on. Call it when log entries
 * were applied or received, after struct unapplied has been updated. */
void read_barrier_look_again(struct read_barrier *barrier);

#endif
