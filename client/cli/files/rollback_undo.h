/* The way back from a restore: an undo point, and the command that uses it. */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_UNDO_H

#include "client/cli/cli.h"
#include "common/undo_point.h"

struct rollback_undo {
	const char *source; /* the undo point that is restored, or NULL */
	_Atomic int64_t prolonged_raw_ns;
	int64_t life_ns;  /* 0: keep nothing */
	bool is_required; /* else a restore that cannot be undone only warns */
	char point[UNDO_POINT_NAME_BYTES]; /* a result; "": there is none */
	char *command;			   /* likewise; the caller frees it */
};

/* Call before the first change, so that an interrupted restore has printed the
 * command. A path that does not exist yet needs no undo point. Returns the exit
 * code. */
RFS_MUST_USE int rollback_undo_begin(struct cli *cli, const char *path,
				     bool exists, struct rollback_undo *undo);

/* Call for each file, from any thread: neither undo point expires under the
 * restore. */
void rollback_undo_keep(struct cli *cli, struct rollback_undo *undo);

/* Call after the last change. Reports the undo points that have ended under the
 * restore, and forgets the command if it cannot work. */
void rollback_undo_end(struct cli *cli, struct rollback_undo *undo,
		       bool is_complete);

/* snapshot list --undo */
int rollback_undo_list(struct cli *cli);

#endif
