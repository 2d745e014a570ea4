/* Converts clients' requests to log commands, and the commands' results to
 * replies. Pure: no state, no I/O. */
#ifndef RAFTFS_STORAGED_REQUEST_CONVERT_H
#define RAFTFS_STORAGED_REQUEST_CONVERT_H

#include <stdbool.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/machine.h"

/* Fills *command from a request that changes something (FILE_OP_CHANGE). The
 * command's byte strings point into the request. The caller adds the data of a
 * WRITE or PUT, inline or as chunks. After OK, adding that data cannot make the
 * command invalid, if it has the length that the request states.
 *
 * Returns INVALID for fields that no command has, and FBIG for a WRITE that
 * would end past INODE_SIZE_MAX. Other errors come from command_check(), which
 * here checks all but the data.
 */
RFS_MUST_USE enum rfs_err
convert_command(const DistributedFs__FileRequest *request,
		struct command *command);

/* Returns true for a SETATTR that also carries data written before it. One
 * command then does both. */
bool convert_is_write_set(const DistributedFs__FileRequest *request);

/* Returns true if the request carries file data. The caller must then put that
 * data into the command, or into chunks. */
bool convert_has_content(const DistributedFs__FileRequest *request);

/* Returns the command flags that let this change exceed a quota
 * (core/record/overdraft.h), or 0. A change may do that if a mount has already
 * confirmed it to a program. That is true of cached writes, and of batches of
 * changes that arrive after the cluster has ended their delegation by force.
 * Set is_trusted only for root on a node. */
uint32_t convert_overdraft_flags(const DistributedFs__FileRequest *request,
				 const struct command *command,
				 bool is_trusted);

/* Copies the inode's attributes into the protobuf message *attr, which must
 * already be initialised. */
void convert_attr(const struct inode *inode, DistributedFs__FileAttr *attr);

/* Adds TRAIT_LOCKED if `attr` is a directory of the present tree that has
 * locks. Mounts then know without a further request when to look for them
 * (M16). */
void convert_show_locks(struct kv *kv, DistributedFs__FileAttr *attr);

/* Fills *reply with a command's result. *reply must already be initialised, and
 * its id is left unchanged. The reply points to *attr for the attributes, so
 * *attr must live as long as the reply. */
void convert_result(const struct machine_result *result,
		    DistributedFs__FileReply *reply,
		    DistributedFs__FileAttr *attr);

#endif
