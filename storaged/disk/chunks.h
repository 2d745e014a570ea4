/* The chunk files: large immutable chunks, each under its own name.
 *
 * Chunks are named by an id that is never used twice and whose content never
 * changes (STORAGE.md F2), so a file is either whole under its name or not
 * there: it is written aside, synced, renamed, and its directory synced. The
 * chunks of a stream share their file and those syncs (bundle.h).
 *
 *	DIR/tmp/              being written; emptied at open
 *	DIR/tmp/blank.N       a bundle's first name; read at open (D20)
 *	DIR/HH/LLL/ID.chunk   256 consecutive ids share a directory
 *
 * Every call blocks and may be made from any thread, several at once; the loop
 * leaves them to its workers.
 */
#ifndef RAFTFS_STORAGED_DISK_CHUNKS_H
#define RAFTFS_STORAGED_DISK_CHUNKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/disk/bundle.h"
#include "storaged/disk/chunkfile.h"

struct chunks;

/* Opens the chunk files in `dir`, which is created if it is absent. If `dir` is
 * NULL, they are permanently out of service (see chunks_set_out()). Errors are
 * logged: IO, NOSPC, NOMEM. */
RFS_MUST_USE enum rfs_err chunks_open(const char *dir, struct chunks **chunks);
void chunks_close(struct chunks *chunks);

/* While the chunk files are out of service, no access to their disk begins: no
 * chunk is found, and a put fails with IO. These three calls do not block. */
void chunks_set_out(struct chunks *chunks, bool is_out);
bool chunks_are_out(const struct chunks *chunks);
/* Returns a counter that grows with each chunk that is put or staged, and with
 * each failed read. */
uint64_t chunks_uses(const struct chunks *chunks);

struct chunk_put {
	uint64_t id;
	const void *data; /* borrowed until chunks_put() returns */
	uint32_t bytes;	  /* 1..CHUNKFILE_DATA_MAX */
	/* Optional, borrowed: an encoded chunk header for this data. If
	 * chunkfile_adopt() accepts it, the SHA-256 need not be computed again.
	 * Otherwise it is ignored. */
	struct bytes head;
	bool uncached; /* no reader is expected soon: bypass the page cache */
	/* Replace an existing file even if it reads correctly now, because it
	 * is known to be bad. */
	bool replaces;
	/* True if the cluster gave this id to the node that sends the data. An
	 * existing chunk with this id and other content then dates from before
	 * the cluster went back to an earlier state. That chunk is replaced,
	 * provided that `head` matches the new data. */
	bool supersedes;
	/* Allows chunks_stage() to begin a new shared file for this chunk in
	 * the "wide" layout, which holds more chunks (bundle.h). */
	bool may_be_wide;
	/* results */
	/* OK if the chunk is durable; EXIST if other content has this id; IO;
	 * NOSPC. */
	enum rfs_err err;
	uint8_t sha256[HASH_BYTES]; /* the hash of the stored data */
};

/* Writes these chunks, and makes them durable together. A chunk that is here
 * already with equal content gets OK. A damaged chunk is replaced, unless its
 * stored header has another hash than the new data. A put that fails removes no
 * chunk that was here before. */
void chunks_put(struct chunks *chunks, struct chunk_put *const *puts,
		uint32_t count);

/* Several chunks share one file (a bundle), which is synced after the last of
 * them. The file is also synced whenever this many chunks are unsynced; that
 * happens once for a full group of chunks. Without this early sync, a virtual
 * disk would cache all the data until the final sync. The final sync would then
 * take longer, and a program may be waiting for it. */
#define CHUNKS_UNSYNCED_MAX 36u

struct chunk_bundle;

/* Writes a chunk into *bundle, a file for several chunks, without a sync. So OK
 * only says that the chunk is written. *bundle begins as NULL, and is for one
 * thread at a time. A chunk that does not fit (bundle_plan_add()) gets its own
 * file and its own syncs. */
void chunks_stage(struct chunks *chunks, struct chunk_bundle **bundle,
		  struct chunk_put *put);

/* Syncs the chunks that chunks_stage() has written into the bundle, and gives
 * them their file names. chunks_was_put() tells which succeeded. Frees the
 * bundle, which may be NULL. */
void chunks_seal(struct chunks *chunks, struct chunk_bundle *bundle);

