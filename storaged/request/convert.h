/* Client messages to commands, and answers back. Pure: no state, no I/O. */
#ifndef RAFTFS_STORAGED_REQUEST_CONVERT_H
#define RAFTFS_STORAGED_REQUEST_CONVERT_H

#include <stdbool.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/machine.h"

/* Fills *command from a request of FILE_OP_CHANGE. The command's views point
 * into the request. The caller adds the data of a WRITE or PUT, inline or as
 * chunks. After OK, the command is valid with any content of the request's
 * length.
 *
 * Returns INVALID for fields that no command has, and FBIG for a WRITE that
 * would end past INODE_SIZE_MAX. Other errors come from command_check(), which
 * here checks all but the content.
 */
RFS_MUST_USE enum rfs_err
convert_command(const DistributedFs__FileRequest *request,
		struct command *command);

/* Returns true for a SETATTR that also carries data written before it. One
 * command then does both. */
bool convert_is_write_set(const DistributedFs__FileRequest *request);

/* Does the request bring content, to go inline or into chunks? */
bool convert_has_content(const DistributedFs__FileRequest *request);

/* The flags that let cached writes and late batches overdraw a quota
 * (core/record/overdraft.h). is_trusted must be set only for root on a node. */
uint32_t convert_overdraft_flags(const DistributedFs__FileRequest *request,
				 const struct command *command,
				 bool is_trusted);

/* *attr must already be initialised. */
void convert_attr(const struct inode *inode, DistributedFs__FileAttr *attr);

/* Fill *reply (initialised; id is left alone) with an answer; attr is where the
 * attributes go, and must live as long as the reply. */
void convert_result(const struct machine_result *result,
		    DistributedFs__FileReply *reply,
		    DistributedFs__FileAttr *attr);

#endif
