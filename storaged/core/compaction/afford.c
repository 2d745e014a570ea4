/* Limits compaction when disks are nearly full. Compaction writes a new chunk
 * before it frees the old one, so it needs free space at first. */
#include "storaged/core/compaction/afford.h"

#include <sys/param.h>

#include "common/units.h"

#define VIEW_RESERVES 2u
/* Pause for this multiple of a rewrite's duration, so that clients get three
 * quarters of the time. */
#define REST_TIMES  3
#define REST_MAX_NS NS_PER_SEC

enum waste_need afford_least(const struct afford_node *nodes, uint32_t count,
			     bool has_room, uint64_t reserve_bytes)
{
	enum waste_need least = has_room ? WASTE_SEAMS : WASTE_HOLLOW;

	for (uint32_t i = 0; i < count; i++) {
		const struct afford_node *node = &nodes[i];

		/* Allow only rewrites that free space. A node that is full or
		 * does not answer would not get the new chunk. A node with a
		 * running backup would keep both the old and the new chunk. */
		if (!node->answers || node->disk_full || node->keeps_freed)
			least = MAX(least, WASTE_DEAD);
		if (!node->answers)
			continue;
		/* A running backup on this node still reads chunks that were
		 * freed. If the disk fills up, the node deletes those chunks
		 * anyway. So allow no rewrite while the disk has little room.
		 */
		if (node->keeps_freed &&
		    node->free_bytes < VIEW_RESERVES * reserve_bytes)
			return WASTE_NEEDS;
		/* Allow no rewrite: the second half of the disk's reserve is
		 * needed for deleting files. */
		if (!has_room && node->free_bytes < reserve_bytes / 2)
			return WASTE_NEEDS;
	}
	return least;
}

/* A range whose chunks are mostly unused (WASTE_HOLLOW) is cheap to copy.
 * Clients can produce such ranges with little work, and could so fill the disk
 * despite a quota. Therefore compaction does not pause after such a rewrite to
 * leave time for clients. */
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
