/* The names of chunk files, and the two levels of directories that hold them.
 *
 * Consecutive ids, which one writer makes, land in one directory: a batch
 * mostly needs one directory sync. Any thread may call these; they block.
 */
#ifndef RAFTFS_STORAGED_DISK_CHUNK_NAMES_H
#define RAFTFS_STORAGED_DISK_CHUNK_NAMES_H

#include <pthread.h>
#include <stdint.h>

#include "common/err.h"

#define CHUNK_INNER_DIRS 4096u
#define CHUNK_DIRS	 (256u * CHUNK_INNER_DIRS)
#define CHUNK_PATH_BYTES 64

struct chunk_names {
	int top_fd; /* borrowed */
	_Atomic uint64_t failed_syncs;
	/* Protects the fields below. It is never held during an fsync. */
	pthread_mutex_t lock;
	uint64_t removed_count;
	/* One bit for each directory. It is set once this process has synced
	 * the directory's entry in its parent. That a directory exists is not
	 * enough: the process that made it may have died before that sync. */
	uint8_t durable_dirs[CHUNK_DIRS / 8];
};

/* *names must be zeroed. */
void chunk_names_init(struct chunk_names *names, int top_fd);

/* The number of the directory that holds id. */
uint32_t chunk_dir_number(uint64_t id);
void chunk_dir_path(uint32_t number, char path[CHUNK_PATH_BYTES]);
void chunk_file_path(uint64_t id, char path[CHUNK_PATH_BYTES]);

/* Gives the file from_fd/from the name of the chunk `id`, by running `call`,
 * which takes the arguments of renameat(). */
RFS_MUST_USE enum rfs_err
chunk_names_give(struct chunk_names *names, int from_fd, const char *from,
		 uint64_t id,
		 int (*call)(int, const char *, int, const char *));

/* Makes all names durable in the directory that holds the chunk `id`. Fails
 * with IO, which is logged. */
enum rfs_err chunk_names_sync(struct chunk_names *names, uint64_t id);
RFS_MUST_USE enum rfs_err chunk_names_sync_top(struct chunk_names *names);

/* Removes the directory with this number if it is empty. After such a removal,
 * it also removes all empty directories that have the same value of number / 8.
 */
void chunk_names_prune(struct chunk_names *names, uint32_t number);

#endif
