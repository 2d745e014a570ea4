/* The tree of names that `raftfs undelete PATH` considers: those on the way to
 * PATH, and those below it. Each name has the file that bears it now, and the
 * last deleted file that bore it.
 *
 * Names are merged by path. So a directory that was deleted and made again has
 * the names of both versions. A rename is no deletion, except that a volume
 * driver deletes a volume's data by a rename into its trash.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_TREE_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_TREE_H

#include "client/cli/cli.h"
#include "client/lib/versions.h"
#include "client/cli/gates.h"
#include "common/table.h"

struct undelete_name {
	struct undelete_name *parent; /* NULL for the root */
	struct undelete_name *next;   /* in the list of all names */
	char *name;
	/* The present file; ino is 0 if there is none. */
	struct raftfs_attr now;
	/* The last deleted file of this name; attr.ino is 0 if there is none.
	 * Of the strings in this struct, only `at` and `dir_path` are set. */
	struct version then;
	struct undelete_name **children; /* sorted by name */
	size_t child_count;
	/* True if this name is the path that the user asked for, or lies below
	 * that path. If that path is a database file, this is also true for its
	 * journal. */
	bool is_inside;
	bool was_moved; /* A file that had this name was renamed. */
	/* The directory holds the volumes of a CSI or Docker volume driver. */
	bool is_pool;
	/* The directory is a volume of a CSI or Docker volume driver: it
	 * contains the file in which the driver describes a volume. */
	bool is_volume;

	/* undelete_reach.h sets the next fields. is_foreign means that the
	 * directory was deleted, and that a user who had no part in it has made
	 * a new one of this name. */
	bool is_foreign;
	/* The directory stands for a deleted one, but the user who has made it
	 * could not give it its owner. */
	bool is_stand_in;
	/* The present directory gets these from the deleted one. */
	bool gets_quota, gets_attributes;
	/* The gates of the directory and those above it: now, and after the
	 * undelete. NULL until they are needed. */
	struct reach_gate *present_way;
	const struct reach_gate *way;

	/* undelete_choice_make() sets the remaining fields. is_chosen means
	 * that the name is to be restored. */
	bool is_chosen;
	/* True if a program seems to have removed this name as part of its
	 * normal work. The name then does not count as part of the deletion
	 * that is to be undone. */
	bool is_tidied;
	bool is_late; /* restore it after all else in its directory */
	/* The deleted file of this name may still exist under another name.
	 * This is its present inode, to which the name is then restored as a
	 * hard link; otherwise 0. */
	uint64_t twin;
	struct table_link link;
};

/* The last change of one file that has, or had, a name at or below the path
 * that the user asked for. */
struct undelete_change {
	const struct undelete_name *name;
	uint64_t ino; /* the file's own inode number */
	int64_t ctime_ns, mtime_ns;
	/* The time of the last saved state of the tree that still has the file;
	 * INT64_MAX if the file still exists. The time is on the cluster's
	 * internal scale. */
	int64_t stamp_ns;
	/* The file was deleted at this cluster time or earlier; 0 if it was not
	 * deleted. */
	int64_t deleted_by_ns;
	/* Changes that follow each other closely form a series. These are the
	 * first and the last ctime in this change's series.
	 * undelete_work_sort() sets them. */
	int64_t run_start_ns, run_end_ns;
};

struct undelete_tree {
	struct cli *cli;
	struct gates gates;
	struct undelete_name *root; /* the first in the list of all names */
	struct undelete_name *last;
	/* The path that the user asked for; NULL if nothing is known of it. */
	struct undelete_name *target;
	size_t name_count;
	/* Directories below the path that the user may not list. */
	uint64_t closed_dir_count;
	struct undelete_change *changes;
	size_t change_count, change_room;
	enum rfs_err err; /* the first error while the choice is made */
};

/* Reads the present and the deleted names on the way to `path` and below it.
 * `path` is a path of the cluster, from host_paths_resolve(). Prints a failure,
 * and returns the exit code. Call undelete_tree_free() in any case. */
RFS_MUST_USE int undelete_tree_read(struct undelete_tree *tree, struct cli *cli,
				    const char *path);
void undelete_tree_free(struct undelete_tree *tree);

/* Records as in handle.h that an earlier tree has ended while it was read.
 * Returns STALE. */
enum rfs_err undelete_tree_refuse_stale(void);

/* Returns NULL if the directory has no such name. */
struct undelete_name *undelete_tree_find(const struct undelete_name *dir,
					 const char *name);

/* Looks up `name` in the tree as it was just before the file `other` was
 * deleted. That is the last saved state of the tree that still has `other`.
 * Returns false if that state lacks `name`. *attr then describes the nearest
 * directory above `name`. */
bool undelete_tree_find_beside(struct undelete_tree *tree,
			       const struct undelete_name *other,
			       const struct undelete_name *name,
			       struct raftfs_attr *attr);

/* Returns the name's full path, which the caller frees. */
char *undelete_tree_path(const struct undelete_name *name);

/* Returns true if the present file is a copy of the deleted one, as an undelete
 * makes it. */
bool undelete_tree_is_back(const struct undelete_name *name);

#endif
