/* Stores large data on a majority of disks, before the log names it.
 *
 * Cut at the windows of the file, under ids of this node's grant. A worker
 * makes the head of each piece, with its hash and block sums. This node and
 * every peer (spread.h) then check the data against that head and store it.
 * Done when every piece is durable with that hash on a majority (STORAGE.md
 * F1). A witness gets a piece only if the data nodes fail to be that (N2).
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

#define UPLOAD_PIECES_MAX	17u /* COMMAND_CHUNK_MAX_BYTES, unaligned */
#define UPLOAD_WINDOW_MIN_BYTES (64u * 1024u)

struct uploads; /* all of one node */

struct upload_deps {
	const struct runtime *rt;
	const struct members *members;
	struct cluster *cluster;
	struct work_pool *pool;
	struct putqueue *putqueue;
	struct chunk_ids *chunk_ids;
	struct cache *cache;
};

/* NULL: out of memory. */
struct uploads *uploads_new(const struct upload_deps *deps);
/* Abandon all uploads. Start no more afterwards. Both take NULL. */
void uploads_stop(struct uploads *uploads);
/* Once no answer of a worker or a peer can come. */
void uploads_free(struct uploads *uploads);

struct spread *uploads_spread(const struct uploads *uploads);

/* OK: pieces are what the command may name. NOSPC, NO_QUORUM, BUSY (the disks
 * wait for the object store; try again): nothing was or will be proposed. */
typedef void upload_done(void *ctx, enum rfs_err err,
			 const struct command_piece *pieces, uint32_t count);

/* In place of the offset: do not cut, this is one piece. */
#define UPLOAD_WHOLE UINT64_MAX

struct upload_mode {
	/* The pieces are only written, and need a sync (group_sync.h) before a
	 * command may name them. */
	bool stages;
	bool is_followed; /* by another upload, for which that sync waits */
	bool is_accepted; /* write(2) has returned, so a refusal is a loss */
	bool is_repeated; /* a sync of this data has failed on some node */
};

/* offset is where in the file the data goes. bytes from 1 to
 * COMMAND_CHUNK_MAX_BYTES. If the data lies in `block` (proto/block.h; may be
 * NULL), the block is held and the data must not change any more; otherwise it
 * is copied. done is never called from inside. The result is valid until done
 * is called. */
struct upload *upload_start(struct uploads *uploads, uint64_t offset,
			    const void *data, size_t bytes, void *block,
			    struct upload_mode mode, upload_done *done,
			    void *ctx);

/* The first bytes of this data are here, and upload_start() will probably
 * follow with the same address. Call it again as more arrives. */
void upload_preview(struct uploads *uploads, uint64_t offset,
		    const struct loan *data, size_t arrived_bytes);

/* `slowed` is called, with the ctx of `done`, many times a second while disks
 * wait for an object that is on its way to the store, or while the data crosses
 * a slow link. While it returns true, the upload may take longer than
 * STORAGED_PATIENCE_NS. */
typedef bool upload_slowed(void *ctx);
void upload_on_slowed(struct upload *upload, upload_slowed *slowed);

/* Call done now, with CLOSED. */
void upload_abandon(struct upload *upload);

/* Files are cut at multiples of this. */
uint32_t upload_window_bytes(const struct config *config);

#endif
