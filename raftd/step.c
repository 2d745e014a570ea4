/* One step of the raft at a time, and its effects in their order. */
#include "raftd/step.h"

#include <string.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/probe.h"
#include "raftd/loop_state.h"
#include "raftd/report.h"

#define REARM_NS (4 * NS_PER_MS)

void step_now(struct loop *loop, struct raft_now *now)
{
	pages_now(loop->pages, now);
}

/* ---- time ---- */

/* Rearming costs a system call; a timer that fires early costs more. So a
 * deadline that moves by less than REARM_NS keeps the timer; one that a
 * heartbeat moves rearms it. */
static void arm(struct loop *loop, int64_t deadline_raw_ns)
{
	int64_t left_ns;
	struct itimerspec spec = {0};

	if (loop->armed_raw_ns <= deadline_raw_ns &&
	    deadline_raw_ns - loop->armed_raw_ns < REARM_NS)
		return;
	loop->armed_raw_ns = deadline_raw_ns;
	left_ns = deadline_raw_ns - clock_raw_ns();
	if (left_ns < 1)
		left_ns = 1; /* 0 would disarm */
	spec.it_value.tv_sec = left_ns / NS_PER_SEC;
	spec.it_value.tv_nsec = left_ns % NS_PER_SEC;
	CHECK(timerfd_settime(loop->deadline.fd, 0, &spec, NULL) == 0);
}

/* Tell the guard when this loop must run next. A follower has to answer the
 * next heartbeat, which no deadline of its own announces. */
static void expect_wake_up(struct loop *loop, int64_t deadline_raw_ns)
{
	int64_t soon_ns = clock_raw_ns() + loop->view.rest_ns +
			  3 * loop->view.heartbeat_ns / 2;

	guard_expect(loop->guard,
		     deadline_raw_ns < soon_ns ? deadline_raw_ns : soon_ns);
}

static void on_deadline(struct ev_loop *ev, ev_io *io, int revents)
{
	struct loop *loop = io->data;
	const struct raft_event tick = {.type = RAFT_EV_TICK};
	uint64_t expirations;

	(void)ev;
	(void)revents;
	if (read(io->fd, &expirations, sizeof(expirations)) < 0)
		return;
	loop->armed_raw_ns = INT64_MAX;
	if (clock_raw_ns() >= raft_deadline_ns(loop->raft))
		step_post(loop, &tick);
	else
		arm(loop, raft_deadline_ns(loop->raft));
}

/* After the messages of this turn have left: they do not wait for the timer. */
static void on_rearm(struct ev_loop *ev, ev_prepare *watcher, int revents)
{
	(void)revents;
	(void)ev;
	step_arm(watcher->data);
}

void step_arm(struct loop *loop)
{
	arm(loop, raft_deadline_ns(loop->raft));
}

enum rfs_err step_start(struct loop *loop)
{
	int fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);

	if (fd < 0) {
		log_errno("timerfd");
		return RFS_ERR_IO;
	}
	loop->armed_raw_ns = INT64_MAX;
	ev_io_init(&loop->deadline, on_deadline, fd, EV_READ);
	loop->deadline.data = loop;
	/* After the sockets: a process that was held up reads what came in
	 * meanwhile before it acts on what it seemed to miss. */
	ev_set_priority(&loop->deadline, EV_MINPRI);
	ev_io_start(loop->ev, &loop->deadline);
	ev_prepare_init(&loop->rearm, on_rearm);
	loop->rearm.data = loop;
	ev_set_priority(&loop->rearm, EV_MINPRI);
	return RFS_ERR_OK;
}

void step_stop(struct loop *loop)
{
	ev_io_stop(loop->ev, &loop->deadline);
	ev_clear_pending(loop->ev, &loop->rearm);
	close(loop->deadline.fd);
}

/* ---- effects ---- */

static void take_hard_state(struct loop *loop,
			    const struct raft_effects *effects)
{
	loop->hardstate.term = effects->term;
	loop->hardstate.voted_for = effects->voted_for;
	loop->hardstate.supported_term = effects->supported_term;
	loop->hardstate.floor = effects->floor;
	loop->hardstate.founding = effects->founding;
}

/* Ends the process. No write of the hard state is under way during a step. */
static void give_up_log(struct loop *loop, const struct raft_effects *effects)
{
	dropped_note(loop->dir, &loop->dropped, effects->commit_index,
		     loop->view.leader);
	take_hard_state(loop, effects);
	loop->hardstate.floor = effects->contradicted_floor;
	dropped_give_up_log(loop->hardstate_file, loop->hardstate);
}

