/* Names the time sources in the log. The cores know every source only by a peer
 * id, and write "node ID". That is right for nodes, but servers, reference
 * clocks and relays have ids that appear in no configuration. */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_SOURCE_NAMES_H
#define RAFTFS_TIMESYNCD_OUTPUT_SOURCE_NAMES_H

#include <stddef.h>
#include <stdint.h>

#include "timesyncd/references/references_host.h"

#define SOURCE_NAMES_BYTES 384

/* A place in a line that says "node ID". */
struct source_mention {
	uint32_t id;
	int start, end; /* offsets in the line */
};

/* Finds the first mention of a source that is not a node. Returns false if
 * `line` has none. */
bool source_names_find(const char *line, struct source_mention *mention);

/* Writes the name of the reference `id`, such as "NTP server pool.example at
 * 192.0.2.1:123". `rows` are those of references_rows(). */
void source_names_of_reference(uint32_t id, const struct references_row *rows,
			       size_t count, char name[SOURCE_NAMES_BYTES]);

#endif
