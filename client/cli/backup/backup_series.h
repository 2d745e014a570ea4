/* The scheduled backups in one directory.
 *
 *	000001-20261227T000012Z-full.tar
 *	000002-20261228T000007Z-incr.tar	continues number 1
 *
 * A chain is a full backup with the incremental ones after it. A backup gets
 * such a name only when it is complete and was read back. Files with other
 * names are neither counted nor removed.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SERIES_H

#include "client/cli/cli.h"

/* Add a backup. Then remove the chains that the newest `keep` sound backups do
 * not need. The caller has locked the directory, and called cli_open(). Returns
 * NULL, or a short static reason; the details are on stderr. */
const char *backup_series_add(struct cli *cli, const char *dir, uint32_t keep,
			      int64_t now_ns);

#endif
