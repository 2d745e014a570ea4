/* The label of a directory of scheduled backups. This small text file says
 * which cluster owns the directory, and how many backups to keep.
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

/* The content of the label file, which says who owns a directory of scheduled
 * backups and how many backups to keep. A field that an earlier release did not
 * write is 0. All times are wall-clock times. */
struct backup_label {
	/* The owner: the lineage (random id) of the cluster that writes its
	 * backups here. */
	uint64_t lineage;
	bool allows_root_disk;
	uint32_t keep;
	uint32_t periods[SCHEDULE_KINDS];
	/* True if the first two lines of the label file are exactly as this
	 * release would write them. The rest of the file can then be rewritten
	 * in place, without those lines. */
	bool is_aligned;
	/* The serial number of the first backup that the owning cluster has
	 * made here. */
	unsigned long first_own;
	/* The time at which the owning cluster took this backup directory over
	 * from another cluster. */
	int64_t taken_ns;
	/* The lineages (ids) of the clusters that have recently lost the
	 * directory and may still take it back, the earliest first. */
	uint64_t formers[BACKUP_LABEL_FORMERS];
	/* For each cluster in `formers`, the serial number of its last backup.
	 */
	unsigned long former_ends[BACKUP_LABEL_FORMERS];
	size_t former_count;
	/* The latest time at which the owning cluster is known to have had a
	 * quorum. */
	int64_t seen_ns;
	/* The host of the node that makes the owning cluster's backups. */
	char host[HOST_NAME_MAX + 1];
	char run_dir[CONFIG_PATH_MAX]; /* directory of that node's sockets */
	/* The last backup that was removed early because the disk was full:
	 * when it was removed, and its name. */
	int64_t dropped_sec;
	char dropped[BACKUP_RETENTION_NAME_BYTES];
};

/* Opens the label of dir. Flags and result are as for open(2). */
int backup_label_open(const char *dir, int flags);

/* Read the label from a descriptor, or from the directory `dir`. Both return
 * false if the label is missing or damaged. */
bool backup_label_read(int fd, struct backup_label *label);
bool backup_label_find(const char *dir, struct backup_label *label);

/* Writes the whole label. Returns false and sets errno on failure. */
bool backup_label_write(int fd, const struct backup_label *label);
/* Like backup_label_write(), but does not rewrite the file's first two lines if
 * it can avoid that. They have the retention settings, which other processes
 * change without a lock. */
bool backup_label_write_owner(int fd, const struct backup_label *label);

struct backup_retention
backup_label_retention(const struct backup_label *label);

#endif
