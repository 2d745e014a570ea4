/* The coherence page: shared memory that tells the mounts of a node which parts
 * of the file tree have changed. With it, a mount can reuse a cached answer
 * without asking storaged.
 *
 * storaged is the only writer. The page is a hash table of marks. Every inode,
 * and every name in a directory, has one mark, found by its hash
 * (common/treehash.h). A mark is the log index of the latest entry that may
 * change the inode or the name. An inode changes when its attributes, data or
 * extended attributes change; a directory also when its names change.
 *
 * Several inodes and names share one mark. So an unchanged inode may look
 * changed, which costs a request but never gives a wrong answer. Unlike a ring
 * of changes, the table cannot overflow for a slow reader. A check costs the
 * same however much was written.
 *
 * Rule M1 (MOUNT.md): an answer that was computed at log index `a` is still
 * right if these conditions hold, checked in this order:
 *
 *	1. This node has a lease to answer reads. The lease check says that the
 *	   reader must cover all entries up to some index `r` in the log of
 *	   term `t` (shm/lease.h).
 *	2. The marks are of term `t`, and complete up to `r`.
 *	3. Every mark that the answer depends on is <= a.
 *
 * Rule M2: these checks begin after the request came, and end before the answer
 * is chosen. The answer linearizes at the checks.
 *
 * A restarted storaged makes a new page. The old page no longer follows the
 * log, so it fails condition 2 as soon as the node has received another entry.
 */
#ifndef RAFTFS_SHM_COHERENCE_H
#define RAFTFS_SHM_COHERENCE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/filetime.h"
#include "shm/page.h"
#include "shm/shiftpage.h"

#define COHERENCE_MAGIC	  0x52464343u /* "RFCC" */
#define COHERENCE_VERSION 1u
#define COHERENCE_MARKS	  (1u << 19)

struct coherence_page {
	struct page_head head;
	/* offset 64 */
	/* The array `marks` reflects all log entries after `begin`, up to this
	 * index. */
	_Atomic uint64_t complete;
	/* Log entries up to this index are not reflected in `marks`. */
	_Atomic uint64_t begin;
	/* the Raft term of the log that `marks` describes */
	_Atomic uint64_t term;
	/* Readers wait on this futex. It is incremented each time that
	 * `complete` was set. */
	_Atomic uint32_t turns;
	/* The following fields give the offset (shift) from the time stamps of
	 * log entries to the time that users see. The offset holds as of the
	 * stamp time_asof_ts_ns. If all these fields are 0, there is no offset.
	 * time_seq is their seqlock. */
	_Atomic uint32_t time_seq;
	_Atomic int64_t time_asof_ts_ns;
	_Atomic int64_t time_shift_ns;
	_Atomic int64_t time_target_ns;
	_Atomic uint64_t time_line[SHIFTLINE_WORDS];
	uint8_t reserved[4096 - 120 - sizeof(struct shiftline)];
	_Atomic uint64_t marks[COHERENCE_MARKS];
};

_Static_assert(offsetof(struct coherence_page, marks) == 4096, "layout v1");
_Static_assert(sizeof(struct coherence_page) == 4096 + 8 * COHERENCE_MARKS,
	       "layout v1");

/* --- the writer; one thread --- */

/* Makes a new page, which reflects no log entries yet. The page is sealed
 * against writes by others, so that *fd may be given to readers. The caller
 * owns *fd and *page. Fails with IO (logged). */
RFS_MUST_USE enum rfs_err coherence_create(int *fd,
					   struct coherence_page **page);

/* Records that an entry up to `index` may change the inode or name with this
 * hash. */
void coherence_mark(struct coherence_page *page, uint64_t hash, uint64_t index);

/* Declares that coherence_mark() was called for all changes of the entries up
 * to `index`, in the log of `term`. If `index` is smaller than before, the
 * later entries were dropped from the log. Wakes coherence_wait(). */
void coherence_complete(struct coherence_page *page, uint64_t term,
			uint64_t index);

/* Declares that the page does not reflect the changes of entries up to `index`.
 * Readers then cannot reuse answers that they cached before `index`. */
void coherence_begin(struct coherence_page *page, uint64_t index);

/* Publishes `time`, the offset from the time stamps of log entries to the time
 * that users see. It holds as of the stamp asof_ts_ns. */
void coherence_set_time(struct coherence_page *page, struct filetime time,
			int64_t asof_ts_ns);

/* --- readers; any thread --- */

/* Maps the page read-only; `fd` is borrowed. Returns VERSION if it is not a
 * coherence page of this version, or IO. */
RFS_MUST_USE enum rfs_err coherence_map(int fd,
					const struct coherence_page **page);
void coherence_unmap(const struct coherence_page *page); /* may be NULL */

/* Returns true if the page reflects the changes of all entries up to `index`,
 * in the log of `term`. */
bool coherence_covers(const struct coherence_page *page, uint64_t term,
		      uint64_t index);

/* Returns true if the inode or name with this hash has not changed since log
 * index `since`. Call coherence_covers() first. */
bool coherence_same(const struct coherence_page *page, uint64_t hash,
		    uint64_t since);

/* Converts cluster_ns from the time scale of the log entries' stamps into the
 * time that users see, as in a file's mtime. Returns 0 while the writer is
 * changing the page's time fields. */
int64_t coherence_file_ns(const struct coherence_page *page,
			  int64_t cluster_ns);

/* Waits until page->turns differs from `turns`, but at most timeout_ns. */
void coherence_wait(const struct coherence_page *page, uint32_t turns,
		    int64_t timeout_ns);

#endif
