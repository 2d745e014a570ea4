/* Decides whether a cluster may continue a directory of scheduled backups whose
 * label does not name it (STORAGE.md, B10).
 *
 * A restore, a rescue and a recovery from the bucket each give a new lineage,
 * and each may be a drill. So the directory passes only by a command, and not
 * while its owner is seen to live. An owner on another host may live unseen.
 * Its hourly timer then takes the directory back.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OWNER_H

#include "client/cli/backup/backup_label.h"
#include "client/cli/cli.h"

/* --- the rules; pure --- */

/* The answer of the owner's node, if the label leads to it on this host. */
enum backup_owner_answer {
	BACKUP_OWNER_SILENT, /* it is elsewhere or gone, or has no quorum */
	BACKUP_OWNER_USES,
	BACKUP_OWNER_RELEASES, /* its schedule no longer has this directory */
};

struct backup_owner_facts {
	const struct backup_label *label; /* NULL: missing or damaged */
	enum backup_owner_answer answer;
	uint64_t lineage; /* of the cluster that asks */
	int64_t now_ns;
	int64_t born_ns; /* its restore, rescue or recovery; 0: not known */
	bool has_backups;
	int64_t last_backup_ns;
	/* It has these backups from its own past, or from its predecessor. */
	bool is_heir;
};

enum backup_owner_verdict {
	BACKUP_OWNER_FREE,	/* no cluster loses anything */
	BACKUP_OWNER_RETURNS,	/* it was taken from this cluster just now */
	BACKUP_OWNER_PASSES,	/* but only by a command */
	BACKUP_OWNER_RUNS_HERE, /* the remaining ones are refusals */
	BACKUP_OWNER_WAS_SEEN,
	BACKUP_OWNER_UNRELATED,
};

enum backup_owner_verdict
backup_owner_decide(const struct backup_owner_facts *facts);

/* Was the directory taken from this lineage just now? */
bool backup_owner_returns(const struct backup_label *label, uint64_t lineage,
			  int64_t now_ns);

/* Make this lineage the owner. last_number: of the newest backup. */
void backup_owner_pass(struct backup_label *label, bool has_owner,
		       uint64_t lineage, unsigned long last_number,
		       int64_t now_ns);

/* --- a directory --- */

/* It waits a few seconds for an election, and reports nothing. */
bool backup_owner_has_quorum(const struct collect_nodes *nodes);

struct backup_owner_claim {
	char *dir;
	uint64_t lineage;
	const DistributedFs__Schedules *plan; /* with the result of its runs */
	struct backup_label *label;
	bool has_label;	 /* else *label has only the settings */
	bool is_command; /* a user has named the directory */
};

/* Call cli_open() first. NULL: the caller may write the changed label.
 * Otherwise it returns a static reason, and has reported it with its cure. */
const char *backup_owner_claim(struct cli *cli,
			       const struct backup_owner_claim *claim);

#endif
