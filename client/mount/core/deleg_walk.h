/* Notices that a program walks a tree, and says how much of it the delegation
 * should take ahead (H15). A wrong guess costs another client a recall, and a
 * long wait if this host fails. So a few changes are no walk, wherever they
 * are.
 *
 * A walk changes DELEG_WALK_FILES files and three directories without a pause.
 * Its scope is the subtree of their nearest common ancestor. That ancestor
 * moves up only if one process goes from a directory to the next, and the files
 * are then counted anew. rsync gives the top directory its modification time,
 * and runs ahead of its files; below such a directory, no files are needed.
 *
 * A program such as rm -r shows itself sooner, because it keeps directories
 * open. One change is enough if it has the directory and its parent open, and
 * two are if it has only the directory open.
 *
 * cp -al walks its source, and builds a new tree meanwhile. That tree does not
 * end the walk, and is no part of it.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_WALK_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_WALK_H

#include "client/mount/core/recall.h"
#include "storaged/core/command.h"

#define DELEG_PATH_MAX	 64u
#define DELEG_WALK_FILES 50u

/* A directory, its parent, and so on. It is a hint, and may be out of date. */
struct deleg_path {
	uint64_t dirs[DELEG_PATH_MAX];
	uint32_t count;
	uint32_t descended; /* the program has so many of them open */
	int32_t process;    /* of the program */
};

struct deleg_walk {
	struct deleg_path scope; /* empty: there is no walk */
	uint64_t seen[3];	 /* directories towards the next scope */
	uint32_t seen_count;
	struct deleg_path common; /* their ancestors */
	int32_t process;	  /* of the latest visit */
	uint64_t dated_dir;	  /* the walk began by dating it; 0: no */
	bool follows_links;	  /* `seen` has only sources of links */

	uint64_t files[DELEG_WALK_FILES]; /* a ring of the latest ones */
	uint64_t file_count;		  /* since `common` has changed */
	int64_t changed_raw_ns;		  /* when that count rose last */

	/* Another client works below these, so none becomes a scope. */
	struct deleg_path shared;
	int64_t shared_until_raw_ns;
	struct recall_pause pause;
};

void deleg_walk_init(struct deleg_walk *walk);

/* Call it for each change, delegated or not. */
void deleg_walk_note_change(struct deleg_walk *walk,
			    const struct command *command, int64_t now_ns);

enum deleg_walk_step {
	DELEG_WALK_CHANGES = 0,
	DELEG_WALK_REPEATS, /* the directory has just had another change */
	DELEG_WALK_MAKES_DIR,
	DELEG_WALK_DATES_DIR,  /* it gets a given modification time */
	DELEG_WALK_LINKS_FROM, /* one of its files gets a name elsewhere */
};

/* A change needs path->dirs[0], which is not delegated. Returns the levels of
 * struct command_reach; 0: the change is no part of a walk. */
uint32_t deleg_walk_visit(struct deleg_walk *walk,
			  const struct deleg_path *path,
			  enum deleg_walk_step step, int64_t now_ns);

/* After a visit: only the files are missing for a walk. Its directory is then
 * worth a delegation at the first change, but the neighbours are not. */
bool deleg_walk_may_begin(const struct deleg_walk *walk);

/* The delegation has ended. is_contested: another client has disturbed it. */
void deleg_walk_end(struct deleg_walk *walk, bool is_contested, int64_t now_ns);

#endif
