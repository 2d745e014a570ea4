/* Answers the control requests about the copies of chunks on the nodes. It
 * reports their status, and serves `raftfs scrub`. It says whether enough
 * copies would remain after a node's removal, and lists the affected files. */
#ifndef RAFTFS_STORAGED_STATUS_COPIES_CONTROL_H
#define RAFTFS_STORAGED_STATUS_COPIES_CONTROL_H

#include "proto/control.pb-c.h"
#include "storaged/runtime.h"

struct copies_control;

struct copies_control_deps {
	const struct runtime *rt;
	struct state *state;
	struct chunk_scrub *scrub;
	struct object_scrub *object_scrub;
	struct state_scrub *state_scrub;
	struct bad_chunks_collect *collect;
	const struct counters *counters;
};

/* Returns NULL if out of memory. */
struct copies_control *
copies_control_new(const struct copies_control_deps *deps);
void copies_control_free(struct copies_control *control); /* may be NULL */

/* The replies and statuses from the functions below are valid until the event
 * loop runs again. */

/* Answers the control request CONTROL_COPIES. Also answers CONTROL_DAMAGED if
 * the request has its field `copies` set. */
RFS_MUST_USE enum rfs_err
copies_control_answer(struct copies_control *control,
		      const DistributedFs__ControlRequest *request,
		      DistributedFs__ControlReply *reply);

/* Asks the peers for their bad-chunk lists, so that the next status is
 * current. */
void copies_control_refresh(struct copies_control *control);

/* Returns the status of this node's chunk copies, or NULL if the state cannot
 * be read. If a peer collects the lists of bad chunks, `of_peer` is its
 * request, which is carried out first. Otherwise `of_peer` is NULL. */
DistributedFs__CopiesStatus *
copies_control_status(struct copies_control *control,
		      const DistributedFs__CopiesRequest *of_peer);

#endif
