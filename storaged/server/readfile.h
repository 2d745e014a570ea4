/* The bytes of a file: what the state maps, from this disk, or from a peer or
 * the object store where this disk lacks them. Everything is verified as it is
 * read. */
#ifndef RAFTFS_STORAGED_SERVER_READFILE_H
#define RAFTFS_STORAGED_SERVER_READFILE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/query.h"
#include "storaged/runtime.h"
#include "storaged/store/chunkfile.h"

#define READFILE_MAX_BYTES (1024u * 1024u)
#define READFILE_HOLES_MAX 512u /* in a loan */

struct readfile;

struct readfile_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	struct fetch *fetch;
	struct cache *cache;
	struct counters *counters;
};

/* NULL: out of memory. */
struct readfile *readfile_new(const struct readfile_deps *deps);
/* After the workers and fetch: reads that are left end with CLOSED. May be
 * NULL. */
void readfile_free(struct readfile *readfile);

/* All that was asked for, in a chunk of this node. */
struct readfile_loan {
	int fd;
	struct chunkfile file;
	uint64_t start; /* bytes of the file that it holds, and maybe more than
			 */
	uint64_t end;	/* was asked for */
	uint32_t chunk_offset; /* of start */
	/* Pairs of an offset after start and a length. The chunk has the bytes
	 * between them end to end, as compaction leaves them. */
	uint32_t holes[2 * READFILE_HOLES_MAX];
	uint32_t hole_count;
};

struct readfile_answer {
	const struct readfile_loan *loan; /* NULL: there is data */
	const uint8_t *data;
	void *block;	       /* that data lies in, to be held; may be NULL */
	uint32_t bytes;	       /* less than asked only at the end of the file */
	struct inode inode;    /* of the version that the data is from */
	uint64_t failed_chunk; /* could not be fetched; 0: none */
};

/* The answer is borrowed for the call; after an error only failed_chunk is
 * valid. IO: no node has a sound copy of a part. NO_QUORUM: the store, or nodes
 * that may have one, could not be reached for two seconds. */
typedef void readfile_done(void *ctx, enum rfs_err err,
			   const struct readfile_answer *answer);

struct backup_view;

struct readfile_question {
	struct backup_view *view; /* NULL: of the state as it is now */
	uint64_t ino;
	uint64_t offset;
	uint64_t length; /* cut to READFILE_MAX_BYTES */
	bool lend;	 /* a loan will do */
	bool lend_holes; /* also one with holes */
	bool no_wait;	 /* BUSY instead of a wait for the object store */
	bool is_brief;	 /* no wait for a peer or store that is away */
	/* Called twice a second, with the ctx of `done`, while the data crosses
	 * a slow link. May be NULL. */
	void (*slowed)(void *ctx);
};

/* The read barrier was passed before. done may be called from inside. */
void readfile_start(struct readfile *readfile,
		    const struct readfile_question *question,
		    readfile_done *done, void *ctx);

/* The bytes of these extents end to end, at most READFILE_MAX_BYTES; the answer
 * has no inode. One attempt: IO also if a chunk was deleted meanwhile. done may
 * be called from inside. */
void readfile_gather(struct readfile *readfile,
		     const struct query_extent *extents, uint32_t count,
		     readfile_done *done, void *ctx);

#endif
