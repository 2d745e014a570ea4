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
	/* Room that must be free before a backup begins, to protect the root
	 * disk. */
	uint64_t spare_bytes;
	int64_t now_ns;
	int64_t taken_ns; /* when this cluster got the directory */
	bool rereads;	  /* verify the chain before continuing it */
};

/* Adds a backup and, if it is complete, removes the expired ones. On a full
 * disk it removes further chains, but never the last undamaged one. The caller
 * has locked the directory and called cli_open(). Returns NULL on success, or a
 * short static reason; the details are on stderr. If a backup was removed early
 * for lack of room, `dropped` gets its name. */
const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order,
			      char dropped[BACKUP_RETENTION_NAME_BYTES]);

struct backup_series_health {
	bool is_broken; /* the newest chain lacks a file, or has a damaged one
			 */
	/* This process has verified or repaired the newest chain. */
	bool is_proved;
	bool has_damage;     /* at least one backup is damaged */
	const char *warning; /* a static text; "" if there is no warning */
	bool is_known;	     /* the directory could be read */
	/* The name of a backup that has much data which the later ones lack, or
	 * "". It is the last large backup before the tree shrank by more than
	 * half, or an incomplete backup that was set aside, whichever expires
	 * first. */
	char large[BACKUP_RETENTION_NAME_BYTES];
	/* When that backup expires; 0 if that is too far ahead to tell. */
	int64_t large_expiry_ns;
};

/* Judges the series by the manifest heads and the damage marks, without reading
 * file data. */
struct backup_series_health
backup_series_judge(char *dir, const struct backup_retention *rules,
		    int64_t now_ns, int64_t every_ns);

#endif
