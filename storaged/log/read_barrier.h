/* The read barrier: a read waits here until this node's state is fresh enough
 * to answer from.
 *
 * By lease (two pages, no message) or by a read index from raftd, shared by
 * all reads that wait at that moment; then until the state has applied it.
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
/* Reads that wait end with CLOSED. Pass no more afterwards. Both take NULL. */
void read_barrier_stop(struct read_barrier *barrier);
void read_barrier_free(struct read_barrier *barrier); /* after the stop */

/* OK: the state as it is now contains everything acknowledged before the
 * barrier was asked that the answer to the query depends on. NO_QUORUM: no read
 * index could be had. */
typedef void read_barrier_done(void *ctx, enum rfs_err err);

/* query: what is to be answered, its name borrowed until done; NULL: something
 * that may depend on everything. stale_ns: 0, or how old an answer may be. done
 * may be called from inside. */
void read_barrier_pass(struct read_barrier *barrier,
		       const struct conflicts_query *query, int64_t stale_ns,
		       read_barrier_done *done, void *ctx);

/* For a request that no program waits for, or that leads to an entry. It does
 * not renew the lease, which may cost each disk a sync (G6). */
void read_barrier_pass_patiently(struct read_barrier *barrier,
				 const struct conflicts_query *query,
				 read_barrier_done *done, void *ctx);

/* Has the state all that was acknowledged more than age_ns ago? */
bool read_barrier_is_recent(const struct read_barrier *barrier, int64_t age_ns);

/* When the read came that has waited longest. 0: none waits. */
int64_t read_barrier_oldest_raw_ns(const struct read_barrier *barrier);

/* Another term began: those who wait may try again. */
void read_barrier_retry(struct read_barrier *barrier);

/* The state went back a little: what it had proved about its age is void. */
void read_barrier_undone(struct read_barrier *barrier);

/* The state went on, or entries came; unapplied.h was told before. */
void read_barrier_look_again(struct read_barrier *barrier);

#endif
