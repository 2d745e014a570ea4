/* Small durable file operations shared by the modules of this folder.
 *
 * Everything blocks and may be called from any thread. Paths are relative to a
 * directory descriptor, which is borrowed.
 */
#ifndef RAFTFS_STORAGED_DISK_DISK_H
#define RAFTFS_STORAGED_DISK_DISK_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Opens the directory dir_fd/name. If it is absent, creates it with mode 0700
 * and makes it durable. dir_fd may be AT_FDCWD. Errors are logged: IO, NOSPC.
 */
RFS_MUST_USE enum rfs_err disk_open_dir(int dir_fd, const char *name,
					int *fd);

/* Open a file to read it past the page cache (O_DIRECT), if its file system
 * can. On failure, returns -1 with errno set, and logs nothing. */
int disk_open_uncached(int dir_fd, const char *name);

/* Write or read exactly `bytes` at `offset`. A read returns CORRUPT if the file
 * ends early. Other errors: IO, NOSPC. Nothing is logged. Unreadable sectors
 * are treated as in common/os/sectors.h. */
RFS_MUST_USE enum rfs_err disk_write(int fd, const void *data, size_t bytes,
				     uint64_t offset);
RFS_MUST_USE enum rfs_err disk_read(int fd, void *data, size_t bytes,
				    uint64_t offset);

/* Read or replace a whole small file. disk_load() sets *bytes to the length
 * read, at most `size`. disk_replace() is atomic and durable. Errors: NOENT
 * (not logged); IO, NOSPC (logged). */
RFS_MUST_USE enum rfs_err disk_load(int dir_fd, const char *name, void *data,
				    size_t size, size_t *bytes);
RFS_MUST_USE enum rfs_err disk_replace(int dir_fd, const char *name,
				       const void *data, size_t bytes);

/* Opens a new listing of the directory, which the caller ends with closedir().
 * Returns NULL with errno set on failure. */
DIR *disk_list(int dir_fd);

/* Free space for this user on the file system of fd; 0 when it cannot be
 * told. */
uint64_t disk_unused_bytes(int fd);
uint64_t disk_total_bytes(int fd);

/* Returns the free space that file data can use. That is disk_unused_bytes(),
 * or less if the file system is short of inodes. Each MiB of data needs one
 * inode. */
uint64_t disk_free_bytes(int fd);
bool disk_lacks_inodes(int fd);
/* Returns true if there are enough free inodes to create a file or directory
 * before it is needed. On a full disk, such a file would take an inode that a
 * removal has just freed. */
bool disk_has_spare_inodes(int fd);

/* Returns true if this file system frees the blocks of a removed file only
 * after syncfs(2), or after 30 s. */
bool disk_frees_late(int fd);

/* disk_keep_room() keeps about `bytes` allocated after `end`, so that the file
 * can grow on a full disk. The file's size does not change. *room_end remembers
 * where the allocation ends, and must be 0 at first. */
#define DISK_ROOM_STEPS 8u
void disk_keep_room(int fd, uint64_t end, uint64_t bytes, uint64_t *room_end);

/* Bring a whole file into the page cache, in order. Without this, a walk of a
 * tree in the file waits for the disk once for each page. Blocks; errors are
 * left for the reads that follow. go_on, if not NULL, is called every few MiB.
 * Returns false if go_on() said to stop. */
bool disk_prefetch(int fd, bool (*go_on)(void *ctx), void *ctx);

#endif
