/* Keeps a set of file ranges ("windows") for compaction, as a sorted array of
 * spans that neither overlap nor touch. */
#include "storaged/core/compaction/window_set.h"

#include <string.h>

#include "common/check.h"

/* Returns the index of the first span that ends after the window `at`. */
static uint32_t index_of(const struct window_set *set, struct window_id at)
{
	uint32_t low = 0, high = set->count;

	while (low < high) {
		const uint32_t middle = low + (high - low) / 2;

		if (window_id_is_before(at, set->spans[middle].to))
			high = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Estimates the number of windows (aligned file ranges) between `from` and
 * `to`. Each file in between counts as one window, because most files fit into
 * one. */
static uint64_t gap(struct window_id from, struct window_id to)
{
	return from.map == to.map ? to.number - from.number
				  : to.map - from.map + to.number;
}

/* If the set is full, joins the spans that are closest to each other. It frees
 * a quarter of the slots at once, so this work is rare. */
static void make_room(struct window_set *set)
{
	if (set->count < WINDOW_SET_SPANS_MAX)
		return;
	uint32_t joins_left = WINDOW_SET_SPANS_MAX / 4;

	for (uint64_t most = 1; joins_left > 0; most = 2 * most + 1) {
		struct window_span *last = set->spans;

		for (uint32_t i = 1; i < set->count; i++) {
			if (joins_left > 0 &&
			    gap(last->to, set->spans[i].from) <= most) {
				last->to = set->spans[i].to;
				joins_left--;
			} else {
				*++last = set->spans[i];
			}
		}
		set->count = (uint32_t)(last - set->spans) + 1;
	}
}

static void replace(struct window_set *set, uint32_t first, uint32_t end,
		    const struct window_span *spans, uint32_t count)
{
	if (first + count != end)
		memmove(set->spans + first + count, set->spans + end,
			(set->count - end) * sizeof(*spans));
	memcpy(set->spans + first, spans, count * sizeof(*spans));
	set->count = set->count + count - (end - first);
	make_room(set);
}

void window_set_add(struct window_set *set, struct window_span span)
{
	const struct window_span *spans = set->spans;
	uint32_t first = index_of(set, span.from), end = first;

	CHECK(window_id_is_before(span.from, span.to));
	if (first > 0 && !window_id_is_before(spans[first - 1].to, span.from))
		first--;
	while (end < set->count &&
	       !window_id_is_before(span.to, spans[end].from))
		end++;
	if (first < end && window_id_is_before(spans[first].from, span.from))
		span.from = spans[first].from;
	if (first < end && window_id_is_before(span.to, spans[end - 1].to))
		span.to = spans[end - 1].to;
	replace(set, first, end, &span, 1);
}

void window_set_remove(struct window_set *set, struct window_span span)
{
	const struct window_span *spans = set->spans;
	const uint32_t first = index_of(set, span.from);
	struct window_span rests[2] = {span, span};
	uint32_t end = first, count = 0;

	CHECK(window_id_is_before(span.from, span.to));
	while (end < set->count &&
	       window_id_is_before(spans[end].from, span.to))
		end++;
	if (first == end)
		return;
	if (window_id_is_before(spans[first].from, span.from))
		rests[count++] =
			(struct window_span){spans[first].from, span.from};
	if (window_id_is_before(span.to, spans[end - 1].to))
		rests[count++] =
			(struct window_span){span.to, spans[end - 1].to};
	replace(set, first, end, rests, count);
}

bool window_set_find(const struct window_set *set, struct window_id *at)
{
	const uint32_t i = index_of(set, *at);

	if (i == set->count)
		return false;
	if (window_id_is_before(*at, set->spans[i].from))
		*at = set->spans[i].from;
	return true;
}

void window_set_write(const struct window_set *set, struct writer *w)
{
	writer_u32le(w, set->count);
	for (uint32_t i = 0; i < set->count; i++) {
		writer_u64le(w, set->spans[i].from.map);
		writer_u64le(w, set->spans[i].from.number);
		writer_u64le(w, set->spans[i].to.map);
		writer_u64le(w, set->spans[i].to.number);
	}
}

bool window_set_read(struct window_set *set, struct reader *r)
{
	for (uint32_t left = reader_u32le(r); left > 0; left--) {
		struct window_span span;

		span.from.map = reader_u64le(r);
		span.from.number = reader_u64le(r);
		span.to.map = reader_u64le(r);
		span.to.number = reader_u64le(r);
		if (r->bad || !window_id_is_before(span.from, span.to))
			return false;
		window_set_add(set, span);
	}
	return !r->bad;
}
