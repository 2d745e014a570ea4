/* members.conf: the members, for the next start; written completely or not at all.
 *
 * The supervisor lays it over the node sections of raftfs.conf and hands the
 * result to the daemons (config_overlay()); a person may read it, or copy it
 * into raftfs.conf.
 */
#ifndef RAFTFS_RAFTD_MEMBERSFILE_H
#define RAFTFS_RAFTD_MEMBERSFILE_H

#include "common/err.h"
#include "common/config/config.h"

/* Remove members whose address and ports a newer one (with a higher id) uses, as
 * the replacement of a lost node may: two nodes cannot use one port. */
void membersfile_settle(struct config_members *members);

/* Save the members as of log entry `index`, unless the file has them already.
 * Durable when it returns OK. Any thread, one at a time; may block.
 * NOSPC, IO (logged). */
RFS_MUST_USE enum rfs_err membersfile_save(const char *path, uint64_t index,
					   const struct config_members *members);

#endif
