/* Checks a whole LMDB file without LMDB, which trusts the pages it maps and
 * crashes on damaged ones.
 *
 * A scan reads every page of one committed version with pread and proves that
 * the tree is one: each page is there once and names itself, all keys rise,
 * each record fits its checksum, and all together fit the totals (totals.h).
 * Pages of the free list must not be in use. So a flipped bit anywhere but in
 * free space is found, and so is a page that a lost write left old.
 *
 * The format is that of LMDB 0.9 on 64-bit, little-endian machines (mdb.c,
 * "Page Structures"). Any other is refused with NOTSUP, never with CORRUPT,
 * which would make the node discard a sound file.
 *
 * Blocks; any thread.
 */
#ifndef RAFTFS_STORAGED_STORE_LMDBSCAN_H
#define RAFTFS_STORAGED_STORE_LMDBSCAN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/store/totals.h"

/* One of the two trees of a version. */
struct lmdbscan_tree {
	uint64_t root; /* page; LMDBSCAN_EMPTY: none */
	uint64_t records;
	uint16_t depth;
};
#define LMDBSCAN_EMPTY UINT64_MAX

/* A committed version, as its meta page describes it. */
struct lmdbscan_version {
	uint64_t txnid;
	uint64_t last_page;
	uint32_t page_bytes;
	struct lmdbscan_tree free;
	struct lmdbscan_tree main;
};

/* Does the loaded LMDB write that format? Ask before any file is touched.
 * NOTSUP (logged). */
RFS_MUST_USE enum rfs_err lmdbscan_knows_library(void);

/* The version of that transaction; 0: the newest. NOENT: it is not among the
 * last two; NOTSUP, CORRUPT (logged). */
RFS_MUST_USE enum rfs_err lmdbscan_find(int fd, uint64_t txnid,
					struct lmdbscan_version *version);

/* Called now and then during a scan; false ends it. NULL: never. */
typedef bool lmdbscan_go_on(void *ctx);

/* Nobody may reuse the version's pages meanwhile: see lmdbkv_pin(). OK: all is
 * sound; *totals, if not NULL, is what it holds. VERSION: records without
 * checksums, as written before there were any. CORRUPT (logged): a page is
 * damaged or unreadable. NOMEM; BUSY: ended by go_on. */
RFS_MUST_USE enum rfs_err lmdbscan_check(int fd,
					 const struct lmdbscan_version *version,
					 struct totals *totals,
					 lmdbscan_go_on *go_on, void *ctx);

/* The newest version of the file at path. NOENT: no file. */
RFS_MUST_USE enum rfs_err lmdbscan_file(const char *path);

/* Goes on until the atomic_bool at ctx is set. ctx may be NULL. */
lmdbscan_go_on lmdbscan_unless_stopped;

/* As lmdbscan_file(), but BUSY once *stop is set. */
RFS_MUST_USE enum rfs_err lmdbscan_file_until(const char *path,
					      const atomic_bool *stop);

#endif
