/* The names on the way to a path and below it, each with what it leads to now
 * and with what was last deleted under it.
 *
 * Names are merged by path. So a directory that was deleted and made again has
 * the names of both. A rename is no deletion, except that a volume driver
 * deletes a volume's data by a rename into its trash.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_UNDELETE_TREE_H
#define RAFTFS_CLIENT_CLI_FILES_UNDELETE_TREE_H

#include "client/cli/cli.h"
#include "client/lib/versions.h"
#include "common/table.h"

struct undelete_name {
	struct undelete_name *parent; /* NULL: the root */
	struct undelete_name *next;   /* in the list of all names */
	char *name;
	struct raftfs_attr now; /* ino 0: the name is free */
	/* The last deleted version; attr.ino 0: there is none. Of its texts,
	 * only `at` is set. */
	struct version then;
	struct undelete_name **children; /* sorted by name */
	size_t child_count;
	/* It is the path that was asked for, its journal, or below it. */
	bool is_inside;
	bool was_moved;	 /* A file has left this name by a rename. */
	bool is_store;	 /* The directory holds volumes. */
	bool is_volume;	 /* The directory has the record of a volume. */
	bool is_foreign; /* Another user has made the directory again. */

	/* undelete_choice.h sets the rest. */
	bool is_chosen;
	bool is_tidied; /* A program removed it while it worked there. */
	bool is_late;
	uint64_t twin;
	struct table_link link;
};

/* The last change of a file that has or had a name inside. */
struct undelete_change {
	const struct undelete_name *name;
	uint64_t ino; /* its own number */
	int64_t ctime_ns, mtime_ns;
	int64_t stamp_ns; /* of the last moment with it; INT64_MAX: it exists */
	int64_t deleted_by_ns;		  /* 0: it was not deleted */
	int64_t run_start_ns, run_end_ns; /* undelete_work.h sets these. */
};

struct undelete_tree {
	struct cli *cli;
	struct undelete_name *root; /* the first in the list of all names */
	struct undelete_name *last;
	struct undelete_name *target; /* NULL: nothing is known of the path */
	size_t name_count;
	uint64_t closed_dir_count; /* inside; the user may not list them */
	struct undelete_change *changes;
	size_t change_count, change_room;
	enum rfs_err err; /* the first one of undelete_tree_find_beside() */
};

/* path: as host_paths_resolve() gives it. Prints a failure, and returns the
 * exit code. Call undelete_tree_free() in any case. */
RFS_MUST_USE int undelete_tree_read(struct undelete_tree *tree, struct cli *cli,
				    const char *path);
void undelete_tree_free(struct undelete_tree *tree);

/* NULL: the directory has no such name. */
struct undelete_name *undelete_tree_find(const struct undelete_name *dir,
					 const char *name);

/* Looks for `name` in the last moment that shows `other`. False: that moment
 * lacks it, and *attr is of the nearest directory above. */
bool undelete_tree_find_beside(struct undelete_tree *tree,
			       const struct undelete_name *other,
			       const struct undelete_name *name,
			       struct raftfs_attr *attr);

/* The caller frees the path. */
char *undelete_tree_path(const struct undelete_name *name);

/* Whether the present file is the deleted one, as an undelete has made it. */
bool undelete_tree_is_back(const struct undelete_name *name);

#endif
