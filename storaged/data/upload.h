/* Stores large data on a majority of disks, before a log entry refers to it.
 *
 * The data is cut into pieces where the file offset is a multiple of
 * upload_window_bytes(). Each piece becomes a chunk, with an id from this
 * node's supply. A worker computes the header of each piece, with its hash and
 * block checksums. This node and every peer (spread.h) then check the data
 * against that header and store it. The upload is done when every piece is
 * durable with that hash on a majority (STORAGE.md F1). A witness, which
 * normally keeps no file data, gets a piece only if the data nodes cannot form
 * that majority (N2).
 */
#ifndef RAFTFS_STORAGED_DATA_UPLOAD_H
#define RAFTFS_STORAGED_DATA_UPLOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/outqueue.h"
#include "storaged/core/command.h"
#include "storaged/runtime.h"

/* Enough pieces for COMMAND_CHUNK_MAX_BYTES at an unaligned offset. */
#define UPLOAD_PIECES_MAX	17u
#define UPLOAD_WINDOW_MIN_BYTES (64u * 1024u)

struct uploads; /* all uploads of this node */

struct upload_deps {
	const struct runtime *rt;
	const struct members *members;
	struct cluster *cluster;
	struct work_pool *pool;
	struct putqueue *putqueue;
	struct chunk_ids *chunk_ids;
	struct cache *cache;
};

/* Returns NULL if out of memory. */
struct uploads *uploads_new(const struct upload_deps *deps);
/* Abandons all uploads; start no upload afterwards. uploads_stop() and
 * uploads_free() accept NULL. */
void uploads_stop(struct uploads *uploads);
/* Call it when no answer of a worker or a peer can come any more. */
void uploads_free(struct uploads *uploads);

struct spread *uploads_spread(const struct uploads *uploads);

/* Reports the end of an upload. With OK, a log command may refer to the chunks
 * in `pieces`. After NOSPC, NO_QUORUM or BUSY, nothing was or will be proposed
 * to the log. BUSY means that the disks wait for the object store to make room;
 * try again. */
typedef void upload_done(void *ctx, enum rfs_err err,
			 const struct command_piece *pieces, uint32_t count);

/* Pass this as the offset to store the data as one piece, without cutting. */
#define UPLOAD_WHOLE UINT64_MAX

struct upload_mode {
	/* If true, the chunks are only written. They need a sync (group_sync.h)
	 * before a log command may refer to them. */
	bool stages;
	/* True if another upload follows, and both will be synced together. */
	bool is_followed;
	/* True if the program's write(2) has already returned success. Refusing
	 * the upload would then lose data. */
	bool is_accepted;
	/* True if this data is uploaded again, because its sync has failed on
	 * some node. */
	bool is_repeated;
};

/* Starts to store data on a majority of disks. `offset` is the data's position
 * in the file. `bytes` is from 1 to COMMAND_CHUNK_MAX_BYTES. `block` is the
 * reference-counted buffer that has the data (proto/block.h), or NULL. With a
 * block, the upload takes a reference and the data must not change any more.
 * Otherwise the data is copied. done() is never called from inside this call.
 * The result is valid until done() is called. */
struct upload *upload_start(struct uploads *uploads, uint64_t offset,
			    const void *data, size_t bytes, void *block,
			    struct upload_mode mode, upload_done *done,
			    void *ctx);

/* Reports that the first arrived_bytes of this data are here, and
 * upload_start() will probably follow with the same address. Call it again as
 * more arrives. */
void upload_preview(struct uploads *uploads, uint64_t offset,
		    const struct loan *data, size_t arrived_bytes);

/* Sets a callback for a slow upload. `slowed` is called many times a second,
 * with the ctx of `done`, in two cases: while disks wait for the object store
 * to make room, and while the data crosses a slow link. While it returns true,
 * the upload may take longer than STORAGED_PATIENCE_NS. */
typedef bool upload_slowed(void *ctx);
void upload_on_slowed(struct upload *upload, upload_slowed *slowed);

/* Gives the upload up, and calls its done() now with CLOSED. */
void upload_abandon(struct upload *upload);

/* Returns the size at whose multiples a file's data is cut into chunks. */
uint32_t upload_window_bytes(const struct config *config);

#endif
