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

#include "client/cli/cli.h"

struct backup_series_order {
	char *dir;
	uint32_t keep;
	uint64_t spare_bytes; /* must be free before it begins: the root disk */
	int64_t now_ns;
	bool rereads; /* the chain, before it is continued */
};

/* Add a backup. Then remove the chains that the newest `keep` sound backups do
 * not need, but leave two unless `keep` is 1. A full disk costs further chains,
 * but never the last whole one. The caller has locked the directory, and called
 * cli_open(). Returns NULL, or a short static reason; the details are on
 * stderr. */
const char *backup_series_add(struct cli *cli,
			      const struct backup_series_order *order);

struct backup_series_health {
	bool is_broken; /* the newest chain lacks a file, or has a damaged one
			 */
	bool is_proved; /* this process has read it whole, or mended it */
	const char *warning; /* static; "": none */
};

/* Judge by the heads of the files, and by the recorded damage. */
struct backup_series_health backup_series_judge(char *dir, uint32_t keep);

#endif
