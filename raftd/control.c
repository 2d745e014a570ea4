/* The control socket: everything `raftfs status` shows of this raftd. */
#include "raftd/control.h"

#include <string.h>

#include "common/os/clock.h"
#include "common/os/confine.h"
#include "common/os/sectors.h"
#include "common/version.h"
#include "proto/activity.h"
#include "raftd/configure.h"
#include "raftd/explain.h"
#include "raftd/loop_state.h"
#include "raftd/report.h"
#include "raftd/rescue.h"
#include "raftd/step.h"

struct status {
	DistributedFs__RaftStatus raft;
	DistributedFs__RaftPeer peer[RAFT_PEERS_MAX];
	DistributedFs__RaftPeer *peers[RAFT_PEERS_MAX];
	struct link_report link[LINKS_MAX];
	DistributedFs__LinkStatus *links[LINKS_MAX];
	struct explain why;
};

static char *name_of(const struct loop *loop, uint32_t node)
{
	return (char *)roster_name(&loop->changes.roster, node);
}

static const char *const rtt_from[] = {
	[RAFT_RTT_ANSWERS] = "answers",
	[RAFT_RTT_TCP] = "tcp",
	[RAFT_RTT_EXCHANGE] = "exchange",
	[RAFT_RTT_UNKNOWN] = "unknown",
};

static void fill_flaw(const struct loop *loop, DistributedFs__RaftPeer *peer)
{
	static const char *const names[] = {
		[LINK_FLAW_NONE] = "",
		[LINK_FLAW_SLOW] = "slow",
		[LINK_FLAW_MTU] = "mtu",
		[LINK_FLAW_LOSSY] = "lossy",
	};
	const struct link_verdict verdict =
		peers_link_verdict(loop->peers, peer->node);

	peer->link_flaw = (char *)names[verdict.flaw];
	peer->link_flaw_inbound =
		verdict.reading.peer == config_self(loop->config)->id;
	peer->link_flaw_here = verdict.here;
	peer->link_bytes_per_sec = verdict.reading.bytes_per_sec;
	peer->link_loss_permille = verdict.reading.loss_permille;
	peer->link_dropped_bytes = verdict.reading.dropped_bytes;
}

static void fill_peer(const struct loop *loop,
		      const struct raft_peer_view *view,
		      DistributedFs__RaftPeer *peer)
{
	const char *refused;
	bool connected;

	distributed_fs__raft_peer__init(peer);
	peers_get_status(loop->peers, view->id, &connected, &refused);
	peer->node = view->id;
	peer->name = name_of(loop, view->id);
	peer->connected = connected;
	peer->match_index = view->match_index;
	peer->next_index = view->next_index;
	peer->rtt_ns = view->rtt_ns;
	peer->tcp_rtt_ns = view->tcp_rtt_ns;
	peer->rtt_from = (char *)rtt_from[view->rtt_from];
	peer->heard_ns = view->last_heard_raw_ns > 0 ?
				 clock_raw_ns() - view->last_heard_raw_ns :
				 -1;
	peer->snapshotting = view->snapshotting;
	peer->disk_ns = view->disk_ns;
	peer->unfit = (char *)raft_unfit_text(view->condition);
	peer->refused = (char *)refused;
	peer->refused_code = (char *)peers_refused_code(loop->peers, view->id);
	peer->disk_notice = peers_disk_notice(loop->peers, view->id);
	peer->release = (char *)peers_release(loop->peers, view->id);
	peer->learner = !view->voter;
	peer->reads = view->reads;
	fill_flaw(loop, peer);
	if (view->went_back.acknowledged_index == 0)
		return;
	peer->went_back_from = view->went_back.acknowledged_index;
	peer->went_back_to = view->went_back.held_index;
	peer->went_back_age_ns = clock_raw_ns() - view->went_back.raw_ns;
}

static void fill_links(const struct loop *loop, struct status *status)
{
	const struct links *links = peers_links(loop->peers);
	const struct link *link;

	status->raft.links = status->links;
	for (uint32_t i = 0; (link = links_at(links, i)) != NULL; i++) {
		link_status(link, &status->link[i]);
		status->links[status->raft.n_links++] = &status->link[i].status;
	}
}

