/* Tracks the log entries that this node's raftd has received and the state has
 * not applied yet, whether committed or not.
 *
 * Every entry is added here once, in log order, as soon as it comes from raftd.
 * A read that relies on a Raft lease asks here whether one of these entries can
 * change its answer (rules G4, L4; shm/conspage.h).
 */
#ifndef RAFTFS_STORAGED_LOG_UNAPPLIED_H
#define RAFTFS_STORAGED_LOG_UNAPPLIED_H

#include <stdbool.h>
#include <stdint.h>

#include "peer.pb-c.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/disk/state.h"

struct unapplied;

/* Returns NULL if out of memory. */
struct unapplied *unapplied_new(struct state *state);
void unapplied_free(struct unapplied *unapplied); /* may be NULL */

/* Adds the next entry of raftd's log in this term. The entry's data is borrowed
 * until the entry is applied or cut off. */
void unapplied_take(struct unapplied *unapplied, uint64_t term,
		    const DistributedFs__LogEntry *entry);

/* Call it when a new term has begun. It drops the entries after `last`. */
void unapplied_cut(struct unapplied *unapplied, uint64_t term, uint64_t last);

/* Reports that the state has applied the entries up to `index`. */
void unapplied_applied(struct unapplied *unapplied, uint64_t index);

/* Call it when the link broke, or a snapshot replaced the state. raftd then
 * sends the entries after the state's last entry again. Accepts NULL. */
void unapplied_forget(struct unapplied *unapplied);

/* Returns the index of the last received entry, and sets *term to the term of
 * the log that it belongs to. */
uint64_t unapplied_last(const struct unapplied *unapplied, uint64_t *term);

/* Calls each() for the command of every entry after index `after`, in log
 * order. */
void unapplied_each(const struct unapplied *unapplied, uint64_t after,
		    void (*each)(void *ctx, struct bytes command), void *ctx);

/* Returns true if this node has received every entry after the state's applied
 * index, up to `index`. The entries must be from the log of the leader of
 * `term`. */
bool unapplied_reaches(const struct unapplied *unapplied, uint64_t term,
		       uint64_t index);

/* Returns true if an unapplied entry up to `index` may change the answer to
 * `query`. Also returns true if some of those entries have not been received.
 */
bool unapplied_may_change(struct unapplied *unapplied, uint64_t term,
			  uint64_t index, const struct conflicts_query *query);

#endif
