/* Remembers what the kernel's pages of one file contained before a mapping
 * changed them (rules Q11 and Q12, MOUNT.md).
 *
 * The kernel writes a mapped page back as a whole, and does not say which bytes
 * have changed. A page's "base" is its content as the kernel last read or wrote
 * it. If the cluster's page differs from the base, another host has written it.
 * Within a memory limit, the base is a copy of the page, a "twin". A twin shows
 * which bytes the mapping has changed. Other bases are checksums.
 *
 * No request shows that a file is mapped. So bases are kept for all files that
 * are open for both reading and writing.
 *
 * Thread-safe. No function waits.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_PAGE_BASES_H
#define RAFTFS_CLIENT_MOUNT_FILE_PAGE_BASES_H

#include <pthread.h>

#include "client/lib/raftfs.h"
#include "common/bytes.h"
#include "common/table.h"

/* The memory for the twins of a file that no other host writes, and for the
 * twins of all files. */
#define PAGE_BASES_FILE_TWIN_BYTES  ((size_t)8 << 20)
#define PAGE_BASES_MOUNT_TWIN_BYTES ((size_t)64 << 20)
/* While the other records of all files need more memory than the second limit,
 * each file must keep to the first. See page_bases_begin_trim(). */
#define PAGE_BASES_FILE_BYTES  ((size_t)1 << 20)
#define PAGE_BASES_MOUNT_BYTES ((size_t)256 << 20)

/* Only this mount has changed the file after the version `first`, up to the
 * version `last`. Both are 0 if nothing is known. */
struct page_bases_span {
	uint64_t first;
	uint64_t last;
};

/* The part of the file in which the kernel may have pages that cover a hole. */
struct page_bases_cached {
	uint64_t start;
	uint64_t end;	/* 0 if there is no such part */
	uint64_t count; /* counts the reads that have added to it */
};

struct page_bases {
	/* The descriptions that allow a writable shared mapping. */
	_Atomic unsigned int open_count;

	pthread_mutex_t lock; /* protects the fields below */
	struct table groups;  /* of neighbouring pages */
	struct table writes;  /* uncommitted mapped writes, by their serial */
	size_t twin_bytes;
	uint64_t trim_count;
	bool is_trimming;
	struct page_bases_cached cached;
	/* The range of this host's writes that have bypassed the kernel's
	 * pages; bypass_end is 0 if there were none. */
	uint64_t bypass_start;
	uint64_t bypass_end;
	struct page_bases_span alone;
	_Atomic uint64_t *saved_version; /* outlasts the process */
	/* The mount has changed the file under a directory delegation, and has
	 * not learned the resulting version. */
	bool has_delegated;
	bool has_other_writer;
};

void page_bases_init(struct page_bases *bases, _Atomic uint64_t *saved_version);
void page_bases_fini(struct page_bases *bases);

/* Count a description that is open for reading and writing. After the first
 * open, which returns true, the kernel must drop its pages of the file. */
bool page_bases_open(struct page_bases *bases);
void page_bases_close(struct page_bases *bases);

/* Records that the kernel has pages from an earlier process of the mount. They
 * have no bases, so they conflict with any write that has followed the saved
 * version, unless that is 0. */
void page_bases_inherit(struct page_bases *bases);

/* --- what the kernel gets and writes --- */

/* Records the reply to a READ that fills the pages from `offset` on. Zeros
 * follow the data, up to asked_bytes. `version` is the file's, or 0 if unknown.
 */
void page_bases_read(struct page_bases *bases, uint64_t offset,
		     size_t asked_bytes, struct bytes data, uint64_t version);

/* Records data that is in the kernel's pages, and that reaches the cluster
 * without a check: a buffered write(2), or a delegated write. */
void page_bases_write(struct page_bases *bases, uint64_t offset,
		      struct bytes data);

/* Records a write of this host that does not go through the kernel's pages, as
 * with O_DIRECT. A base cannot tell it from another host's write. So the
 * mapping wins each conflict in these pages, as on a local disk. */
void page_bases_bypass(struct page_bases *bases, uint64_t start, uint64_t end);

/* Records that the kernel drops the pages in this range, and zeroes the parts
 * of the pages at its ends. */
void page_bases_zero(struct page_bases *bases, uint64_t start, uint64_t end);

/* Returns the oldest file version of the pages in this range; 0 if unknown. */
uint64_t page_bases_version(struct page_bases *bases, uint64_t offset,
			    size_t bytes);

/* --- mapped writes in the write cache, by the serial of their change --- */

/* Makes the data the new base of its pages, and keeps the former bases until
 * page_bases_end_write(). */
void page_bases_begin_write(struct page_bases *bases, uint64_t serial,
			    uint64_t offset, struct bytes data);
void page_bases_end_write(struct page_bases *bases, uint64_t serial);

/* Like page_bases_version(), for the former bases of a write. */
uint64_t page_bases_write_version(struct page_bases *bases, uint64_t serial);

struct page_bases_merge {
	uint64_t serial;
	uint64_t offset;
	struct bytes data;
	/* The cluster's content of the same whole pages, with zeros beyond the
	 * end of the file. It receives the mapping's changes. */
	uint8_t *content;
	uint64_t version; /* the file had this version before that read */
};

/* Applies what the mapping has changed to merge->content. Returns false if that
 * may overwrite bytes that another host has written. */
RFS_MUST_USE bool page_bases_merge(struct page_bases *bases,
				   const struct page_bases_merge *merge);

/* --- who has changed the file --- */

/* Records a change by this mount, which has raised the file's version from
 * `previous` to `version`. Either may be 0 if unknown. */
void page_bases_changed(struct page_bases *bases, uint64_t previous,
			uint64_t version);

/* Records the file's attributes in the cluster. */
void page_bases_saw(struct page_bases *bases, const struct raftfs_attr *attr);

struct page_bases_span page_bases_alone(struct page_bases *bases);

/* --- dropping the kernel's pages --- */

struct page_bases_cached page_bases_cached(struct page_bases *bases);
/* Call it after the kernel has dropped the pages that page_bases_cached() has
 * returned. */
void page_bases_dropped(struct page_bases *bases,
			struct page_bases_cached cached);

/* The kernel does not say which pages it has evicted. So if the bases need too
 * much memory, page_bases_begin_trim() returns true. The caller then makes the
 * kernel drop the file's pages, and calls page_bases_end_trim(). */
RFS_MUST_USE bool page_bases_begin_trim(struct page_bases *bases);
void page_bases_end_trim(struct page_bases *bases);

#endif
