/* The scheduled backups in one directory.
 *
 *	000001-20261227T000012Z-full.tar
 *	000002-20261228T000007Z-incr.tar	continues number 1
 *
 * A chain is a full backup with the incremental ones after it. A backup gets
 * such a name only when it is complete and was read back. Files with other
 * names are neither counted nor removed.
 *
 * A file gets the time in its name as its mtime. While it keeps that, it is
 * continued without being read again.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H

#include "client/cli/backup/backup_retention.h"
#include "client/cli/cli.h"

struct backup_series_order {
	char *dir;
	struct backup_retention rules;
	uint64_t spare_bytes; /* must be free before it begins: the root disk */
	int64_t now_ns;
	int64_t taken_ns; /* when this cluster got the directory */
	bool rereads;	  /* the chain, before it is continued */
};

/* Add a backup. If it is complete, remove those that have expired. A full disk
 * costs further chains, but never the last whole one. The caller has locked the
 * directory, and called cli_open(). Returns NULL, or a short static reason; the
 * details are on stderr. `dropped` gets the name of a backup that a full disk
 * has cost before its promised time, if there is one. */
const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order,
			      char dropped[BACKUP_RETENTION_NAME_BYTES]);

struct backup_series_health {
	bool is_broken;	 /* the newest chain lacks a file, or has a damaged one
			  */
	bool is_proved;	 /* this process has read it whole, or mended it */
	bool has_damage; /* any backup */
	const char *warning; /* static; "": none */
	bool is_known;	     /* the directory could be read */
	/* The last large backup, if they have shrunk by more than half, or an
	 * incomplete one that was set aside: the one that expires first; or "".
	 */
	char large[BACKUP_RETENTION_NAME_BYTES];
	int64_t large_expiry_ns; /* 0: too far ahead to tell */
};

/* Judge by the heads of the files, and by the recorded damage. */
struct backup_series_health
backup_series_judge(char *dir, const struct backup_retention *rules,
		    int64_t now_ns, int64_t every_ns);

#endif
