/* The properties of each file operation that a client can request (FileOp in
 * files.proto): its class and its traits.
 *
 * The numbers of the ops have no meaningful order. Use these functions, and
 * never compare ops with < or >. Every function accepts any number, also one
 * that is no op.
 *
 * An op of the class FILE_OP_CHANGE has the same number as its log command.
 * That command's row in storaged/core/op_table.c gives the format version that
 * it needs.
 */
#ifndef RAFTFS_PROTO_FILE_OP_H
#define RAFTFS_PROTO_FILE_OP_H

#include <stdbool.h>

#include "proto/files.pb-c.h"

/* A bit in FileRequest.op. Root on a node sets it to act with the rights of the
 * user in the fields caller_*. A node that does not know the bit refuses the
 * op, whereas it would ignore a new field and act as root. */
#define FILE_OP_AS_CALLER 0x10000u

enum file_op_class {
	FILE_OP_UNKNOWN = 0, /* no such op */
	FILE_OP_READ,	     /* The node answers the op from its own state. */
	FILE_OP_CHANGE,	     /* The op becomes a command in the Raft log. */
	/* storaged/server/router.c passes the op to a dedicated module. */
	FILE_OP_SPECIAL,
};

enum file_op_trait {
	/* The op is not counted as a read or write of its client. Session
	 * upkeep is not work of the user, and a request for events is meant to
	 * wait. */
	FILE_OP_UNMETERED = 1 << 0,
	/* The op's answer shows the attributes, names or content of the inode
	 * `ino`. */
	FILE_OP_READS_INODE = 1 << 1,
	/* The op changes the inode `ino` or `target_ino`, so their cached
	 * attributes are stale afterwards. */
	FILE_OP_CHANGES_INODE = 1 << 2,
	/* The op passes through the node's fair queue, in which users take
	 * turns to make changes. Such an op must not wait for another request.
	 * So the op that locks a file lacks this trait: it may have to wait
	 * until another client returns its rights to the file. */
	FILE_OP_QUEUED = 1 << 3,

	/* A remote client, on a host that is not a node, may send the op (rule
	 * X1). The op must name inodes only by `ino` and `target_ino`, and
	 * remote_show() must translate all inodes of its answer. remote_batch.h
	 * checks the single changes within a BATCH. */
	FILE_OP_REMOTE = 1 << 4,
	/* The op is refused if the remote client has read-only access. */
	FILE_OP_REMOTE_WRITES = 1 << 5,
	/* A mount sends the op only for an open file. */
	FILE_OP_ON_OPEN_FILE = 1 << 6,
	/* `target_ino` is no inode, but the number of a delegation: a client's
	 * exclusive right to change some directories. */
	FILE_OP_ON_DELEGATION = 1 << 7,
};

enum file_op_class file_op_class(DistributedFs__FileOp op);

/* Returns all bits of enum file_op_trait that the op has. */
unsigned int file_op_traits(DistributedFs__FileOp op);
bool file_op_has(DistributedFs__FileOp op, enum file_op_trait trait);

#endif
