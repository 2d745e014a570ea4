/* Restricts a database whose processes share a mapped index file to one mount
 * at a time.
 *
 * Two kernels each have a copy of the mapped pages, and one overwrites the
 * other's commits. So a mount refuses a lock of the index while another client
 * uses it, and the program reports an error. An index is known by its locks and
 * its first four bytes, not by a name.
 *
 * SQLite in WAL mode ("WAL-mode File Format") locks bytes 120 to 127, and has a
 * lock on byte 128 for as long as a connection is open.
 *
 * LMDB has its mutexes, its readers and the last transaction's number in its
 * lock file. A process first tries an exclusive lock on byte 0. With that lock
 * it resets the file, and then makes the lock shared. Without it, the process
 * waits for a shared lock and trusts the file: it *joins*. A process may join
 * only processes of its own mount. It must not join those of a host that has
 * died meanwhile either, because that host's last pages are missing. So the
 * mount refuses the lock, and does not let it wait.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_WALINDEX_H
#define RAFTFS_CLIENT_MOUNT_CORE_WALINDEX_H

#include "common/locktable.h"

enum walindex_kind { WALINDEX_NONE = 0, WALINDEX_SQLITE, WALINDEX_LMDB };

/* Returns the kind of database that takes such a lock on its index;
 * WALINDEX_NONE if no database does. */
enum walindex_kind walindex_kind_of(const struct lock *lock);

/* Returns a lock that conflicts with the lock which each open connection to
 * such a database holds. */
struct lock walindex_connection_lock(enum walindex_kind kind);

/* Returns true for a lock that SQLite takes on its index for one transaction or
 * checkpoint. */
bool walindex_is_transaction_lock(const struct lock *lock);

/* Does an index of this kind begin with these four bytes? */
bool walindex_is_magic(enum walindex_kind kind, uint32_t first_bytes);

#endif
