/* A set of compaction windows. A window is an aligned range of a file that
 * compaction examines as a unit (waste.h). The set may have windows of many
 * files, and stores them as sorted spans in fixed memory.
 *
 * A set that is full joins the spans that are closest. So it may gain windows
 * that were not added, but it never loses one. A zeroed set is empty.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_WINDOW_SET_H
#define RAFTFS_STORAGED_CORE_COMPACTION_WINDOW_SET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define WINDOW_SET_SPANS_MAX 1024u

struct window_id {
	uint64_t map;
	/* the window's file offset, divided by the window size */
	uint64_t number;
};

#define WINDOW_ID_END ((struct window_id){UINT64_MAX, 0})

struct window_span {
	/* The windows in [from, to). A span may cover several files. */
	struct window_id from, to;
};

struct window_set {
	uint32_t count;
	struct window_span spans[WINDOW_SET_SPANS_MAX];
};

static inline bool window_id_is_before(struct window_id a, struct window_id b)
{
	return a.map < b.map || (a.map == b.map && a.number < b.number);
}

/* These add or remove the windows of a span, which must not be empty. */
void window_set_add(struct window_set *set, struct window_span span);
void window_set_remove(struct window_set *set, struct window_span span);

/* Advances *at to the first window of the set at or after it. Returns false if
 * there is no such window. */
bool window_set_find(const struct window_set *set, struct window_id *at);

void window_set_write(const struct window_set *set, struct writer *w);
/* Adds the spans that window_set_write() has encoded. Returns false if the
 * input is malformed. */
bool window_set_read(struct window_set *set, struct reader *r);

#endif
