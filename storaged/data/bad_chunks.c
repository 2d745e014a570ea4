/* A table of chunks, each with the time of its next attempt. */
#include "storaged/data/bad_chunks.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/disk/rawcopy.h"

#define RETRY_NS	(2 * NS_PER_SEC)
#define RETRY_DOUBLINGS 7u
#define SEARCH_MAX	256u

struct entry {
	struct table_link link;
	uint64_t chunk;
	int64_t due_raw_ns;
	uint32_t failures; /* 0: untried */
	bool is_lost;
};

void bad_chunks_fini(struct bad_chunks *bad_chunks)
{
	struct entry *entry;

	while ((entry = table_shift(&bad_chunks->entries)))
		free(entry);
	table_fini(&bad_chunks->entries);
	bad_chunks->untried_count = 0;
}

bool bad_chunks_is_out(const struct bad_chunks *bad_chunks, uint64_t chunk)
{
	return bad_chunks->chunks && rawcopy_is_out(bad_chunks->chunks, chunk);
}

/* NULL: there is no room, or the chunk's disk is out. */
static struct entry *find_or_add(struct bad_chunks *bad_chunks, uint64_t chunk)
{
	struct entry *entry = table_find(&bad_chunks->entries, chunk);

	if (entry || bad_chunks_is_out(bad_chunks, chunk))
		return entry;
	bad_chunks->changes++;
	if (bad_chunks_count(bad_chunks) < BAD_CHUNKS_MAX)
		entry = calloc(1, sizeof(*entry));
	if (entry)
		entry->chunk = chunk;
	if (!entry || !table_add(&bad_chunks->entries, entry, &entry->link,
				 &entry->chunk)) {
		free(entry);
		id_spans_add(&bad_chunks->overflow, chunk, chunk);
		return NULL;
	}
	bad_chunks->untried_count++;
	return entry;
}

void bad_chunks_note(struct bad_chunks *bad_chunks, uint64_t chunk)
{
	find_or_add(bad_chunks, chunk);
}

void bad_chunks_failed(struct bad_chunks *bad_chunks, uint64_t chunk,
		       bool is_lost)
{
	struct entry *entry = find_or_add(bad_chunks, chunk);

	if (!entry)
		return;
	bad_chunks->untried_count -= entry->failures == 0;
	is_lost &=
		!bad_chunks->is_behind && !bad_chunks_is_out(bad_chunks, chunk);
	bad_chunks->changes += entry->is_lost != is_lost;
	entry->is_lost = is_lost;
	entry->due_raw_ns = clock_raw_ns() + (RETRY_NS << entry->failures);
	entry->failures += entry->failures < RETRY_DOUBLINGS;
}

void bad_chunks_clear(struct bad_chunks *bad_chunks, uint64_t chunk)
{
	struct entry *entry = table_find(&bad_chunks->entries, chunk);

	if (!entry)
		return;
	bad_chunks->untried_count -= entry->failures == 0;
	bad_chunks->changes++;
	table_remove(&bad_chunks->entries, entry);
	free(entry);
}

void bad_chunks_retry_all(struct bad_chunks *bad_chunks)
{
	struct entry *entry;

	table_for_each (&bad_chunks->entries, entry) {
		entry->failures = 0;
		entry->due_raw_ns = 0;
	}
	bad_chunks->untried_count = bad_chunks_count(bad_chunks);
}

bool bad_chunks_is_complete(const struct bad_chunks *bad_chunks)
{
	return bad_chunks->overflow.count == 0 &&
	       bad_chunks->rereading.count == 0;
}

bool bad_chunks_has(const struct bad_chunks *bad_chunks, uint64_t chunk)
{
	return table_find(&bad_chunks->entries, chunk) != NULL;
}

size_t bad_chunks_count(const struct bad_chunks *bad_chunks)
{
	return table_count(&bad_chunks->entries);
}

bool bad_chunks_take_due(struct bad_chunks *bad_chunks, uint64_t *chunk)
{
	for (size_t i = 0; i < SEARCH_MAX && i < bad_chunks_count(bad_chunks);
	     i++) {
		struct entry *entry = table_first(&bad_chunks->entries);

		table_move_last(&bad_chunks->entries, entry);
		if (entry->due_raw_ns > clock_raw_ns())
			continue;
		entry->due_raw_ns = INT64_MAX;
		*chunk = entry->chunk;
		return true;
	}
	return false;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t left = *(const uint64_t *)a;
	const uint64_t right = *(const uint64_t *)b;

	return left < right ? -1 : left > right;
}

size_t bad_chunks_list(const struct bad_chunks *bad_chunks, bool only_lost,
		       uint64_t *ids)
{
	const struct entry *entry;
	size_t count = 0;

	table_for_each (&bad_chunks->entries, entry) {
		if (only_lost && !entry->is_lost)
			continue;
		if (ids)
			ids[count] = entry->chunk;
		count++;
	}
	if (ids)
		qsort(ids, count, sizeof(*ids), compare_ids);
	return count;
}
