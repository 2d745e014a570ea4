/* Applies the check of common/reach.h to a snapshot restore, so that the
 * restore makes no file reachable for a user who could not reach it.
 *
 * Errors have their cause recorded as in handle.h. A refusal is PERM. Any
 * thread may call these functions.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_REACH_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_REACH_H

#include "client/cli/gates.h"
#include "client/tree/walk.h"

/* A directory has this mode until all its names are back. So the next run knows
 * that an interrupted one has made it. */
#define ROLLBACK_UNFINISHED_MODE (S_ISVTX | S_IRWXU)

static inline bool rollback_is_unfinished(const struct raftfs_attr *dir)
{
	return (dir->mode & (S_ISVTX | ACCESSPERMS)) ==
	       ROLLBACK_UNFINISHED_MODE;
}

/* The ways to the names of one directory: in the earlier tree, and after the
 * restore. */
struct rollback_ways {
	const struct reach_gate *then, *now;
};

struct rollback_reach {
	/* The caller sets the first group of fields, and zeroes the rest. */
	struct gates gates;
	struct place source; /* in the earlier tree */
	const char *path;    /* the destination in the present tree */
	bool is_new_path;    /* the user has given --to */
	bool keeps_new;	     /* newer names stay */
	bool is_undo;	     /* the source is an undo point */

	struct rollback_ways top; /* the ways to the restored path */
	/* The gate that the new path of --to gets in the place of the saved
	 * one; NULL if the saved one exposes nothing. */
	struct reach_gate *narrowed;
};

/* The ways in which the restore treats the permissions of a directory. */
enum rollback_rights {
	ROLLBACK_RIGHTS_LAST, /* it sets the saved ones after the names */
	/* The same, and these admit further users. So it sets them only if no
	 * newer file has stayed. */
	ROLLBACK_RIGHTS_OPENED,
	/* The directory admits users whom the saved permissions keep out. So it
	 * gets those before its names. */
	ROLLBACK_RIGHTS_FIRST,
	/* The same, but the saved permissions also admit further users. So the
	 * directory is private until its newer names are gone. */
	ROLLBACK_RIGHTS_CLOSED,
	ROLLBACK_RIGHTS_KEPT, /* the saved ones must not open it wider */
};

/* Checks the restored path, before anything is changed. `to` is its place in
 * the present tree. A new path gets reach->narrowed instead of a refusal. */
RFS_MUST_USE enum rfs_err rollback_reach_begin(struct rollback_reach *reach,
					       const struct place *to);

/* Checks a name that is to be created or replaced. `outer` are the ways to it.
 */
RFS_MUST_USE enum rfs_err rollback_reach_check(struct rollback_reach *reach,
					       const struct walk_item *item,
					       struct rollback_ways outer);

/* Decides on a directory of the earlier tree, and sets *inner to the ways to
 * its names. may_set is false if the restore has to leave the attributes of the
 * present directory alone. */
RFS_MUST_USE enum rfs_err
rollback_reach_enter(struct rollback_reach *reach, const struct walk_item *item,
		     struct rollback_ways outer, bool may_set,
		     struct rollback_ways *inner, enum rollback_rights *rights);

#endif
