/* The leader measures how its followers receive, and each raftd how its
 * storaged applies. Both go on at once, so the longer time counts. */
#include "health/catch_up.h"

#include <string.h>

struct catch_up catch_up_of(const DistributedFs__RaftStatus *leader,
			    const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	struct catch_up lag = {0};

	for (size_t i = 0; i < leader->n_peers; i++)
		if (strcmp(leader->peers[i]->name, collect_name(node)) == 0)
			lag.peer = leader->peers[i];
	if (lag.peer != NULL) {
		lag.ns = lag.peer->lag_ns;
		lag.stalled_ns = lag.peer->stalled_ns;
	}
	if (raft != NULL && raft->lag_ns > lag.ns) {
		lag.ns = raft->lag_ns;
		lag.stalled_ns = raft->stalled_ns;
		lag.is_of_storaged = true;
	}
	return lag;
}

/* The fastest voter fails, so a majority and one more must have caught up. */
int64_t catch_up_pause_ns(const DistributedFs__RaftStatus *leader,
			  const struct collect_nodes *nodes)
{
	int64_t sorted_ns[CONFIG_NODES_MAX];
	size_t count = 0, voter_count = 1;

	if (leader == NULL || strcmp(leader->role, "leader") != 0)
		return -1;
	for (size_t i = 0; i < leader->n_peers; i++)
		voter_count += !leader->peers[i]->learner;
	for (size_t i = 0; i < nodes->count && count < CONFIG_NODES_MAX; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&nodes->node[i]);
		const struct catch_up lag =
			catch_up_of(leader, &nodes->node[i]);
		size_t at = count;

		if (raft == NULL ||
		    (raft != leader && (lag.peer == NULL || lag.peer->learner)))
			continue;
		for (count++; at > 0 && sorted_ns[at - 1] > lag.ns; at--)
			sorted_ns[at] = sorted_ns[at - 1];
		sorted_ns[at] = lag.ns;
	}
	const size_t majority = voter_count / 2 + 1;

	return count > majority ? sorted_ns[majority] : -1;
}
