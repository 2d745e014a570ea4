/* Creating the directory that is exported to a new remote client. */
#ifndef RAFTFS_PROTO_CLIENT_DIR_H
#define RAFTFS_PROTO_CLIENT_DIR_H

/* A flag of OP_MKDIR, in the same field as the FileFlag values. With it, a
 * member of the daemons' Unix group makes the directory with the rights of
 * root. This gives that user no new power: the user can already add a remote
 * client that acts as root. The flag has no effect for other users and for
 * remote clients. */
#define CLIENT_DIR_AS_ROOT 4u

#endif
