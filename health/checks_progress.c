/* Finds nodes that do not apply entries, do not answer reads, or went back. */
#include <inttypes.h>
#include <string.h>

#include "health/catch_up.h"
#include "health/checks.h"
#include "common/output/show.h"
#include "common/units.h"

#define LAG_NS		 (5 * NS_PER_SEC)
#define UNTOLD_ENTRIES	 1000u
#define STANDBY_READS_NS (30 * NS_PER_SEC)
#define WENT_BACK_NS	 (3600 * NS_PER_SEC) /* for so long each is shown */
#define WRITES_LOST_NS	 (24 * 3600 * NS_PER_SEC)

static void say_cause(struct verdict_fault *fault, const char *name,
		      const struct catch_up *lag)
{
	char span[SHOW_SPAN_BYTES], size[24], rate[24];

	if (lag->stalled_ns >= LAG_NS) {
		SAY(fault->fault, "%s: is behind, and has %s nothing for %s",
		    name, lag->is_of_storaged ? "applied" : "received",
		    show_span(lag->stalled_ns, span));
		return;
	}
	show_span(lag->ns, span);
	if (lag->is_of_storaged)
		SAY(fault->fault,
		    "%s: is behind, and needs about %s to apply its log", name,
		    span);
	else if (lag->peer->behind_bytes == 0)
		SAY(fault->fault, "%s: is behind, for %s", name, span);
	else if (lag->peer->taken_bytes_per_sec == 0)
		SAY(fault->fault, "%s: is behind, and waits for %s", name,
		    lag->peer->snapshotting ? "the whole state" : "entries");
	else
		SAY(fault->fault,
		    "%s: is behind, and needs about %s for %s of %s at %s/s",
		    name, span,
		    units_format_size(lag->peer->behind_bytes, size,
				      sizeof(size)),
		    lag->peer->snapshotting ? "the whole state" : "the log",
		    units_format_size(lag->peer->taken_bytes_per_sec, rate,
				      sizeof(rate)));
}

/* With five voters, or for a learner, one lag pauses nothing. */
static void say_pause(const struct findings *found, struct verdict_fault *fault,
		      const struct catch_up *lag)
{
	const int64_t pause_ns = found->verdict->failure_pause_ns;
	const size_t used = strlen(fault->fault);
	char span[SHOW_SPAN_BYTES];

	if (lag->peer == NULL || lag->peer->learner || pause_ns < LAG_NS)
		return;
	fault->effect = "if another node fails now, writes wait until this one "
			"has caught up";
	findings_say(
		fault->fault + used, sizeof(fault->fault) - used,
		"; a failure would pause writes %s%s",
		lag->stalled_ns >= LAG_NS ? "until it goes on" : "for about ",
		lag->stalled_ns >= LAG_NS ? "" : show_span(pause_ns, span));
}

/* Only the leader's raftd knows the size of what a follower lacks. */
static void check_untold_lag(struct findings *found,
			     const struct collect_node *node)
{
	const uint64_t applied_index = collect_storage(node)->applied_index;
	const char *name = collect_name(node);

	if (applied_index + UNTOLD_ENTRIES >= found->leader->commit_index)
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_NODE_BEHIND, name);

	SAY(fault->fault,
	    "%s: is %" PRIu64 " entries behind; the leader's raftd has not "
	    "told how long that takes",
	    name, found->leader->commit_index - applied_index);
	SAY(fault->next, "on %s: raftfs status", found->leader_name);
}

static void check_lag(struct findings *found, const struct collect_node *node)
{
	const char *name = collect_name(node);
	const struct catch_up lag = catch_up_of(found->leader, node);

	if (lag.ns < LAG_NS && (lag.peer == NULL || !lag.peer->snapshotting))
		return;
	struct verdict_fault *fault =
		findings_add(found, FAULT_NODE_BEHIND, name);

	say_cause(fault, name, &lag);
	say_pause(found, fault, &lag);
	SAY(fault->next,
	    "wait; if the time does not fall, write less, or check the %s of "
	    "%s: %s status nodes",
	    lag.is_of_storaged ? "processor and the disk" : "link and the disk",
	    name, found->raftfs);
	if (lag.peer == NULL || lag.peer->learner || !lag.peer->counts_as_away)
		return;
	found->away++;
	fault->effect = "this witness counts as away: no writer is slowed for "
			"it, and if a data node fails now, writes wait until "
			"it has caught up";
	SAY(fault->next,
	    "wait; if the time does not fall, write less, or give %s a faster "
	    "%s; see: %s status nodes",
	    name,
	    lag.is_of_storaged ? "processor or disk"
			       : "link (1 Mbit/s at least) or disk",
	    found->raftfs);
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
	if (found->leader->from_page)
		check_untold_lag(found, node);
	else
		check_lag(found, node);
	const int64_t limit_ns =
		findings_is_standby(found, name) ? STANDBY_READS_NS : LAG_NS;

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
