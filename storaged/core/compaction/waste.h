/* Waste: dead bytes of chunks, and extents that could be one (STORAGE.md).
 *
 * A map is judged in windows, as large writes are cut. The extents of a window
 * that may move would get one new chunk (compact.h). An extent stays if its
 * copy would free nothing: others share the chunk, and the extents of this file
 * are not much smaller than their part of it.
 *
 * layers.h judges a window that has undo records, or whose chunks have some.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H

#include "storaged/core/compaction/plan.h"

/* Judge the first window with data in the range, or its first part. The work is
 * bounded. NOENT: there is no data. NOMEM, or the error of the engine. */
RFS_MUST_USE enum rfs_err waste_look(struct kv *kv, struct waste_query query,
				     struct waste_plan *plan);

#endif
