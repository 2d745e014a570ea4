/* Checks that all file operations together are linearizable, while they happen.
 *
 * The committed log proposes the order of the changes: this module's own
 * replica applies the log, and tells at which entry a request took effect. The
 * model then carries out what the client asked for, not what the log holds. So
 * a wrong proposal cannot hide a fault; it can only make a correct answer look
 * wrong.
 *
 * Each change makes a version of the tree. An operation notes, when it begins,
 * the newest version that any finished operation has seen. A read must match a
 * version from that one on. It takes the oldest, which leaves later reads the
 * most freedom, so the check is exact.
 *
 *  file-linearizability  every answer is the model's, in one order
 *  snapshot-unchanged    the same, for a read of a snapshot
 *  file-exactly-once     a change takes effect at one entry
 *  false-refusal         a change that was answered "did not happen" never does
 *  undo-oldest-first     a node that lacks room removes the oldest undo point
 *  window-first          and only when the default window shows nothing older
 *  window-has-room       no tree of the default window leaves early unless a
 * disk was short, or the window has a limit or a bucket window-of-admin no node
 * thins a window that an administrator has set own-session           a new
 * session was made for this request, and is given to no other
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSORDER_H
#define RAFTFS_TESTS_SIM_FILES_FSORDER_H

#include "tests/sim/files/fschunks.h"
#include "tests/sim/files/fsmodel.h"
#include "tests/sim/world.h"

struct fsorder;

/* One operation of a client, through all its attempts. */
struct fs_call {
	struct fs_op op;
	uint64_t session, seq; /* used only for a change */
	/* The oldest version of the tree that the operation may see. Each
	 * change makes the next version. */
	uint32_t floor;
	bool refused;
	/* The log index at which the change took effect; 0 if it has not yet.
	 */
	uint64_t index;
	uint32_t version; /* the version of the tree that it made */
	struct fs_answer expected;
};

/* Makes the linearizability checker. It tells `chunks` which chunks the log
 * begins to use and frees. */
struct fsorder *fsorder_new(struct world *world, struct fschunks *chunks);

/* Applies the log up to its last committed entry, and returns the model's tree
 * at that entry. */
const struct fs_tree *fsorder_present(struct fsorder *order);

/* Read the state after the last committed entry. */
void fsorder_begin_read(struct fsorder *order, struct kv *kv);
void fsorder_end_read(struct fsorder *order);
struct world *fsorder_world(const struct fsorder *order);

/* Returns the checker of chunks, brought up to the last committed entry. */
struct fschunks *fsorder_chunks(struct fsorder *order);

/* Records the start of a client's operation; call it before the first attempt.
 * The result is valid for the rest of the run. */
struct fs_call *fsorder_begin(struct fsorder *order, const struct fs_op *op,
			      uint64_t session, uint64_t seq);

/* Checks a node's answer to the operation against the model. raft_index is the
 * log index in the reply. */
void fsorder_answered(struct fsorder *order, struct fs_call *call,
		      uint32_t node, const struct fs_answer *answer,
		      uint64_t raft_index);

/* Records that all attempts of a change were answered "did not happen", the
 * last one with err. With `final`, no further attempt follows. */
void fsorder_refused(struct fsorder *order, struct fs_call *call, uint32_t node,
		     enum rfs_err err, bool final);

/* Checks that the session in a node's answer to OPEN_SESSION is a new one. The
 * log was committed up to after_index when the request was sent. */
void fsorder_session(struct fsorder *order, uint32_t node, uint64_t session,
		     uint64_t after_index);

/* Returns true once the log has raised the cluster to the newest version. */
bool fsorder_has_risen(const struct fsorder *order);

#endif
