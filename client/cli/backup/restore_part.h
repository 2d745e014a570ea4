/* Loads the names that a restore considers: all, or those of restore --only.
 *
 * Directories and hard links stay in memory. The other, *loose* files wait in a
 * temporary file, and come back in batches. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_list.h"

/* The user's options. */
struct restore_order {
	char **only; /* none: the whole tree */
	size_t only_count;
	const char *into; /* NULL: each name gets the place that it had */
	bool adds_missing;
	const struct backup_list *backups; /* NULL: there was no choice */
};

/* A path that was named, or a directory above one. */
struct restore_path {
	char *text; /* as in a manifest */
	bool is_named;
	bool is_found; /* it is named, and the backup has it */
	bool is_dir;
	uint64_t ino;
	uint32_t uid;
	uint32_t mode;
	/* Stands for the found paths below it; 0: there are none. */
	uint64_t below_key;
};

struct restore_part {
	const struct restore_order *order;
	bool is_whole;		    /* with the settings of the cluster */
	struct restore_path *paths; /* sorted */
	size_t path_count;
	bool lacks_some; /* a named path, or the rest of a directory */
	/* The directory of the backup that order->into stands for. */
	const struct restore_path *base;
	/* The path that --into moves: a single file, or else the base. */
	const struct restore_path *moved;
	FILE *loose; /* lines of a manifest */
	uint64_t loose_count;
};

/* All directories and hard links go into the last manifest of the set. Unless
 * the part is whole, only the quotas of directories remain of its settings.
 * Paths that the backup lacks are reported. False: it lacks all, or another
 * error was reported. restore_part_free() follows in either case. */
RFS_MUST_USE bool restore_part_load(struct backup_set *set,
				    const struct restore_order *order,
				    struct restore_part *part);
void restore_part_free(struct restore_part *part);

/* NULL: this path of a manifest is neither named nor above a named one. */
const struct restore_path *restore_part_find(const struct restore_part *part,
					     const char *text);

/* Read the next loose files, at most left_count. Free the batch in either case.
 */
RFS_MUST_USE enum rfs_err
restore_part_read_batch(const struct restore_part *part, uint64_t left_count,
			struct manifest *batch);

#endif