/* Write term and vote, and hold the effects of this step until they are
 * durable. Meanwhile the raft makes no step: nothing may depend on them yet,
 * and messages that a step would borrow are freed by then. */
static void write_hard_state(struct loop *loop,
			     const struct raft_effects *effects)
{
	take_hard_state(loop, effects);
	loop->held = *effects;
	loop->holding = true;
	peers_pause(loop->peers);
	storage_pause(loop->storage);
	hardstate_writer_begin(loop->hardstate_writer, &loop->hardstate);
}

static void write_log(struct loop *loop, const struct raft_effects *effects)
{
	if (effects->reset_log)
		disk_reset(loop->disk, &effects->reset_to);
	if (effects->truncate_from > 0) {
		report_conflict(effects);
		disk_truncate(loop->disk, effects->truncate_from);
	}
	if (effects->append_count > 0)
		PROBE3(append, effects->append[0].index, effects->append_count,
		       loop->view.role == RAFT_LEADER ? loop->view.term : 0);
	disk_append(loop->disk, effects->append, effects->append_count);
	/* A leader's entries have further to go to the disks of its peers. */
	if (effects->send_count == 0 || loop->view.role != RAFT_LEADER)
		disk_begin(loop->disk);
}

/* D12: the log must continue the base that a peer gets. Its entry next_index
 * could not be recalled. */
static void send_base(struct loop *loop, uint32_t node)
{
	const struct raft_view *view = &loop->view;
	uint64_t index = logreads_first_index(loop->logreads);

	for (uint32_t i = 0; i < view->peer_count; i++)
		if (view->peers[i].id == node)
			index = MAX(index, view->peers[i].next_index);
	step_limit_backlog(loop);
	transfer_send(loop->transfer, node, MIN(index, view->first_index - 1));
}

static void send_messages(struct loop *loop, const struct raft_effects *effects)
{
	for (uint32_t i = 0; i < effects->send_count; i++) {
		const struct raft_message *message = &effects->send[i];

		peers_send(loop->peers, message);
		if (message->type == RAFT_MSG_SNAPSHOT)
			send_base(loop, message->to);
	}
	for (uint32_t i = 0; i < effects->recall_count; i++)
		logreads_begin(loop->logreads, &effects->recalls[i]);
}

static void answer(struct loop *loop, const struct raft_effects *effects)
{
	for (uint32_t i = 0; i < effects->proposal_count; i++) {
		if (loop->configuring)
			loop->configured = effects->proposals[i];
		else
			storage_answer_proposal(loop->storage,
						&effects->proposals[i]);
	}
	for (uint32_t i = 0; i < effects->read_count; i++)
		storage_read_done(loop->storage, &effects->reads[i]);
}

void step_want_snapshot(struct loop *loop)
{
	if (storage_attached(loop->storage) &&
	    (compaction_is_due(loop->config, &loop->view) ||
	     disk_needs_checkpoint(loop->disk)) &&
	    compaction_ask(&loop->compaction, clock_raw_ns()))
		storage_want_snapshot(loop->storage, loop->view.log_bytes);
}

void step_limit_backlog(struct loop *loop)
{
	const struct backlog_policy policy = compaction_backlog_policy(
		loop->config, &loop->view, transfer_base_bytes(loop->transfer),
		transfer_sent_raw_ns(loop->transfer), clock_raw_ns());

	backlog_set_policy(disk_backlog(loop->disk), &policy);
}

void step_offer_snapshot(struct loop *loop)
{
	struct raft_event event = {.type = RAFT_EV_SNAPSHOT_TAKEN};

	if (compaction_take_offer(&loop->compaction, loop->view.commit_index,
				  &event.snapshot))
		step_post(loop, &event);
}

/* Carry out all effects except term and vote, which are durable. */
static void carry_out(struct loop *loop, const struct raft_effects *effects)
{
	const struct raft_view *was = &loop->view_before;

	pages_publish(loop->pages, &loop->view);
	write_log(loop, effects);
	changes_follow(&loop->changes, &loop->view, effects->membership_changed,
		       loop->view.snapshot_index);
	send_messages(loop, effects);
	if (was->role == RAFT_LEADER && loop->view.role != RAFT_LEADER)
		peers_drop_entries(loop->peers);
	transfer_follow(loop->transfer, &loop->view);
	storage_stream(loop->storage, loop->raft, &loop->view);
	answer(loop, effects);
	if (effects->compact_to > 0) {
		step_limit_backlog(loop);
		disk_compact(loop->disk, effects->compact_to);
	}
	ev_feed_event(loop->ev, &loop->rearm, EV_PREPARE);
	expect_wake_up(loop, effects->deadline_raw_ns);

	if (loop->view.commit_index != was->commit_index) {
		PROBE2(commit, loop->view.commit_index, loop->view.term);
		step_want_snapshot(loop);
	}
	step_offer_snapshot(loop);
	report_changes(loop, was);
	if (loop->stopping && loop->view.role != RAFT_LEADER)
		ev_break(loop->ev, EVBREAK_ALL);
}

