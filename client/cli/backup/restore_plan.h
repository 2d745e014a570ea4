/* Compares the wanted names of a backup with the cluster, and decides which of
 * them a restore makes. Planning changes nothing.
 *
 * A directory that exists is *shared*: it gets the names that it lacks, and
 * keeps its attributes. A directory that is missing in a shared one is a *top*,
 * and so is a named one that is empty. Each top is private until all below it
 * is done (restore_target.h). A whole restore has one top, and shares nothing.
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

	int status;	       /* of the names that were refused */
	bool continues;	       /* an interrupted restore */
	bool needs_filling;    /* false: only the tops lack their attributes */
	bool has_shared_names; /* files go into shared directories */
	bool lacks_mark;       /* a top cannot be continued */
	uint64_t existing_count; /* wanted files whose names are taken */

	struct restore_node *base; /* stands for the root, or for --into */
	struct restore_top *tops;
	size_t top_count;
	uint8_t *seen_bits; /* of the loose files */
	uint64_t planned_count;
};

/* Give each directory its role, and mark the names of the tree that are not to
 * be made as seen. False: nothing can be restored, which is reported. */
RFS_MUST_USE bool restore_plan_begin(struct restore_plan *plan);
void restore_plan_free(struct restore_plan *plan);

/* The same for loose files, in their order, from this number on. A later pass
 * gets the same answers. */
void restore_plan_batch(struct restore_plan *plan,
			const struct restore_tree *batch, uint64_t number);

/* After all files were measured. False: the lack of room is reported. */
RFS_MUST_USE bool restore_plan_fits_quotas(struct restore_plan *plan);

/* Make the tops, or make them private. False: nothing is left to do. */
RFS_MUST_USE bool restore_plan_enter(struct restore_plan *plan);

/* When all names are made: clear `ino` of each directory that is not to get its
 * saved quota. */
void restore_plan_keep_quotas(struct restore_plan *plan);

/* Give the tops their attributes. False: the failure is reported. */
RFS_MUST_USE bool restore_plan_end(struct restore_plan *plan);

/* False: another user than root has made this directory of someone else, only
 * to reach a path. It stays that user's. */
bool restore_plan_gives_owner(const struct restore_plan *plan,
			      const struct restore_node *dir);

/* The place of a name in the cluster. The caller frees it. */
char *restore_plan_path(const struct restore_plan *plan,
			const struct restore_node *node);

#endif
