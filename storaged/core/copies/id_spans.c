/* Keeps a set of chunk ids as a sorted array of ranges that neither overlap nor
 * touch. */
#include "storaged/core/copies/id_spans.h"

#include <string.h>

#include "common/check.h"

static void remove_span(struct id_spans *spans, uint32_t at)
{
	spans->count--;
	memmove(&spans->list[at], &spans->list[at + 1],
		(spans->count - at) * sizeof(spans->list[0]));
}

/* Returns the number of ids between this span and the next one in the array. */
static uint64_t gap_after(const struct id_span *span)
{
	return span[1].first > span->last ? span[1].first - span->last - 1 : 0;
}

static void join_closest(struct id_spans *spans)
{
	struct id_span *list = spans->list;

	while (spans->count > 1) {
		uint32_t best = 0;

		for (uint32_t i = 1; i + 1 < spans->count; i++)
			if (gap_after(&list[i]) < gap_after(&list[best]))
				best = i;
		if (gap_after(&list[best]) > 0 && spans->count <= ID_SPANS_MAX)
			return;
		if (list[best].last < list[best + 1].last)
			list[best].last = list[best + 1].last;
		remove_span(spans, best + 1);
	}
}

void id_spans_add(struct id_spans *spans, uint64_t first, uint64_t last)
{
	uint32_t at = spans->count++;

	CHECK(first <= last);
	CHECK(at <= ID_SPANS_MAX);
	for (; at > 0 && spans->list[at - 1].first > first; at--)
		spans->list[at] = spans->list[at - 1];
	spans->list[at] = (struct id_span){first, last};
	join_closest(spans);
}

void id_spans_add_all(struct id_spans *spans)
{
	id_spans_add(spans, 0, UINT64_MAX);
}

void id_spans_join(struct id_spans *spans, const struct id_spans *other)
{
	for (uint32_t i = 0; i < other->count; i++)
		id_spans_add(spans, other->list[i].first, other->list[i].last);
}

void id_spans_drop_below(struct id_spans *spans, uint64_t id)
{
	while (spans->count > 0 && spans->list[0].last < id)
		remove_span(spans, 0);
	if (spans->count > 0 && spans->list[0].first < id)
		spans->list[0].first = id;
}

bool id_spans_has(const struct id_spans *spans, uint64_t id)
{
	for (uint32_t i = 0; i < spans->count; i++)
		if (id <= spans->list[i].last)
			return id >= spans->list[i].first;
	return false;
}

void id_spans_encode(const struct id_spans *spans, struct writer *w)
{
	writer_u32le(w, spans->count);
	for (uint32_t i = 0; i < spans->count; i++) {
		writer_u64le(w, spans->list[i].first);
		writer_u64le(w, spans->list[i].last);
	}
}

void id_spans_decode(struct id_spans *spans, struct reader *r)
{
	const uint32_t count = reader_u32le(r);
	bool is_valid = count <= ID_SPANS_MAX;

	for (uint32_t i = 0; is_valid && i < count; i++) {
		const uint64_t first = reader_u64le(r);
		const uint64_t last = reader_u64le(r);

		is_valid = first <= last;
		if (is_valid)
			id_spans_add(spans, first, last);
	}
	if (!is_valid || r->bad)
		id_spans_add_all(spans);
}
