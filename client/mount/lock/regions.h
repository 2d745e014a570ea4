/* Keeps an environment of Berkeley DB on one mount at a time.
 *
 * Its processes share mutexes and a cache in mapped "region" files. Two kernels
 * would each have a copy of those pages, and the database would lose commits.
 * Unlike SQLite and LMDB (core/walindex.h), Berkeley DB takes no file lock. So
 * the mount locks the first region file itself, for as long as a program has
 * that file open for reading and writing. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_REGIONS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_REGIONS_H

#include "client/mount/base/mountstate.h"
#include "client/mount/lock/locks.h"

/* Call before the reply to an open. `name` is the file's name, or NULL for the
 * name by which the kernel has found it. Returns NO_LOCKS if the file is a
 * region that another mount uses. Waits for the cluster only for a region. */
RFS_MUST_USE enum rfs_err regions_open(struct locks *locks,
				       const struct mountstate_open *open,
				       const char *name, uid_t uid);

/* Call after a description of the file has lost its record. */
void regions_closed(struct locks *locks, uint64_t ino);

#endif
