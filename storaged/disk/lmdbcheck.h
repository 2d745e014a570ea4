/* Checks all records of an LMDB file with a cursor.
 *
 * The keys must rise, a search must find them, each record must fit its
 * checksum, and all together must fit the totals (totals.h). So a check finds a
 * flipped bit in anything that a read uses, and a page that a lost write left
 * old. It does not see what only writes use, such as the list of free pages.
 *
 * LMDB trusts what it maps, so damage or a bad sector may end the process. Use
 * lmdbtrial.h where the next start would check the same file again.
 *
 * A check maps the file by itself, and only while it runs. So its pages can
 * leave the page cache afterwards, and the next check reads them from the disk.
 *
 * Blocks; any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_LMDBCHECK_H
#define RAFTFS_STORAGED_DISK_LMDBCHECK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

struct lmdbcheck;

/* Opens the last committed version of the LMDB file for a check. If the file is
 * being written, also call lmdbkv_pin(), with no commit between the two calls.
 * Keep that pin for the whole check, so that LMDB does not reuse the version's
 * pages.
 *
 * Returns NOENT if there is no file. Other errors are logged: NOTSUP if LMDB
 * does not recognize the file; CORRUPT, IO, NOMEM.
 */
RFS_MUST_USE enum rfs_err lmdbcheck_open(const char *path,
					 struct lmdbcheck **check);

/* Checks all records, and calls go_on() now and then. If go_on() returns false,
 * the check ends with BUSY. Other errors: VERSION for records without checksums
 * (migrate.h); CORRUPT (logged). */
RFS_MUST_USE enum rfs_err lmdbcheck_run(struct lmdbcheck *check,
					bool (*go_on)(void *ctx), void *ctx);

/* Accepts NULL. */
void lmdbcheck_close(struct lmdbcheck *check);

/* Opens, runs and closes a check, for a file that nobody writes. Returns BUSY
 * once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err lmdbcheck_file(const char *path,
					 const atomic_bool *stop);

/* A go_on() callback for lmdbcheck_run(). `stop` points to an atomic_bool, or
 * is NULL. Returns true until that flag is set. */
bool lmdbcheck_unless_stopped(void *stop);

/* Returns true if two addresses lie in the same 4 KiB of the map. Keys in
 * different LMDB pages never do, because no page is smaller than 4 KiB. */
static inline bool lmdbcheck_are_near(const void *a, const void *b)
{
	return (uintptr_t)a / 4096 == (uintptr_t)b / 4096;
}

#endif
