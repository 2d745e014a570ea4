/* The directory of a client that is being added. */
#ifndef RAFTFS_PROTO_CLIENT_DIR_H
#define RAFTFS_PROTO_CLIENT_DIR_H

/* A flag of OP_MKDIR, beside those of FileFlag: a member of the daemons' group
 * makes the directory with the rights of root. The member gains nothing by it,
 * because it can add a client with those rights. The flag has no effect for
 * other users, for remote clients, and on nodes of earlier releases. */
#define CLIENT_DIR_AS_ROOT 4u

#endif
