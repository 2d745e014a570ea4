/* The files of a cluster on one machine: DIR/n1 .. DIR/nN, each with
 * raftfs.conf, node.key, data/, run/ and log. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_FILES_H
#define RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_FILES_H

#include <stddef.h>
#include <stdint.h>

#include "common/config/config.h"

/* A node uses the ports base + CLUSTER_FILES_PORTS_PER_NODE * index + 1, 2 and
 * 3. */
#define CLUSTER_FILES_PORTS_PER_NODE 10u

/* Creates the missing files and keeps those that exist; an existing cluster
 * keeps its number of nodes. The last witness_count nodes are witnesses. dir
 * must be absolute. Prints any error, and returns an exit code. */
RFS_MUST_USE int cluster_files_make(const char *dir, uint32_t nodes,
				    uint32_t witness_count, uint16_t base_port);

/* Creates the key and the configuration of a node nK that joins the cluster in
 * `dir`. K comes from `name`, or is the first free number. The caller sets the
 * id and the role in *node; this function fills in name, key and ports.
 * `members` are the nodes that the new node may contact. Prints any error, and
 * returns an exit code. */
RFS_MUST_USE int cluster_files_add(const char *dir, const char *name,
				   const struct config *any,
				   const struct config_node *members,
				   uint32_t member_count,
				   struct config_node *node);

/* Renames a node's directory to NAME.removed-ID, which keeps its data. */
RFS_MUST_USE int cluster_files_remove(const char *dir,
				      const struct config_node *node);

/* Call before starting a node. If the cluster's directory was copied or moved,
 * this corrects the paths in the node's raftfs.conf and changes nothing else
 * there. Prints any error, and returns an exit code. */
RFS_MUST_USE int cluster_files_follow(const struct config *config);

/* Loads the configurations of n1, n2, ... in that order. configs must have room
 * for CONFIG_NODES_MAX. Prints any error, and returns an exit code. */
RFS_MUST_USE int cluster_files_load(const char *dir, struct config *configs,
				    size_t *count);

#endif
