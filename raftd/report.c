/* Log lines about what has changed in the raft. */
#include "raftd/report.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/os/log.h"
#include "raftd/explain.h"
#include "raftd/loop_state.h"

void report_conflict(const struct raft_effects *effects)
{
	const struct raft_conflict *conflict = &effects->conflict;

	log_notice("log: %" PRIu64 " uncommitted entries from %" PRIu64
		   " on are replaced by the leader's: term %" PRIu64
		   " stamped %" PRId64 " ns of epoch %" PRIu64
		   ", to term %" PRIu64 " stamped %" PRId64
		   " ns of epoch %" PRIu64,
		   conflict->count, effects->truncate_from,
		   conflict->dropped_term, conflict->dropped.ts_ns,
		   conflict->dropped.epoch, conflict->kept_term,
		   conflict->kept.ts_ns, conflict->kept.epoch);
}

const char *report_role(enum raft_role role)
{
	static const char *const names[] = {"follower", "pre-candidate",
					    "candidate", "leader"};

	return names[role];
}

static void report_role_change(const struct loop *loop,
			       const struct raft_view *was)
{
	const struct raft_view *view = &loop->view;
	const struct config_node *leader =
		roster_find(&loop->changes.roster, view->leader);

	if (view->role == was->role && view->leader == was->leader &&
	    view->term == was->term)
		return;
	/* A leader that was just removed is not in the roster any more. */
	if (view->role == RAFT_FOLLOWER && leader != NULL)
		log_notice("following %s in term %" PRIu64, leader->name,
			   view->term);
	else if (view->role == RAFT_LEADER)
		log_notice("leader of term %" PRIu64, view->term);
	else
		log_info("%s in term %" PRIu64, report_role(view->role),
			 view->term);
}

static void report_hand_over(const struct loop *loop,
			     const struct raft_view *was)
{
	const struct raft_handed_over *last = &loop->view.handed_over;

	if (last->raw_ns == was->handed_over.raw_ns)
		return;
	log_notice("handing leadership to %s: %s",
		   roster_name(&loop->changes.roster, last->to),
		   raft_unfit_text(last->why));
}

static void report_lease(const struct loop *loop, const struct raft_view *was)
{
	const struct raft_view *view = &loop->view;
	struct explain why;

	if (view->lease.index == was->lease.index &&
	    view->lease_wanted_ns == was->lease_wanted_ns)
		return;
	explain_setting(view, &why);
	log_notice("leases: %s", why.setting);
}

static void report_going_back(const struct loop *loop,
			      const struct raft_view *was)
{
	for (uint32_t i = 0; i < loop->view.peer_count; i++) {
		const struct raft_peer_view *peer = &loop->view.peers[i];

		if (peer->id == was->peers[i].id &&
		    peer->went_back.raw_ns != was->peers[i].went_back.raw_ns)
			log_warn("%s went back: it had acknowledged entry "
				 "%" PRIu64 ", and holds %" PRIu64
				 " at most; sending the entries again",
				 roster_name(&loop->changes.roster, peer->id),
				 peer->went_back.acknowledged_index,
				 peer->went_back.held_index);
	}
}

void report_changes(const struct loop *loop, const struct raft_view *was)
{
	report_role_change(loop, was);
	report_hand_over(loop, was);
	report_lease(loop, was);
	report_going_back(loop, was);
}

void report_status(const struct loop *loop, char *text, size_t bytes)
{
	const struct raft_view *view = &loop->view;
	const char *leader = roster_name(&loop->changes.roster, view->leader);
	const char *why = changes_why(&loop->changes, view);

	if (why[0] != '\0')
		snprintf(text, bytes, "%s", why);
	else if (view->role == RAFT_FOLLOWER && leader[0] != '\0')
		snprintf(text, bytes,
			 "follower of %s in term %" PRIu64 ", commit %" PRIu64,
			 leader, view->term, view->commit_index);
	else
		snprintf(text, bytes, "%s of term %" PRIu64 ", commit %" PRIu64,
			 report_role(view->role), view->term,
			 view->commit_index);
}
