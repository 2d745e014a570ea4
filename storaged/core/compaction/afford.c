/* The limit on compaction by free space: a copy takes space before the old
 * chunk frees any. */
#include "storaged/core/compaction/afford.h"

#include <sys/param.h>

#include "common/units.h"

#define VIEW_RESERVES 2u
#define REST_TIMES    3 /* clients get three quarters of the time */
#define REST_MAX_NS   NS_PER_SEC

enum waste_need afford_least(const struct afford_node *nodes, uint32_t count,
			     bool has_room, uint64_t reserve_bytes)
{
	enum waste_need least = has_room ? WASTE_SEAMS : WASTE_HOLLOW;

	for (uint32_t i = 0; i < count; i++) {
		const struct afford_node *node = &nodes[i];

		/* A rewrite that only speeds up reads is not worth a missing
		 * copy on this node, or a duplicate. */
		if (!node->answers || node->disk_full || node->keeps_freed)
			least = MAX(least, WASTE_DEAD);
		if (!node->answers)
			continue;
		/* A full disk would free the chunks that a backup view
		 * needs. */
		if (node->keeps_freed &&
		    node->free_bytes < VIEW_RESERVES * reserve_bytes)
			return WASTE_NEEDS;
		/* The rest of the reserve is for deleting files. */
		if (!has_room && node->free_bytes < reserve_bytes / 2)
			return WASTE_NEEDS;
	}
	return least;
}

/* A hollow (mostly dead) window is cheap to copy, and clients can make one with
 * little work. Its rewrite does not pause for clients; otherwise they could
 * fill the disk despite a quota. */
bool afford_hurries(const struct waste_plan *plan)
{
	return plan->need == WASTE_HOLLOW ||
	       (plan->need == WASTE_DEAD && plan->is_behind);
}

int64_t afford_rest_ns(const struct waste_plan *plan, bool demanded,
		       int64_t took_ns)
{
	if (!demanded || afford_hurries(plan))
		return 0;
	return MIN(took_ns * REST_TIMES, REST_MAX_NS);
}
