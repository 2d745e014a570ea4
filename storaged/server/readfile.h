/* Reads the bytes of a file. The state says in which chunks they lie. The
 * chunks come from this disk, or else from a peer or the object store.
 * Everything is verified as it is read. */
#ifndef RAFTFS_STORAGED_SERVER_READFILE_H
#define RAFTFS_STORAGED_SERVER_READFILE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/query.h"
#include "storaged/runtime.h"
#include "storaged/disk/chunkfile.h"

#define READFILE_MAX_BYTES (1024u * 1024u)
#define READFILE_HOLES_MAX 512u /* the most holes in a struct readfile_loan */

struct readfile;

struct readfile_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	struct fetch *fetch;
	struct cache *cache;
};

/* Returns NULL if out of memory. */
struct readfile *readfile_new(const struct readfile_deps *deps);
/* Frees the module; remaining reads end with CLOSED. Call it after the worker
 * threads and the fetch module have ended. Accepts NULL. */
void readfile_free(struct readfile *readfile);

/* An open chunk file of this node that contains the whole requested range. The
 * reader gets this instead of the data. */
struct readfile_loan {
	int fd;
	struct chunkfile file;
	/* The range of the file that the chunk holds, from `start` to `end`. It
	 * may be larger than the requested range. */
	uint64_t start;
	uint64_t end;
	/* the offset in the chunk that matches `start` */
	uint32_t chunk_offset;
	/* The holes in that range, each as an offset from `start` and a length.
	 * The holes take no space in the chunk: compaction has stored the bytes
	 * between them one after the other. */
	uint32_t holes[2 * READFILE_HOLES_MAX];
	uint32_t hole_count;
};

struct readfile_answer {
	/* NULL if the answer is in `data` instead. */
	const struct readfile_loan *loan;
	const uint8_t *data;
	/* The reference-counted buffer in which `data` lies (proto/block.h), or
	 * NULL. The callback may take a reference to keep the data. */
	void *block;
	/* number of bytes read; less than requested only at the end of the file
	 */
	uint32_t bytes;
	struct inode inode;    /* the inode of the version that was read */
	uint64_t failed_chunk; /* the chunk that could not be fetched, or 0 */
};

/* The answer is borrowed for the call; after an error only failed_chunk is
 * valid. IO means that no node has a sound copy of some part. NO_QUORUM means
 * that the object store, or nodes that may have a copy, could not be reached
 * for two seconds. */
typedef void readfile_done(void *ctx, enum rfs_err err,
			   const struct readfile_answer *answer);

struct backup_view;

struct readfile_question {
	/* the frozen state of a backup to read from; NULL reads the present
	 * state */
	struct backup_view *view;
	uint64_t ino;
	uint64_t offset;
	uint64_t length; /* cut to READFILE_MAX_BYTES */
	/* The answer may be an open chunk file (struct readfile_loan) instead
	 * of the data. */
	bool lend;
	/* Fail with BUSY instead of waiting for the object store. */
	bool no_wait;
	/* Do not wait for a peer or an object store that is away. */
	bool is_brief;
	/* Called twice a second, with the ctx of `done`, while the data crosses
	 * a slow link. May be NULL. */
	void (*slowed)(void *ctx);
};

/* Reads a range of a file, and passes the result to done(), perhaps from inside
 * this call. The caller must already have waited for an up-to-date state
 * (read_barrier_pass()). */
void readfile_start(struct readfile *readfile,
		    const struct readfile_question *question,
		    readfile_done *done, void *ctx);

/* Reads these extents and concatenates them, at most READFILE_MAX_BYTES. The
 * answer has no inode. There is only one attempt, so the result is also IO if a
 * chunk was deleted meanwhile. done() may be called from inside this call. */
void readfile_gather(struct readfile *readfile,
		     const struct query_extent *extents, uint32_t count,
		     readfile_done *done, void *ctx);

#endif
