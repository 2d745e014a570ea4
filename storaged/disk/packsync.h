/* Carries out one sync of the packs (files of many small chunks). A successful
 * sync records how far they are durable in a file, called the "mark":
 *
 *	DIR/synced	the last pack that was synced and its length then:
 *			it and all packs before it are durable up to there
 *
 * The mark tells the next start which records may exist only in the page cache.
 * Records after the marked position are written once more before the next sync.
 *
 * The file has one sector, and is written in place. It begins with a line of
 * text and a zero byte. The rest is little-endian:
 *
 *	u32 version, u64 length of all packs, the note (u64 each:
 *	store_mode_index, chunk_file_bytes, swept_wall_ns; then `unproven`),
 *	zeros, u32 CRC32C of all before
 *
 * The "note" says which chunks this node is known to have (packnote.h).
 *
 * Releases that keep no indexes read and write only the line of text. So a mark
 * without the binary part shows that indexes and note may be out of date.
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
	/* The file "synced" is damaged, so it proves nothing about which packs
	 * are durable or which chunks are here. */
	bool is_damaged;
	uint64_t total_bytes;
	struct packnote note;
};

/* Reads into *mark the file "synced", which says how far the packs are durable.
 * Returns false, with *mark all zero, if the file is absent. A damaged file in
 * an earlier release's format counts as absent. Any other damaged file sets
 * mark->is_damaged. */
RFS_MUST_USE bool packsync_load(int dir_fd, struct packsync_mark *mark);

/* Writes *mark durably to the file "synced", which says how far the packs are
 * durable. Only the first write needs free space. Errors are not logged: IO,
 * NOSPC. */
RFS_MUST_USE enum rfs_err packsync_store(int dir_fd,
					 const struct packsync_mark *mark);

/* The file name of a pack. */
void packsync_name(uint32_t number, char name[32]);

struct packsync_file {
	int fd; /* owned; -1 if the worker opens the file */
	uint32_t number;
	uint64_t from; /* the pack is already durable up to this offset */
	uint64_t to;   /* the pack's length when the sync began */
	/* Before the sync, write the records between `from` and `to` again. An
	 * earlier sync of them may have failed. */
	bool again;
	/* the number of records expected between `from` and `to` */
	uint64_t records;
	/* The result: OK if the pack is durable up to `to`; BUSY if the sync
	 * was not tried. */
	enum rfs_err err;
};

/* A job within a sync: write the index file of one pack, or only its bitmap of
 * deleted records. Once either is written, records that newer ones have
 * replaced can no longer be found. So the job runs only when those newer
 * records are durable (rule D14). */
struct packsync_task {
	uint32_t number;
	/* The bitmap of deleted records to write; NULL to write the whole
	 * index. */
	struct indexfile_deletions *deletions;
	uint64_t pack_bytes;
	struct pack_place *places; /* the location of each live record */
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
	/* This sync leaves out packs whose earlier sync has failed. */
	bool partial;
	/* How far the packs are durable after this sync; saved only if the
	 * whole sync succeeds. */
	struct packsync_mark mark;
	/* The result of syncing the directory; BUSY if that was not tried. */
	enum rfs_err dir_err;
};

/* Allocates a sync whose arrays `files` and `tasks` have room for `count`
 * elements each. dir_fd is duplicated. Returns NULL if out of memory. */
struct packs_sync *packsync_new(int dir_fd, size_t count);
void packsync_free(struct packs_sync *sync);

/* Syncs the pack files, writes their indexes and saves sync->mark. It
 * implements packs_sync_run(). Blocks; any thread. */
RFS_MUST_USE enum rfs_err packsync_run(struct packs_sync *sync);

#endif
