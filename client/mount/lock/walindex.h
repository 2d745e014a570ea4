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
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_WALINDEX_H
#define RAFTFS_CLIENT_MOUNT_LOCK_WALINDEX_H

#include "client/lib/locks.h"

/* Is this a lock of an index that another client has open? Locks of other bytes
 * cost no request. Errors: as locks_test(). */
RFS_MUST_USE enum rfs_err walindex_is_foreign(const struct locks_of *of,
					      const struct lock *lock,
					      bool *foreign);

#endif
