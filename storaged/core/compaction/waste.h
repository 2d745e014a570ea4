/* Finds waste: dead bytes of chunks, and extents that could be joined
 * (STORAGE.md, "Compaction").
 *
 * A file's extent map is examined in windows: aligned ranges of the size into
 * which large writes are cut. A rewrite copies the movable extents of a window
 * into one new chunk (compact.h). An extent stays if copying it would free
 * nothing. That is the case if others share its chunk, and the extents that use
 * the chunk add up to nearly its size or more.
 *
 * layers.h examines a window that has undo records, or whose chunks are named
 * by undo records.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H

#include "storaged/core/compaction/plan.h"

/* Examines the first window with data in the range, and fills *plan. The work
 * is bounded, so the plan may cover only the first part of that window. Returns
 * NOENT if the range has no data, NOMEM, or the error of kv. */
RFS_MUST_USE enum rfs_err waste_look(struct kv *kv, struct waste_query query,
				     struct waste_plan *plan);

#endif
