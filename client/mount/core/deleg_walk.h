/* Notices that programs walk a tree, and says how much of it the delegation
 * should take ahead (H15). A wrong guess costs another client one recall.
 *
 * Changes in three directories, one soon after the other, make a walk. Its
 * scope is the subtree of their nearest common ancestor. The scope then counts
 * as one of the three, so it grows as the walk goes upwards.
 * One change is enough if its program has listed its way down to it, and two
 * are if it has listed only their directory.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_WALK_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_WALK_H

#include "client/mount/core/recall.h"

#define DELEG_PATH_MAX 64u

/* A directory, its parent, and so on. It is a hint, and may be out of date. */
struct deleg_path {
	uint64_t dirs[DELEG_PATH_MAX];
	uint32_t count;
	uint32_t descended; /* the program has listed its way through so many */
};

struct deleg_walk {
	struct deleg_path scope; /* empty: there is no walk */
	uint64_t seen[2];	 /* directories towards the next scope */
	uint32_t seen_count;
	struct deleg_path common; /* their ancestors */
	int64_t changed_raw_ns;

	/* Another client works below these, so none becomes a scope. */
	struct deleg_path shared;
	int64_t shared_until_raw_ns;
	struct recall_pause pause;
};

void deleg_walk_init(struct deleg_walk *walk);

/* Call it for each change, delegated or not. */
void deleg_walk_note_change(struct deleg_walk *walk, int64_t now_ns);

enum deleg_walk_step {
	DELEG_WALK_CHANGES = 0,
	DELEG_WALK_REPEATS, /* the directory has just had another change */
	DELEG_WALK_MAKES_DIR,
};

/* A change needs path->dirs[0], which is not delegated. Returns the levels of
 * struct command_reach; 0: the change is no part of a walk. */
uint32_t deleg_walk_visit(struct deleg_walk *walk,
			  const struct deleg_path *path,
			  enum deleg_walk_step step, int64_t now_ns);

/* The delegation has ended. is_contested: another client has disturbed it. */
void deleg_walk_end(struct deleg_walk *walk, bool is_contested, int64_t now_ns);

#endif
