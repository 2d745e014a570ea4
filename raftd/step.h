/* One raft_step() at a time: an event in, its effects out.
 *
 * No step waits for a disk. The order in which effects are carried out:
 *
 *	1. the page, if this step lost the lease: storaged stops first
 *	2. term and vote, durable before anything that depends on them. They are
 *	   written beside the loop. Meanwhile the raft makes no step:
 *	   messages of peers and storaged stay unread, other events wait
 *	3. the page in full: a crash can no longer undo what it claims
 *	4. the log (beside the loop), messages, committed entries, answers
 *
 * So no vote is on its way while the page still claims a lease, and no other
 * process sees a term before it is on the disk.
 */
#ifndef RAFTFS_RAFTD_STEP_H
#define RAFTFS_RAFTD_STEP_H

#include "common/err.h"
#include "raftd/core/raft.h"

struct loop;

/* Give the raft an event, now or when the present step is over. While term or
 * vote is being written, events that come again or are hints are dropped. */
void step_post(struct loop *loop, const struct raft_event *event);

/* The clocks as the raft gets them with an event. */
void step_now(struct loop *loop, struct raft_now *now);

/* Watch the raft's deadline; IO (logged). Needs loop->ev alone. */
RFS_MUST_USE enum rfs_err step_start(struct loop *loop);
void step_stop(struct loop *loop);
/* Wake up for the raft's present deadline. */
void step_arm(struct loop *loop);

/* Have the raft cut its log to storaged's snapshot once that is committed: a
 * checkpoint may be offered before this node knows it as committed. */
void step_offer_snapshot(struct loop *loop);

/* Ask storaged for a checkpoint, if memory or disk need one. */
void step_want_snapshot(struct loop *loop);

/* Tell the backlog which entries the members need now. */
void step_limit_backlog(struct loop *loop);

/* Term and vote are durable (hardstate_writer.h): ctx is the loop. */
void step_hardstate_written(void *ctx);

#endif
