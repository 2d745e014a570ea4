/* A set of chunk ids, stored as ascending spans in a fixed amount of memory.
 *
 * When the spans run out, the two closest ones are joined. So the set may gain
 * ids that nobody added, but it never loses one. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_ID_SPANS_H
#define RAFTFS_STORAGED_CORE_COPIES_ID_SPANS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define ID_SPANS_MAX 24u
/* The largest size of an encoded set. */
#define ID_SPANS_MAX_BYTES (4 + 16 * ID_SPANS_MAX)

struct id_span {
	uint64_t first, last;
};

/* A zeroed struct is the empty set. */
struct id_spans {
	uint32_t count;
	struct id_span list[ID_SPANS_MAX + 1];
};

void id_spans_add(struct id_spans *spans, uint64_t first, uint64_t last);
void id_spans_add_all(struct id_spans *spans);
void id_spans_join(struct id_spans *spans, const struct id_spans *other);

/* Removes the ids below this one. */
void id_spans_drop_below(struct id_spans *spans, uint64_t id);

bool id_spans_has(const struct id_spans *spans, uint64_t id);

/* The encoding is a u32 count, then u64 first and u64 last of each span,
 * little-endian. id_spans_decode() adds to the set; if the input is invalid, it
 * adds all ids. */
void id_spans_encode(const struct id_spans *spans, struct writer *w);
void id_spans_decode(struct id_spans *spans, struct reader *r);

#endif
