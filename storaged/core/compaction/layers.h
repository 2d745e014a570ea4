/* Plans a COMMAND_RELOCATE: the compaction of a file range (window) of which
 * kept past states ("moments") have old extents.
 *
 * Each old or present extent is a version (versions.h). A byte of a chunk is in
 * use if any version names it. Versions that overlap in a chunk form a run,
 * which is copied as a whole. So bytes that a file shares with its past are
 * copied only once (F24).
 *
 * The runs of the oldest moment are the base layer. They do not overlap in the
 * file, so their copy is one chunk in the order of the file. Later writes lie
 * above the base layer, and become part of it as moments expire. So a window
 * has about as many extents as it had writes since the oldest moment.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_LAYERS_H
#define RAFTFS_STORAGED_CORE_COMPACTION_LAYERS_H

#include "storaged/core/compaction/plan.h"

/* One call of layers_look() examines at most this many old and present extents.
 * It also reads up to half as many on each side of the range. */
#define LAYERS_VERSIONS_MAX 2048u

/* Examines the old and present extents that end in the query's range, and fills
 * *plan. The range is the unexamined rest of one compaction window. Returns OK,
 * NOMEM, or the error of kv. */
RFS_MUST_USE enum rfs_err layers_look(struct kv *kv,
				      const struct waste_query *query,
				      struct waste_plan *plan);

#endif
