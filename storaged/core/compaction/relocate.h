/* COMMAND_RELOCATE: compaction that also covers snapshots and other kept past
 * states. It points old and present extents at a new chunk with a copy of their
 * bytes. An extent moves only if the copy has all its bytes (rule V7).
 *
 * Each source of the command names a range of an old chunk, and the position of
 * that range in the copy. An extent in the command's file range moves if it
 * lies within one source. Chunks never change (F2), so the command is correct
 * at any later time, and when it is repeated. It also moves extents that
 * writers have made since the copy.
 *
 * Unlike COMMAND_COMPACT it never splits an extent, so the record of each old
 * extent keeps its key. It also joins adjacent present extents if the same past
 * states show them. A command without sources only joins extents.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H

#include "storaged/core/apply.h"

/* The most extents, old or present, that one log entry reads, moves and joins.
 * The work of an entry must not grow with the file (F26). */
#define RELOCATE_READS_MAX 4608u
#define RELOCATE_MOVES_MAX 1024u
#define RELOCATE_JOINS_MAX 512u

/* Applies COMMAND_RELOCATE. Returns the errors of chunkmap_check(). If no
 * extent uses the new chunk, the chunk is freed at once. a->kv must be the
 * plain transaction, not an undo_writer, which would save old values for
 * snapshots. */
enum rfs_err relocate_apply(struct apply *a);

#endif
