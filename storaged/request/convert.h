/* Client messages to commands, and answers back. Pure: no state, no I/O. */
#ifndef RAFTFS_STORAGED_REQUEST_CONVERT_H
#define RAFTFS_STORAGED_REQUEST_CONVERT_H

#include <stdbool.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/machine.h"

/* Fill *command from a request of FILE_OP_CHANGE. The data of a WRITE or PUT
 * is left to the caller: inline or chunks. Views point into the request.
 * INVALID: fields that no command has; FBIG: a WRITE that would end past
 * INODE_SIZE_MAX; else what command_check() says of all but the content. What
 * is OK is sound with any content of that length, too. */
RFS_MUST_USE enum rfs_err
convert_command(const DistributedFs__FileRequest *request,
		struct command *command);

/* A SETATTR that brings what was written before: one command for both. */
bool convert_is_write_set(const DistributedFs__FileRequest *request);

/* Does the request bring content, to go inline or into chunks? */
bool convert_has_content(const DistributedFs__FileRequest *request);

/* The flags that let cached writes and late batches overdraw a quota
 * (core/record/overdraft.h). Only root on a node is trusted. */
uint32_t convert_overdraft_flags(const DistributedFs__FileRequest *request,
				 const struct command *command,
				 bool is_trusted);

/* attr is already initialised. */
void convert_attr(const struct inode *inode, DistributedFs__FileAttr *attr);

/* Fill *reply (initialised; id is left alone) with an answer; attr is where the
 * attributes go, and must live as long as the reply. */
void convert_result(const struct machine_result *result,
		    DistributedFs__FileReply *reply,
		    DistributedFs__FileAttr *attr);

#endif
