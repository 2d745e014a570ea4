/* Keeps the directories in a stack. The stack is emptied when no directory was
 * listed for PAUSE_NS. */
#include "client/mount/core/frontier.h"

#include <string.h>

#include "common/units.h"

#define PAUSE_NS (2 * NS_PER_SEC)

static void remove_dirs(struct frontier *frontier, size_t first, size_t count)
{
	frontier->count -= count;
	memmove(frontier->dirs + first, frontier->dirs + first + count,
		(frontier->count - first) * sizeof(*frontier->dirs));
}

enum frontier_guess frontier_enter(struct frontier *frontier, uint64_t dir,
				   uint64_t changes, bool is_missed,
				   int64_t now_ns)
{
	const bool has_changed = changes != frontier->changes;

	if (now_ns - frontier->listed_ns > PAUSE_NS) {
		frontier->count = 0;
		frontier->has_missed = false;
	}
	frontier->has_missed |= is_missed;
	frontier->listed_ns = now_ns;
	frontier->changes = changes;
	for (size_t i = frontier->count; i-- > 0;) {
		if (frontier->dirs[i] != dir)
			continue;
		remove_dirs(frontier, i, 1);
		return has_changed && !frontier->has_missed ? FRONTIER_CHANGES
							    : FRONTIER_WALKS;
	}
	return FRONTIER_LISTS;
}

void frontier_add(struct frontier *frontier, uint64_t dir)
{
	if (frontier->count == FRONTIER_DIRS_MAX)
		remove_dirs(frontier, 0, FRONTIER_DIRS_MAX / 2);
	frontier->dirs[frontier->count++] = dir;
}

uint64_t frontier_take(struct frontier *frontier)
{
	return frontier->count > 0 ? frontier->dirs[--frontier->count] : 0;
}
