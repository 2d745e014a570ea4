/* COMMAND_COMPACT: extents begin to use a copy of their bytes (rules F23, F24).
 *
 * The command says where each byte of the copy came from. Chunks never change
 * (F2), so a byte of the map that still names that place has the value of the
 * copy. Only such bytes are moved. The command is therefore right at any later
 * time, after any other change, and more than once. It concerns no inode, so it
 * needs no right, hold or quota, and nobody is told of it.
 *
 * It saves no undo records: moments that show a present extent follow it to the
 * copy, and the old chunk becomes free under them too. It leaves chunks alone
 * that undo records name; relocate.h moves those.
 *
 * waste.h says what is worth moving, and agenda.h when.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_COMPACT_H
#define RAFTFS_STORAGED_CORE_COMPACTION_COMPACT_H

#include "storaged/core/apply.h"

/* Extents that one entry looks at. */
#define COMPACT_EXTENTS_MAX (2 * COMMAND_SOURCES_MAX)

/* Errors as chunkmap_check(). A copy that no extent uses is freed at once.
 * a->kv must not be that of an undo_writer. */
enum rfs_err compact_apply(struct apply *a);

#endif