static void fill_disk(const struct loop *loop, DistributedFs__RaftStatus *raft)
{
	struct disk_status disk;

	disk_get_status(loop->disk, &disk);
	raft->fsyncs = disk.sync_count + hardstate_syncs(loop->hardstate_file);
	raft->wal_bytes =
		disk.wal_bytes + backlog_bytes(disk_backlog(loop->disk));
	raft->sync_now_ns = disk.sync_now_ns;
	raft->disk_full = disk.full ||
			  hardstate_writer_is_full(loop->hardstate_writer);
	raft->fsync_p50_ns = disk.sync_p50_ns;
	raft->fsync_p99_ns = disk.sync_p99_ns;
}

static void fill_why(const struct loop *loop, const struct raft_view *view,
		     struct status *status)
{
	DistributedFs__RaftStatus *raft = &status->raft;
	struct explain *why = &status->why;

	explain(view, loop->config, name_of(loop, view->handed_over.to),
		clock_raw_ns(), why);
	raft->election_timeout_why = why->timeout;
	raft->rtt_quorum_ns = view->rtt_quorum_ns;
	raft->leader_silence_ns = view->leader_silence_ns;
	raft->leader_silence_max_ns = view->leader_silence_max_ns;
	raft->heartbeat_why = why->heartbeat;
	raft->heartbeat_reason = (char *)why->heartbeat_reason;
	raft->slots_why = why->slots;
	raft->lease_why = why->lease;
	raft->lease_setting = why->setting;
	raft->disk_ns = view->disk_ns;
	raft->unfit = (char *)raft_unfit_text(view->condition);
	raft->handed_over = view->counters.handed_over;
	raft->handed_over_why = why->handed_over;
}

static const char *founding_text(const struct loop *loop,
				 const struct raft_view *view)
{
	if (changes_has_lost_log(&loop->changes, view))
		return "lost";
	if (view->founding.phase == RAFT_ALONE)
		return "alone";
	return view->founding.phase == RAFT_FOUNDED ? "" : "waits";
}

/* Measured now, so that a fault does not outlast its cause. */
static struct lag present_lag(const struct loop *loop,
			      const struct raft_view *view)
{
	const struct lag_facts facts = transfer_lag_facts(loop->transfer, view);
	struct lag lag = loop->lag;

	lag_note(&lag, view, &facts, clock_raw_ns());
	return lag;
}

static void fill_dropped(const struct loop *loop,
			 DistributedFs__RaftStatus *raft)
{
	const struct dropped *dropped = &loop->dropped;
	const int64_t age_ns = clock_wall_ns() - dropped->wall_ns;

	if (dropped->index == 0)
		return;
	raft->dropped_index = dropped->index;
	raft->dropped_age_ns = age_ns > 0 ? age_ns : 0;
	raft->dropped_by = name_of(loop, dropped->leader);
}

