/* Looks for the three reasons to close a group. */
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

/* A program gains nothing before the last write that it waits for. */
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

/* Returns the last write of the first bundle, or NULL if more may join it. */
static const struct grouped_write *
end_of_bundle(const struct grouped_write *write)
{
	uint64_t bundle = 0;

	for (; write && write->staged_ns != 0; write = write->next) {
		if (write->ends_bundle)
			return write;
		if (bundle == 0)
			bundle = write->bundle;
		else if (write->bundle != 0 && write->bundle != bundle)
			return write->prev;
	}
	return NULL;
}

bool grouping_choose(struct grouped_write *writes, int64_t now_ns)
{
	int64_t oldest_ns = now_ns, newest_ns = 0;
	bool is_awaited = false, has_ready = false;
	struct grouped_write *write;

	DL_FOREACH (writes, write) {
		write->is_chosen = is_ready(writes, write);
		newest_ns = MAX(newest_ns, write->staged_ns);
		if (!write->is_chosen)
			continue;
		oldest_ns = MIN(oldest_ns, write->staged_ns);
		has_ready = true;
		is_awaited |= ends_wait(write);
	}
	if (!has_ready)
		return false;
	if (is_awaited || now_ns - newest_ns >= GROUPING_WAIT_NS ||
	    now_ns - oldest_ns >= GROUPING_WAIT_MAX_NS)
		return true;
	const struct grouped_write *last = end_of_bundle(writes);

	DL_FOREACH (last ? last->next : writes, write)
		write->is_chosen = false;
	return last != NULL;
}
