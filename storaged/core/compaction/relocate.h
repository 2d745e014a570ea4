/* COMMAND_RELOCATE: extents of the present and of the past begin to use a copy
 * of their bytes (rule V7).
 *
 * A source is a stretch of a chunk, and its place in the copy. Each version
 * (versions.h) in the command's range that lies within one source moves there.
 * Chunks never change (F2), so the command is right at any later time and more
 * than once. It also moves the versions that writers have made since the copy.
 *
 * Unlike COMMAND_COMPACT it never splits a record, so every undo record keeps
 * its key. It joins present records that the same moments show. A command
 * without sources does only that.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_RELOCATE_H

#include "storaged/core/apply.h"

/* The versions that one entry reads, moves and joins (F26). */
#define RELOCATE_READS_MAX 4608u
#define RELOCATE_MOVES_MAX 1024u
#define RELOCATE_JOINS_MAX 512u

/* Errors as chunkmap_check(). A copy that no version uses is freed at once.
 * a->kv must not be that of an undo_writer. */
enum rfs_err relocate_apply(struct apply *a);

#endif