static void fill(const struct loop *loop, struct status *status)
{
	DistributedFs__RaftStatus *raft = &status->raft;
	struct raft_view view;

	distributed_fs__raft_status__init(raft);
	raft_view(loop->raft, &view);
	raft->node = (char *)config_self(loop->config)->name;
	raft->release = (char *)RAFTFS_VERSION;
	raft->role = (char *)report_role(view.role);
	raft->standing = (char *)changes_standing(&view);
	raft->standing_why = (char *)changes_why(&loop->changes, &view);
	raft->founding = (char *)founding_text(loop, &view);
	raft->lineage = view.founding.lineage;
	raft->members_index = view.membership_index;
	raft->confined = (char *)confine_text();
	raft->term = view.term;
	raft->leader = view.leader;
	raft->leader_name = name_of(loop, view.leader);
	raft->commit_index = view.commit_index;
	raft->last_index = view.last_index;
	raft->first_index = view.first_index;
	raft->limbo_index = view.limbo_index;
	raft->lease_valid = view.lease_valid;
	raft->lease_ns = view.lease.duration_ns;
	raft->lease_index = view.lease.index;
	raft->lease_wanted_ns = view.lease_wanted_ns;
	if (view.lease_valid && view.lease_until_raw_ns > clock_raw_ns())
		raft->lease_left_ns = view.lease_until_raw_ns - clock_raw_ns();
	raft->epoch = view.epoch;
	raft->election_timeout_ns = view.election_timeout_ns;
	raft->heartbeat_ns = view.heartbeat_ns;
	raft->elections_started = view.counters.elections_started;
	raft->elections_won = view.counters.elections_won;
	raft->reads_by_lease = view.counters.reads_by_lease;
	raft->reads_by_quorum = view.counters.reads_by_quorum;
	raft->messages_dropped = view.counters.messages_dropped +
				 peers_bad_messages(loop->peers);
	raft->messages_sent = peers_messages_sent(loop->peers);
	fill_why(loop, &view, status);
	raft->stamps_disagreed = view.counters.stamps_disagreed;
	raft->commits_waited_lease = view.counters.commits_waited_lease;
	raft->reader_leases = view.counters.reader_leases;
	raft->commits_waited_reader = view.counters.commits_waited_reader;
	raft->loop_stall_max_ns = loop->stall.max_ns;
	raft->loop_stalls_long = loop->stall.long_count;
	raft->loop_hurried = guard_count(loop->guard);
	raft->repairs = loop->log_given_up ? 0 : view.counters.repairs;
	raft->scrubs = scrub_counters(loop->scrub)->passes;
	raft->scrub_bad = scrub_counters(loop->scrub)->bad;
	raft->read_errors = sectors_bad_count();
	raft->scrub_mended = scrub_counters(loop->scrub)->mended;
	if (view.floor.index > 0) {
		raft->lost_from = view.durable_index < view.floor.index ?
					  view.durable_index + 1 :
					  view.floor.index;
		raft->lost_to = view.floor.index;
	}
	fill_disk(loop, raft);
	fill_dropped(loop, raft);

	const struct lag lag = present_lag(loop, &view);

	raft->lag_ns = lag.applied.lag_ns;
	raft->stalled_ns = lag.applied.stalled_ns;
	raft->log_budget_bytes_per_sec = view.budget.bytes_per_sec;
	raft->unread_ns = lag.unread_ns;
	for (uint32_t i = 0; i < view.peer_count; i++) {
		if (!view.peers[i].member ||
		    view.peers[i].id == config_self(loop->config)->id)
			continue;
		status->peers[raft->n_peers] = &status->peer[i];
		fill_peer(loop, &view.peers[i], &status->peer[i]);
		lag_describe(&lag.peers[i], &status->peer[i]);
		raft->n_peers++;
	}
	raft->peers = status->peers;
	fill_links(loop, status);
}

/* Valid until the next call. */
static DistributedFs__RaftStatus *own_status(const struct loop *loop)
{
	static struct status status;

	fill(loop, &status);
	return &status.raft;
}

/* Valid until the next call. */
static DistributedFs__Activity *own_activity(struct loop *loop, bool detailed)
{
	static struct disk_status disk;
	DistributedFs__Activity *activity = activity_begin();

	disk_get_status(loop->disk, &disk);
	activity->fsync = activity_durations(&disk.syncs);
	activity->commit = activity_durations(&loop->committime.latency);
	if (detailed)
		activity_add_processes(reports_supervisor(loop->reports));
	return activity;
}

static uint32_t condition_of(const struct loop *loop, uint32_t node)
{
	struct raft_view view;

	raft_view(loop->raft, &view);
	for (uint32_t i = 0; i < view.peer_count; i++)
		if (view.peers[i].id == node)
			return view.peers[i].condition;
	return 0;
}

/* Why leadership cannot go there, or would not stay. */
static const char *transfer_refusal(const struct loop *loop, uint32_t node,
				    enum raft_transfer answer)
{
	switch (answer) {
	case RAFT_TRANSFER_NO_VOTER:
		return raft_membership_find(raft_membership(loop->raft),
					    node) == NULL
			       ? "there is no such node"
			       : "it is not a voter";
	case RAFT_TRANSFER_SELF:
		return "it is already the leader";
	case RAFT_TRANSFER_SILENT:
		return "it does not answer";
	case RAFT_TRANSFER_BEHIND:
		return "it is far behind and has to catch up first";
	case RAFT_TRANSFER_UNFIT:
		return raft_unfit_text(condition_of(loop, node));
	case RAFT_TRANSFER_SLOW:
		return "its disk is much slower than this leader's, so it "
		       "would hand leadership back; --force transfers it "
		       "anyway";
	case RAFT_TRANSFER_OK:
	case RAFT_TRANSFER_NOT_LEADER:
	case RAFT_TRANSFER_EARLY:
		break;
	}
	return "";
}

