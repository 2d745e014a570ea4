/* Cuts a manifest down to one file or directory, for restore --only. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PART_H

#include "client/cli/backup/manifest.h"

struct restore_part {
	uint64_t ino; /* in the backup; 0: the whole tree */
	bool is_file; /* of any type but a directory */
};

/* A directory becomes the root. Any other file becomes the only name in a root
 * that stands for no directory of the backup. Of the settings, the quotas of
 * directories remain. NOENT: there is no such path, and nothing has changed. */
RFS_MUST_USE enum rfs_err restore_part_cut(struct manifest *manifest,
					   const char *path,
					   struct restore_part *part);

#endif
