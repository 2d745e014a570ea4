/* Reads a frozen view of the cluster's tree for a backup. It delivers every
 * name with its attributes and content, as *pieces*, in the order in which they
 * go into the archive.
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
	/* True for the first piece of a file or directory; a large file has
	 * several pieces. The next four fields are set only in the first piece.
	 */
	bool first;
	struct manifest_entry entry;
	uint64_t parent_ino;
	/* The ranges of the file that have data; NULL if it has no holes. */
	struct raftfs_stretch *stretches;
	size_t stretch_count;

	/* The file's content at `offset`, unless entry.from says that an
	 * earlier backup has it. For the compact format, only the ranges that
	 * no backup has stored yet are read. */
	uint8_t *data;
	uint64_t offset;
	size_t bytes;
	bool hashed; /* entry.sha256 is set */
	struct view_extent *extents;
	size_t extent_count;
	bool is_unchanged; /* the file is the same as in the previous backup */

	/* No undamaged copy of this data is available now. */
	bool is_unreadable;
	/* Why the data is unreadable; NULL if the read failed in another piece
	 * of the file. */
	char *reason;
	bool is_retried; /* the previous backup could not read the file */

	bool last; /* this is the last piece of its file */

	/* The remaining fields are private to the reader. */
	uint64_t ino;
	bool has_xattrs;
	bool is_kept; /* an earlier plain backup has the content */
	struct manifest_entry before; /* the inode in the previous backup */
};

struct backup_read;

/* Starts the threads that read the tree. They count their progress in
 * `transfer`; after a failure they set the status there and print one message.
 * `head` describes the new backup, and `map` has the inventory (file records)
 * of the previous backup. All arguments are borrowed. */
struct backup_read *backup_read_new(struct transfer *transfer,
				    struct raftfs *fs,
				    const struct manifest_head *head,
				    struct scratch *map);

/* Returns the next piece, which the caller frees. Returns NULL at the end or
 * after a failure. */
struct backup_piece *backup_read_take(struct backup_read *read);
void backup_piece_free(struct backup_piece *piece);

/* Frees the reader. It may be called before all pieces were taken. */
void backup_read_free(struct backup_read *read);

#endif
