/* Follows the goals of this node and its followers, and runs of failed reads.
 */
#include "raftd/lag.h"

#include "common/units.h"

/* storaged repeats an unanswered request for a read index after 3 s. */
#define REFUSALS_APART_NS (4 * NS_PER_SEC)

static void pursue(struct lag_goal *goal, uint64_t reached_index,
		   uint64_t commit_index, int64_t now_raw_ns)
{
	if (reached_index >= goal->index) {
		goal->index = commit_index;
		goal->set_raw_ns = now_raw_ns;
	}
	goal->lag_ns = now_raw_ns - goal->set_raw_ns;
}

/* A follower that gets no entries does not know that it lacks any. */
static void note_peers(struct lag *lag, const struct raft_view *view,
		       int64_t now_raw_ns)
{
	const bool leads = view->role == RAFT_LEADER;

	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];
		struct lag_goal *goal = &lag->peers[i];

		if (!leads || view->term != lag->term || goal->node != peer->id)
			*goal = (struct lag_goal){.node = peer->id};
		if (leads)
			pursue(goal, peer->match_index, view->commit_index,
			       now_raw_ns);
	}
}

static void note_reads(struct lag *lag, const struct raft_view *view,
		       const struct lag_facts *facts, int64_t now_raw_ns)
{
	const bool unable = view->leader == RAFT_NOBODY || facts->in_doubt;

	if (!unable)
		lag->unable_raw_ns = 0;
	else if (lag->unable_raw_ns == 0)
		lag->unable_raw_ns = now_raw_ns;
	if (facts->reads_refused != lag->facts.reads_refused) {
		lag->last_refusal_raw_ns = now_raw_ns;
		if (lag->first_refusal_raw_ns == 0)
			lag->first_refusal_raw_ns = now_raw_ns;
	}
	if (unable || facts->reads_granted != lag->facts.reads_granted ||
	    now_raw_ns - lag->last_refusal_raw_ns > REFUSALS_APART_NS)
		lag->first_refusal_raw_ns = lag->last_refusal_raw_ns = 0;
	lag->unread_ns =
		unable ? now_raw_ns - lag->unable_raw_ns
		       : lag->last_refusal_raw_ns - lag->first_refusal_raw_ns;
}

void lag_note(struct lag *lag, const struct raft_view *view,
	      const struct lag_facts *facts, int64_t now_raw_ns)
{
	pursue(&lag->applied, facts->applied_index, view->commit_index,
	       now_raw_ns);
	note_peers(lag, view, now_raw_ns);
	note_reads(lag, view, facts, now_raw_ns);
	lag->facts = *facts;
	lag->term = view->term;
}
