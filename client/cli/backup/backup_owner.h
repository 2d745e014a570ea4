/* Decides whether a cluster may take over a directory of scheduled backups
 * whose label file names another cluster as the owner (STORAGE.md, B10).
 *
 * A restore, a rescue and a recovery from the bucket each create a cluster with
 * a new lineage (id). Each may be only a test, with the old cluster still
 * running. So only a user's command changes the owner, and not while the old
 * owner is known to run. An old owner on another host may run unnoticed. Its
 * hourly timer then takes the directory back.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H

#include "client/cli/backup/backup_label.h"
#include "client/cli/cli.h"

/* --- decisions, without I/O --- */

/* The answer of the cluster that owns the backup directory. It can be asked
 * only if the directory's label names a node on this host. */
enum backup_owner_answer {
	/* No answer: the owner's node is on another host, is gone, or has no
	 * quorum. */
	BACKUP_OWNER_SILENT,
	BACKUP_OWNER_USES,
	/* The owner's schedule no longer uses this directory. */
	BACKUP_OWNER_RELEASES,
};

struct backup_owner_facts {
	/* The directory's label file, which names the owner; NULL if it is
	 * missing or damaged. */
	const struct backup_label *label;
	enum backup_owner_answer answer;
	/* The lineage (random id) of the cluster that wants the directory. */
	uint64_t lineage;
	int64_t now_ns;
	/* When a restore, rescue or recovery created the cluster that wants the
	 * directory; 0 if unknown. */
	int64_t born_ns;
	bool has_backups;
	int64_t last_backup_ns;
	/* True if the cluster that wants the directory has made the backups in
	 * it. Also true if that cluster was restored, rescued or recovered from
	 * the one that made them. */
	bool is_heir;
};

enum backup_owner_verdict {
	BACKUP_OWNER_FREE, /* the directory has no label and no backups */
	/* Another cluster has recently taken the directory over from this one.
	 * This cluster gets it back. */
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

/* Returns true if the cluster with this lineage (id) may take the backup
 * directory back, because another cluster took it over only recently. */
bool backup_owner_returns(const struct backup_label *label, uint64_t lineage,
			  int64_t now_ns);

/* Changes *label so that the cluster with this lineage (id) owns the backup
 * directory. last_number is the serial number of the newest backup there. */
void backup_owner_pass(struct backup_label *label, bool has_owner,
		       uint64_t lineage, unsigned long last_number,
		       int64_t now_ns);

/* --- claiming a directory, with I/O --- */

/* Returns true if the cluster has a quorum. Waits a few seconds for an
 * election, and prints nothing. */
bool backup_owner_has_quorum(const struct collect_nodes *nodes);

struct backup_owner_claim {
	char *dir;
	uint64_t lineage;
	/* The cluster's schedules, with the results of their last runs. */
	const DistributedFs__Schedules *plan;
	struct backup_label *label;
	/* True if the directory has a label file. If false, *label has only the
	 * retention settings. */
	bool has_label;
	bool is_command; /* a user's command asks for this, not the timer */
};

/* Claims the backup directory for this cluster, by changing *claim->label in
 * memory. Call cli_open() first. Returns NULL if the caller may write the
 * changed label. Otherwise it prints the cause and the remedy, and returns a
 * static reason. */
const char *backup_owner_claim(struct cli *cli,
			       const struct backup_owner_claim *claim);

#endif
