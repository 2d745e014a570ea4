/* The shift page: shared memory in which storaged tells timesyncd the shift.
 * The shift is the offset from the time stamps of log entries to cluster time,
 * the time that users see. A seqlock protects the fields (shm/seqlock.h).
 *
 * The page holds a shift guarantee. That is the shift as a linear function (its
 * line), and the time stamp up to which no log entry can change that function.
 * A guarantee stays true when its writer dies.
 */
#ifndef RAFTFS_SHM_SHIFTPAGE_H
#define RAFTFS_SHM_SHIFTPAGE_H

#include <stdatomic.h>
#include <stddef.h>

#include "common/shiftline.h"
#include "shm/page.h"

#define SHIFTPAGE_MAGIC	  0x52465348u /* "RFSH" */
#define SHIFTPAGE_VERSION 1u
#define SHIFTLINE_WORDS	  (sizeof(struct shiftline) / sizeof(uint64_t))

struct shiftpage {
	struct page_head head;
	_Atomic uint32_t seq;
	uint32_t reserved;
	_Atomic uint64_t epoch;
	_Atomic int64_t until_ts_ns;
	_Atomic uint64_t line[SHIFTLINE_WORDS];
	_Atomic int64_t past_ns; /* outside the seqlock */
};

_Static_assert(sizeof(struct shiftline) == 56, "layout v1");
_Static_assert(offsetof(struct shiftpage, line) == 88, "layout v1");

/* Publishes the offset from the log's time stamps to the time that users see,
 * and until when that offset is guaranteed. Only one thread of the writer
 * process may call it. */
void shiftpage_write(struct shiftpage *page,
		     const struct shiftline_guarantee *guarantee);

/* Reads what shiftpage_write() has published. Returns false if the page is
 * being written, or if nothing was published yet. */
bool shiftpage_read(const struct shiftpage *page,
		    struct shiftline_guarantee *guarantee);

/* These two write and read the latest Unix time that the cluster is known to
 * have reached, according to its log (past_ns of common/evidence.h). */
static inline void shiftpage_write_past(struct shiftpage *page, int64_t past_ns)
{
	atomic_store_explicit(&page->past_ns, past_ns, memory_order_relaxed);
}

static inline int64_t shiftpage_read_past(const struct shiftpage *page)
{
	return atomic_load_explicit(&page->past_ns, memory_order_relaxed);
}

/* These two copy a struct shiftline to and from shared memory, word by word.
 * The caller handles the seqlock. */
void shiftpage_put_line(_Atomic uint64_t words[SHIFTLINE_WORDS],
			const struct shiftline *line);
void shiftpage_get_line(const _Atomic uint64_t words[SHIFTLINE_WORDS],
			struct shiftline *line);

#endif
