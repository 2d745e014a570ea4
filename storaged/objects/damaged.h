/* Finds the files that have data in damaged objects.
 *
 * Files have no record of their parents, so this walks the tree, and then each
 * snapshot for data that only snapshots have. The walk runs in short slices,
 * and only while an object is damaged and somebody asks. It reads no single
 * state: a file that is renamed meanwhile may be missed until the next walk.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_DAMAGED_H
#define RAFTFS_STORAGED_OBJECTS_DAMAGED_H

#include "proto/control.pb-c.h"
#include "storaged/runtime.h"

struct damaged;
struct state;

/* NULL: no memory. */
struct damaged *damaged_new(const struct runtime *rt, struct state *state);
void damaged_free(struct damaged *damaged); /* may be NULL */

/* Both may begin a walk. Their results are valid until the loop runs again. */

/* Adds the number of files and the first paths to a status that has the number
 * of damaged objects. `status` may be NULL. */
void damaged_report(struct damaged *damaged,
		    DistributedFs__ObjectsStatus *status);

/* Answers CONTROL_DAMAGED. STALE: another walk has begun since. */
RFS_MUST_USE enum rfs_err
damaged_answer(struct damaged *damaged,
	       const DistributedFs__ControlRequest *request,
	       DistributedFs__ControlReply *reply);

#endif
