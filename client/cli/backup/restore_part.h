/* Loads from a backup the names that a restore considers: all names, or those
 * that `restore --only` selects.
 *
 * Directories and hard links stay in memory. All other files are called
 * *loose*. To save memory they wait in a temporary file, and are read back in
 * batches.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_list.h"

/* The user's options. */
struct restore_order {
	char **only; /* the paths of --only; none for the whole tree */
	size_t only_count;
	/* --into; if NULL, each name is restored to its old path */
	const char *into;
	bool adds_missing;
	/* The list from which the backup to restore was chosen; NULL if there
	 * was no choice. */
	const struct backup_list *backups;
};

/* A path that the user named with --only, or a directory above such a path. */
struct restore_path {
	char *text; /* the path, in the form of manifest_entry.path */
	bool is_named;
	bool is_found; /* the user named the path, and the backup has it */
	bool is_dir;
	uint64_t ino;
	uint32_t uid;
	uint32_t mode;
	/* Identifies which paths below this directory are restored. It is a
	 * checksum of those --only paths below it that were found in the
	 * backup; 0 if there are none. */
	uint64_t below_key;
};

struct restore_part {
	const struct restore_order *order;
	/* The whole tree is restored, with the settings of the cluster. */
	bool is_whole;
	struct restore_path *paths; /* sorted */
	size_t path_count;
	/* True if the restore cannot be complete. The backup lacks a path that
	 * the user named, or it has saved a directory that an unfinished
	 * restore was still filling. */
	bool lacks_some;
	/* The directory in the backup whose content is restored into
	 * order->into. */
	const struct restore_path *base;
	/* The path in the backup that the option --into restores to a new
	 * place. It is the file itself if a single file is restored, and
	 * otherwise the same as `base`. */
	const struct restore_path *moved;
	/* A temporary file with the manifest lines of the "loose" files: those
	 * that are neither directories nor hard links. */
	FILE *loose;
	uint64_t loose_count;
};

/* Loads from the backup the names that are to be restored. Directories and hard
 * links are put into the last manifest of `set`. If only a part of the tree is
 * restored, that manifest loses the cluster's settings, except for the quotas
 * of directories.
 *
 * Prints each path of --only that the backup lacks. Returns false if the backup
 * lacks all of them, or after printing another error. Call restore_part_free()
 * whatever the result.
 */
RFS_MUST_USE bool restore_part_load(struct backup_set *set,
				    const struct restore_order *order,
				    struct restore_part *part);
void restore_part_free(struct restore_part *part);

/* Looks up a path of the backup. Returns NULL unless the user has named it with
 * --only, or it is a directory above such a path. */
const struct restore_path *restore_part_find(const struct restore_part *part,
					     const char *text);

/* Reads the next batch of files, at most left_count, from the temporary file
 * part->loose. Free the batch even after an error. */
RFS_MUST_USE enum rfs_err
restore_part_read_batch(const struct restore_part *part, uint64_t left_count,
			struct manifest *batch);

#endif
