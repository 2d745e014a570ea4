/* For tests: a directory as a power cut would leave it.
 *
 * The functions below stand in for the system calls of the same name (see
 * shadowcalls.h). They do the real thing and note what the disk has: a page of
 * a file once a sync after its last write succeeded, a name once its directory
 * was synced. A failed sync leaves its pages readable and, as on Linux, clean:
 * the next sync does not write them.
 *
 * One thread at a time. Files outside the directory are not noted.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_SHADOWDISK_H
#define RAFTFS_TESTS_UNIT_STORAGED_SHADOWDISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/* Take notes of what happens below dir from now on; all that is there counts
 * as durable. seed decides what a power cut leaves. */
void shadowdisk_begin(const char *dir, uint64_t seed);
void shadowdisk_end(void);

/* The sync after the next `after` ones fails with this errno, once. */
void shadowdisk_fail_sync(unsigned int after, int eno);
/* That sync has come. */
bool shadowdisk_has_failed(void);

/* The next write at an offset fails with this errno, once. */
void shadowdisk_fail_write(int eno);

/* Call this once, just before the sync after the next `after` ones. */
void shadowdisk_at_sync(unsigned int after, void (*call)(void));

/* Pages that are clean but not on disk leave the cache: their files read as
 * the disk has them. */
void shadowdisk_drop_cache(void);

/* Write to the new directory `to` what the disk holds after a power cut: what
 * is durable, and of the rest a random part. */
void shadowdisk_cut(const char *to);

ssize_t shadow_pwrite(int fd, const void *data, size_t bytes, off_t offset);
ssize_t shadow_write(int fd, const void *data, size_t bytes);
ssize_t shadow_writev(int fd, const struct iovec *iov, int count);
int shadow_ftruncate(int fd, off_t bytes);
int shadow_fsync(int fd);

#endif
