/* Entries that this node's raftd received and the state has not applied yet,
 * committed or not.
 *
 * Every entry passes here once, in log order, as soon as it comes from raftd. A
 * reader that may answer by a lease learns here whether one of them can change
 * its answer (G4, L4; shm/conspage.h).
 */
#ifndef RAFTFS_STORAGED_LOG_UNAPPLIED_H
#define RAFTFS_STORAGED_LOG_UNAPPLIED_H

#include <stdbool.h>
#include <stdint.h>

#include "peer.pb-c.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/store/state.h"

struct unapplied;

struct unapplied *unapplied_new(struct state *state); /* NULL: no memory */
void unapplied_free(struct unapplied *unapplied);     /* may be NULL */

/* The entry after the last one, as raftd's log has it in this term. Its data is
 * borrowed until the entry is applied or cut off. */
void unapplied_take(struct unapplied *unapplied, uint64_t term,
		    const DistributedFs__LogEntry *entry);

/* Another term began: entries after `last` are void. */
void unapplied_cut(struct unapplied *unapplied, uint64_t term, uint64_t last);

/* The state has applied entries up to here. */
void unapplied_applied(struct unapplied *unapplied, uint64_t index);

/* The link broke, or a snapshot replaced the state: entries come again from the
 * state's last one on. May be NULL. */
void unapplied_forget(struct unapplied *unapplied);

/* The last entry that is here, and whose term's log it belongs to. */
uint64_t unapplied_last(const struct unapplied *unapplied, uint64_t *term);

/* The commands of entries after this index, in log order. */
void unapplied_each(const struct unapplied *unapplied, uint64_t after,
		    void (*each)(void *ctx, struct bytes command), void *ctx);

/* Are all entries after the state's last one up to index here, as they are in
 * the log of this term? */
bool unapplied_reaches(const struct unapplied *unapplied, uint64_t term,
		       uint64_t index);

/* May one of them change the answer? True also when they are not all here. */
bool unapplied_may_change(struct unapplied *unapplied, uint64_t term,
			  uint64_t index, const struct conflicts_query *query);

#endif
