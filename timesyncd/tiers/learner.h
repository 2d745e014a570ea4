/* A follower learns the cluster's members (proto/membership.h), and keeps them
 * in a file.
 *
 * Each answer of a source states the version of the list of members that the
 * source knows. If that version is new, the follower fetches the list from a
 * node, in parts. A relay is only a client, so its version is only a hint, and
 * it never supplies the list. Many followers must not overload the nodes. So a
 * relay's hint causes one fetch for each change of the members, and failed
 * fetches are repeated with growing pauses.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_LEARNER_H
#define RAFTFS_TIMESYNCD_TIERS_LEARNER_H

#include "proto/membership.h"
#include "timesyncd/tiers/sources.h"

struct learner {
	struct sources *sources;
	char cluster_id[CONFIG_NAME_MAX];
	char path[MEMBERSHIP_PATH_MAX];
	struct membership written; /* the node sections of the configuration */
	struct membership learned;
	bool has_news; /* members were learned since learner_configure() */

	int64_t timeout_ns;
	/* Raw time at which a fetch last ended without a newer list of members.
	 */
	int64_t failed_raw_ns;
	/* The pause after failed_raw_ns; 0 if the last fetch did not fail. */
	int64_t pause_ns;
	/* Selects the node to fetch from when a relay reports new members. */
	uint32_t turn;
	uint32_t asked; /* the id of the node being asked, or 0 */
	struct membership_image image;
};

/* Takes the follower's configuration. If a list of members was fetched from the
 * cluster, that list replaces the nodes in *config. */
void learner_configure(struct learner *learner, struct sources *sources,
		       struct config *config);

/* Gives the sources the nodes' learned addresses. Call it after
 * sources_configure(). Each node is asked first at its configured address, and
 * if it is silent there, at the learned one. */
void learner_add_addresses(const struct learner *learner);

/* The handlers for sources_host.hinted and .fetched. */
void learner_hinted(struct learner *learner, uint32_t id, uint64_t index,
		    uint64_t cluster);
void learner_fetched(struct learner *learner, uint32_t id,
		     const DistributedFs__TierBody *body);

#endif
