/* Copies an LMDB environment into a file whose pages are full.
 *
 * LMDB splits a full page in the middle, unless the new key is the last key of
 * that page. New inode numbers and directory cookies rise, but records of other
 * kinds sort after them, so a new key is rarely the last. The pages of the
 * database in use therefore stay half empty, and mdb_env_copy2() would copy
 * them as they are. This module appends one record after the other instead, so
 * its copy is about half as large.
 */
#ifndef RAFTFS_STORAGED_DISK_LMDBCOPY_H
#define RAFTFS_STORAGED_DISK_LMDBCOPY_H

#include <lmdb.h>
#include <stdatomic.h>

/* Copies the main database, as the read transaction `from` sees it, to a new
 * file. The file is not synced. Blocks; any thread may call it. Returns 0 or an
 * error code of LMDB: MDB_CORRUPTED if the keys are not in rising order, and
 * ECANCELED once *stop is set. */
int lmdbcopy_packed(MDB_txn *from, MDB_dbi dbi, const char *path,
		    const atomic_bool *stop);

#endif
