/* Creates the files and directories of a restore in the cluster, many at once.
 * It uses ordinary client operations, so a backup of any release can be
 * restored into a cluster of any other.
 *
 * A file gets its name only when it has all its content, and no existing name
 * is replaced. So after an interruption, a file that exists can lack only its
 * attributes. In a directory that existed before and may be in use, a file gets
 * its attributes too before it gets its name.
 *
 * Failures are reported, and counted in transfer.status. After a temporary
 * failure (no quorum, no space, no node), no further files are created.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_MAKE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_MAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/cli/backup/restore_tree.h"
#include "client/cli/copy/transfer.h"

struct maker;

/* Prints an error and returns NULL if memory or threads are lacking. `transfer`
 * is borrowed, and counts progress and failures. */
struct maker *maker_new(struct transfer *transfer);
/* Waits for the running tasks, and then frees the maker. */
void maker_free(struct maker *maker);

/* Returns true if a temporary failure has stopped the maker. */
bool maker_has_stopped(const struct maker *maker);
/* Stops the maker if err is a temporary failure. The caller has printed err. */
void maker_note_error(struct maker *maker, enum rfs_err err);

/* The functions up to maker_wait() only queue a task; maker_wait() waits for
 * all tasks. The node's parent must exist already, and for a hard link also the
 * file's first name. */
void maker_dir(struct maker *maker, struct restore_node *node);
/* Queues a look-up of the node's name in the cluster, which changes nothing
 * there. The task sets node->present_mode; if the look-up fails, it sets
 * node->seen, so that the name is skipped. */
void maker_look(struct maker *maker, struct restore_node *node);
/* Checks whether an interrupted restore has already made this file. Of a file
 * with hard links, `node` is the first name. If the name exists, node->seen is
 * set and the file gets its attributes. */
void maker_find(struct maker *maker, struct restore_node *node);
/* maker_plain() creates an empty file, symbolic link, device, FIFO or socket.
 * maker_link() creates a hard link. */
void maker_plain(struct maker *maker, struct restore_node *node);
void maker_link(struct maker *maker, struct restore_node *node);
/* Creates a file whose content fits into one write request
 * (RAFTFS_WINDOW_BYTES). Takes ownership of data. */
void maker_small(struct maker *maker, struct restore_node *node, uint8_t *data,
		 size_t bytes);
/* Sets owner, mode, times and extended attributes of a directory. Call it after
 * all its entries exist. */
void maker_finish_dir(struct maker *maker, struct restore_node *node);
void maker_wait(struct maker *maker);

/* A larger file is made in steps: begin, pieces in any order, end. Each piece
 * must lie within one window of RAFTFS_WINDOW_BYTES, and the maker takes
 * ownership of its data. The file gets its name only if maker_file_end() is
 * called with `sound` true. Its directory must exist. */
struct maker_file;
struct maker_file *maker_file_begin(struct maker *maker,
				    struct restore_node *node);
void maker_file_piece(struct maker_file *file, uint64_t offset, uint8_t *data,
		      size_t bytes);
/* A range to clone from another restored file, or from the same file if
 * copy.from_ino is 0. The source range must have been written already. */
struct maker_share {
	struct raftfs_copy copy;
	/* The ctime that the restored source file had when other users got
	 * access to it; 0 if they have no access. A different ctime now means
	 * that somebody has changed the file, so it may no longer have the
	 * backup's content. */
	int64_t exposed_ns;
};
void maker_file_share(struct maker_file *file, const struct maker_share *share);
void maker_file_end(struct maker_file *file, bool sound);

#endif
