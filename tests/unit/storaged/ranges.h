/* Tables of ranges for COMMAND_WRITE_RANGES. */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_RANGES_H
#define RAFTFS_TESTS_UNIT_STORAGED_RANGES_H

#include "storaged/core/command.h"

/* Returns a table of `count` ranges that begins with `first`. Each further
 * range has the same length, and starts `step` bytes after the start of the
 * previous one. `count` may exceed a command's limit by one. The table is valid
 * until the next call. */
static inline struct bytes ranges_spaced(struct command_range first,
					 uint64_t step, size_t count)
{
	static uint8_t table[(COMMAND_RANGES_MAX + 1) * COMMAND_RANGE_BYTES];
	struct writer w;

	writer_init(&w, table, sizeof(table));
	for (size_t i = 0; i < count; i++, first.offset += step)
		command_range_write(&w, first);
	return (struct bytes){table, writer_bytes(&w)};
}

#define RANGES(offset, bytes, step, count)                                     \
	ranges_spaced((struct command_range){offset, bytes}, step, count)

#endif
