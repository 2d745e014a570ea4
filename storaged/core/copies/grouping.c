/* Groups writes so that they share one disk sync. A group is synced when it is
 * full, when a program waits for one of its writes, or after a time limit. */
#include "storaged/core/copies/grouping.h"

#include <stddef.h>
#include <sys/param.h>

#include "common/list.h"

static bool is_same_file(const struct grouped_write *a,
			 const struct grouped_write *b)
{
	return a->client == b->client && a->ino == b->ino;
}

static bool is_ready(const struct grouped_write *writes,
		     const struct grouped_write *write)
{
	if (write->staged_ns == 0)
		return false;
	for (; writes != write; writes = writes->next)
		if (writes->staged_ns == 0 && is_same_file(writes, write))
			return false;
	return true;
}

/* Returns true if syncing this write ends a program's wait. That is so if the
 * program waits for this write, and not also for a later write to the same
 * file. */
static bool ends_wait(const struct grouped_write *write)
{
	if (!write->is_awaited)
		return false;
	for (const struct grouped_write *later = write->next; later;
	     later = later->next)
		if (later->is_awaited && is_same_file(later, write))
			return false;
	return true;
}

bool grouping_choose(struct grouped_write *writes, int64_t now_ns)
{
	int64_t oldest_ns = now_ns, newest_ns = 0;
	uint32_t count = 0, piece_count = 0, width = UINT32_MAX;
	bool is_awaited = false;
	struct grouped_write *write;

	DL_FOREACH (writes, write) {
		write->is_chosen = is_ready(writes, write);
		newest_ns = MAX(newest_ns, write->staged_ns);
		if (!write->is_chosen)
			continue;
		count++;
		piece_count += write->piece_count;
		write->is_chosen = piece_count <= GROUPING_PIECES_MAX;
		width = MIN(width, write->width);
		oldest_ns = MIN(oldest_ns, write->staged_ns);
		is_awaited |= ends_wait(write);
	}
	const bool is_full = piece_count >= GROUPING_PIECES_MAX ||
			     count + GROUPING_AHEAD >= width;
	const bool is_late = now_ns - newest_ns >= GROUPING_WAIT_NS ||
			     now_ns - oldest_ns >= GROUPING_WAIT_MAX_NS;

	return count > 0 && (is_full || is_awaited || is_late);
}
