/* Creating the directory that is exported to a new remote client. */
#ifndef RAFTFS_PROTO_CLIENT_DIR_H
#define RAFTFS_PROTO_CLIENT_DIR_H

/* A flag of OP_MKDIR, in the same field as the FileFlag values. With it, a
 * member of the daemons' Unix group makes the directory with the rights of
 * root. That user gains nothing, because the user could also add a client that
 * has those rights. The flag has no effect for other users, for remote clients,
 * and on nodes of earlier releases. */
#define CLIENT_DIR_AS_ROOT 4u

#endif
