/* Loads the names that a restore makes: all, or those of restore --only.
 *
 * Directories and hard links stay in memory. The other, *loose* files wait in a
 * temporary file, and come back in batches. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H

#include "client/cli/backup/backup.h"

struct restore_part {
	uint64_t ino; /* in the backup; 0: the whole tree */
	bool is_file; /* of any type but a directory */
	FILE *loose;  /* lines of a manifest */
	uint64_t loose_count;
};

/* A directory becomes the root. Any other file becomes the only name in a root
 * that stands for no directory of the backup. Of the settings, the quotas of
 * directories remain. The names go into the last manifest of the set. The
 * caller closes part->loose. NOENT: there is no such path; other errors are
 * reported. */
RFS_MUST_USE enum rfs_err restore_part_load(struct backup_set *set,
					    const char *path,
					    struct restore_part *part);

/* Read the next loose files, at most left_count. Free the batch in either case.
 */
RFS_MUST_USE enum rfs_err
restore_part_read_batch(const struct restore_part *part, uint64_t left_count,
			struct manifest *batch);

#endif
