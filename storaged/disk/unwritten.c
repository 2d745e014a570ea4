/* A table of record images, the oldest first. */
#include "storaged/disk/unwritten.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/disk/packrecord.h"

void unwritten_add(struct table *table, uint64_t id, struct bytes data,
		   uint64_t tick)
{
	const uint32_t bytes = (uint32_t)data.bytes;
	struct unwritten *record =
		calloc(1, sizeof(*record) + packrecord_bytes(bytes));

	CHECK(record != NULL);
	record->id = id;
	record->since_tick = tick;
	record->bytes = bytes;
	packrecord_make(record->image, id, data.data, bytes);
	CHECK(table_add(table, record, &record->link, &record->id));
}

bool unwritten_remove(struct table *table, uint64_t id)
{
	struct unwritten *record = table_find(table, id);

	if (!record)
		return false;
	table_remove(table, record);
	free(record);
	return true;
}

void unwritten_fini(struct table *table)
{
	while (table_count(table) > 0)
		free(table_shift(table));
	table_fini(table);
}

struct id_span unwritten_span(const struct table *table)
{
	struct id_span span = {UINT64_MAX, 0};
	const struct unwritten *record;

	table_for_each (table, record) {
		span.first = MIN(span.first, record->id);
		span.last = MAX(span.last, record->id);
	}
	return span;
}
