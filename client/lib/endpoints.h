/* From what a person names (sockets, a configuration, a cluster directory) to
 * the sockets of the nodes on this host, or the addresses of remote ones. */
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
	/* Of a remote client, whose `path` is only for messages. The caller of
	 * endpoints_find() frees it with tls_free(). NULL: unix sockets. */
	struct tls *tls;
	struct known known;
	/* Of a client on a node that fails over; else NULL. It is freed
	 * likewise, by guest_free(). */
	struct guest *guest;
};

/* As raftfs_open() takes it. NOENT, INVALID (a fault of the text or of a
 * configuration), RANGE (a socket path longer than the system allows); reason
 * gets a sentence. */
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

/* config_load() for who wants to reach that node: when its cluster directory
 * was copied or moved, its paths are in the new place (relocate.h). */
RFS_MUST_USE enum rfs_err
endpoints_node_config(const char *path, const struct config_errors *errors,
		      struct config *config);

/* The node directories of a cluster directory: those of n1, n2, ... that hold
 * a raftfs.conf, loaded, in that order. Returns how many (0: not a cluster
 * directory); faults go to errors. configs has room for CONFIG_NODES_MAX. */
size_t endpoints_cluster_configs(const char *dir,
				 const struct config_errors *errors,
				 struct config *configs);

#endif
