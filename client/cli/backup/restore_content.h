/* The file data of a restore. Each range of a chunk is written once, into the
 * first file that has it. Later files share it from there. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/restore_make.h"

struct restore_content_size {
	uint64_t data_bytes;   /* of all files, as quotas count them */
	uint64_t unique_bytes; /* shared data counts once */
};

/* Once for each set, which is loaded. */
struct restore_content_size
restore_content_measure(const struct backup_set *set,
			const struct restore_tree *tree);

/* Do the disks and the quota of this directory have room for the tree? False:
 * the lack is reported. */
bool restore_content_fits(struct cli *cli, uint64_t dir_ino,
			  const struct restore_tree *tree,
			  struct restore_content_size size);

/* Make the files of tree->contents that were not seen. Their directories exist.
 * False: some are damaged in the backup, and were named. */
bool restore_content_make(const struct backup_set *set,
			  const struct restore_tree *tree, struct maker *maker,
			  struct transfer *transfer);

#endif
