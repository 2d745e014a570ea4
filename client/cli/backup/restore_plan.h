/* Compares the wanted names of a backup with the cluster, and decides which of
 * them a restore makes. Planning changes nothing.
 *
 * A directory that exists is *shared*: it gets the names that it lacks, and
 * keeps its attributes. A *top* is a directory that the restore fills alone: it
 * is missing in a shared directory, or it is empty and was named or made again.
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
#include "client/cli/gates.h"

struct restore_top;

struct restore_plan {
	/* The caller sets these, and zeroes the rest. All are borrowed. */
	struct transfer *transfer;
	struct maker *maker;
	const struct restore_part *part;
	struct manifest *manifest;
	struct restore_tree *tree;

	/* The exit code so far; a failure if some names cannot be restored. */
	int status;
	bool continues; /* this run continues an interrupted restore */
	/* False if an earlier run has created all files, so that only the
	 * attributes of the topmost restored directories are missing. */
	bool needs_filling;
	/* Some files go into directories that exist already and may be in use.
	 */
	bool has_shared_names;
	/* The restore's progress could not be recorded on a target directory,
	 * so the restore cannot continue after an interruption. */
	bool lacks_mark;
	uint64_t existing_count; /* wanted files whose names already exist */

	/* The tree node that is restored to the cluster's root, or to the
	 * directory of --into. */
	struct restore_node *base;
	struct gates gates; /* for restore_reach.h */
	struct restore_top *tops;
	size_t top_count;
	/* One bit for each file that is read in batches (restore_part.h). It is
	 * set if the file exists already, or is not to be restored. */
	uint8_t *seen_bits;
	uint64_t planned_count;
};

/* Decides how each directory is restored (enum restore_role), and sets `seen`
 * in the nodes that are not to be created. Prints an error and returns false if
 * nothing can be restored. */
RFS_MUST_USE bool restore_plan_begin(struct restore_plan *plan);
void restore_plan_free(struct restore_plan *plan);

/* Marks the files of a batch (restore_part.h) that the restore will skip, by
 * setting their `seen`. Call it for the batches in order. `number` is the count
 * of files in all earlier batches. A second pass over the batches marks the
 * same files. */
void restore_plan_batch(struct restore_plan *plan,
			const struct restore_tree *batch, uint64_t number);

/* Call after all files were measured. Prints an error and returns false if a
 * quota has no room for them. */
RFS_MUST_USE bool restore_plan_fits_quotas(struct restore_plan *plan);

/* Prepares the topmost directories into which only the restore will write. It
 * creates those that are missing, and closes the existing ones to other users.
 * Returns false if nothing is left to do. */
RFS_MUST_USE bool restore_plan_enter(struct restore_plan *plan);

/* Chooses the directories that keep their present quota, and do not get the
 * quota saved in the backup. It sets restore_node.ino of each such directory to
 * 0. Call it after all names have been created. */
void restore_plan_keep_quotas(struct restore_plan *plan);

/* Ends the restore: gives the topmost restored directories their saved
 * attributes. Prints the error and returns false on failure. */
RFS_MUST_USE bool restore_plan_end(struct restore_plan *plan);

/* Returns true if the directory gets the owner that the backup has saved. There
 * is one exception. A user other than root may have to create someone else's
 * directory, only to restore a path below it. That user then stays the
 * directory's owner. */
bool restore_plan_gives_owner(const struct restore_plan *plan,
			      const struct restore_node *dir);

/* Returns the node's path in the cluster, which the caller frees. */
char *restore_plan_path(const struct restore_plan *plan,
			const struct restore_node *node);

#endif
