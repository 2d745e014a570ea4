/* Keeps ranges in a sorted array, each with its own data. */
#include "client/mount/core/rangeset.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"

void rangeset_fini(struct rangeset *set)
{
	for (size_t i = 0; i < set->count; i++)
		if (set->list[i].room_bytes > 0)
			free(set->list[i].data);
	free(set->list);
	*set = (struct rangeset){.count = 0};
}

size_t rangeset_in_window(uint64_t offset, size_t bytes)
{
	return MIN(bytes,
		   RANGESET_WINDOW_BYTES - offset % RANGESET_WINDOW_BYTES);
}

size_t rangeset_find(const struct rangeset *set, uint64_t offset)
{
	size_t low = 0, high = set->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (range_end(&set->list[middle]) > offset)
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

uint64_t rangeset_end(const struct rangeset *set)
{
	return set->count > 0 ? range_end(&set->list[set->count - 1]) : 0;
}

uint64_t rangeset_run_start(const struct rangeset *set, size_t index)
{
	while (index > 0 &&
	       range_end(&set->list[index - 1]) == set->list[index].offset)
		index--;
	return set->list[index].offset;
}

/* --- adding --- */

/* Replaces the entries from index `first` to end - 1 by `added` uninitialized
 * entries. */
static void replace(struct rangeset *set, size_t first, size_t end,
		    size_t added)
{
	CHECK(set->count - (end - first) + added <= set->room);
	memmove(&set->list[first + added], &set->list[end],
		(set->count - end) * sizeof(*set->list));
	set->count = set->count - (end - first) + added;
}

static bool make_place(struct rangeset *set)
{
	if (set->count < set->room)
		return true;
	const size_t room = 2 * set->room + 4;
	struct range *list = realloc(set->list, room * sizeof(*list));

	if (list == NULL)
		return false;
	set->list = list;
	set->room = room;
	return true;
}

/* Makes the range's buffer hold `bytes`; returns false if memory runs out. A
 * growing range doubles its buffer. A sequential writer that begins a new
 * window of RANGESET_WINDOW_BYTES gets a buffer for the whole window at once,
 * so that its data is not copied again. */
static bool make_room(const struct rangeset *set, struct range *range,
		      size_t bytes)
{
	const bool streams = range->offset == set->next_offset &&
			     range->offset % RANGESET_WINDOW_BYTES == 0 &&
			     range->offset > 0;

	if (range->data != NULL && bytes <= range->room_bytes)
		return true;
	const size_t room_bytes = rangeset_in_window(
		range->offset, streams ? RANGESET_WINDOW_BYTES
				       : MAX(bytes, 2 * (size_t)range->bytes));
	uint8_t *data = realloc(range->data, room_bytes);

	if (data == NULL)
		return false;
	range->data = data;
	range->room_bytes = (uint32_t)room_bytes;
	return true;
}

enum rfs_err rangeset_put(struct rangeset *set, uint64_t offset,
			  const void *data, size_t bytes)
{
	const uint64_t window = offset - offset % RANGESET_WINDOW_BYTES;
	const uint64_t reach =
		MIN(offset + bytes, window + RANGESET_WINDOW_BYTES - 1);
	const size_t first =
		rangeset_find(set, offset > window ? offset - 1 : offset);
	uint64_t to = offset + bytes;
	size_t end = first;

	CHECK(bytes > 0 && rangeset_in_window(offset, bytes) == bytes);
	if (!make_place(set))
		return RFS_ERR_NOMEM;
	while (end < set->count && set->list[end].offset <= reach)
		end++;
	if (end > first)
		to = MAX(to, range_end(&set->list[end - 1]));
	const bool extends = end > first && set->list[first].offset <= offset;
	struct range merged =
		extends ? set->list[first] : (struct range){.offset = offset};

	if (!make_room(set, &merged, to - merged.offset))
		return RFS_ERR_NOMEM;
	set->bytes -= merged.bytes;
	for (size_t i = first + extends; i < end; i++) {
		const struct range *old = &set->list[i];

		memcpy(merged.data + (old->offset - merged.offset), old->data,
		       old->bytes);
		set->bytes -= old->bytes;
		free(old->data);
	}
	memcpy(merged.data + (offset - merged.offset), data, bytes);
	merged.bytes = (uint32_t)(to - merged.offset);
	if (end != first + 1)
		replace(set, first, end, 1);
	set->list[first] = merged;
	set->bytes += merged.bytes;
	set->next_offset = offset + bytes;
	return RFS_ERR_OK;
}

/* --- reading --- */

bool rangeset_overlap(const struct rangeset *a, const struct rangeset *b)
{
	for (size_t i = 0; i < a->count; i++) {
		const size_t found = rangeset_find(b, a->list[i].offset);

		if (found < b->count &&
		    b->list[found].offset < range_end(&a->list[i]))
			return true;
	}
	return false;
}

/* Sets *part to the piece of the range at *index that lies between `offset` and
 * `end`, and advances *index. Returns false if there is no further piece. */
static bool next_part(const struct rangeset *set, size_t *index,
		      uint64_t offset, uint64_t end, struct range *part)
{
	if (*index == set->count || set->list[*index].offset >= end ||
	    offset == end)
		return false;
	const struct range *range = &set->list[(*index)++];

	part->offset = MAX(range->offset, offset);
	part->bytes = (uint32_t)(MIN(range_end(range), end) - part->offset);
	part->data = range->data + (part->offset - range->offset);
	return true;
}

enum rfs_err rangeset_copy(struct rangeset *to, const struct rangeset *from,
			   uint64_t offset, size_t bytes)
{
	size_t index = rangeset_find(from, offset);
	enum rfs_err err = RFS_ERR_OK;
	struct range part;

	while (!err && next_part(from, &index, offset, offset + bytes, &part))
		err = rangeset_put(to, part.offset, part.data, part.bytes);
	return err;
}

void rangeset_lay_over(const struct rangeset *set, uint64_t offset,
		       uint8_t *data, size_t bytes)
{
	size_t index = rangeset_find(set, offset);
	struct range part;

	while (next_part(set, &index, offset, offset + bytes, &part))
		memcpy(data + (part.offset - offset), part.data, part.bytes);
}

/* --- batches --- */

/* Copies the data of all ranges into one allocation, followed by a table of
 * their offsets and lengths. */
static bool gather(struct rangeset_batch *batch)
{
	const size_t table_bytes = batch->set.count * COMMAND_RANGE_BYTES;
	uint8_t *at = batch->data = malloc(batch->set.bytes + table_bytes);
	struct writer w;

	if (at == NULL)
		return false;
	batch->table = (struct bytes){at + batch->set.bytes, table_bytes};
	writer_init(&w, at + batch->set.bytes, table_bytes);
	for (size_t i = 0; i < batch->set.count; i++) {
		struct range *range = &batch->set.list[i];

		command_range_write(&w, (struct command_range){range->offset,
							       range->bytes});
		memcpy(at, range->data, range->bytes);
		free(range->data);
		range->data = at;
		range->room_bytes = 0;
		at += range->bytes;
	}
	return true;
}

enum rfs_err rangeset_take(struct rangeset *set, size_t index,
			   struct rangeset_batch *batch)
{
	struct rangeset_batch made = {.data = NULL};
	struct rangeset *taken = &made.set;

	CHECK(index < set->count);
	while (index + taken->count < set->count &&
	       taken->count < COMMAND_RANGES_MAX &&
	       taken->bytes + set->list[index + taken->count].bytes <=
		       COMMAND_CHUNK_MAX_BYTES)
		taken->bytes += set->list[index + taken->count++].bytes;
	CHECK(taken->count > 0);
	taken->list = malloc(taken->count * sizeof(*taken->list));
	if (taken->list == NULL)
		return RFS_ERR_NOMEM;
	memcpy(taken->list, &set->list[index],
	       taken->count * sizeof(*taken->list));
	if (taken->count == 1) {
		made.data = taken->list[0].data;
		taken->list[0].room_bytes = 0;
	} else if (!gather(&made)) {
		free(taken->list);
		return RFS_ERR_NOMEM;
	}
	replace(set, index, index + taken->count, 0);
	set->bytes -= taken->bytes;
	*batch = made;
	return RFS_ERR_OK;
}

void rangeset_batch_fini(struct rangeset_batch *batch)
{
	rangeset_fini(&batch->set);
	free(batch->data);
	*batch = (struct rangeset_batch){.data = NULL};
}
