/* The chunk store: large immutable chunks, one name each.
 *
 * Chunks are named by an id that is never used twice and whose content never
 * changes (STORAGE.md F2), so a file is either whole under its name or not
 * there: it is written aside, synced, renamed, and its directory synced.
 * The chunks of a stream share their file and those syncs (bundle.h).
 *
 *	DIR/tmp/              being written; emptied at open
 *	DIR/tmp/blank.N       a bundle's first name; read at open (D20)
 *	DIR/HH/LLL/ID.chunk   256 consecutive ids share a directory
 *
 * Every call blocks and may be made from any thread, several at once; the
 * loop leaves them to its workers.
 */
#ifndef RAFTFS_STORAGED_STORE_CHUNKS_H
#define RAFTFS_STORAGED_STORE_CHUNKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/store/bundle.h"
#include "storaged/store/chunkfile.h"

struct chunks;

/* dir is made if absent; NULL: the store is out for good. IO, NOSPC, NOMEM
 * (logged). */
RFS_MUST_USE enum rfs_err chunks_open(const char *dir, struct chunks **chunks);
void chunks_close(struct chunks *chunks);

/* A store that is out begins no access to its disk: it has no chunk, and a put
 * fails with IO. These three calls do not block. */
void chunks_set_out(struct chunks *chunks, bool is_out);
bool chunks_are_out(const struct chunks *chunks);
/* Grows with each chunk that is put or staged, and with each failed read. */
uint64_t chunks_uses(const struct chunks *chunks);

struct chunk_put {
	uint64_t id;
	const void *data; /* borrowed until chunks_put() returns */
	uint32_t bytes;	  /* 1..CHUNKFILE_DATA_MAX */
	/* Optional, borrowed: the head that was made for this data. It saves
	 * the SHA-256 if chunkfile_adopt() accepts it, else it is ignored. */
	struct bytes head;
	bool uncached; /* no reader is expected soon: keep it out of the cache
			*/
	bool replaces; /* a file that is here is bad, however it reads now */
	/* The writer owns the id, so another content here is from a lost
	 * history. It gives way if `head` confirms the data. */
	bool supersedes;
	bool may_be_wide; /* the bundle that chunks_stage() opens for it */
	/* results */
	enum rfs_err err; /* OK: durable. EXIST: another content holds this
			   * id. IO, NOSPC. */
	uint8_t sha256[HASH_BYTES]; /* of what was stored */
};

/* Make a batch durable together. A chunk that is here already with equal
 * content is OK. A damaged one is replaced, unless its head has another
 * hash. */
void chunks_put(struct chunks *chunks, struct chunk_put *const *puts,
		uint32_t count);

/* A bundle is also synced after so many chunks, once in a full group. A program
 * may wait for the seal, and a virtual disk caches all data until a flush. */
#define CHUNKS_UNSYNCED_MAX 36u

/* As chunks_put(), but OK only says that the chunk is written. *bundle begins
 * as NULL, and is for one thread at a time. A chunk that does not fit
 * (bundle_plan_add()) gets its own file and its own syncs. */
struct chunk_bundle;
void chunks_stage(struct chunks *chunks, struct chunk_bundle **bundle,
		  struct chunk_put *put);

/* Makes the staged chunks durable and names them; chunks_was_put() has the
 * results. Frees the bundle, which may be NULL. */
void chunks_seal(struct chunks *chunks, struct chunk_bundle *bundle);

/* A blank is an empty file with a durable name. A bundle in a blank needs no
 * sync of a directory, because chunks_open() would name its chunks again.
 *
 * This call makes the names of such bundles durable, and then new blanks if few
 * are left. One call at a time. */
void chunks_renew_blanks(struct chunks *chunks);
bool chunks_lack_blanks(const struct chunks *chunks); /* does not block */

/* Makes the names of these chunks durable. A put that is under way, or was cut
 * short by a crash, has synced only the data of a name. IO (logged). */
RFS_MUST_USE enum rfs_err chunks_sync_names(struct chunks *chunks,
					    const uint64_t *ids, size_t count);

/* bytes from offset (both inside the chunk) into data, verified block by
 * block; sha256, when given, is what the chunk must be. NOENT: not here.
 * CORRUPT: here, but not what it must be (or offset, bytes outside it). IO.
 * After an error, data may hold anything. */
RFS_MUST_USE enum rfs_err chunks_read(struct chunks *chunks, uint64_t id,
				      const uint8_t *sha256, uint32_t offset,
				      uint32_t bytes, void *data);

/* The file of a chunk, for a reader that checks the blocks itself by *file;
 * *fd is the caller's. The data may turn to zeros when the chunk is deleted.
 * NOENT, CORRUPT, IO. */
RFS_MUST_USE enum rfs_err chunks_lend(struct chunks *chunks, uint64_t id,
				      const uint8_t sha256[HASH_BYTES],
				      struct chunkfile *file, int *fd);

/* As chunks_read(), from such a file: for several reads of one chunk. */
RFS_MUST_USE enum rfs_err chunks_read_lent(struct chunks *chunks, int fd,
					   const struct chunkfile *file,
					   uint32_t offset, uint32_t bytes,
					   void *data);

/* Length and hash, from a sound head. NOENT, CORRUPT, IO. */
RFS_MUST_USE enum rfs_err chunks_stat(struct chunks *chunks, uint64_t id,
				      uint32_t *bytes,
				      uint8_t sha256[HASH_BYTES]);

/* For rawcopy.h: a descriptor as disk_open_uncached() returns it. */
int chunks_open_raw(const struct chunks *chunks, uint64_t id,
		    struct bundle_slot *slot);

/* The last put of this id became durable with this hash. Only recent puts of
 * this process are known, and the file may be gone since. Does not block. */
bool chunks_was_put(const struct chunks *chunks, uint64_t id,
		    const uint8_t sha256[HASH_BYTES]);

/* There is a file of that name; says nothing about its content. */
bool chunks_has(struct chunks *chunks, uint64_t id);

/* The length of that file or slot, without reading its data; 0: there is none.
 */
uint64_t chunks_file_bytes(struct chunks *chunks, uint64_t id);

/* Forget a chunk; nothing happens when it is not here. Not synced: an undone
 * delete leaves garbage, never harm. */
void chunks_delete(struct chunks *chunks, uint64_t id);

/* Call for every chunk here, in no order; false ends the walk. */
void chunks_each(struct chunks *chunks,
		 bool (*call)(void *ctx, uint64_t id, uint64_t file_bytes),
		 void *ctx);

/* Call for the chunks of some directories: a few thousand. Begin with 0, and go
 * on with the result until that is 0. One such walk at a time. */
uint32_t chunks_walk(struct chunks *chunks, uint32_t from,
		     void (*call)(void *ctx, uint64_t id), void *ctx);

/* The length of all files, as it was set or as the last walk has counted it,
 * with the changes since. These two calls do not block. */
uint64_t chunks_bytes(const struct chunks *chunks);
void chunks_set_bytes(struct chunks *chunks, uint64_t bytes);

/* The directory, for disk_free_bytes(). Stays the store's. -1: it is out. */
int chunks_dir_fd(const struct chunks *chunks);

#endif
