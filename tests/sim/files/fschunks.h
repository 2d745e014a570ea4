/* Checks the chunks, the immutable pieces of file data, on the disks of the
 * nodes. Each invariant is listed with its name and the number of its rule:
 *
 *  chunk-majority   F1: a chunk that the log names is on a majority of disks,
 *                   with the right content. A disk that was lost or damaged
 *                   or has left since then counts. A witness also counts if it
 *                   was excused at that entry (N6), has dropped the chunk (N3),
 *                   or a joining node has the chunk in its place (N9)
 *  block-kept       E2, E4: each block of such a chunk is sound on a member
 *  chunk-kept       F7: a node deletes a chunk only after it has a
 *                   checkpoint at or past the entry that freed it. That is
 *                   also true of a damaged copy (E2). See fsroles.h for
 *                   witnesses
 *  keeps-all        a keep-all node evicts nothing
 *  chunk-missing    after the faults, each data node fetches all chunks itself.
 *                   At the end it has every byte of the tree and of the
 *                   snapshots, as the model has them
 *  chunk-left       at the end a node has no other chunk, except under ids of
 *                   a live range
 *  hash-corrected   E5: at the end the state has the true hash of each chunk
 */
#ifndef RAFTFS_TESTS_SIM_FILES_FSCHUNKS_H
#define RAFTFS_TESTS_SIM_FILES_FSCHUNKS_H

#include "storaged/core/machine.h"
#include "storaged/disk/hash.h"
#include "tests/sim/files/fsmodel.h"
#include "tests/sim/world.h"

#define FSCHUNK_USERS_MAX 8

/* What the checker knows about one chunk (a piece of file data) that a log
 * entry refers to. Sets of nodes have a bit for each node's index. */
struct fschunk {
	uint64_t id;
	uint64_t named_index;
	/* The log index that freed the chunk; 0 while it is in use. */
	uint64_t freed_index;
	uint32_t bytes;
	uint8_t sha256[HASH_BYTES]; /* the true hash */
	/* the content; NULL until a valid copy is seen */
	uint8_t *data;
	/* The index of the entry that corrected a wrong hash of this chunk in
	 * the replicated state. It is UINT64_MAX while the hash is still wrong,
	 * and 0 if it never was. */
	uint64_t corrected_index;

	/* Nodes that had a valid copy at the last inspection. */
	uint32_t holders;
	/* Nodes that had any copy, valid or not, at the last inspection. */
	uint32_t listers;
	uint32_t decayed; /* Nodes whose copy fsdecay.h has ever damaged. */
	/* The cluster's voters at the time when the checker found the chunk on
	 * a majority of them; 0 until that is checked. */
	uint32_t voters;
	/* Witnesses that counted towards the chunk's majority although they
	 * kept no copy. They were exempt from keeping copies when the log first
	 * referred to the chunk (named_index). */
	uint32_t excused;
	/* Witnesses that have asked whether they may drop the chunk. */
	uint32_t asking;
	uint32_t dropping;  /* witnesses that may drop it now */
	uint32_t dropped;   /* nodes that were ever in `dropping` */
	int64_t decayed_ns; /* when fsdecay.h last damaged a copy */
	bool is_new;
	bool is_lost;	/* fsdecay.h has destroyed a block on all nodes */
	bool is_stored; /* in the object store */
	bool had_sound_object;

	uint32_t user_count; /* may exceed FSCHUNK_USERS_MAX */
	/* Inodes whose content has ever included a part of the chunk. */
	uint64_t users[FSCHUNK_USERS_MAX];
};

struct fschunks;

struct fschunks *fschunks_new(struct world *world);

/* Records which chunks a log entry begins to use or frees. Call it for each
 * committed entry, in order. kv is the state after the entry. */
void fschunks_applied(struct fschunks *chunks, struct kv *kv, uint64_t index,
		      const struct command *command,
		      const struct machine_result *result,
		      const struct machine_effects *effects);

/* Call it after fschunks_applied(). If the entry records an upload, checks that
 * the chunk is in the object store (the invariant object-kept). From then on no
 * disk needs to have the chunk, until the object store is emptied. */
void fschunks_note_uploads(struct fschunks *all, struct kv *kv,
			   const struct command *command,
			   const struct machine_result *result);

/* The following functions require that fschunks_applied() has seen all
 * committed entries. */

/* Checks the chunks that log entries have begun to use since the last call. */
void fschunks_check_new(struct fschunks *chunks);

/* Inspects all disks, and checks the invariants of all chunks. */
void fschunks_inspect(struct fschunks *chunks);

/* Returns the chunk in use after `after`, or NULL at the end. Pass NULL for the
 * first. The pointer is valid until the next inspection. */
struct fschunk *fschunks_next(struct fschunks *chunks, struct fschunk *after);

/* Returns NULL if the chunk is unknown, or was freed and is on no disk. */
struct fschunk *fschunks_find(struct fschunks *chunks, uint64_t id);

/* Returns a bit for each checksummed block of the chunk. A small chunk in a
 * pack file counts as one block. */
uint32_t fschunks_all_blocks(const struct fschunk *chunk);

/* Returns a bit for each block of the chunk that is undamaged on at least one
 * of these nodes, in a file with an undamaged header. Small chunks in pack
 * files count only while their node is up. */
uint32_t fschunks_sound_blocks(struct fschunks *chunks,
			       const struct fschunk *chunk, uint32_t nodes);

/* Returns true if a read of this file is allowed to fail. There are two cases.
 * The file has used a chunk, at any time, that is now lost. Or the replicated
 * state still had a wrong hash for one of the file's chunks after the log entry
 * `index`. */
bool fschunks_may_fail(const struct fschunks *chunks, uint64_t ino,
		       uint64_t index);

/* Returns true if the last inspection found a copy of each chunk in use on each
 * data node. With is_due, a missing copy is a violation. In most scenarios a
 * damaged copy counts too. In the scenario `copies` it does not, because there
 * the scrub runs often enough to find all damage (E1). */
bool fschunks_are_everywhere(struct fschunks *chunks, bool is_due);

/* Returns true if the last inspection found all chunks on the keep-all nodes,
 * which keep their copies even if the object store has the data. */
bool fschunks_are_kept(struct fschunks *chunks);

/* Call it at the end, when all nodes are up, have applied the log, and have
 * rested. */
void fschunks_finish(struct fschunks *chunks, const struct fs_tree *tree);

#endif
