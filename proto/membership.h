/* The members as remote clients and followers of the clock learn them.
 *
 * A node reports only a committed membership that contains this node. It
 * travels and is stored as an image: a Membership of membership.proto, then a
 * checksum over it and the cluster's id. Any thread.
 */
#ifndef RAFTFS_PROTO_MEMBERSHIP_H
#define RAFTFS_PROTO_MEMBERSHIP_H

#include "common/bytes.h"
#include "common/config/config.h"

#define MEMBERSHIP_IMAGE_MAX 4096
#define MEMBERSHIP_PATH_MAX  (CONFIG_PATH_MAX + 48)

struct membership {
	uint64_t index; /* log index of the membership; 0 for the founders */
	/* Tells clusters with the same id and keys apart, because a cluster
	 * that was founded again counts its indexes from 0. It is 0 if
	 * unknown. */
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

/* Does a membership with these two numbers replace `known`? */
bool membership_replaces(uint64_t index, uint64_t cluster,
			 const struct membership *known);

/* Returns NULL if no member has this key. */
const struct config_node *membership_find(const struct membership *membership,
					  const uint8_t key[CONFIG_KEY_BYTES]);

/* --- the file that keeps them over a restart --- */

/* DIR/members-HASH, with a hash of the cluster's id and the keys of the node
 * sections. So configurations can share DIR, and after an edit of those keys
 * the client starts again from the sections. */
void membership_path(const struct config *config, const char *dir,
		     char path[MEMBERSHIP_PATH_MAX]);

/* count is 0 if the file is missing, unreadable or damaged. */
void membership_load(const char *path, const char *cluster_id,
		     struct membership *membership);

/* Returns false if no file exists and none is needed, because the learned
 * members are the founders that the node sections describe. */
bool membership_needs_file(const char *path, const struct membership *learned,
			   const struct membership *sections);

/* Replaces the file atomically, unless it is up to date already. Writers must
 * take turns. Blocks. Returns false and sets errno on failure. */
bool membership_save(const char *path, const char *cluster_id,
		     const struct membership *membership);

#endif
