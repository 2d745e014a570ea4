/* Makes the names of a restore in the cluster: many at once, by ordinary client
 * operations, so that any version's backup can come into any other's cluster.
 *
 * A file gets its name only with all its content, and no name is replaced. So
 * after an interruption only attributes can be missing from what is there. In a
 * shared directory, a file has its attributes too before it gets its name.
 *
 * Failures are reported and counted in transfer.status. After one that a later
 * run may not meet (no quorum, no space, no node) nothing more is tried. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_MAKE_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_MAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "client/cli/backup/restore_tree.h"
#include "client/cli/copy/transfer.h"

struct maker;

/* NULL: no memory or threads (said). transfer counts; borrowed. */
struct maker *maker_new(struct transfer *transfer);
/* Waits for what is under way. */
void maker_free(struct maker *maker);

/* Nothing more is tried. */
bool maker_has_stopped(const struct maker *maker);
/* Stop if a later run may not meet this error, which was said. */
void maker_note_error(struct maker *maker, enum rfs_err err);

/* These return before it is done; maker_wait() waits for all of it. Parents and
 * first names must have been made. */
void maker_dir(struct maker *maker, struct restore_node *node);
/* Set node->present_mode, or after a failure node->seen. Changes nothing. */
void maker_look(struct maker *maker, struct restore_node *node);
/* Look for what an earlier run made of any other first name. If the name is
 * there, node->seen is set and the file gets its attributes. */
void maker_find(struct maker *maker, struct restore_node *node);
/* An empty file, symbolic link, device, FIFO or socket. */
void maker_plain(struct maker *maker, struct restore_node *node);
void maker_link(struct maker *maker, struct restore_node *node);
/* A file of at most one window; takes data. */
void maker_small(struct maker *maker, struct restore_node *node, uint8_t *data,
		 size_t bytes);
/* Owner, mode, times and extended attributes of a directory, when everything is
 * in it. */
void maker_finish_dir(struct maker *maker, struct restore_node *node);
void maker_wait(struct maker *maker);

/* Any other file: begin, pieces in any order (each within one window; data is
 * taken), end. Only a sound one gets its name. Its directory must exist. */
struct maker_file;
struct maker_file *maker_file_begin(struct maker *maker,
				    struct restore_node *node);
void maker_file_piece(struct maker_file *file, uint64_t offset, uint8_t *data,
		      size_t bytes);
/* A piece that another file has; with from_ino 0, this one. It must be written.
 */
struct maker_share {
	struct raftfs_copy copy;
	int64_t exposed_ns; /* of that file */
};
void maker_file_share(struct maker_file *file, const struct maker_share *share);
void maker_file_end(struct maker_file *file, bool sound);

#endif
