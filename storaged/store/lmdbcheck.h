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
#ifndef RAFTFS_STORAGED_STORE_LMDBCHECK_H
#define RAFTFS_STORAGED_STORE_LMDBCHECK_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"

struct lmdbcheck;

/* Choose the newest version of the file. If the file is being written, take a
 * pin (lmdbkv.h) without a commit in between, and keep it for the whole check.
 * NOENT: no file. Logged: NOTSUP: LMDB does not know the file as one of its
 * own; CORRUPT, IO, NOMEM. */
RFS_MUST_USE enum rfs_err lmdbcheck_open(const char *path,
					 struct lmdbcheck **check);

/* go_on is called now and then; false ends the check with BUSY. VERSION:
 * records without checksums (migrate.h). CORRUPT (logged). */
RFS_MUST_USE enum rfs_err lmdbcheck_run(struct lmdbcheck *check,
					bool (*go_on)(void *ctx), void *ctx);

/* NULL is fine. */
void lmdbcheck_close(struct lmdbcheck *check);

/* All three, for a file that nobody writes. BUSY: *stop was set; stop may be
 * NULL. */
RFS_MUST_USE enum rfs_err lmdbcheck_file(const char *path,
					 const atomic_bool *stop);

/* A go_on that says true until the atomic_bool at stop is set. stop may be
 * NULL.
 */
bool lmdbcheck_unless_stopped(void *stop);

/* False for two keys that a cursor has found in different pages of the map,
 * because no page is smaller than 4 KiB. */
static inline bool lmdbcheck_are_near(const void *a, const void *b)
{
	return (uintptr_t)a / 4096 == (uintptr_t)b / 4096;
}

#endif
