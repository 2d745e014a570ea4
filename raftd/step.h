/* Runs one raft_step() at a time, and carries out its effects.
 *
 * No step waits for a disk. The effects are carried out in this order:
 *
 *	1. If this step lost the lease, it is withdrawn from the consensus
 *	   page, so that storaged stops reading first.
 *	2. Term and vote become durable, before anything that depends on them.
 *	   Another thread writes them. Meanwhile the core makes no step:
 *	   messages of peers and storaged stay unread, and other events wait.
 *	3. The whole page is published: a crash can no longer undo its claims.
 *	4. The log (on another thread), messages, committed entries, answers.
 *
 * So no vote is on its way while the page still claims a lease, and no other
 * process sees a term before it is on the disk.
 */
#ifndef RAFTFS_RAFTD_STEP_H
#define RAFTFS_RAFTD_STEP_H

#include "common/err.h"
#include "raftd/core/raft.h"

struct loop;

/* Gives the core an event, now or when the present step is over. While term or
 * vote is being written, hints and events that will be repeated anyway are
 * dropped. */
void step_post(struct loop *loop, const struct raft_event *event);

/* Reads the clocks, in the form that the core gets with each event. */
void step_now(struct loop *loop, struct raft_now *now);

/* Begins to watch the core's deadline. Of the loop, only loop->ev must be set
 * up. Returns IO on failure (logged). */
RFS_MUST_USE enum rfs_err step_start(struct loop *loop);
void step_stop(struct loop *loop);
/* Wake up for the raft's present deadline. */
void step_arm(struct loop *loop);

/* Has the core cut its log to storaged's checkpoint, if that is known to be
 * committed. storaged may offer a checkpoint before this node knows that. */
void step_offer_snapshot(struct loop *loop);

/* Ask storaged for a checkpoint, if memory or disk need one. */
void step_want_snapshot(struct loop *loop);

/* Tell the backlog which entries the members need now. */
void step_limit_backlog(struct loop *loop);

/* The callback of hardstate_writer.h: term and vote are durable. ctx is the
 * struct loop. */
void step_hardstate_written(void *ctx);

#endif
