/* Copies an LMDB environment into a file whose pages are full.
 *
 * LMDB splits a page in the middle unless the new key is its last one. Inode
 * numbers and cookies rise, but other kinds of records follow them, so the
 * pages of a working state stay half empty. mdb_env_copy2() keeps pages as they
 * are. This copy appends record by record, and is about half as large.
 */
#ifndef RAFTFS_STORAGED_DISK_LMDBCOPY_H
#define RAFTFS_STORAGED_DISK_LMDBCOPY_H

#include <lmdb.h>
#include <stdatomic.h>

/* Copy what a read transaction sees of the main database to a new file, which
 * is not synced. Blocks; any thread. Returns an error code of LMDB;
 * MDB_CORRUPTED if the keys do not rise; ECANCELED once *stop is set. */
int lmdbcopy_packed(MDB_txn *from, MDB_dbi dbi, const char *path,
		    const atomic_bool *stop);

#endif
