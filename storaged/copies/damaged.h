/* Finds the paths of the files that use certain chunks.
 *
 * Files have no record of their parents, so this walks the tree, and then each
 * snapshot. The walk runs in short slices, and only while there are such chunks
 * and somebody asks. The walk does not see one consistent state, so a file that
 * is renamed meanwhile may be missed until the next walk.
 */
#ifndef RAFTFS_STORAGED_COPIES_DAMAGED_H
#define RAFTFS_STORAGED_COPIES_DAMAGED_H

#include "proto/control.pb-c.h"
#include "storaged/core/record/kv.h"
#include "storaged/runtime.h"

struct damaged;
struct state;

/* Callbacks that select the chunks to look for. Their argument `kv` is always
 * the present state, even while the files of a snapshot are searched. */
struct damaged_rule {
	/* Called before each short step of the walk through the tree. Returns
	 * false if there is no chunk to look for. */
	bool (*has_any)(void *ctx, struct kv *kv);
	bool (*counts)(void *ctx, struct kv *kv, uint64_t chunk,
		       bool in_snapshot);
	void *ctx;
};

/* A rule that selects the chunks that lie in damaged objects of the object
 * store. In snapshots, it selects only those chunks that the present tree does
 * not use. */
extern const struct damaged_rule damaged_in_objects;

/* Returns NULL if out of memory. */
struct damaged *damaged_new(const struct runtime *rt, struct state *state,
			    const struct damaged_rule *rule);
void damaged_free(struct damaged *damaged); /* may be NULL */

/* Cancels the search through the tree. Call it when the set of chunks to look
 * for has changed. A client that is reading the search's results gets STALE. */
void damaged_forget(struct damaged *damaged);

/* damaged_report() and damaged_answer() may begin a walk through the tree.
 * Their results are valid until the event loop runs again. */

/* damaged_report() returns the number of affected files and the first few
 * paths, for a status reply. cause_count is the number of damaged chunks or
 * objects. The tree is walked again when that number changes. */
struct damaged_summary {
	uint64_t file_count;
	char **paths;
	size_t path_count;
};
struct damaged_summary damaged_report(struct damaged *damaged,
				      uint64_t cause_count);

/* Answers CONTROL_DAMAGED. Returns STALE if another walk has begun since the
 * client's last request. */
RFS_MUST_USE enum rfs_err
damaged_answer(struct damaged *damaged,
	       const DistributedFs__ControlRequest *request,
	       DistributedFs__ControlReply *reply);

#endif
