/* The copies on the control socket: their status, `raftfs scrub`, the evidence
 * for a removal, and the lists of files. */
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

/* Replies and statuses are valid until the loop runs again. */

/* Answers CONTROL_COPIES, and CONTROL_DAMAGED with `copies`. */
RFS_MUST_USE enum rfs_err
copies_control_answer(struct copies_control *control,
		      const DistributedFs__ControlRequest *request,
		      DistributedFs__ControlReply *reply);

/* Asks the peers for their bad-chunk lists, so that the next status is
 * current. */
void copies_control_refresh(struct copies_control *control);

/* `of_peer` is NULL, or the request of a peer's bad_chunks_collect, which is
 * carried out first. Returns NULL if the state cannot be read. */
DistributedFs__CopiesStatus *
copies_control_status(struct copies_control *control,
		      const DistributedFs__CopiesRequest *of_peer);

#endif
