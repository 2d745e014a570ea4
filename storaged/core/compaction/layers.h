/* Finds the waste in a window that has a past, for COMMAND_RELOCATE.
 *
 * A byte of a chunk is live if any version (versions.h) names it. Versions that
 * overlap in a chunk form a run, which is copied once and as a whole (F24).
 *
 * The runs of the oldest moment are the base layer. They do not overlap in the
 * file, so their copy is one chunk in the order of the file. Later writes lie
 * above it, and sink into it as moments end. So a window has about as many
 * extents as it had writes since the oldest moment.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_LAYERS_H
#define RAFTFS_STORAGED_CORE_COMPACTION_LAYERS_H

#include "storaged/core/compaction/plan.h"

/* One look judges so many versions, and reads half as many on each side. */
#define LAYERS_VERSIONS_MAX 2048u

/* Judge the versions that end in the range, which is the rest of one window.
 * NOMEM, or the error of the engine. */
RFS_MUST_USE enum rfs_err layers_look(struct kv *kv,
				      const struct waste_query *query,
				      struct waste_plan *plan);

#endif
