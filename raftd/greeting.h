/* The hello, the first message between two raftds. This module decides whether
 * a peer may stay connected, and what a refused peer is told. Pure: no I/O, no
 * clock. */
#ifndef RAFTFS_RAFTD_GREETING_H
#define RAFTFS_RAFTD_GREETING_H

#include "common/version.h"
#include "peer.pb-c.h"
#include "proto/refusals.h"
#include "raftd/roster.h"

#define GREETING_WHY_MAX 256
/* Message to a node without its log, and to its operator; %s is its name. */
#define GREETING_LOST                                                          \
	"%s was a voter and has lost its log: mount its disk and restart it, " \
	"or give it a new id (raftfs join --replace)"

/* %s is the node's name. */
#define GREETING_TOO_OLD                                                       \
	"%s runs a release before " RAFTFS_OLDEST_PEER ": upgrade it; see "     \
	"UPGRADES in raftfs(7)"

struct greeting {
	enum rfs_err err; /* OK if the peer is accepted */
	/* The node that sent the hello; NULL if it is not known here. */
	const struct config_node *node;
	/* If the peer was removed from the cluster: a log index at which it is
	 * no longer a member. Otherwise 0. */
	uint64_t removed_index;
	/* The peer is a voter that has lost its log and its votes. */
	bool forgotten;
	const char *code; /* the REFUSALS_CODE_* of a refusal */
	char why[GREETING_WHY_MAX]; /* the reason of a refusal, or "" */
};

/* The hello of this node. *hello borrows from config. */
void greeting_hello(const struct config *config, const struct roster *roster,
		    uint64_t incarnation, DistributedFs__PeerHello *hello);

/* Returns true if the node is a voter of a founded cluster but has an empty log
 * (`fresh`). It has lost what it acknowledged, so its votes must never count
 * again, and no node links to it under this id. */
bool greeting_has_forgotten(const struct roster *roster, uint32_t node,
			    bool fresh, char why[GREETING_WHY_MAX]);

/* Judge the hello of a node; TLS has proved that it holds this key. */
void greeting_judge(const struct config *config, const struct roster *roster,
		    const DistributedFs__PeerHello *hello,
		    const uint8_t key[CONFIG_KEY_BYTES],
		    struct greeting *greeting);

#endif
