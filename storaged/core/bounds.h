/* Rules that limit the work of one log entry, and the space that a quota's
 * files can take (F26 to F28). They apply from COMMAND_ADOPT_BOUNDS on, so that
 * earlier entries keep their results.
 *
 * - A change of a file's content touches a limited number of extents. The
 *   unfinished rest is a "remap" (struct inode_remap), which later entries do.
 * - All inodes that one entry deletes share one limit on removed records.
 * - Quotas count extended attributes and the targets of symbolic links.
 * - A command waits if it concerns a range with a remap, or needs room that
 *   deleted files are about to free. It is refused with HELD and result->wait.
 *   That answer is not recorded, and the node proposes the command again.
 */
#ifndef RAFTFS_STORAGED_CORE_BOUNDS_H
#define RAFTFS_STORAGED_CORE_BOUNDS_H

#include "storaged/core/apply.h"

/* Apply COMMAND_ADOPT_BOUNDS. A repeated command changes nothing. */
enum rfs_err bounds_adopt(struct apply *a);

#endif
