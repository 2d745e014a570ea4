/* The invariants of chunks on the disks of the nodes.
 *
 *  chunk-majority   F1: a chunk that the log names is on a majority of disks,
 *                   with the right content. A disk that was lost or damaged
 *                   since then counts, as long as one valid copy is left
 *  chunk-kept       F7: a node deletes a chunk only after it has a
 *                   checkpoint at or past the entry that freed it
 *  chunk-missing    after the faults, each node fetches all chunks by itself.
 *                   At the end it has every byte of the tree and of the
 *                   snapshots, as the model has them
 *  chunk-left       and no other chunk, except under ids that are granted
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSCHUNKS_H
#define RAFTFS_TESTS_SIM_FILES_FSCHUNKS_H

#include "storaged/core/machine.h"
#include "tests/sim/files/fsmodel.h"
#include "tests/sim/world.h"

struct fschunks;

struct fschunks *fschunks_new(struct world *world);

/* For each committed entry, in order. kv is the state after it. */
void fschunks_applied(struct fschunks *chunks, struct kv *kv, uint64_t index,
		      const struct command *command,
		      const struct machine_effects *effects);

/* Then this. A chunk whose upload is recorded must be in the object store
 * (object-kept). It needs no disk until the store is emptied. */
void fschunks_note_uploads(struct fschunks *all, struct kv *kv,
			   const struct command *command,
			   const struct machine_result *result);

/* The other functions need all committed entries to have been told. */

/* Check the chunks that were named since the last call. */
void fschunks_check_new(struct fschunks *chunks);

/* Check all chunks. */
void fschunks_inspect(struct fschunks *chunks);

/* Perhaps damage one chunk file in use, on any node. Another node keeps a sound
 * copy. */
void fschunks_decay(struct fschunks *chunks);

/* Did the last inspection find a copy of each chunk in use on each node? With
 * is_due, anything else is a violation. The copy need not be valid: only a read
 * finds that out. */
bool fschunks_are_everywhere(struct fschunks *chunks, bool is_due);

/* The end: all nodes are up, have applied the log, and have rested. */
void fschunks_finish(struct fschunks *chunks, const struct fs_tree *tree);

#endif
