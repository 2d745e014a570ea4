/* A follower learns the members (proto/membership.h), and keeps them in a file.
 *
 * Each answer of a source has the numbers of the membership that it knows. If
 * they are news, the follower fetches the image from a node, in parts. A relay
 * is only a client, so its word is a hint and never the image. The nodes' load
 * must not grow with the leaves, so such a hint costs one fetch for each change
 * of the members, and ever rarer ones if that fails.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_LEARNER_H
#define RAFTFS_TIMESYNCD_TIERS_LEARNER_H

#include "proto/membership.h"
#include "timesyncd/tiers/sources.h"

struct learner {
	struct sources *sources;
	char cluster_id[CONFIG_NAME_MAX];
	char path[MEMBERSHIP_PATH_MAX];
	struct membership written; /* the node sections */
	struct membership learned;
	bool has_news; /* since learner_configure() */

	int64_t timeout_ns;
	int64_t failed_raw_ns; /* when the last fetch ended without news */
	int64_t pause_ns;      /* after that; 0: it did not fail */
	uint32_t turn;	       /* of the nodes, after hints of relays */
	uint32_t asked;	       /* the node's id; 0: none */
	struct membership_image image;
};

/* Takes the follower's file, and replaces its nodes by those learned. */
void learner_configure(struct learner *learner, struct sources *sources,
		       struct config *config);

/* After sources_configure(): a node is asked first at the address of its
 * section, and if it is silent there, at the one that was learned. */
void learner_add_addresses(const struct learner *learner);

/* From sources_host. */
void learner_hinted(struct learner *learner, uint32_t id, uint64_t index,
		    uint64_t cluster);
void learner_fetched(struct learner *learner, uint32_t id,
		     const DistributedFs__TierBody *body);

#endif
