/* Draws the next operation of a client.
 *
 * Targets come from the newest committed tree, so that most operations succeed
 * and concurrent ones collide. Many reads ask about the last change that was
 * acknowledged, because only such a read can show that it is stale.
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSDRAW_H
#define RAFTFS_TESTS_SIM_FILES_FSDRAW_H

#include "tests/sim/files/fsmodel.h"
#include "tests/sim/world.h"

#define FSDRAW_WHOLE (1u << 20) /* a length that reads all of any file */

/* Draws an operation that changes the tree. Its data is valid for the rest of
 * the run. */
struct fs_op fsdraw_change(struct world *world, const struct fs_tree *tree);

/* Draws an FS_PUT that is too large for a log entry, so that its data goes to
 * the nodes as a chunk first. */
struct fs_op fsdraw_upload(struct world *world, const struct fs_tree *tree);

/* Draws an FS_PUT with `bytes` random bytes of data. The caller may change
 * them. */
struct fs_op fsdraw_put(struct world *world, const struct fs_tree *tree,
			size_t bytes);

struct fs_op fsdraw_read(struct world *world, const struct fs_tree *tree);

/* Draws a read that shows the effect of this successful change. */
struct fs_op fsdraw_read_after(struct world *world, const struct fs_op *change);

#endif
