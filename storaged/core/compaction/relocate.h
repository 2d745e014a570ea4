/* COMMAND_RELOCATE: points extents of the present and of the past at a copy of
 * their bytes. An extent moves only if the copy has all its bytes (rule V7).
 *
 * Each source of the command names a range of a chunk, and the position of that
 * range in the copy. Each version (versions.h) in the command's range that lies
 * within one source moves to the copy. Chunks never change (F2), so the command
 * is correct at any later time, and when it is repeated. It also moves the
 * versions that writers have made since the copy.
 *
 * Unlike COMMAND_COMPACT it never splits a record, so every undo record keeps
 * its key. It also joins adjacent present records if the same moments show
 * them. A command without sources only joins records.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H

#include "storaged/core/apply.h"

/* The most versions that one entry reads, moves and joins. The work of an entry
 * must not grow with the file (F26). */
#define RELOCATE_READS_MAX 4608u
#define RELOCATE_MOVES_MAX 1024u
#define RELOCATE_JOINS_MAX 512u

/* Returns the errors of chunkmap_check(). A copy that no version uses is freed
 * at once. a->kv must not belong to an undo_writer. */
enum rfs_err relocate_apply(struct apply *a);

#endif
