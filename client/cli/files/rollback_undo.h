/* The way back from a restore: an undo point, and the command that uses it. */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H

#include "client/cli/cli.h"
#include "common/undo_point.h"

struct rollback_undo {
	const char *source; /* the undo point that is restored, or NULL */
	_Atomic int64_t prolonged_raw_ns;
	/* How long the new undo point is kept; 0 makes none. */
	int64_t life_ns;
	/* If false, a restore that cannot be undone only warns. */
	bool is_required;
	/* Result: the name of the new undo point, or "" if there is none. */
	char point[UNDO_POINT_NAME_BYTES];
	/* Result: the command that undoes the restore, or NULL. The caller
	 * frees it. */
	char *command;
};

/* Call before the first change, so that an interrupted restore has printed the
 * command. A path that does not exist yet needs no undo point. Returns the exit
 * code. */
RFS_MUST_USE int rollback_undo_begin(struct cli *cli, const char *path,
				     bool exists, struct rollback_undo *undo);

/* Prolongs the source and the new undo point, so that neither expires during
 * the restore. Call it for each file, from any thread. */
void rollback_undo_keep(struct cli *cli, struct rollback_undo *undo);

/* Call after the last change. Reports the undo points that have ended during
 * the restore, and clears undo->command if it can no longer work. */
void rollback_undo_end(struct cli *cli, struct rollback_undo *undo,
		       bool is_complete);

/* snapshot list --undo */
int rollback_undo_list(struct cli *cli);

#endif