/* A "blank" is an empty file that was created and synced in advance. Chunks
 * that are written into a blank need no sync of a directory, because
 * chunks_open() would give them their names again after a crash.
 *
 * chunks_renew_blanks() makes the names of such chunks durable, and then
 * creates new blanks if few are left. Only one call may run at a time.
 */
void chunks_renew_blanks(struct chunks *chunks);
bool chunks_lack_blanks(const struct chunks *chunks); /* does not block */

/* Makes the names of these chunks durable. A put that is under way, or was cut
 * short by a crash, may have synced only the chunk's data, and not its name.
 * Fails with IO (logged). */
RFS_MUST_USE enum rfs_err chunks_sync_names(struct chunks *chunks,
					    const uint64_t *ids, size_t count);

/* Reads `bytes` from `offset` of a chunk into `data`, and verifies each block.
 * If `sha256` is not NULL, the chunk must have that hash. After an error,
 * `data` may hold anything.
 *
 * Errors: NOENT if the chunk is not here; CORRUPT if it is damaged or has
 * another hash, or if the range is outside it; IO.
 */
RFS_MUST_USE enum rfs_err chunks_read(struct chunks *chunks, uint64_t id,
				      const uint8_t *sha256, uint32_t offset,
				      uint32_t bytes, void *data);

/* Opens the file of a chunk, for a reader that checks the blocks itself against
 * *file. The caller closes *fd. The data may turn to zeros when the chunk is
 * deleted. Errors: NOENT, CORRUPT, IO. */
RFS_MUST_USE enum rfs_err chunks_lend(struct chunks *chunks, uint64_t id,
				      const uint8_t sha256[HASH_BYTES],
				      struct chunkfile *file, int *fd);

/* Like chunks_read(), from a file of chunks_lend(). Use it for several reads of
 * one chunk. */
RFS_MUST_USE enum rfs_err chunks_read_lent(struct chunks *chunks, int fd,
					   const struct chunkfile *file,
					   uint32_t offset, uint32_t bytes,
					   void *data);

/* Reads a chunk's length and hash from its verified head. Errors: NOENT,
 * CORRUPT, IO. */
RFS_MUST_USE enum rfs_err chunks_stat(struct chunks *chunks, uint64_t id,
				      uint32_t *bytes,
				      uint8_t sha256[HASH_BYTES]);

/* Opens the chunk's file past the page cache, for reading a damaged copy
 * (rawcopy.h). *slot gets the chunk's position in the file. Returns the
 * descriptor, or -1 with errno set. */
int chunks_open_raw(const struct chunks *chunks, uint64_t id,
		    struct bundle_slot *slot);

/* Returns true if the last put of this id became durable with this hash. Only
 * recent puts of this process are known, and the file may be gone since. Does
 * not block. */
bool chunks_was_put(const struct chunks *chunks, uint64_t id,
		    const uint8_t sha256[HASH_BYTES]);

/* Returns true if the chunk has a file. It does not check the content. */
bool chunks_has(struct chunks *chunks, uint64_t id);

/* Returns the length of the chunk's file or slot without reading its data, or 0
 * if the chunk is not here. */
uint64_t chunks_file_bytes(struct chunks *chunks, uint64_t id);

/* Deletes a chunk, if it is here. The deletion is not synced: if a crash undoes
 * it, that only leaves garbage. */
void chunks_delete(struct chunks *chunks, uint64_t id);

/* Runs call() for every chunk here, in no order. The walk ends when call()
 * returns false. */
void chunks_each(struct chunks *chunks,
		 bool (*call)(void *ctx, uint64_t id, uint64_t file_bytes),
		 void *ctx);

/* Runs call() for the chunks of some directories, a few thousand chunks in all.
 * Begin with `from` 0, and repeat with the result until the result is 0. Only
 * one such walk may run at a time. */
uint32_t chunks_walk(struct chunks *chunks, uint32_t from,
		     void (*call)(void *ctx, uint64_t id), void *ctx);

/* Get and set the total length of all chunk files. chunks_set_bytes() or a walk
 * over all chunks sets this total, and later writes and deletions adjust it.
 * These two calls do not block. */
uint64_t chunks_bytes(const struct chunks *chunks);
void chunks_set_bytes(struct chunks *chunks, uint64_t bytes);

/* Returns the directory's descriptor for disk_free_bytes(), or -1 if the disk
 * is out of service. The caller must not close it. */
int chunks_dir_fd(const struct chunks *chunks);

#endif
