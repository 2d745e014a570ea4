/* Writes members.conf, the file that keeps the list of members for the next
 * start. The file is replaced atomically.
 *
 * The supervisor uses this file in preference to the node sections of
 * raftfs.conf, and hands the result to the daemons (config_overlay()). A person
 * may read the file, or copy it into raftfs.conf.
 */
#ifndef RAFTFS_RAFTD_MEMBERSFILE_H
#define RAFTFS_RAFTD_MEMBERSFILE_H

#include "common/err.h"
#include "common/config/config.h"

/* Removes each member whose address and ports are also used by a newer member
 * (one with a higher id). The replacement of a lost node may reuse them, but
 * two nodes cannot use one port. */
void membersfile_settle(struct config_members *members);

/* Saves the members as of log entry `index`, unless the file has them already.
 * The file is durable when OK is returned; errors are NOSPC and IO (logged). It
 * may block, and may be called on any thread, but only on one at a time. */
RFS_MUST_USE enum rfs_err membersfile_save(const char *path, uint64_t index,
					   const struct config_members *members);

#endif
