/* Compares the wanted names of a backup with the cluster, and decides which of
 * them a restore makes. Planning changes nothing.
 *
 * A directory that exists is *shared*: it gets the names that it lacks, and
 * keeps its attributes. A *top* is a directory that the restore fills alone: it
 * is missing in a shared directory, or the user has named it and it is empty.
 * Each top is private until all below it is done (restore_target.h). A whole
 * restore has one top, and shares nothing.
 *
 *	begin -> batch... -> fits_quotas -> enter -> keep_quotas -> end
 *
 * A name that cannot be restored is reported, and stops no other one.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PLAN_H
#define RAFTFS_CLIENT_CLI_BACKUP_RESTORE_PLAN_H

#include "client/cli/backup/restore_make.h"
#include "client/cli/backup/restore_part.h"

struct restore_top;

struct restore_plan {
	/* The caller sets these, and zeroes the rest. All are borrowed. */
	struct transfer *transfer;
	struct maker *maker;
	const struct restore_part *part;
	struct manifest *manifest;
	struct restore_tree *tree;

	/* Exit code that results from the refused names. */
	int status;
	bool continues; /* this run continues an interrupted restore */
	/* If false, only the attributes of the tops are missing. */
	bool needs_filling;
	bool has_shared_names; /* files go into shared directories */
	/* A top could not be marked, so an interrupted restore cannot
	 * continue. */
	bool lacks_mark;
	uint64_t existing_count; /* wanted files whose names already exist */

	/* The node that is restored to the root, or to --into. */
	struct restore_node *base;
	struct restore_top *tops;
	size_t top_count;
	/* restore_node.seen of each loose file, one bit each */
	uint8_t *seen_bits;
	uint64_t planned_count;
};

/* Gives each directory its role, and sets `seen` in the nodes that are not to
 * be created. Prints an error and returns false if nothing can be restored. */
RFS_MUST_USE bool restore_plan_begin(struct restore_plan *plan);
void restore_plan_free(struct restore_plan *plan);

/* Plans a batch of loose files (restore_part.h) in the same way. Call it for
 * the batches in order; `number` is the position of the batch's first file. A
 * later pass gets the same answers. */
void restore_plan_batch(struct restore_plan *plan,
			const struct restore_tree *batch, uint64_t number);

/* Call after all files were measured. Prints an error and returns false if a
 * quota has no room for them. */
RFS_MUST_USE bool restore_plan_fits_quotas(struct restore_plan *plan);

/* Creates the tops, or makes existing tops private. Returns false if nothing is
 * left to do. */
RFS_MUST_USE bool restore_plan_enter(struct restore_plan *plan);

/* Call after all names exist. Clears `ino` of each directory that must not get
 * its saved quota. */
void restore_plan_keep_quotas(struct restore_plan *plan);

/* Gives the tops their attributes. Prints the error and returns false on
 * failure. */
RFS_MUST_USE bool restore_plan_end(struct restore_plan *plan);

/* Returns true if the directory gets its saved owner. Returns false if a user
 * other than root creates someone else's directory only to reach a path below
 * it; that user then stays its owner. */
bool restore_plan_gives_owner(const struct restore_plan *plan,
			      const struct restore_node *dir);

/* Returns the node's path in the cluster, which the caller frees. */
char *restore_plan_path(const struct restore_plan *plan,
			const struct restore_node *node);

#endif
