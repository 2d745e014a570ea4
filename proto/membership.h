/* The list of the cluster's members, for hosts that are not members: remote
 * clients, and hosts that only follow the cluster's clock.
 *
 * A node reports a list only if the list is committed and contains that node.
 * The list is sent and stored as an image: the message Membership of
 * membership.proto, followed by a checksum over that message and the cluster's
 * id. Any thread may call these functions.
 */
#ifndef RAFTFS_PROTO_MEMBERSHIP_H
#define RAFTFS_PROTO_MEMBERSHIP_H

#include "common/bytes.h"
#include "common/config/config.h"

#define MEMBERSHIP_IMAGE_MAX 4096
#define MEMBERSHIP_PATH_MAX  (CONFIG_PATH_MAX + 48)

struct membership {
	/* The log index of this list of members; 0 for the nodes that founded
	 * the cluster. */
	uint64_t index;
	/* A number that tells clusters with the same id and keys apart; 0 if
	 * unknown. It is needed because a cluster that is founded again counts
	 * its log indexes from 0. */
	uint64_t cluster;
	uint32_t count; /* 0 if no members are known */
	struct config_node nodes[CONFIG_NODES_MAX];
};

struct membership_image {
	size_t bytes;
	uint8_t data[MEMBERSHIP_IMAGE_MAX];
};

void membership_encode(const struct membership *membership,
		       const char *cluster_id, struct membership_image *image);

/* Returns false if the image is damaged, or belongs to a cluster with another
 * id. */
bool membership_decode(struct bytes image, const char *cluster_id,
		       struct membership *membership);

/* Returns true if a list of members with this `index` and `cluster` should
 * replace the list `known`. */
bool membership_replaces(uint64_t index, uint64_t cluster,
			 const struct membership *known);

/* Returns NULL if no member has this key. */
const struct config_node *membership_find(const struct membership *membership,
					  const uint8_t key[CONFIG_KEY_BYTES]);

/* --- the file that keeps the list of members across a restart --- */

/* Writes the file's path, DIR/members-HASH. The hash covers the cluster's id
 * and the keys of the nodes in the configuration. So several configurations can
 * share DIR. After an edit of those keys, the client finds no file and starts
 * again from the configured nodes. */
void membership_path(const struct config *config, const char *dir,
		     char path[MEMBERSHIP_PATH_MAX]);

/* Reads the list of members from the file. membership->count is 0 if the file
 * is missing, unreadable or damaged. */
void membership_load(const char *path, const char *cluster_id,
		     struct membership *membership);

/* Returns false if no file exists and none is needed. None is needed if
 * `learned`, the list from the cluster, is the initial list and equals
 * `sections`, the nodes in the configuration. */
bool membership_needs_file(const char *path, const struct membership *learned,
			   const struct membership *sections);

/* Replaces the file atomically, unless it is up to date already. Writers must
 * take turns. Blocks. Returns false and sets errno on failure. */
bool membership_save(const char *path, const char *cluster_id,
		     const struct membership *membership);

#endif
