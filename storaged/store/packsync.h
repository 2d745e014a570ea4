/* One sync of the pack store: its tasks, and the mark that it leaves.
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
 * the rest shows that indexes and note may be out of date.
 */
#ifndef RAFTFS_STORAGED_STORE_PACKSYNC_H
#define RAFTFS_STORAGED_STORE_PACKSYNC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/store/indexfile.h"
#include "storaged/store/packnote.h"

struct packsync_mark {
	uint32_t number;
	uint64_t bytes;
	bool has_rest;
	bool is_damaged; /* it proves no pack and no id */
	uint64_t total_bytes;
	struct packnote note;
};

/* False: there is none, or a damaged one of an earlier release; *mark is all
 * zero then. */
RFS_MUST_USE bool packsync_load(int dir_fd, struct packsync_mark *mark);

/* Durable. Only the first mark needs room. IO, NOSPC (not logged). */
RFS_MUST_USE enum rfs_err packsync_store(int dir_fd,
					 const struct packsync_mark *mark);

/* The file name of a pack. */
void packsync_name(uint32_t number, char name[32]);

struct packsync_file {
	int fd; /* its own; -1: opened by the worker */
	uint32_t number;
	uint64_t from;	  /* durable up to here */
	uint64_t to;	  /* the pack's length when the sync began */
	bool again;	  /* write the records in between once more first, */
	uint64_t records; /* of which there should be so many */
	/* The result. BUSY: not tried; OK: durable up to `to`. */
	enum rfs_err err;
};

/* Writes the index of one pack, or its deletions. Both hide dead records, so
 * they wait until the records that replace those are durable (D14). */
struct packsync_task {
	uint32_t number;
	struct indexfile_deletions *deletions; /* NULL: the index */
	uint64_t pack_bytes;
	struct pack_place *places; /* of the live records */
	uint32_t count;
	enum rfs_err err; /* BUSY: not tried */
};

struct packs_sync {
	int dir_fd;
	struct packsync_file *files;
	size_t count;
	struct packsync_task *tasks;
	size_t task_count;
	bool frees_blocks; /* of removed packs, by syncfs(2) */
	bool partial;	   /* the records of a failed sync are not covered */
	struct packsync_mark mark; /* to be left when all goes well */
	enum rfs_err dir_err;	   /* of the directory; BUSY: not tried */
};

/* NULL: out of memory. files and tasks have room for count; dir_fd is
 * copied. */
struct packs_sync *packsync_new(int dir_fd, size_t count);
void packsync_free(struct packs_sync *sync);

/* As packs_sync_run(). */
RFS_MUST_USE enum rfs_err packsync_run(struct packs_sync *sync);

#endif
