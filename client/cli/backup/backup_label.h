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
 * hourly to yearly backups, so `keep` is written as its maximum while such
 * periods are set.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LABEL_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_LABEL_H

#include <limits.h>

#include "client/cli/backup/backup_retention.h"

#define BACKUP_LABEL_NAME    "raftfs-backups"
#define BACKUP_LABEL_FORMERS 3

/* A field that an earlier release did not write is 0. All times are wall
 * times. */
struct backup_label {
	uint64_t lineage; /* lineage of the cluster that owns the directory */
	bool allows_root_disk;
	uint32_t keep;
	uint32_t periods[SCHEDULE_KINDS];
	/* The third line begins at the offset where this release would write
	 * it. */
	bool is_aligned;
	unsigned long first_own; /* the number of the owner's first backup */
	/* When the owner took the directory from another cluster. */
	int64_t taken_ns;
	/* The lineages that have recently lost the directory and may still take
	 * it back, the earliest first. */
	uint64_t formers[BACKUP_LABEL_FORMERS];
	/* The number of the last backup of each former owner. */
	unsigned long former_ends[BACKUP_LABEL_FORMERS];
	size_t former_count;
	/* The latest time at which the owner is known to have had a quorum. */
	int64_t seen_ns;
	char host[HOST_NAME_MAX + 1];  /* host of the owner's node */
	char run_dir[CONFIG_PATH_MAX]; /* directory of that node's sockets */
	/* The last backup that was removed early because the disk was full:
	 * when it was removed, and its name. */
	int64_t dropped_sec;
	char dropped[BACKUP_RETENTION_NAME_BYTES];
};

/* Opens the label of dir. Flags and result are as for open(2). */
int backup_label_open(const char *dir, int flags);

/* Both return false if the label is missing or damaged. */
bool backup_label_read(int fd, struct backup_label *label);
bool backup_label_find(const char *dir, struct backup_label *label);

/* Returns false and sets errno on failure. */
bool backup_label_write(int fd, const struct backup_label *label);
/* Like backup_label_write(), but leaves the settings in the first two lines
 * alone if it can, because other processes change them without a lock. */
bool backup_label_write_owner(int fd, const struct backup_label *label);

struct backup_retention
backup_label_retention(const struct backup_label *label);

#endif
