/* A table of chunks, each with the time of its next attempt. */
#include "storaged/data/ledger.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"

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

void ledger_fini(struct ledger *ledger)
{
	struct entry *entry;

	while ((entry = table_shift(&ledger->entries)))
		free(entry);
	table_fini(&ledger->entries);
	ledger->untried_count = 0;
}

/* NULL: there is no room. */
static struct entry *find_or_add(struct ledger *ledger, uint64_t chunk)
{
	struct entry *entry = table_find(&ledger->entries, chunk);

	if (entry)
		return entry;
	ledger->changes++;
	if (ledger_count(ledger) < LEDGER_MAX)
		entry = calloc(1, sizeof(*entry));
	if (entry)
		entry->chunk = chunk;
	if (!entry ||
	    !table_add(&ledger->entries, entry, &entry->link, &entry->chunk)) {
		free(entry);
		id_spans_add(&ledger->overflow, chunk, chunk);
		return NULL;
	}
	ledger->untried_count++;
	return entry;
}

void ledger_note(struct ledger *ledger, uint64_t chunk)
{
	find_or_add(ledger, chunk);
}

void ledger_failed(struct ledger *ledger, uint64_t chunk, bool is_lost)
{
	struct entry *entry = find_or_add(ledger, chunk);

	if (!entry)
		return;
	ledger->untried_count -= entry->failures == 0;
	is_lost &= !ledger->is_behind;
	ledger->changes += entry->is_lost != is_lost;
	entry->is_lost = is_lost;
	entry->due_raw_ns = clock_raw_ns() + (RETRY_NS << entry->failures);
	entry->failures += entry->failures < RETRY_DOUBLINGS;
}

void ledger_clear(struct ledger *ledger, uint64_t chunk)
{
	struct entry *entry = table_find(&ledger->entries, chunk);

	if (!entry)
		return;
	ledger->untried_count -= entry->failures == 0;
	ledger->changes++;
	table_remove(&ledger->entries, entry);
	free(entry);
}

void ledger_retry_all(struct ledger *ledger)
{
	struct entry *entry;

	table_for_each (&ledger->entries, entry) {
		entry->failures = 0;
		entry->due_raw_ns = 0;
	}
	ledger->untried_count = ledger_count(ledger);
}

bool ledger_is_complete(const struct ledger *ledger)
{
	return ledger->overflow.count == 0 && ledger->rereading.count == 0;
}

bool ledger_has(const struct ledger *ledger, uint64_t chunk)
{
	return table_find(&ledger->entries, chunk) != NULL;
}

size_t ledger_count(const struct ledger *ledger)
{
	return table_count(&ledger->entries);
}

bool ledger_take_due(struct ledger *ledger, uint64_t *chunk)
{
	for (size_t i = 0; i < SEARCH_MAX && i < ledger_count(ledger); i++) {
		struct entry *entry = table_first(&ledger->entries);

		table_move_last(&ledger->entries, entry);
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

size_t ledger_list(const struct ledger *ledger, bool only_lost, uint64_t *ids)
{
	const struct entry *entry;
	size_t count = 0;

	table_for_each (&ledger->entries, entry) {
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
