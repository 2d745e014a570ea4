/* Keeping a SQLite database in WAL mode to one mount.
 *
 * Its connections share an index in a mapped file, and write to one page of it
 * under different locks. Two kernels each have a copy of that page, and one
 * overwrites the other's commits. So a mount refuses the locks of the index
 * while another client uses it, and SQLite reports an error.
 *
 * The index is known by what SQLite's "WAL-mode File Format" specifies, not by
 * a name: its version number in the first bytes, locks on bytes 120 to 127, and
 * a lock on byte 128 for as long as a connection is open.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_WALINDEX_H
#define RAFTFS_CLIENT_MOUNT_CORE_WALINDEX_H

#include "common/locktable.h"

/* Is this a lock on the bytes that SQLite locks in an index? */
bool walindex_is_lock(const struct lock *lock);

/* A lock that conflicts with that of any open connection. */
struct lock walindex_connection_lock(void);

/* Does an index begin with these four bytes? */
bool walindex_is_magic(uint32_t first_bytes);

#endif
