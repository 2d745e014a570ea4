/* The nodes that a remote client knows, and the places where it dials them.
 *
 * The node sections of its configuration apply until a node has sent the list
 * of members (proto/membership.h). After that a section only gives a second
 * address for the member with its key: this host may reach it through a
 * forwarded port, or all nodes may have moved. struct known is a plain value
 * without a lock.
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
	/* The member that must answer there; NULL accepts any. */
	const struct config_node *member;
};

/* Further places to dial, as a person has named them. */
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

/* Reads the file of learned members in dir. */
void known_init(struct known *known, const struct config *config,
		const char *dir);

/* Returns the learned members, or else the configured ones. There is at least
 * one. */
const struct membership *known_members(const struct known *known);

/* Takes a list of members that was sent by the member whose key is `teller`;
 * with NULL, by any member. Returns false if the list has nothing new, or is
 * invalid. */
bool known_learn(struct known *known, struct bytes image,
		 const uint8_t *teller);

/* Write the learned members to the file, if this user may. Blocks. */
void known_save(const struct known *known);

/* Parses "HOST[:PORT],...". Returns false if an item is malformed, or if there
 * are too many. */
bool known_parse_hosts(const char *text, struct known_hosts *hosts);

/* Lists the places to dial, and returns their number. Target N is member N;
 * further addresses follow. The targets point into *known. */
size_t known_targets(const struct known *known,
		     struct known_target targets[KNOWN_TARGETS_MAX]);

/* "n1 (192.0.2.1 port 7102)", for messages. */
void known_label(const struct known_target *target,
		 char label[KNOWN_LABEL_BYTES]);

#endif
