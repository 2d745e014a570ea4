/* Makes `raftfs snapshot restore` reversible. It saves an *undo point*, the
 * state of the tree just before the restore, and prints the command that
 * restores this state. */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H

#include "client/cli/cli.h"
#include "common/undo_point.h"

struct rollback_undo {
	/* If this restore itself undoes an earlier one, the name of the saved
	 * state (undo point) that it restores; otherwise NULL. */
	const char *source;
	_Atomic int64_t prolonged_raw_ns;
	/* How long to keep the new undo point, the state saved before this
	 * restore; 0 saves none. */
	int64_t life_ns;
	/* If true, a restore is refused when no undo point can be saved for it.
	 * If false, the restore prints a warning and goes on. */
	bool is_required;
	/* Result: the name of the new undo point, or "" if there is none. */
	char point[UNDO_POINT_NAME_BYTES];
	/* Result: the command that undoes the restore, or NULL. The caller
	 * frees it. */
	char *command;
};

/* Saves the present state as an undo point, and prints the command that
 * restores it. Call it before the first change, so that even an interrupted
 * restore has printed that command. A path that does not exist yet needs no
 * undo point. Returns the exit code. */
RFS_MUST_USE int rollback_undo_begin(struct cli *cli, const char *path,
				     bool exists, struct rollback_undo *undo);

/* Extends the lives of undo->source and of the new undo point, so that neither
 * expires during the restore. Call it for each file, from any thread. */
void rollback_undo_keep(struct cli *cli, struct rollback_undo *undo);

/* Call after the last change. Reports the undo points that have ended during
 * the restore, and clears undo->command if it can no longer work. */
void rollback_undo_end(struct cli *cli, struct rollback_undo *undo,
		       bool is_complete);

/* Runs `raftfs snapshot list --undo`, and returns the exit code. */
int rollback_undo_list(struct cli *cli);

#endif
