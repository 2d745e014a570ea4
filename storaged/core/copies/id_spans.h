/* A set of chunk ids of a fixed size in memory, as ascending spans.
 *
 * When the spans run out, the two closest ones are joined. So the set may gain
 * ids that nobody added, but it never loses one. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_ID_SPANS_H
#define RAFTFS_STORAGED_CORE_COPIES_ID_SPANS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

#define ID_SPANS_MAX	   24u
#define ID_SPANS_MAX_BYTES (4 + 16 * ID_SPANS_MAX) /* encoded */

struct id_span {
	uint64_t first, last;
};

/* All zero: it is empty. */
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

/* u32 count, and u64 first and last of each span; little-endian. Decoding adds
 * to the set. It adds all ids if the image is not valid. */
void id_spans_encode(const struct id_spans *spans, struct writer *w);
void id_spans_decode(struct id_spans *spans, struct reader *r);

#endif
