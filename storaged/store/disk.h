/* Small durable file operations shared by the stores of this folder.
 *
 * Everything blocks and may be called from any thread. Paths are relative to a
 * directory descriptor, which is borrowed.
 */
#ifndef RAFTFS_STORAGED_STORE_DISK_H
#define RAFTFS_STORAGED_STORE_DISK_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

/* Open dir_fd/name as a directory, made (0700) and durable if absent. dir_fd
 * may be AT_FDCWD. IO, NOSPC (logged). */
RFS_MUST_USE enum rfs_err disk_open_dir(int dir_fd, const char *name,
					int *fd);

/* Open a file to read it past the page cache (O_DIRECT), if its file system can.
 * -1: see errno. Not logged. */
int disk_open_uncached(int dir_fd, const char *name);

/* All of data at offset, and all of bytes from offset; short reads are
 * CORRUPT (the file ends early), others IO or NOSPC. Not logged.
 * Unreadable sectors are treated as in common/os/sectors.h. */
RFS_MUST_USE enum rfs_err disk_write(int fd, const void *data, size_t bytes,
				     uint64_t offset);
RFS_MUST_USE enum rfs_err disk_read(int fd, void *data, size_t bytes,
				    uint64_t offset);

/* A small file whole. Replace is atomic and durable. NOENT (not logged), IO,
 * NOSPC (logged); *bytes is what was read, at most size. */
RFS_MUST_USE enum rfs_err disk_load(int dir_fd, const char *name, void *data,
				    size_t size, size_t *bytes);
RFS_MUST_USE enum rfs_err disk_replace(int dir_fd, const char *name,
				       const void *data, size_t bytes);

/* A new listing of the directory, for closedir(). NULL: see errno. */
DIR *disk_list(int dir_fd);

/* Free space for this user on the file system of fd; 0 when it cannot be
 * told. */
uint64_t disk_unused_bytes(int fd);
uint64_t disk_total_bytes(int fd);

/* The part of it that file data can use: each MiB also needs an inode. */
uint64_t disk_free_bytes(int fd);
bool disk_lacks_inodes(int fd);
/* Ask before making a file or directory ahead of its use. On a full disk, it
 * would take an inode that a removal has just freed. */
bool disk_has_spare_inodes(int fd);

/* The blocks of a removed file are free only after syncfs(2), or after 30 s. */
bool disk_frees_late(int fd);

/* Keep about so many bytes allocated behind `end`, so that the file can grow on
 * a full disk. Its size stays. *room_end remembers how far; 0 at first. */
#define DISK_ROOM_STEPS 8u
void disk_keep_room(int fd, uint64_t end, uint64_t bytes, uint64_t *room_end);

/* Bring a whole file into the page cache, in order. A tree that is walked
 * otherwise waits for the disk once for each page. Blocks; errors are left for
 * the reads that follow. go_on, if not NULL, is called every few MiB. False: it
 * said to stop. */
bool disk_prefetch(int fd, bool (*go_on)(void *ctx), void *ctx);

#endif
