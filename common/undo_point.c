/* Writes the name of an undo point. */
#include "common/undo_point.h"

#include <inttypes.h>
#include <stdio.h>

size_t undo_point_name(uint64_t owner, uint64_t index,
		       char name[UNDO_POINT_NAME_BYTES])
{
	const size_t shared =
		(size_t)snprintf(name, UNDO_POINT_NAME_BYTES,
				 UNDO_POINT_PREFIX "%" PRIu64 "-", owner);

	snprintf(name + shared, UNDO_POINT_NAME_BYTES - shared, "%" PRIu64,
		 index);
	return shared;
}
