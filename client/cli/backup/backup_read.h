/* Reads a view of the cluster for a backup: every name with its
 * attributes and content, in an order that can be written as it comes.
 *
 *	walk	one thread lists directories and plans pieces
 *	read	several threads fill them, from one node
 *	take	the caller gets them in order
 *
 * Every name is one piece; a file too large for one has several.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_READ_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_READ_H

#include <stdatomic.h>

#include "client/cli/backup/inventory.h"
#include "client/cli/copy/transfer.h"

struct backup_piece {
	/* First piece of a name: */
	bool first;
	struct manifest_entry entry;
	uint64_t parent_ino;
	struct raftfs_stretch *stretches; /* of data; NULL: no holes */
	size_t stretch_count;

	/* Content, unless entry.from says that an earlier backup has it. For a
	 * compact backup, only the ranges that no stored span has are read. */
	uint8_t *data;
	uint64_t offset;
	size_t bytes;
	bool hashed; /* entry.sha256 is set */
	struct view_extent *extents;
	size_t extent_count;
	bool is_unchanged; /* the file, since the backup before */

	bool is_unreadable; /* no sound copy of this data can be had now */
	char *reason;	    /* of that; NULL: another piece has failed */
	bool is_retried;    /* the backup before could not read the file */

	bool last; /* of this name */

	/* The reader's own: */
	uint64_t ino;
	bool has_xattrs;
	bool is_kept; /* an earlier plain backup has the content */
	struct manifest_entry before; /* the inode in the backup before */
};

struct backup_read;

/* transfer counts, and its status is set after a failure (said once). head is
 * that of the new backup, and map has the inventory of the one before. All are
 * borrowed. */
struct backup_read *backup_read_new(struct transfer *transfer,
				    struct raftfs *fs,
				    const struct manifest_head *head,
				    struct scratch *map);

/* NULL: no more, or a failure. The caller frees it. */
struct backup_piece *backup_read_take(struct backup_read *read);
void backup_piece_free(struct backup_piece *piece);

/* Also before the last piece was taken. */
void backup_read_free(struct backup_read *read);

#endif
