/* The names on the way to a path and below it, each with the file that has the
 * name now and the last file of that name that was deleted.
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
	struct undelete_name *parent; /* NULL for the root */
	struct undelete_name *next;   /* in the list of all names */
	char *name;
	/* The present file; ino is 0 if there is none. */
	struct raftfs_attr now;
	/* The last deleted version; attr.ino is 0 if there is none. Of its text
	 * fields, only `at` is set. */
	struct version then;
	struct undelete_name **children; /* sorted by name */
	size_t child_count;
	/* The name is the path that the user asked for, that file's database
	 * journal, or below that path. */
	bool is_inside;
	bool was_moved;	 /* A file has left this name by a rename. */
	bool is_pool;	 /* The directory holds volumes. */
	bool is_volume;	 /* The directory has the record of a volume. */
	bool is_foreign; /* Another user has made the directory again. */

	/* undelete_choice.h sets the rest. */
	bool is_chosen;
	bool is_tidied; /* A program removed it while it worked there. */
	bool is_late;
	uint64_t twin;
	struct table_link link;
};

/* The last change of a file that has or had a name with is_inside. */
struct undelete_change {
	const struct undelete_name *name;
	uint64_t ino; /* the file's own inode number */
	int64_t ctime_ns, mtime_ns;
	/* Stamp of the last moment that shows the file; INT64_MAX if it still
	 * exists. */
	int64_t stamp_ns;
	/* The file was deleted at this cluster time or earlier; 0 if it was not
	 * deleted. */
	int64_t deleted_by_ns;
	/* First and last ctime of the run of changes that this one belongs to.
	 * undelete_work.h sets them. */
	int64_t run_start_ns, run_end_ns;
};

struct undelete_tree {
	struct cli *cli;
	struct undelete_name *root; /* the first in the list of all names */
	struct undelete_name *last;
	/* The path that the user asked for; NULL if nothing is known of it. */
	struct undelete_name *target;
	size_t name_count;
	/* Directories below the path that the user may not list. */
	uint64_t closed_dir_count;
	struct undelete_change *changes;
	size_t change_count, change_room;
	enum rfs_err err; /* the first error of undelete_tree_find_beside() */
};

/* `path` is as host_paths_resolve() gives it. Prints a failure, and returns the
 * exit code. Call undelete_tree_free() in any case. */
RFS_MUST_USE int undelete_tree_read(struct undelete_tree *tree, struct cli *cli,
				    const char *path);
void undelete_tree_free(struct undelete_tree *tree);

/* Returns NULL if the directory has no such name. */
struct undelete_name *undelete_tree_find(const struct undelete_name *dir,
					 const char *name);

/* Looks for `name` in the last moment that shows `other`. Returns false if that
 * moment lacks it; *attr then describes the nearest directory above it. */
bool undelete_tree_find_beside(struct undelete_tree *tree,
			       const struct undelete_name *other,
			       const struct undelete_name *name,
			       struct raftfs_attr *attr);

/* The caller frees the path. */
char *undelete_tree_path(const struct undelete_name *name);

/* Returns true if the present file is a copy of the deleted one, as an undelete
 * makes it. */
bool undelete_tree_is_back(const struct undelete_name *name);

#endif
