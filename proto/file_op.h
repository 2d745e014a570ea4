/* The table of FileOps (files.proto): one row each, with its class and traits.
 *
 * The number of an op means nothing else. Ask this table, and never compare ops
 * with < or >. Every function accepts any number, also one that is no op.
 *
 * An op of FILE_OP_CHANGE has the number of its log command, whose row in
 * storaged/core/op_table.c gives the format version that it needs.
 */
#ifndef RAFTFS_PROTO_FILE_OP_H
#define RAFTFS_PROTO_FILE_OP_H

#include <stdbool.h>

#include "proto/files.pb-c.h"

enum file_op_class {
	FILE_OP_UNKNOWN = 0, /* no such op */
	FILE_OP_READ,	     /* The node answers it from its state. */
	FILE_OP_CHANGE,	     /* It becomes a command in the log. */
	FILE_OP_SPECIAL,     /* It has a module of its own:
				storaged/server/router.c. */
};

enum file_op_trait {
	/* It does not count as a read or write of its client. Sessions are no
	 * work of the user, and a request for events waits on purpose. */
	FILE_OP_UNMETERED = 1 << 0,
	/* Its answer shows the attributes, names or content of `ino`. */
	FILE_OP_READS_INODE = 1 << 1,
	/* It changes `ino` or `target_ino`, so their cached attributes are old
	 * afterwards. */
	FILE_OP_CHANGES_INODE = 1 << 2,
	/* It takes its turn in the node's fair queue, which shares changes
	 * among users. Such an op must not wait for another request, as a lock
	 * does when it waits for the return of a delegation. */
	FILE_OP_QUEUED = 1 << 3,

	/* A remote client may send it (rule X1). It must name inodes by `ino`
	 * and `target_ino` alone, and remote_show() must translate all inodes
	 * of its answer. remote_batch.h checks the parts of a BATCH. */
	FILE_OP_REMOTE = 1 << 4,
	FILE_OP_REMOTE_WRITES = 1 << 5, /* A read-only export refuses it. */
	FILE_OP_ON_OPEN_FILE =
		1 << 6, /* A mount sends it only for an open file. */
	FILE_OP_ON_DELEGATION =
		1 << 7, /* `target_ino` is a delegation's number. */
};

enum file_op_class file_op_class(DistributedFs__FileOp op);

/* Returns all bits of enum file_op_trait that the op has. */
unsigned int file_op_traits(DistributedFs__FileOp op);
bool file_op_has(DistributedFs__FileOp op, enum file_op_trait trait);

#endif
