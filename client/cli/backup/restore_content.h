/* Writes the file data of a restore. If several files have the same range of a
 * data chunk, that range is written only into the first of them. The later
 * files clone it from there. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_CONTENT_H

#include "client/cli/backup/backup.h"
#include "client/cli/backup/restore_make.h"

struct restore_content_size {
	/* Size of the data to restore; data that several files share counts
	 * once. */
	uint64_t unique_bytes;
	uint64_t name_count;
};

struct restore_content;

/* Begins one pass over the files of the loaded backups. If maker is NULL, the
 * pass only measures sizes and writes nothing. A set allows one measuring pass
 * and one writing pass. All arguments are borrowed. */
struct restore_content *restore_content_new(const struct backup_set *set,
					    struct maker *maker,
					    struct transfer *transfer);
void restore_content_free(struct restore_content *filling);

/* Adds to *size the files of the tree that still have to be created (`seen` is
 * false). Also adds each file's size, as quotas count it, to the field
 * new_bytes of its directory. */
void restore_content_measure(struct restore_content *filling,
			     const struct restore_tree *tree,
			     struct restore_content_size *size);

/* Returns true if the cluster's disks have room for a restore of this size.
 * Otherwise it prints an error. */
bool restore_content_fits(struct cli *cli, struct restore_content_size size);
/* Returns true if `bytes` fit into free_bytes. Otherwise it prints an error
 * with `where` and `advice`. */
bool restore_content_has_room(uint64_t bytes, uint64_t free_bytes,
			      const char *where, const char *advice);

/* Creates the files of tree->contents that do not exist yet, and waits until
 * they are written. Their directories must exist. Prints the names of damaged
 * files. */
void restore_content_make(struct restore_content *filling,
			  const struct restore_tree *tree);

#endif
