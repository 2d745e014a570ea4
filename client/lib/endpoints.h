/* Turns what a user names (sockets, a configuration, a cluster directory) into
 * the sockets of the nodes on this host, or the addresses of remote nodes. */
#ifndef RAFTFS_CLIENT_LIB_ENDPOINTS_H
#define RAFTFS_CLIENT_LIB_ENDPOINTS_H

#include <stdbool.h>
#include <stddef.h>

#include "client/lib/known.h"
#include "common/err.h"
#include "common/config/config.h"

#define ENDPOINTS_PATH_MAX 108 /* size of the path in a unix socket address */

struct endpoints {
	char path[CONFIG_NODES_MAX][ENDPOINTS_PATH_MAX];
	/* The number of nodes, at least 1. For a remote client it changes with
	 * the cluster's members. */
	_Atomic size_t count;
	/* The TLS context of a remote client, which uses `path` only in
	 * messages. NULL if the endpoints are unix sockets. The caller of
	 * endpoints_find() frees it with tls_free(). */
	struct tls *tls;
	struct known known;
	/* Set if the client runs on a node and can fail over to other nodes;
	 * else NULL. The caller frees it with guest_free(). */
	struct guest *guest;
};

/* Fills *endpoints from `where`, which has the syntax of raftfs_open(). Errors:
 * NOENT; INVALID for a fault in the text or in a configuration; RANGE if a
 * socket path is longer than the system allows. After an error, `reason` has a
 * sentence about it. */
RFS_MUST_USE enum rfs_err endpoints_find(const char *where,
					 struct endpoints *endpoints,
					 char *reason, size_t reason_bytes);

/* Enables failover to other nodes, by setting endpoints->guest and
 * endpoints->known. It does so only if `where` names the configuration of a
 * node whose key this process can read. Call it after endpoints_find(). */
void endpoints_add_guest(const char *where, struct endpoints *endpoints);

/* Sets endpoints->path and endpoints->count from the members in
 * endpoints->known. */
void endpoints_list_members(struct endpoints *endpoints);

/* Does `where` name the configuration of a remote client? */
bool endpoints_are_remote(const char *where);

/* Loads a node's configuration like config_load(), for a client of that node.
 * If the node's cluster directory was copied or moved, the paths are changed to
 * the new place (relocate.h). */
RFS_MUST_USE enum rfs_err
endpoints_node_config(const char *path, const struct config_errors *errors,
		      struct config *config);

/* Loads the raftfs.conf of n1, n2, ... in a cluster directory, in that order.
 * Returns how many there are, or 0 if dir is not a cluster directory. Faults go
 * to `errors`. configs must have room for CONFIG_NODES_MAX. */
size_t endpoints_cluster_configs(const char *dir,
				 const struct config_errors *errors,
				 struct config *configs);

#endif