static void probe_message(const struct raft_message *message)
{
	if (message->type == RAFT_MSG_APPEND_REPLY &&
	    message->append_reply.accepted)
		PROBE3(replicated, message->append_reply.match_index,
		       message->from, message->term);
}

static void step(struct loop *loop, const struct raft_event *event)
{
	struct raft_event now = *event;
	struct raft_effects effects;

	if (event->type == RAFT_EV_RECEIVE)
		probe_message(event->message);
	loop->stepping = true;
	loop->configuring = event->type == RAFT_EV_CONFIGURE;
	loop->view_before = loop->view;
	step_now(loop, &now.now);
	raft_step(loop->raft, &now, &effects);
	raft_view(loop->raft, &loop->view);
	if (storage_is_in_doubt(loop->storage))
		loop->view.lease_valid = false;
	pages_withdraw(loop->pages, &loop->view);
	if (effects.contradicted_floor.index != 0)
		give_up_log(loop, &effects);
	committime_step(&loop->committime, &loop->view_before, &loop->view,
			now.now.raw_ns);
	memofile_follow(loop->memofile, loop->raft, &loop->view,
			now.now.raw_ns);
	if (effects.hard_state_changed)
		write_hard_state(loop, &effects);
	else
		carry_out(loop, &effects);
	loop->stepping = false;
}

static void step_posted(struct loop *loop)
{
	while (loop->posted_count > 0 && !loop->holding) {
		const struct raft_event posted = loop->posted[0];

		memmove(loop->posted, loop->posted + 1,
			--loop->posted_count * sizeof(loop->posted[0]));
		step(loop, &posted);
	}
}

/* Events that are dropped while term or vote is being written: they come again,
 * are hints only, or borrow memory that cannot wait. Peers and storaged are
 * paused, so a message is here only if it was read before. */
static bool may_be_lost(const struct loop *loop, enum raft_event_type type)
{
	switch (type) {
	case RAFT_EV_TICK:
	case RAFT_EV_RTT:
	case RAFT_EV_NEEDED:
	case RAFT_EV_SNAPSHOT_MOVED:
	case RAFT_EV_RECEIVE:
	case RAFT_EV_CONFIGURE:
		return true;
	case RAFT_EV_PEER_LOST:
	case RAFT_EV_DEATH:
		return loop->posted_count > LOOP_POSTED_MAX / 2;
	default:
		return false;
	}
}

/* Only the latest event of these types matters. */
static bool replaces(const struct raft_event *event,
		     const struct raft_event *older)
{
	return event->type == older->type &&
	       (event->type == RAFT_EV_HOST || event->type == RAFT_EV_FILLING ||
		event->type == RAFT_EV_LEASE || event->type == RAFT_EV_RESCUE ||
		event->type == RAFT_EV_PERSISTED ||
		event->type == RAFT_EV_BUDGET);
}

static void queue_event(struct loop *loop, const struct raft_event *event)
{
	for (uint32_t i = 0; i < loop->posted_count; i++) {
		if (replaces(event, &loop->posted[i])) {
			loop->posted[i] = *event;
			return;
		}
	}
	CHECK(loop->posted_count < LOOP_POSTED_MAX);
	loop->posted[loop->posted_count++] = *event;
}

void step_post(struct loop *loop, const struct raft_event *event)
{
	if (loop->holding && may_be_lost(loop, event->type))
		return;
	if (loop->stepping || loop->holding) {
		queue_event(loop, event);
		return;
	}
	step(loop, event);
	step_posted(loop);
}

void step_hardstate_written(void *ctx)
{
	struct loop *loop = ctx;

	loop->holding = false;
	peers_resume(loop->peers);
	storage_resume(loop->storage);
	loop->stepping = true;
	carry_out(loop, &loop->held);
	loop->stepping = false;
	step_posted(loop);
}
