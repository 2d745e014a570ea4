/* The coherence page: which parts of the file tree have changed since an answer
 * was given. With it a mount can give the answer again without a question.
 *
 * storaged is the only writer. The page is a table of marks. Every inode, and
 * every name in a directory, has one mark, found by its hash
 * (common/treehash.h). The mark holds the log index of the latest entry that
 * may change the inode or the name. A change of an inode is one of its
 * attributes, data, extended attributes or, for a directory, of its names.
 *
 * Several things share a mark. So a thing may look changed although another one
 * was: that costs a question and never gives a wrong answer. Unlike a log of
 * changes, the table cannot overtake a reader, and a check costs the same
 * however much was written.
 *
 * Rule M1 (MOUNT.md): an answer that a state at log index `a` gave is
 * still right if, looked at in this order,
 *	this node may answer by a lease, for which a reader must cover all
 *	entries up to `r` in the log of term `t` (shm/lease.h)
 *	the marks are of that term, and complete up to `r`
 *	every mark that the answer rests on is <= a
 * Rule M2: the look begins after the request came, and ends before the answer
 * is chosen. The answer linearizes at that look.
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
	_Atomic uint64_t complete; /* entries up to here are in the marks, */
	_Atomic uint64_t begin;	   /* but for those up to here */
	_Atomic uint64_t term;	   /* whose log they belong to */
	_Atomic uint32_t turns;	   /* a futex: moves after `complete` */
	/* File time as of a stamp, under a seqlock. All 0: it is cluster time.
	 */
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

/* A new page, which covers nothing; sealed, so that *fd may be given to
 * readers. Both are the caller's. IO (logged). */
RFS_MUST_USE enum rfs_err coherence_create(int *fd,
					   struct coherence_page **page);

/* An entry up to this index may change what has this hash. */
void coherence_mark(struct coherence_page *page, uint64_t hash, uint64_t index);

/* The marks of all entries up to index, in the log of term, are there. A
 * smaller index than before: later entries are void. Wakes coherence_wait(). */
void coherence_complete(struct coherence_page *page, uint64_t term,
			uint64_t index);

/* There are no marks for entries up to index: answers of states before it
 * cannot be given again. */
void coherence_begin(struct coherence_page *page, uint64_t index);

/* File time is `time` as of this stamp. */
void coherence_set_time(struct coherence_page *page, struct filetime time,
			int64_t asof_ts_ns);

/* --- readers; any thread --- */

/* Map read-only; fd is borrowed. VERSION: not such a page; IO. */
RFS_MUST_USE enum rfs_err coherence_map(int fd,
					const struct coherence_page **page);
void coherence_unmap(const struct coherence_page *page); /* may be NULL */

/* Are the marks of all entries up to index there, in the log of this term? */
bool coherence_covers(const struct coherence_page *page, uint64_t term,
		      uint64_t index);

/* Is what this mark stands for the same as in a state at log index `since`?
 * After coherence_covers(). */
bool coherence_same(const struct coherence_page *page, uint64_t hash,
		    uint64_t since);

/* File time at this cluster time; 0: the writer is changing it. */
int64_t coherence_file_ns(const struct coherence_page *page,
			  int64_t cluster_ns);

/* Wait until `turns` is not this number any more, or for timeout_ns. */
void coherence_wait(const struct coherence_page *page, uint32_t turns,
		    int64_t timeout_ns);

#endif
