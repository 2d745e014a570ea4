/* The rules that bound the work of an entry and the space of a quota (F26 to
 * F28). They apply from COMMAND_ADOPT_BOUNDS on, so that earlier entries keep
 * their results.
 *
 *   - A change of a file's content touches a limited number of extents. Later
 *     entries do the rest (struct inode_remap).
 *   - Inodes that end in one entry share a limit of records to remove.
 *   - Quotas count extended attributes and the targets of symbolic links.
 *   - A command waits if it concerns a range that is still being remapped, or
 *     needs room that removed files are about to free. It is refused with HELD
 *     and result->wait, is not recorded, and its host proposes it again.
 */
#ifndef RAFTFS_STORAGED_CORE_BOUNDS_H
#define RAFTFS_STORAGED_CORE_BOUNDS_H

#include "storaged/core/apply.h"

/* Apply COMMAND_ADOPT_BOUNDS. A repeated command changes nothing. */
enum rfs_err bounds_adopt(struct apply *a);

#endif
