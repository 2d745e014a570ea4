/* Recognises that a program works through a directory tree, by tracking the
 * common ancestor of the directories that it changes. */
#include "client/mount/core/deleg_walk.h"

#include <string.h>
#include <sys/param.h>

#include "common/crc32c.h"
#include "storaged/core/op_table.h"

/* A program's walk through a tree counts as ended if no further file is changed
 * for this time. */
#define GAP_NS	      (2 * NS_PER_SEC)
#define SHARED_MIN_NS (2 * NS_PER_SEC)
#define SHARED_MAX_NS (60 * NS_PER_SEC)

void deleg_walk_init(struct deleg_walk *walk)
{
	*walk = (struct deleg_walk){
		.pause = {.min_ns = SHARED_MIN_NS, .max_ns = SHARED_MAX_NS}};
}

/* Returns the position of `dir` in the path, counted from 1; 0 if it is not in
 * the path. */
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

/* walk->common is the common ancestor of the directories that a program has
 * changed. This moves it up until it is an ancestor of `path` too. Returns
 * false if the change at `path` does not belong to the same walk through the
 * tree. */
static bool meet(struct deleg_walk *walk, const struct deleg_path *path,
		 int64_t now_ns)
{
	struct deleg_path *common = &walk->common;
	uint32_t below = 0;

	while (below < common->count && !level_of(path, common->dirs[below]))
		below++;
	if (below > 0 && path->process != walk->process)
		return false;
	if (below > 0)
		walk->file_count = 0;
	go_up(common, below);
	return common->count > 0 && !is_shared(walk, common->dirs[0], now_ns);
}

static void begin_at(struct deleg_walk *walk, const struct deleg_path *path)
{
	walk->common = *path;
	walk->seen[0] = path->dirs[0];
	walk->seen_count = 1;
	walk->file_count = walk->dated_dir = 0;
}

static bool is_walk(const struct deleg_walk *walk)
{
	return walk->file_count >= DELEG_WALK_FILES ||
	       walk->dated_dir == walk->common.dirs[0];
}

/* Returns a number that identifies the file which the command changes. A
 * removal has only a name, so the name is hashed. Returns 0 for creations and
 * renames, so that they are not counted. A program that saves one file makes
 * several of those, and the file is counted at its write anyway. */
static uint64_t file_of(const struct command *command)
{
	if (command->op == COMMAND_UNLINK || command->op == COMMAND_RMDIR)
		return command->ino << 32 |
		       crc32c(0, command->name.data, command->name.bytes);
	if (command->op == COMMAND_LINK)
		return command->target;
	return op_class(command->op) == OP_CLASS_NAME ? 0 : command->ino;
}

static void count_file(struct deleg_walk *walk, uint64_t file, int64_t now_ns)
{
	for (size_t i = 0; i < MIN(walk->file_count, DELEG_WALK_FILES); i++)
		if (walk->files[i] == file)
			return;
	walk->files[walk->file_count++ % DELEG_WALK_FILES] = file;
	walk->changed_raw_ns = now_ns;
}

void deleg_walk_note_change(struct deleg_walk *walk,
			    const struct command *command, int64_t now_ns)
{
	const uint64_t file = file_of(command);

	if (now_ns - walk->changed_raw_ns > GAP_NS) {
		walk->file_count = walk->seen_count = walk->scope.count = 0;
		walk->changed_raw_ns = now_ns;
	}
	if (file != 0)
		count_file(walk, file, now_ns);
}

static uint32_t visit(struct deleg_walk *walk, const struct deleg_path *path,
		      enum deleg_walk_step step, int64_t now_ns)
{
	const uint64_t dir = path->dirs[0];

	if (scope_level(walk, path) > 0)
		return scope_level(walk, path);
	/* A mkdir begins a new subtree. It does not suggest that the program
	 * will change the existing directories nearby. */
	if (step == DELEG_WALK_MAKES_DIR) {
		if (!walk->follows_links || walk->process != path->process)
			walk->seen_count = 0;
		return 0;
	}
	if (walk->follows_links != (step == DELEG_WALK_LINKS_FROM)) {
		walk->follows_links = !walk->follows_links;
		walk->seen_count = 0;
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
		if (step == DELEG_WALK_DATES_DIR)
			walk->dated_dir = dir;
	} else if (walk->seen_count == 1) {
		walk->seen[walk->seen_count++] = dir;
	} else if (is_walk(walk)) {
		walk->scope = walk->common;
		begin_at(walk, &walk->scope);
	} else {
		walk->seen[2] = dir;
		walk->seen_count = 3;
	}
	return scope_level(walk, path);
}

uint32_t deleg_walk_visit(struct deleg_walk *walk,
			  const struct deleg_path *path,
			  enum deleg_walk_step step, int64_t now_ns)
{
	const uint32_t levels = visit(walk, path, step, now_ns);

	walk->process = path->process;
	return levels;
}

bool deleg_walk_may_begin(const struct deleg_walk *walk)
{
	return walk->seen_count == 3;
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
