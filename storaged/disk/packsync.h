/* One sync of the packs: its tasks, and the mark that it leaves.
 *
 *	DIR/synced	the last pack that was synced and its length then:
 *			it and all packs before it are durable up to there
 *
 * The mark tells the next start which records may exist in the page cache
 * alone: those behind it are written once more before the next sync.
 *
 * The file has one sector, and is written in place. It begins with a line of
 * text and a zero byte. The rest is little-endian:
 *
 *	u32 version, u64 length of all packs, the note (u64 each:
 *	store_mode_index, chunk_file_bytes, swept_wall_ns; then `unproven`),
 *	zeros, u32 CRC32C of all before
 *
 * Releases that keep no indexes read and write only the line. So a mark without
 * the binary part shows that indexes and note may be out of date.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKSYNC_H
#define RAFTFS_STORAGED_DISK_PACKSYNC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/disk/indexfile.h"
#include "storaged/disk/packnote.h"

struct packsync_mark {
	uint32_t number;
	uint64_t bytes;
	bool has_rest;
	bool is_damaged; /* the mark proves nothing about packs or ids */
	uint64_t total_bytes;
	struct packnote note;
};

/* Returns false, with *mark all zero, if there is no mark, or only a damaged
 * mark of an earlier release. */
RFS_MUST_USE bool packsync_load(int dir_fd, struct packsync_mark *mark);

/* Writes the mark durably. Only the first mark needs free space. Errors are not
 * logged: IO, NOSPC. */
RFS_MUST_USE enum rfs_err packsync_store(int dir_fd,
					 const struct packsync_mark *mark);

/* The file name of a pack. */
void packsync_name(uint32_t number, char name[32]);

struct packsync_file {
	int fd; /* owned; -1 if the worker opens the file */
	uint32_t number;
	uint64_t from; /* the pack is already durable up to this offset */
	uint64_t to;   /* the pack's length when the sync began */
	/* write the records from `from` to `to` again first */
	bool again;
	uint64_t records; /* the expected number of those records */
	/* The result: OK if the pack is durable up to `to`; BUSY if the sync
	 * was not tried. */
	enum rfs_err err;
};

/* Writes the index of one pack, or its deletions. Both hide dead records, so
 * they are written only when the records that replace the dead ones are durable
 * (D14). */
struct packsync_task {
	uint32_t number;
	/* NULL to write the whole index */
	struct indexfile_deletions *deletions;
	uint64_t pack_bytes;
	struct pack_place *places; /* the places of the live records */
	uint32_t count;
	enum rfs_err err; /* BUSY if the task was not tried */
};

struct packs_sync {
	int dir_fd;
	struct packsync_file *files;
	size_t count;
	struct packsync_task *tasks;
	size_t task_count;
	bool frees_blocks; /* call syncfs(2) to free removed packs' blocks */
	bool partial;	   /* the records of a failed sync are not covered */
	struct packsync_mark mark; /* written if the whole sync succeeds */
	/* The result of syncing the directory; BUSY if that was not tried. */
	enum rfs_err dir_err;
};

/* `files` and `tasks` get room for `count` elements. dir_fd is duplicated.
 * Returns NULL if out of memory. */
struct packs_sync *packsync_new(int dir_fd, size_t count);
void packsync_free(struct packs_sync *sync);

/* As packs_sync_run(). */
RFS_MUST_USE enum rfs_err packsync_run(struct packs_sync *sync);

#endif
