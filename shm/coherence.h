/* The coherence page: which parts of the file tree have changed since an answer
 * was given. With this page a mount can repeat a cached answer without asking
 * storaged.
 *
 * storaged is the only writer. The page is a table of marks. Every inode, and
 * every name in a directory, has one mark, found by its hash
 * (common/treehash.h). The mark holds the log index of the latest entry that
 * may change the inode or the name. An inode changes when its attributes, data
 * or extended attributes change; a directory also when its names change.
 *
 * Several inodes and names share one mark. So an unchanged inode may look
 * changed, which costs a request but never gives a wrong answer. Unlike a log
 * of changes, the table cannot overtake a reader, and a check costs the same
 * however much was written.
 *
 * Rule M1 (MOUNT.md): an answer that a state at log index `a` gave is still
 * right if these hold, checked in this order:
 *	this node may answer by a lease, for which a reader must cover all
 *	entries up to `r` in the log of term `t` (shm/lease.h)
 *	the marks are of that term, and complete up to `r`
 *	every mark that the answer rests on is <= a
 * Rule M2: these checks begin after the request came, and end before the answer
 * is chosen. The answer linearizes at the checks.
 *
 * A new storaged makes a new page. The old one stays as it was: it does not
 * follow the log any more, so it proves nothing once an entry was received.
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
	/* The marks cover the log entries after `begin`, up to this index. */
	_Atomic uint64_t complete;
	_Atomic uint64_t begin; /* Entries up to this index have no marks. */
	/* the term of the log that the marks describe */
	_Atomic uint64_t term;
	/* a futex; incremented after `complete` is set */
	_Atomic uint32_t turns;
	/* The shift of file time as of the stamp time_asof_ts_ns, under a
	 * seqlock. If all fields are 0, file time equals cluster time. */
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

/* Makes a new page, which covers no entries. The page is sealed, so that *fd
 * may be given to readers. The caller owns *fd and *page. Fails with IO
 * (logged). */
RFS_MUST_USE enum rfs_err coherence_create(int *fd,
					   struct coherence_page **page);

/* Records that an entry up to `index` may change the inode or name with this
 * hash. */
void coherence_mark(struct coherence_page *page, uint64_t hash, uint64_t index);

/* Declares that all entries up to `index` in the log of `term` are marked. If
 * `index` is smaller than before, the later entries are void. Wakes
 * coherence_wait(). */
void coherence_complete(struct coherence_page *page, uint64_t term,
			uint64_t index);

/* Declares that entries up to `index` have no marks. Answers from states before
 * `index` can then not be repeated. */
void coherence_begin(struct coherence_page *page, uint64_t index);

/* File time is `time` as of this stamp. */
void coherence_set_time(struct coherence_page *page, struct filetime time,
			int64_t asof_ts_ns);

/* --- readers; any thread --- */

/* Map read-only; fd is borrowed. VERSION: not such a page; IO. */
RFS_MUST_USE enum rfs_err coherence_map(int fd,
					const struct coherence_page **page);
void coherence_unmap(const struct coherence_page *page); /* may be NULL */

/* Returns true if all entries up to `index`, in the log of `term`, are
 * marked. */
bool coherence_covers(const struct coherence_page *page, uint64_t term,
		      uint64_t index);

/* Returns true if the inode or name with this hash has not changed since log
 * index `since`. Call coherence_covers() first. */
bool coherence_same(const struct coherence_page *page, uint64_t hash,
		    uint64_t since);

/* Returns the file time at this cluster time, or 0 while the writer is changing
 * the time fields. */
int64_t coherence_file_ns(const struct coherence_page *page,
			  int64_t cluster_ns);

/* Waits until page->turns differs from `turns`, but at most timeout_ns. */
void coherence_wait(const struct coherence_page *page, uint32_t turns,
		    int64_t timeout_ns);

#endif
