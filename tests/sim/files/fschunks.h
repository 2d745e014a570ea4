/* The invariants of chunks on the disks of the nodes.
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

/* A chunk that the log has named. Sets of nodes have a bit for each index. */
struct fschunk {
	uint64_t id;
	uint64_t named_index;
	uint64_t freed_index; /* 0 while the chunk is in use */
	uint32_t bytes;
	uint8_t sha256[HASH_BYTES]; /* the true hash */
	uint8_t *data;		    /* NULL until a valid copy is seen */
	/* The entry that corrected a wrong hash in the state. It is UINT64_MAX
	 * while the hash is still wrong, and 0 if it never was. */
	uint64_t corrected_index;

	/* Nodes that had a valid copy at the last inspection. */
	uint32_t holders;
	uint32_t listers; /* nodes that had any copy then */
	uint32_t decayed; /* Nodes whose copy fsdecay.h has ever damaged. */
	/* The voters of which a majority has stored the chunk; 0 until that is
	 * checked. */
	uint32_t voters;
	uint32_t excused; /* witnesses excused at named_index */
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

/* Call it for each committed entry, in order. kv is the state after it. */
void fschunks_applied(struct fschunks *chunks, struct kv *kv, uint64_t index,
		      const struct command *command,
		      const struct machine_result *result,
		      const struct machine_effects *effects);

/* Call it after fschunks_applied(). A chunk whose upload is recorded must be in
 * the object store (object-kept). No disk needs to have it until the object
 * store is emptied. */
void fschunks_note_uploads(struct fschunks *all, struct kv *kv,
			   const struct command *command,
			   const struct machine_result *result);

/* The following functions require that fschunks_applied() has seen all
 * committed entries. */

/* Check the chunks that were named since the last call. */
void fschunks_check_new(struct fschunks *chunks);

/* Check all chunks. */
void fschunks_inspect(struct fschunks *chunks);

/* Returns the chunk in use after `after`, or NULL at the end. Pass NULL for the
 * first. The pointer is valid until the next inspection. */
struct fschunk *fschunks_next(struct fschunks *chunks, struct fschunk *after);

/* Returns NULL if the chunk is unknown, or was freed and is on no disk. */
struct fschunk *fschunks_find(struct fschunks *chunks, uint64_t id);

/* A bit for each block of the chunk. A packed chunk counts as one block. */
uint32_t fschunks_all_blocks(const struct fschunk *chunk);

/* The blocks that are now sound on at least one of these nodes, under a sound
 * head. Packs count only while their node is up. */
uint32_t fschunks_sound_blocks(struct fschunks *chunks,
			       const struct fschunk *chunk, uint32_t nodes);

/* Has this file ever had a part of a chunk that is lost, or of one whose hash
 * was still wrong after entry `index`? */
bool fschunks_may_fail(const struct fschunks *chunks, uint64_t ino,
		       uint64_t index);

/* Did the last inspection find a copy of each chunk in use on each data node?
 * With is_due, a missing copy is a violation. The copy must be valid only in
 * the scenario `copies`, where the scrub runs often enough to find all damage
 * (E1). */
bool fschunks_are_everywhere(struct fschunks *chunks, bool is_due);

/* Did the last inspection find all chunks on the keep-all nodes? */
bool fschunks_are_kept(struct fschunks *chunks);

/* Call it at the end, when all nodes are up, have applied the log, and have
 * rested. */
void fschunks_finish(struct fschunks *chunks, const struct fs_tree *tree);

#endif
