/* The limit on compaction by free space: a copy takes space before the old
 * chunk frees any. */
#include "storaged/core/compaction/afford.h"

#include <sys/param.h>

#include "common/units.h"

#define REST_TIMES  3 /* clients get three quarters of the time */
#define REST_MAX_NS NS_PER_SEC

enum waste_need afford_least(const struct afford_node *nodes, uint32_t count,
			     bool has_room, uint64_t reserve_bytes)
{
	enum waste_need least = has_room ? WASTE_SEAMS : WASTE_HOLLOW;

	for (uint32_t i = 0; i < count; i++) {
		const struct afford_node *node = &nodes[i];

		/* The node would lose a copy: speed is not worth that. */
		if (!node->answers || node->disk_full)
			least = MAX(least, WASTE_DEAD);
		if (!node->answers)
			continue;
		/* The rest of the reserve is for deleting files. */
		if (node->keeps_freed ||
		    (!has_room && node->free_bytes < reserve_bytes / 2))
			return WASTE_NEEDS;
	}
	return least;
}

/* A hollow window is cheap to copy, and clients can make one with little work.
 * So those do not yield, or a quota would not protect the disk. */
int64_t afford_rest_ns(enum waste_need need, bool demanded, int64_t took_ns)
{
	if (!demanded || need == WASTE_HOLLOW)
		return 0;
	return MIN(took_ns * REST_TIMES, REST_MAX_NS);
}
