/* The label of a directory of scheduled backups: a small text file.
 *
 *	lineage=HEX keep=N root-disk=0
 *	newest=N hourly=N daily=N weekly=N monthly=N yearly=N
 *	first=N taken=NS seen=NS former=HEX,HEX,HEX
 *	host=NAME
 *	run-dir=PATH
 *	ends=N,N,N
 *	dropped=SEC NAME
 *
 * Earlier releases read and write only the first line. They would remove the
 * backups of the periods, so `keep` is at its maximum while there are any.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LABEL_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LABEL_H

#include <limits.h>

#include "client/cli/backup/backup_retention.h"

#define BACKUP_LABEL_NAME    "raftfs-backups"
#define BACKUP_LABEL_FORMERS 3

/* All times are wall times. What an earlier release has not written is 0. */
struct backup_label {
	uint64_t lineage; /* of the cluster that owns the directory */
	bool allows_root_disk;
	uint32_t keep;
	uint32_t periods[SCHEDULE_KINDS];
	bool is_aligned; /* the third line begins where this release puts it */
	unsigned long first_own; /* the number of the owner's first backup */
	int64_t taken_ns; /* when the owner got it from another cluster */
	/* The lineages that lost it just then, the first one first. */
	uint64_t formers[BACKUP_LABEL_FORMERS];
	unsigned long
		former_ends[BACKUP_LABEL_FORMERS]; /* their last numbers */
	size_t former_count;
	int64_t seen_ns; /* the owner last had a quorum, as far as known here */
	char host[HOST_NAME_MAX + 1];  /* of the owner's node, */
	char run_dir[CONFIG_PATH_MAX]; /* and its sockets there */
	/* The last backup that a full disk has cost before its promised time.
	 */
	int64_t dropped_sec;
	char dropped[BACKUP_RETENTION_NAME_BYTES];
};

/* As open(2). */
int backup_label_open(const char *dir, int flags);

/* False: the label is missing or damaged. */
bool backup_label_read(int fd, struct backup_label *label);
bool backup_label_find(const char *dir, struct backup_label *label);

/* False: see errno. */
bool backup_label_write(int fd, const struct backup_label *label);
/* The same, but it leaves the settings, which others change without a lock. */
bool backup_label_write_owner(int fd, const struct backup_label *label);

struct backup_retention
backup_label_retention(const struct backup_label *label);

#endif
