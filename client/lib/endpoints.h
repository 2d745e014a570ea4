/* Turns what a user names (sockets, a configuration, a cluster directory) into
 * the sockets of the nodes on this host, or the addresses of remote nodes. */
#ifndef RAFTFS_CLIENT_LIB_ENDPOINTS_H
#define RAFTFS_CLIENT_LIB_ENDPOINTS_H

#include <stdbool.h>
#include <stddef.h>

#include "client/lib/known.h"
#include "common/err.h"
#include "common/config/config.h"

#define ENDPOINTS_PATH_MAX 108 /* what a unix socket address holds */

struct endpoints {
	char path[CONFIG_NODES_MAX][ENDPOINTS_PATH_MAX];
	_Atomic size_t count; /* at least 1; a remote client's may change */
	/* Set for a remote client, whose `path` is only for messages; NULL with
	 * unix sockets. The caller of endpoints_find() frees it with
	 * tls_free(). */
	struct tls *tls;
	struct known known;
	/* Set for a client on a node that fails over; else NULL. The caller
	 * frees it with guest_free(). */
	struct guest *guest;
};

/* `where` is as for raftfs_open(). Errors: NOENT; INVALID for a fault in the
 * text or in a configuration; RANGE if a socket path is longer than the system
 * allows. `reason` then gets a sentence. */
RFS_MUST_USE enum rfs_err endpoints_find(const char *where,
					 struct endpoints *endpoints,
					 char *reason, size_t reason_bytes);

/* After endpoints_find(): sets guest and known, if `where` names the
 * configuration of a node whose key this process can read. */
void endpoints_add_guest(const char *where, struct endpoints *endpoints);

/* Set path and count by the members of endpoints->known. */
void endpoints_list_members(struct endpoints *endpoints);

/* Does `where` name the configuration of a remote client? */
bool endpoints_are_remote(const char *where);

/* config_load() for a client of that node. If the node's cluster directory was
 * copied or moved, the paths are changed to the new place (relocate.h). */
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
