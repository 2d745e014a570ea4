/* The scheduled backups in one directory.
 *
 *	000001-20261227T000012Z-full.tar
 *	000002-20261228T000007Z-incr.tar	continues number 1
 *
 * A chain is a full backup with the incremental ones after it. A backup gets
 * such a name only when it is complete and was read back. Files with other
 * names are neither counted nor removed.
 *
 * A file gets the time in its name as its mtime. While that mtime is unchanged,
 * the next backup continues the file without reading it again.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H

#include "client/cli/backup/backup_retention.h"
#include "client/cli/cli.h"

struct backup_series_order {
	char *dir;
	struct backup_retention rules;
	/* Space that must be free before a backup begins, so that backups do
	 * not fill the host's root disk. */
	uint64_t spare_bytes;
	int64_t now_ns;
	int64_t every_sec; /* the period of the schedule */
	int64_t taken_ns;  /* when this cluster got the directory */
	/* Verify the earlier backups before an incremental one is built on
	 * them. */
	bool rereads;
};

/* Adds a backup to the directory and, if it is complete, removes the expired
 * ones. On a full disk it removes further chains (a full backup with its
 * incremental ones), but never the last undamaged chain. The caller has locked
 * the directory and called cli_open().
 *
 * Returns NULL on success, or a short static reason; the details are on stderr.
 * If a backup was removed early for lack of room, `dropped` gets its name.
 */
const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order,
			      char dropped[BACKUP_RETENTION_NAME_BYTES]);

struct backup_series_health {
	/* The newest chain (a full backup with its incremental ones) lacks a
	 * file, or has a damaged one. */
	bool is_broken;
	/* This process has verified or repaired the newest chain. */
	bool is_proved;
	bool has_damage;     /* at least one backup is damaged */
	const char *warning; /* a static text; "" if there is no warning */
	bool is_known;	     /* the directory could be read */
	/* The name of a backup that has much data which the later backups lack;
	 * "" if there is none. There are two kinds. One is the last backup
	 * before the tree shrank by more than half. The other is a backup that
	 * was set aside because it could not save all files. If both exist,
	 * this names the one that expires first. */
	char large[BACKUP_RETENTION_NAME_BYTES];
	/* When the backup named in `large` expires; 0 if that is too far ahead
	 * to tell. */
	int64_t large_expiry_ns;
};

/* Reports the health of the scheduled backups in `dir`. It reads only their
 * headers and the files that mark backups as damaged, but no file data. */
struct backup_series_health
backup_series_judge(char *dir, const struct backup_retention *rules,
		    int64_t now_ns, int64_t every_ns);

#endif
