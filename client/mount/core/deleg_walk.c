/* Follows the common ancestor of the directories that programs change. */
#include "client/mount/core/deleg_walk.h"

#include <string.h>

#define GAP_NS	      (2 * NS_PER_SEC) /* without a change: other work begins */
#define SHARED_MIN_NS (2 * NS_PER_SEC)
#define SHARED_MAX_NS (60 * NS_PER_SEC)

void deleg_walk_init(struct deleg_walk *walk)
{
	*walk = (struct deleg_walk){
		.pause = {.min_ns = SHARED_MIN_NS, .max_ns = SHARED_MAX_NS}};
}

/* 1 for the first directory of the path; 0: it is not there. */
static uint32_t level_of(const struct deleg_path *path, uint64_t dir)
{
	for (uint32_t i = 0; i < path->count; i++)
		if (path->dirs[i] == dir)
			return i + 1;
	return 0;
}

static uint32_t scope_level(const struct deleg_walk *walk,
			    const struct deleg_path *path)
{
	return walk->scope.count > 0 ? level_of(path, walk->scope.dirs[0]) : 0;
}

static bool is_shared(const struct deleg_walk *walk, uint64_t dir,
		      int64_t now_ns)
{
	return now_ns < walk->shared_until_raw_ns &&
	       level_of(&walk->shared, dir) > 0;
}

static void go_up(struct deleg_path *path, uint32_t levels)
{
	path->count -= levels;
	memmove(path->dirs, path->dirs + levels,
		path->count * sizeof(*path->dirs));
}

/* False: no common ancestor could be a scope. */
static bool meet(struct deleg_walk *walk, const struct deleg_path *path,
		 int64_t now_ns)
{
	struct deleg_path *common = &walk->common;
	uint32_t below = 0;

	while (below < common->count && !level_of(path, common->dirs[below]))
		below++;
	go_up(common, below);
	return common->count > 0 && !is_shared(walk, common->dirs[0], now_ns);
}

static void begin_at(struct deleg_walk *walk, const struct deleg_path *path)
{
	walk->common = *path;
	walk->seen[0] = path->dirs[0];
	walk->seen_count = 1;
}

void deleg_walk_note_change(struct deleg_walk *walk, int64_t now_ns)
{
	if (now_ns - walk->changed_raw_ns > GAP_NS)
		walk->seen_count = 0;
	walk->changed_raw_ns = now_ns;
}

uint32_t deleg_walk_visit(struct deleg_walk *walk,
			  const struct deleg_path *path,
			  enum deleg_walk_step step, int64_t now_ns)
{
	const uint64_t dir = path->dirs[0];

	if (scope_level(walk, path) > 0)
		return scope_level(walk, path);
	/* A new tree begins, which says nothing about its neighbours. */
	if (step == DELEG_WALK_MAKES_DIR) {
		walk->seen_count = 0;
		return 0;
	}
	if (path->descended > (step == DELEG_WALK_REPEATS ? 0 : 1) &&
	    !is_shared(walk, path->dirs[path->descended - 1], now_ns)) {
		walk->scope = *path;
		go_up(&walk->scope, path->descended - 1);
		begin_at(walk, &walk->scope);
		return path->descended;
	}
	for (uint32_t i = 0; i < walk->seen_count; i++)
		if (walk->seen[i] == dir)
			return 0;
	if (walk->seen_count == 0 || !meet(walk, path, now_ns)) {
		begin_at(walk, path);
	} else if (walk->seen_count == 1) {
		walk->seen[walk->seen_count++] = dir;
	} else {
		walk->scope = walk->common;
		begin_at(walk, &walk->scope);
	}
	return scope_level(walk, path);
}

void deleg_walk_end(struct deleg_walk *walk, bool is_contested, int64_t now_ns)
{
	if (is_contested && walk->scope.count > 0) {
		walk->shared = walk->scope;
		walk->shared_until_raw_ns =
			now_ns +
			recall_pause_ns(&walk->pause,
					now_ns - walk->shared_until_raw_ns);
	}
	walk->scope.count = walk->seen_count = 0;
}