static enum rfs_err transfer_to(struct loop *loop, uint32_t node, bool force,
				DistributedFs__ControlReply *reply)
{
	enum raft_transfer answer =
		raft_transfer_answer(loop->raft, node, force);
	const struct raft_event event = {
		.type = RAFT_EV_TRANSFER,
		.peer = node,
		.force = force,
	};

	/* The client asks again. */
	if (answer == RAFT_TRANSFER_NOT_LEADER || answer == RAFT_TRANSFER_EARLY)
		return RFS_ERR_NOT_LEADER;
	if (answer != RAFT_TRANSFER_OK) {
		reply->reason = (char *)transfer_refusal(loop, node, answer);
		return RFS_ERR_INVALID;
	}
	step_post(loop, &event);
	return RFS_ERR_OK;
}

/* Answer a question for the leader, asked here or by way of another node. */
static enum rfs_err answer_as_leader(struct loop *loop,
				     const DistributedFs__ControlRequest *request,
				     DistributedFs__ControlReply *reply)
{
	if (loop->view.role != RAFT_LEADER)
		return RFS_ERR_NOT_LEADER;
	switch (request->kind) {
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_TRANSFER:
		return transfer_to(loop, request->node, request->force, reply);
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS:
		configure_members(loop, reply);
		return RFS_ERR_OK;
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CONFIGURE:
		if (request->change == NULL)
			return RFS_ERR_INVALID;
		return configure_change(loop, request->change, reply);
	default:
		return RFS_ERR_NOTSUP;
	}
}

void control_asked(void *ctx, struct peers_question *question,
		   const DistributedFs__PeerControl *control)
{
	DistributedFs__PeerControlDone done =
		DISTRIBUTED_FS__PEER_CONTROL_DONE__INIT;
	DistributedFs__ControlReply reply = DISTRIBUTED_FS__CONTROL_REPLY__INIT;
	struct loop *loop = ctx;

	if (control->request->kind ==
	    DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS) {
		reply.raft = own_status(loop);
		if (control->request->detailed)
			reply.activity = own_activity(loop, true);
		reply.supervisor = reports_supervisor(loop->reports);
	} else {
		control_reply_settle(
			&reply,
			answer_as_leader(loop, control->request, &reply));
	}
	done.id = control->id;
	done.reply = &reply;
	peers_answer(question, &done);
}

void control_done(void *ctx, uint32_t node,
		  const DistributedFs__PeerControlDone *done)
{
	struct loop *loop = ctx;

	if (!reports_take(loop->reports, node, done))
		questions_done(&loop->questions, node, done);
}

enum rfs_err control_ask_peer(struct link *link,
			      const DistributedFs__PeerControl *question)
{
	return conn_send(peers_prompt_conn(link), FRAME_PEER_CONTROL,
			 &question->base, -1);
}

static enum rfs_err ask_leader(struct loop *loop,
			       const DistributedFs__ControlRequest *request,
			       DistributedFs__ControlReply *reply)
{
	const char *reason;
	enum rfs_err err;

	if (loop->view.role == RAFT_LEADER)
		return answer_as_leader(loop, request, reply);
	err = questions_pass_on(&loop->questions, loop->control, loop->peers,
				loop->view.leader, request, &reason);
	reply->reason = (char *)reason;
	if (err == RFS_ERR_NO_QUORUM &&
	    request->kind == DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS) {
		configure_members(loop, reply); /* better than nothing */
		return RFS_ERR_OK;
	}
	return err;
}

enum rfs_err control_request(void *ctx,
			     const DistributedFs__ControlRequest *request,
			     DistributedFs__ControlReply *reply)
{
	struct loop *loop = ctx;
	struct raft_now now;

	switch (request->kind) {
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_STATUS:
		reply->raft = own_status(loop);
		reply->activity = own_activity(loop, request->detailed);
		return RFS_ERR_OK;
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CLUSTER:
		return reports_gather(loop->reports, peers_links(loop->peers),
				      loop->control, request);
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_TRANSFER:
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_MEMBERS:
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_CONFIGURE:
		return ask_leader(loop, request, reply);
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_RESCUE:
		return rescue_request(loop, request, reply);
	case DISTRIBUTED_FS__CONTROL_KIND__CONTROL_LOG:
		step_now(loop, &now);
		reply->log = logpage_fill(loop->logpage, loop->raft, &now,
					  request);
		return RFS_ERR_OK;
	default:
		return RFS_ERR_NOTSUP;
	}
}
