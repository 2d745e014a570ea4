/* Finds nodes that do not apply entries, do not answer reads, or went back. */
#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

#include "health/checks.h"
#include "common/output/show.h"
#include "common/units.h"

#define LAG_ENTRIES    1000u
#define LAG_NS	       (5 * NS_PER_SEC)
#define STANDBY_LAG_NS (30 * NS_PER_SEC)
#define WENT_BACK_NS   (3600 * NS_PER_SEC) /* for so long each is shown */
#define WRITES_LOST_NS (24 * 3600 * NS_PER_SEC)

/* raftd measures how its storaged applies, and the leader how its followers
 * receive. */
static int64_t lag_ns(const struct findings *found,
		      const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const DistributedFs__RaftStatus *leader = found->leader;
	int64_t most_ns = raft == NULL ? 0 : raft->lag_ns;

	for (size_t i = 0; i < leader->n_peers; i++)
		if (strcmp(leader->peers[i]->name, collect_name(node)) == 0)
			most_ns = MAX(most_ns, leader->peers[i]->lag_ns);
	return most_ns;
}

static void add_behind(struct findings *found, const struct collect_node *node,
		       uint64_t entry_count)
{
	const char *name = collect_name(node);
	const int64_t behind_ns = lag_ns(found, node);
	const bool is_standby = findings_is_standby(found, name);
	struct verdict_fault *fault;
	char span[SHOW_SPAN_BYTES];

	if (is_standby ? behind_ns < STANDBY_LAG_NS
		       : entry_count <= LAG_ENTRIES && behind_ns < LAG_NS)
		return;
	fault = findings_add(found, FAULT_NODE_BEHIND, name);
	if (is_standby)
		fault->effect = "if a data node fails, writes wait until the "
				"witness has caught up";
	SAY(fault->fault, "%s: %" PRIu64 " entr%s behind%s%s", name,
	    entry_count, entry_count == 1 ? "y" : "ies",
	    behind_ns < LAG_NS ? "" : ", for ",
	    behind_ns < LAG_NS ? "" : show_span(behind_ns, span));
	SAY(fault->next, "%s members", found->raftfs);
}

void checks_progress(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__StorageStatus *storage = collect_storage(node);
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	char span[SHOW_SPAN_BYTES];

	/* Other faults explain these cases. */
	if (found->leader == NULL || storage == NULL || !storage->attached)
		return;
	if (storage->applied_index < found->leader->commit_index)
		add_behind(found, node,
			   found->leader->commit_index -
				   storage->applied_index);
	const int64_t limit_ns =
		findings_is_standby(found, name) ? STANDBY_LAG_NS : LAG_NS;

	if (raft == NULL || raft->unread_ns < limit_ns ||
	    raft->standing_why[0] != '\0' || !findings_is_member(found, name))
		return;
	fault = findings_add(found, FAULT_READS_FAILING, name);
	SAY(fault->fault, "%s: cannot answer reads, for %s%s", name,
	    show_span(raft->unread_ns, span),
	    raft->leader == 0 ? ": it hears no leader" : "");
	SAY(fault->next,
	    "check the links between %s and the leader %s: %s status nodes",
	    name, found->leader_name, found->raftfs);
}

static void add_went_back(struct findings *found,
			  const struct collect_node *witness,
			  const DistributedFs__RaftPeer *peer)
{
	struct verdict_fault *fault =
		findings_add(found, FAULT_NODE_WENT_BACK, peer->name);
	char span[SHOW_SPAN_BYTES];

	SAY(fault->fault,
	    "%s: its log went back from entry %" PRIu64 " to %" PRIu64
	    " or earlier, as %s found %s ago",
	    peer->name, peer->went_back_from, peer->went_back_to,
	    collect_name(witness), show_span(peer->went_back_age_ns, span));
	SAY(fault->next,
	    "if no image of %s was restored, its disk loses synced writes: "
	    "check its write cache",
	    peer->name);
}

void checks_going_back(struct findings *found, const struct collect_node *node)
{
	const DistributedFs__RaftStatus *raft = collect_raft(node);
	const char *name = collect_name(node);
	struct verdict_fault *fault;
	char span[SHOW_SPAN_BYTES];

	if (raft == NULL)
		return;
	for (size_t i = 0; i < raft->n_peers; i++)
		if (raft->peers[i]->went_back_from != 0 &&
		    raft->peers[i]->went_back_age_ns < WENT_BACK_NS)
			add_went_back(found, node, raft->peers[i]);
	if (raft->dropped_index == 0 || raft->dropped_age_ns >= WRITES_LOST_NS)
		return;
	fault = findings_add(found, FAULT_WRITES_LOST, name);
	SAY(fault->fault,
	    "%s: had committed entries up to %" PRIu64 "; %s ago the log of "
	    "the leader%s%s lacked some: a node that elected it went back",
	    name, raft->dropped_index, show_span(raft->dropped_age_ns, span),
	    raft->dropped_by[0] != '\0' ? " " : "", raft->dropped_by);
	SAY(fault->next,
	    "repeat the writes since the restored image was made; then: %s "
	    "mute --for 24h WRITES_LOST",
	    found->raftfs);
}
