/* Computes the cluster time of log entries from known points. */
#include "client/cli/admin/log_time.h"

#include "storaged/core/time/entrytime.h"

static bool read_point(const DistributedFs__RaftLog *page, size_t i,
		       struct meta *point)
{
	const struct bytes image = {page->time_points[i].data,
				    page->time_points[i].len};

	return meta_decode(image, point) == RFS_ERR_OK;
}

/* The nearest points before the entry and from it on; all zero: there is none.
 */
static void find_points(const DistributedFs__RaftLog *page, uint64_t index,
			struct meta *before, struct meta *after)
{
	struct meta point;

	*before = *after = (struct meta){.applied_index = 0};
	for (size_t i = 0; i < page->n_time_points && !after->applied_index;
	     i++)
		if (read_point(page, i, &point))
			*(point.applied_index < index ? before : after) = point;
}

static int64_t predict_ns(const struct meta *point, int64_t stamp_ns)
{
	return filetime_at(point->filetime, point->ts_ns, stamp_ns);
}

bool log_time_of(const DistributedFs__RaftLog *page, uint64_t index,
		 int64_t stamp_ns, int64_t *time_ns)
{
	struct meta before, after;

	find_points(page, index, &before, &after);
	*time_ns = predict_ns(&before, stamp_ns);
	if (!after.applied_index)
		return false;
	/* No entry between the points has changed the course of the shift. */
	if (predict_ns(&before, after.ts_ns) == meta_time_ns(&after))
		return true;
	*time_ns = predict_ns(&after, stamp_ns);
	return after.applied_index == index;
}

bool log_time_next(struct log_time *time, const DistributedFs__RaftLog *page,
		   const DistributedFs__RaftLogEntry *entry, int64_t *time_ns)
{
	const struct machine_entry next = {
		.index = entry->index,
		.epoch = entry->epoch,
		.ts_ns = entry->ts_ns,
		.command = {entry->command.data, entry->command.len},
	};
	struct meta after;

	if (time->meta.applied_index + 1 != entry->index)
		find_points(page, entry->index, &time->meta, &after);
	if (time->meta.applied_index + 1 != entry->index)
		return log_time_of(page, entry->index, entry->ts_ns, time_ns);
	entrytime_follow(&time->meta, &next);
	*time_ns = meta_time_ns(&time->meta);
	return true;
}

uint64_t log_time_skip(struct log_time *time,
		       const DistributedFs__RaftLog *page, int64_t since_ns)
{
	struct meta point;

	for (size_t i = 0; i < page->n_time_points; i++)
		if (read_point(page, i, &point) &&
		    meta_time_ns(&point) < since_ns)
			time->meta = point;
	return time->meta.applied_index + 1;
}
