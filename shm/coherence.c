/* The table of marks: the order of stores, and waiting. */
#include "shm/coherence.h"

#include <linux/futex.h>
#include <limits.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/units.h"
#include "shm/seqlock.h"

enum rfs_err coherence_create(int *fd, struct coherence_page **page)
{
	const size_t bytes = sizeof(struct coherence_page);
	void *map;
	int memfd;
	enum rfs_err err =
		page_create_sized("raftfs-coherence", COHERENCE_MAGIC,
				  COHERENCE_VERSION, 1, bytes, &memfd, &map);

	if (err != RFS_ERR_OK)
		return err;
	err = page_seal(memfd);
	if (err != RFS_ERR_OK) {
		page_unmap_sized(map, bytes);
		close(memfd);
		return err;
	}
	*page = map;
	*fd = memfd;
	return RFS_ERR_OK;
}

void coherence_mark(struct coherence_page *page, uint64_t hash, uint64_t index)
{
	_Atomic uint64_t *mark = &page->marks[hash % COHERENCE_MARKS];

	if (SEQLOCK_GET(*mark) < index)
		SEQLOCK_PUT(*mark, index);
}

void coherence_complete(struct coherence_page *page, uint64_t term,
			uint64_t index)
{
	if (SEQLOCK_GET(page->term) != term) {
		SEQLOCK_PUT(page->complete, 0);
		SEQLOCK_PUT(page->term, term);
	}
	SEQLOCK_PUT(page->complete, index);
	atomic_fetch_add_explicit(&page->turns, 1, memory_order_release);
	(void)syscall(SYS_futex, &page->turns, FUTEX_WAKE, INT_MAX, NULL, NULL,
		      0);
}

void coherence_begin(struct coherence_page *page, uint64_t index)
{
	SEQLOCK_PUT(page->begin, index);
}

void coherence_set_time(struct coherence_page *page, struct filetime time,
			int64_t asof_ts_ns)
{
	uint32_t odd = seqlock_write_begin(&page->time_seq);

	SEQLOCK_PUT(page->time_asof_ts_ns, asof_ts_ns);
	SEQLOCK_PUT(page->time_shift_ns, time.shift_ns);
	SEQLOCK_PUT(page->time_target_ns, time.target_ns);
	shiftpage_put_line(page->time_line, &time.line);
	seqlock_write_end(&page->time_seq, odd);
}

int64_t coherence_file_ns(const struct coherence_page *page, int64_t cluster_ns)
{
	struct filetime time;
	int64_t asof_ts_ns;
	uint32_t before;

	if (!seqlock_read_begin(&page->time_seq, &before))
		return 0;
	asof_ts_ns = SEQLOCK_GET(page->time_asof_ts_ns);
	time.shift_ns = SEQLOCK_GET(page->time_shift_ns);
	time.target_ns = SEQLOCK_GET(page->time_target_ns);
	time.ts_ns = asof_ts_ns;
	shiftpage_get_line(page->time_line, &time.line);
	if (!seqlock_read_end(&page->time_seq, before))
		return 0;
	return filetime_at(time, asof_ts_ns, cluster_ns);
}

enum rfs_err coherence_map(int fd, const struct coherence_page **page)
{
	const void *map;
	enum rfs_err err =
		page_map_reader_sized(fd, COHERENCE_MAGIC, COHERENCE_VERSION,
				      sizeof(struct coherence_page), &map);

	if (err == RFS_ERR_OK)
		*page = map;
	return err;
}

void coherence_unmap(const struct coherence_page *page)
{
	page_unmap_sized(page, sizeof(*page));
}

/* The term first: the writer lowers `complete` before it changes the term. */
bool coherence_covers(const struct coherence_page *page, uint64_t term,
		      uint64_t index)
{
	return SEQLOCK_GET(page->term) == term &&
	       SEQLOCK_GET(page->complete) >= index;
}

bool coherence_same(const struct coherence_page *page, uint64_t hash,
		    uint64_t since)
{
	return SEQLOCK_GET(page->marks[hash % COHERENCE_MARKS]) <= since &&
	       SEQLOCK_GET(page->begin) <= since;
}

void coherence_wait(const struct coherence_page *page, uint32_t turns,
		    int64_t timeout_ns)
{
	const struct timespec timeout = {
		.tv_sec = timeout_ns / NS_PER_SEC,
		.tv_nsec = timeout_ns % NS_PER_SEC,
	};

	(void)syscall(SYS_futex, &page->turns, FUTEX_WAIT, turns, &timeout,
		      NULL, 0);
}
