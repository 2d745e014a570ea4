/* Decides whether a cluster may continue a directory of scheduled backups whose
 * label names another owner (STORAGE.md, B10).
 *
 * A restore, a rescue and a recovery from the bucket each create a new lineage,
 * and each may be only a drill, with the old cluster still running. So only a
 * user's command changes the owner, and not while the old owner is known to
 * run. An owner on another host may run unnoticed. Its hourly timer then takes
 * the directory back.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H

#include "client/cli/backup/backup_label.h"
#include "client/cli/cli.h"

/* --- the rules; pure --- */

/* What the owner's node answers, if the label names a node on this host. */
enum backup_owner_answer {
	/* The node is elsewhere or gone, or has no quorum. */
	BACKUP_OWNER_SILENT,
	BACKUP_OWNER_USES,
	/* The owner's schedule no longer uses this directory. */
	BACKUP_OWNER_RELEASES,
};

struct backup_owner_facts {
	/* NULL if the label is missing or damaged */
	const struct backup_label *label;
	enum backup_owner_answer answer;
	uint64_t lineage; /* lineage of the cluster that wants the directory */
	int64_t now_ns;
	/* When a restore, rescue or recovery created that cluster; 0 if
	 * unknown. */
	int64_t born_ns;
	bool has_backups;
	int64_t last_backup_ns;
	/* The backups in the directory are from that cluster's own past, or
	 * from its predecessor. */
	bool is_heir;
};

enum backup_owner_verdict {
	BACKUP_OWNER_FREE, /* the directory has no label and no backups */
	/* This cluster has recently lost the directory, and gets it back. */
	BACKUP_OWNER_RETURNS,
	/* The cluster may take the directory, but only by a user's command. */
	BACKUP_OWNER_PASSES,
	/* This verdict and the following ones are refusals. */
	BACKUP_OWNER_RUNS_HERE,
	BACKUP_OWNER_WAS_SEEN,
	BACKUP_OWNER_UNRELATED,
};

enum backup_owner_verdict
backup_owner_decide(const struct backup_owner_facts *facts);

/* Returns true if this lineage lost the directory so recently that it may take
 * it back. */
bool backup_owner_returns(const struct backup_label *label, uint64_t lineage,
			  int64_t now_ns);

/* Makes this lineage the owner in *label. last_number is the number of the
 * newest backup. */
void backup_owner_pass(struct backup_label *label, bool has_owner,
		       uint64_t lineage, unsigned long last_number,
		       int64_t now_ns);

/* --- a directory --- */

/* Returns true if the cluster has a quorum. Waits a few seconds for an
 * election, and prints nothing. */
bool backup_owner_has_quorum(const struct collect_nodes *nodes);

struct backup_owner_claim {
	char *dir;
	uint64_t lineage;
	/* The cluster's schedules, with the results of their last runs. */
	const DistributedFs__Schedules *plan;
	struct backup_label *label;
	bool has_label;	 /* if false, *label has only the settings */
	bool is_command; /* a user has named the directory */
};

/* Claims the directory for this cluster. Call cli_open() first. Returns NULL if
 * the caller may write the changed label. Otherwise it prints the cause and the
 * remedy, and returns a static reason. */
const char *backup_owner_claim(struct cli *cli,
			       const struct backup_owner_claim *claim);

#endif
