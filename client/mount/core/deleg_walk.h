/* Notices that a program walks a tree, and says how much of that tree the
 * delegation should take before the program gets there (H15). A wrong guess
 * costs another client a recall, and a long wait if this host fails. So a few
 * changes never count as a walk, wherever they are.
 *
 * A walk is recognised when DELEG_WALK_FILES files and three directories were
 * changed without a pause. Its scope is the subtree of their nearest common
 * ancestor. That ancestor moves up only if one process goes from a directory to
 * the next, and the files are then counted anew. rsync gives the top directory
 * its modification time, and changes directories long before their files. Below
 * a directory whose time was set first, a walk therefore needs no changed
 * files.
 *
 * A program such as rm -r is recognised sooner, because it keeps directories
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

/* A directory, its parent, and so on. The path is a hint, and may be out of
 * date. */
struct deleg_path {
	uint64_t dirs[DELEG_PATH_MAX];
	uint32_t count;
	uint32_t descended; /* how many of `dirs` the program has open */
	int32_t process;    /* the program's process id */
};

struct deleg_walk {
	/* The path of the subtree that is being walked; empty if there is no
	 * walk. */
	struct deleg_path scope;
	/* The directories in which changes were seen. When there are enough,
	 * their common ancestor becomes `scope`. */
	uint64_t seen[3];
	uint32_t seen_count;
	/* The path of the nearest common ancestor of the directories in
	 * `seen`. */
	struct deleg_path common;
	int32_t process; /* the process of the latest visit */
	/* The directory in which the walk began, if the program began by
	 * setting that directory's modification time, as rsync does; otherwise
	 * 0. */
	uint64_t dated_dir;
	/* True while the program makes hard links, as cp -al does. `seen` then
	 * has only the directories that contain the links' source files. */
	bool follows_links;

	/* A ring with keys of the latest changed files, so that each file
	 * counts once. */
	uint64_t files[DELEG_WALK_FILES];
	/* The number of different files that the program has changed since
	 * `common` was last set to another directory. */
	uint64_t file_count;
	int64_t changed_raw_ns; /* when file_count last rose */

	/* The path of the last walked subtree in which another client worked
	 * too. Before shared_until_raw_ns, the mount requests no delegation for
	 * the whole subtree of any directory in this path. */
	struct deleg_path shared;
	int64_t shared_until_raw_ns;
	struct recall_pause pause;
};

void deleg_walk_init(struct deleg_walk *walk);

/* Counts the file that the command changes. Call it for each change, delegated
 * or not. */
void deleg_walk_note_change(struct deleg_walk *walk,
			    const struct command *command, int64_t now_ns);

enum deleg_walk_step {
	DELEG_WALK_CHANGES = 0,
	DELEG_WALK_REPEATS, /* the directory has just had another change */
	DELEG_WALK_MAKES_DIR,
	DELEG_WALK_DATES_DIR,  /* the directory's mtime is set */
	DELEG_WALK_LINKS_FROM, /* one of its files gets a link elsewhere */
};

/* Call it for a change in the directory path->dirs[0], if that directory is not
 * delegated. If the change is part of a walk through a tree, the result says
 * which subtree the mount should acquire. That is 1 for the directory's own
 * subtree, 2 for its parent's, and so on. Otherwise the result is 0. */
uint32_t deleg_walk_visit(struct deleg_walk *walk,
			  const struct deleg_path *path,
			  enum deleg_walk_step step, int64_t now_ns);

/* Call after deleg_walk_visit(). Returns true if a program may be starting to
 * walk a tree: it has changed enough directories, but too few files so far. The
 * mount should then acquire the visited directory at once, but no whole subtree
 * yet. */
bool deleg_walk_may_begin(const struct deleg_walk *walk);

/* Forgets the present walk. Call it when the delegation has ended. is_contested
 * says that another client's recall has interrupted the work. */
void deleg_walk_end(struct deleg_walk *walk, bool is_contested, int64_t now_ns);

#endif
