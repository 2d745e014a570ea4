/* For tests: a directory as a power cut would leave it.
 *
 * The functions below stand in for the system calls of the same name (see
 * shadowcalls.h). They make the real call, and also record what is durable. A
 * page of a file is durable once a sync after its last write has succeeded. A
 * name is durable once its directory was synced. A failed sync leaves its pages
 * readable and, as on Linux, clean: the next sync does not write them.
 *
 * Only one thread may call at a time. Files outside the directory are not
 * recorded.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_SHADOWDISK_H
#define RAFTFS_TESTS_UNIT_STORAGED_SHADOWDISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/* Starts recording below dir. Everything that is there already counts as
 * durable. `seed` decides what a power cut leaves. */
void shadowdisk_begin(const char *dir, uint64_t seed);
void shadowdisk_end(void);

/* After `after` more syncs, the next sync fails once with this errno. */
void shadowdisk_fail_sync(unsigned int after, int eno);
/* Returns true once the sync that shadowdisk_fail_sync() has chosen has failed.
 */
bool shadowdisk_has_failed(void);

/* Makes the next pwrite(2) fail with this errno, once. */
void shadowdisk_fail_write(int eno);

/* After `after` more syncs, `call` is called once, just before the next
 * sync. */
void shadowdisk_at_sync(unsigned int after, void (*call)(void));

/* Drops the pages that are clean but not durable from the simulated cache.
 * Reads then return what the disk has. */
void shadowdisk_drop_cache(void);

/* Writes what the disk would hold after a power cut to the new directory `to`:
 * all that is durable, and a random part of the rest. */
void shadowdisk_cut(const char *to);

ssize_t shadow_pwrite(int fd, const void *data, size_t bytes, off_t offset);
ssize_t shadow_write(int fd, const void *data, size_t bytes);
ssize_t shadow_writev(int fd, const struct iovec *iov, int count);
int shadow_ftruncate(int fd, off_t bytes);
int shadow_fsync(int fd);

#endif
