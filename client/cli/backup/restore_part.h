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
	char **only; /* the paths of --only; none for the whole tree */
	size_t only_count;
	/* --into; if NULL, each name is restored to its old path */
	const char *into;
	bool adds_missing;
	/* The backups from which this one was chosen; NULL if there was no
	 * choice. */
	const struct backup_list *backups;
};

/* A path that the user named with --only, or a directory above such a path. */
struct restore_path {
	char *text; /* as in a manifest */
	bool is_named;
	bool is_found; /* the user named the path, and the backup has it */
	bool is_dir;
	uint64_t ino;
	uint32_t uid;
	uint32_t mode;
	/* A checksum of the found paths below this directory; 0 if there are
	 * none. */
	uint64_t below_key;
};

struct restore_part {
	const struct restore_order *order;
	/* The whole tree is restored, with the settings of the cluster. */
	bool is_whole;
	struct restore_path *paths; /* sorted */
	size_t path_count;
	/* The backup lacks a named path, or has saved a directory that an
	 * unfinished restore was filling. */
	bool lacks_some;
	/* The directory of the backup that order->into stands for. */
	const struct restore_path *base;
	/* The path that --into moves: a single file, or else the base. */
	const struct restore_path *moved;
	/* temporary file with the manifest lines of the loose files */
	FILE *loose;
	uint64_t loose_count;
};

/* Loads the names. All directories and hard links go into the last manifest of
 * the set. Unless the whole tree is restored, that manifest keeps no settings
 * but the quotas of directories. Prints the named paths that the backup lacks.
 * Returns false if it lacks all of them, or after printing another error. Call
 * restore_part_free() in either case. */
RFS_MUST_USE bool restore_part_load(struct backup_set *set,
				    const struct restore_order *order,
				    struct restore_part *part);
void restore_part_free(struct restore_part *part);

/* Looks up a path of a manifest. Returns NULL if it is neither named nor above
 * a named path. */
const struct restore_path *restore_part_find(const struct restore_part *part,
					     const char *text);

/* Reads the next batch of loose files, at most left_count. Free the batch even
 * after an error. */
RFS_MUST_USE enum rfs_err
restore_part_read_batch(const struct restore_part *part, uint64_t left_count,
			struct manifest *batch);

#endif
