/* Passes events to the raft core, one raft_step() at a time, and carries out
 * the effects that each step returns.
 *
 * No step waits for a disk. The effects are carried out in this order:
 *
 *	1. If this step lost the lease for reads, the lease is removed from the
 *	   shared consensus page, so that storaged stops reading first.
 *	2. Term and vote become durable, before anything that depends on them.
 *	   Another thread writes them. Meanwhile the core makes no step:
 *	   messages of peers and storaged stay unread, and other events wait.
 *	3. The whole page is published, since a crash can no longer undo what
 *	   it shows.
 *	4. The log is written (on another thread). Messages, committed entries
 *	   and answers are sent.
 *
 * So no vote is on its way while the page still shows a lease, and no other
 * process sees a term before it is on the disk.
 */
#ifndef RAFTFS_RAFTD_STEP_H
#define RAFTFS_RAFTD_STEP_H

#include "common/err.h"
#include "raftd/core/raft.h"

struct loop;

/* Passes an event to the raft core: at once, or after the event that the core
 * is handling. While a new term or vote is being written to disk, events that
 * are only hints, or that will be repeated anyway, are dropped. */
void step_post(struct loop *loop, const struct raft_event *event);

/* Reads the clocks, in the form that the core gets with each event. */
void step_now(struct loop *loop, struct raft_now *now);

/* Creates the timer for the raft core's timeouts. Of *loop, only loop->ev must
 * be set up. Returns IO on failure (logged). */
RFS_MUST_USE enum rfs_err step_start(struct loop *loop);
void step_stop(struct loop *loop);
/* Sets the timer to the raft core's next timeout. */
void step_arm(struct loop *loop);

/* Lets the raft core drop the log entries that storaged's checkpoint covers.
 * storaged may report a checkpoint before its last entry is known to be
 * committed. The entries are dropped only once that is known. */
void step_offer_snapshot(struct loop *loop);

/* Asks storaged for a checkpoint if the log takes too much memory or disk
 * space. */
void step_want_snapshot(struct loop *loop);

/* Tells the disk which old log entries to keep for members that lag, although a
 * checkpoint covers those entries. */
void step_limit_backlog(struct loop *loop);

/* Called by hardstate_writer.h when the new term and vote are durable. ctx is
 * the struct loop. */
void step_hardstate_written(void *ctx);

#endif
