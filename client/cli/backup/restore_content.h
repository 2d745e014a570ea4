/* The file data of a restore. Each range of a chunk is written once, into the
 * first file that has it. Later files share it from there. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/restore_make.h"

struct restore_content_size {
	uint64_t unique_bytes; /* shared data counts once */
	uint64_t name_count;
};

struct restore_content;

/* One pass over the files of a loaded set. Without a maker it can only measure.
 * A set allows one pass of each kind. All arguments are borrowed. */
struct restore_content *restore_content_new(const struct backup_set *set,
					    struct maker *maker,
					    struct transfer *transfer);
void restore_content_free(struct restore_content *filling);

/* Add the next names that are not seen to *size. Their data, as quotas count
 * it, is added to new_bytes of their directories. */
void restore_content_measure(struct restore_content *filling,
			     const struct restore_tree *tree,
			     struct restore_content_size *size);

/* Do the disks have room? False: the lack is reported. */
bool restore_content_fits(struct cli *cli, struct restore_content_size size);
/* The same for any other limit. */
bool restore_content_has_room(uint64_t bytes, uint64_t free_bytes,
			      const char *where, const char *advice);

/* Make the files of tree->contents that were not seen, and wait for them. Their
 * directories exist. Damaged ones are named. */
void restore_content_make(struct restore_content *filling,
			  const struct restore_tree *tree);

#endif
