/* COMMAND_COMPACT: points extents at a new chunk that has a copy of their
 * bytes. No content or attribute changes, in the present or in a moment (rules
 * F23, F24).
 *
 * The command says from which chunk and offset each byte of the copy came.
 * Chunks never change (F2), so a byte of the file that still refers to that
 * place equals the copy. Only such bytes are moved. The command is therefore
 * correct at any later time, after any other change, and when it is repeated.
 * It changes no inode, so it needs no permission, delegation or quota, and no
 * client is notified.
 *
 * The command saves no undo records. Moments that show a present extent follow
 * it to the copy, so they do not keep the old chunk. Chunks that undo records
 * name are left alone; relocate.h moves those.
 *
 * waste.h says what is worth moving, and agenda.h says when.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_COMPACT_H
#define RAFTFS_STORAGED_CORE_COMPACTION_COMPACT_H

#include "storaged/core/apply.h"

/* The most extents that one entry examines. */
#define COMPACT_EXTENTS_MAX (2 * COMMAND_SOURCES_MAX)

/* Applies COMMAND_COMPACT. Returns the errors of chunkmap_check(). If no extent
 * uses the new chunk, the chunk is freed at once. a->kv must be the plain
 * transaction, not an undo_writer, which would save old values for snapshots.
 */
enum rfs_err compact_apply(struct apply *a);

#endif
