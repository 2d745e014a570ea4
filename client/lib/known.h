/* The nodes that a remote client knows, and the addresses at which it dials
 * them.
 *
 * The client uses the node sections of its configuration until a node has sent
 * the list of members (proto/membership.h). After that, a section only gives a
 * second address for the member that has its key. That helps if this host
 * reaches the member through a forwarded port, or if all nodes have moved.
 * struct known is a plain value without a lock.
 */
#ifndef RAFTFS_CLIENT_LIB_KNOWN_H
#define RAFTFS_CLIENT_LIB_KNOWN_H

#include "proto/membership.h"

#define KNOWN_HOSTS_MAX	  CONFIG_NODES_MAX
#define KNOWN_TARGETS_MAX (2 * CONFIG_NODES_MAX + KNOWN_HOSTS_MAX)
#define KNOWN_LABEL_BYTES 108

struct known_target {
	char host[HOST_BYTES];
	uint16_t port;
	/* The member that must answer at this address; NULL accepts any member.
	 */
	const struct config_node *member;
};

/* Further addresses to dial, which a user has given. */
struct known_hosts {
	size_t count;
	struct known_target list[KNOWN_HOSTS_MAX];
};

struct known {
	char cluster_id[CONFIG_NAME_MAX];
	char path[MEMBERSHIP_PATH_MAX];
	struct membership written; /* from the configuration's node sections */
	struct membership learned;
	struct known_hosts hosts;
};

/* Fills *known from the configuration, and from the file in `dir` that has the
 * members learned earlier. */
void known_init(struct known *known, const struct config *config,
		const char *dir);

/* Returns the members that a node has told this client, or else those of the
 * configuration. There is at least one. */
const struct membership *known_members(const struct known *known);

/* Updates the known members from an encoded list. `teller` is the public key of
 * the member that has sent the list; NULL stands for any member. Returns false
 * if the list has nothing new, or is invalid. */
bool known_learn(struct known *known, struct bytes image,
		 const uint8_t *teller);

/* Saves the members that nodes have told this client in the file known->path,
 * if this user may write it. Blocks. */
void known_save(const struct known *known);

/* Parses "HOST[:PORT],...". Returns false if an item is malformed, or if there
 * are too many. */
bool known_parse_hosts(const char *text, struct known_hosts *hosts);

/* Lists the addresses to dial, and returns their number. Target N is member N;
 * further addresses follow. The targets point into *known. */
size_t known_targets(const struct known *known,
		     struct known_target targets[KNOWN_TARGETS_MAX]);

/* Describes the target for messages, such as "n1 (192.0.2.1 port 7102)". */
void known_label(const struct known_target *target,
		 char label[KNOWN_LABEL_BYTES]);

#endif
