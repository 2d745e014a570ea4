/* Decides whether a cluster may continue a directory of scheduled backups whose
 * label does not name it (STORAGE.md, B10). */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H

#include "client/cli/cli.h"

struct backup_owner_claim {
	char *dir;
	bool has_label;	 /* of another cluster */
	bool is_planned; /* the cluster's schedule has this directory already */
};

/* Call cli_open() first. Returns NULL, or the static reason for a refusal. */
const char *backup_owner_judge(struct cli *cli,
			       const struct backup_owner_claim *claim);

#endif
