/* The path of a request through the channel, and the recovery from faults.
 *
 * A request takes four steps, and each step is a section of this file:
 *
 *   1. submit  The call waits for room, and joins the calls in flight.
 *   2. send    The caller's thread writes the request to the socket.
 *   3. wait    The thread pumps (channel.h), or sleeps while another one does.
 *   4. reply   The pumping thread ends the call, and wakes the call's thread.
 *
 * The section "recovery" follows these four. channel_nodes.c dials nodes and
 * learns the members. channel_balance.c moves a client to a better node.
 */
#include "client/lib/channel.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "proto/file_op.h"
#include "proto/refusals.h"

/* How often the pumping thread looks whether an upload makes progress. */
#define UPLOAD_LOOK_NS (100 * NS_PER_MS)
/* Shorter data of a reply is copied. link_trade() would save nothing, because
 * it copies the start of the next frames, which can be this long. */
#define TRADE_MIN_BYTES ((size_t)64 * 1024)

_Static_assert(CONFIG_NODES_MAX <= INFLIGHT_NODES_MAX, "nodes of a client");

static void pump_or_sleep(struct channel *channel, const struct call *call,
			  pthread_cond_t *changed);
static void limit_if_unwanted(struct channel *channel, struct call *call,
			      int64_t since_ns);
static void receive(struct channel *channel, int64_t now_ns);
static void expire(struct channel *channel, int64_t now_ns);
static void watch_upload(struct channel *channel, int64_t now_ns);
static void refuse_foreign(struct channel *channel, struct call *call,
			   int64_t now_ns);
static int64_t recover(struct channel *channel, int64_t until_ns);
static bool take_notice(struct channel *channel, uint8_t *body, size_t bytes);

/* --- 1. submit --- */

enum rfs_err channel_await_room(struct channel *channel, struct call *call)
{
	const struct inflight *inflight = &channel->inflight;
	int64_t excused_ns = inflight_excused_ns(inflight, call->is_patient);
	int64_t since_ns = 0;

	while (!inflight_has_room(inflight, call)) {
		const int64_t now_ns = clock_raw_ns();

		if (inflight_bars(inflight, call)) {
			snprintf(call->reason, sizeof(call->reason), "%s",
				 inflight->stop_reason);
			return inflight->stop_err;
		}
		if (now_ns >= call->deadline_ns)
			return RFS_ERR_TIMEDOUT;
		since_ns = since_ns != 0 ? since_ns : now_ns;
		if (!channel_balance(channel, call))
			pump_or_sleep(channel, call, &channel->room);
		limit_if_unwanted(channel, call, since_ns);
		const int64_t before_ns = excused_ns;

		excused_ns = inflight_excused_ns(inflight, call->is_patient);
		call->deadline_ns = units_add_sat(call->deadline_ns,
						  excused_ns - before_ns);
	}
	return RFS_ERR_OK;
}

/* Puts the call in flight. Returns false if the call finds no room; call->err
 * then says why. */
static bool submit(struct channel *channel, struct call *call)
{
	call->err = channel_await_room(channel, call);
	if (call->err != RFS_ERR_OK)
		return false;
	inflight_add(&channel->inflight, call, clock_raw_ns());
	channel_send(channel, call);
	return true;
}

/* A mutation, such as a write, needs a session and does not come through here.
 * drive() in session.c takes the same steps for it. */
enum rfs_err channel_run(struct channel *channel, struct call *call)
{
	pthread_mutex_lock(&channel->lock);
	if (submit(channel, call))
		channel_await_end(channel, call);
	channel_unlock(channel);
	return call->err;
}

/* --- 2. send --- */

/* Encodes the request into channel->parts. For a withdrawn call, it encodes the
 * probe that uses up the call's seq (core/inflight.h). */
static void encode(struct channel *channel, struct call *call)
{
	DistributedFs__FileRequest copy, *request = &call->request;
	/* A remote client's requests always have the rights of their caller. */
	const bool drops_root = channel->serves_callers &&
				channel->endpoints.tls == NULL &&
				request->caller_uid != 0;

	if (call->is_withdrawn || drops_root) {
		copy = call->request;
		request = &copy;
	}
	if (call->is_withdrawn)
		inflight_make_probe(request);
	if (drops_root)
		request->op |= FILE_OP_AS_CALLER;
	request->buffers = channel->on_node_stops != NULL && !channel->flushed;
	request->reports_load = channel->reports_load;
	belonging_name(&channel->belonging.mark, request);
	wire_encode(request, channel->head, channel->parts);
	channel->sent_bytes = 0;
}

/* Writes the rest of the encoded request. Returns BUSY if the socket is full,
 * and CLOSED if the link is broken. */
static enum rfs_err go_on_sending(struct channel *channel, int64_t now_ns)
{
	const struct call *call = channel->inflight.sending;
	const size_t before = channel->sent_bytes;
	enum rfs_err err = link_send(&channel->link, channel->parts, 2,
				     &channel->sent_bytes);

	inflight_wrote(&channel->inflight,
		       before > 0 && channel->sent_bytes > before,
		       err == RFS_ERR_OK, now_ns);
	if (err == RFS_ERR_OK)
		channel_wake_waiter(call);
	return err;
}

/* Sends every call that is due, as far as the socket takes them. A call that is
 * sent again takes this way too. */
static void send_due(struct channel *channel, int64_t now_ns)
{
	struct inflight *inflight = &channel->inflight;
	enum rfs_err err = RFS_ERR_OK;
	struct call *call = NULL;

	if (inflight->sending != NULL)
		err = go_on_sending(channel, now_ns);
	while (err == RFS_ERR_OK &&
	       (call = inflight_next_send(inflight, call, now_ns)) != NULL) {
		encode(channel, call);
		err = go_on_sending(channel, now_ns);
	}
	/* A node that has hung up may have sent its reason first. */
	if (err == RFS_ERR_CLOSED)
		receive(channel, now_ns);
	if (err == RFS_ERR_CLOSED && channel->link.fd >= 0)
		channel_drop_link(channel, now_ns);
}

void channel_send(struct channel *channel, const struct call *call)
{
	if (channel->inflight.sending == NULL)
		send_due(channel, call->begun_ns);
	/* The pumping thread has chosen its timeout without this call. */
	if (channel->pumping && inflight_is_urgent(call))
		channel_wake_pump(channel);
}

/* --- 3. wait --- */

/* Returns the bytes that wait in the socket to a remote node, if a call in
 * flight carries data. Returns 0 otherwise. */
static size_t upload_bytes(const struct channel *channel)
{
	const struct call *call;

	if (channel->link.ssl == NULL)
		return 0;
	DL_FOREACH (channel->inflight.calls, call)
		if (call->request.data.len > 0)
			return link_queued_bytes(&channel->link);
	return 0;
}

/* Takes one turn as the pumping thread: recovers, sends, waits for the socket,
 * receives, and ends overdue calls. The wait releases the lock. The wait ends
 * by until_ns; with is_brief, it also takes at most CHANNEL_ASK_NS. */
static void pump(struct channel *channel, int64_t until_ns, bool is_brief)
{
	struct inflight *inflight = &channel->inflight;

	CHECK(!channel->pumping);
	channel->pumping = true;
	int64_t now_ns = recover(channel, until_ns);

	send_due(channel, now_ns);

	const int64_t search_ns =
		failover_search_due_ns(&channel->failover, inflight);
	const int64_t due_ns =
		inflight_due_ns(inflight, MIN(until_ns, search_ns));
	const int fd = channel->link.fd;
	const bool writable = inflight->sending != NULL;
	const size_t queued_bytes = upload_bytes(channel);
	int64_t poll_ns = INT64_MAX;

	inflight_note_queue(inflight, queued_bytes, now_ns);
	if (queued_bytes > 0)
		poll_ns = UPLOAD_LOOK_NS;
	else if (is_brief)
		poll_ns = CHANNEL_ASK_NS;
	else if (channel->endpoints.count > 1 || inflight->fails_over)
		poll_ns = NS_PER_SEC;
	poll_ns = MIN(poll_ns, due_ns - now_ns);
	if (link_has_input(&channel->link))
		poll_ns = 0;
	pthread_mutex_unlock(&channel->lock);
	link_wait(fd, writable, channel->wake_fd, poll_ns);
	pthread_mutex_lock(&channel->lock);

	now_ns = clock_raw_ns();
	if (queued_bytes > 0)
		watch_upload(channel, now_ns);
	else
		link_set_uploading(&channel->link, false);
	receive(channel, now_ns);
	channel_wake_searcher(channel, now_ns);
	expire(channel, now_ns);
	channel->pumping = false;
}

/* Returns true if the call has no time limit, so that gives_up() decides when
 * its wait ends. */
static bool has_no_limit(const struct channel *channel, const struct call *call)
{
	return call->deadline_ns == CHANNEL_NO_LIMIT &&
	       channel->gives_up != NULL;
}

/* Sleeps without the lock until `changed` is signalled, at most for wait_ns. */
static void sleep_for(struct channel *channel, pthread_cond_t *changed,
		      int64_t wait_ns)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until = units_to_timespec(units_from_timespec(until) + wait_ns);
	(void)pthread_cond_clockwait(changed, &channel->lock, CLOCK_MONOTONIC,
				     &until);
}

/* Pumps once, or sleeps until `changed` is signalled if another thread pumps.
 * Some waits end after CHANNEL_ASK_NS, so that the caller can give up. */
static void pump_or_sleep(struct channel *channel, const struct call *call,
			  pthread_cond_t *changed)
{
	if (!channel->pumping)
		pump(channel, call->deadline_ns,
		     call->persists || call->deadline_ns == CHANNEL_NO_LIMIT);
	else if (call->persists || changed == &channel->room ||
		 has_no_limit(channel, call))
		sleep_for(channel, changed, CHANNEL_ASK_NS);
	else
		pthread_cond_wait(changed, &channel->lock);
}

/* Asks gives_up() about a call without a time limit that has waited for
 * CHANNEL_ASK_NS since since_ns. If the answer is yes, the call's deadline
 * becomes now. The lock is released during the question. */
static void limit_if_unwanted(struct channel *channel, struct call *call,
			      int64_t since_ns)
{
	if (!has_no_limit(channel, call) || call->state == CALL_DONE ||
	    clock_raw_ns() - since_ns < CHANNEL_ASK_NS)
		return;
	pthread_mutex_unlock(&channel->lock);
	const bool gives_up = channel->gives_up(call);

	pthread_mutex_lock(&channel->lock);
	if (!gives_up)
		return;
	call->deadline_ns = clock_raw_ns();
	channel_wake_pump(channel);
}

/* Waits once for a call in flight; the caller checks the call's state and
 * repeats. The thread may spend the time on a search for a better node. */
static void await_progress(struct channel *channel, struct call *call)
{
	pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

	if (channel_balance(channel, call) ||
	    channel_leave_witness(channel, call))
		return;
	call->waiter = channel->pumping ? &changed : NULL;
	pump_or_sleep(channel, call, &changed);
	call->waiter = NULL;
	pthread_cond_destroy(&changed);
	if (!call->persists)
		limit_if_unwanted(channel, call, call->begun_ns);
}

void channel_await_end(struct channel *channel, struct call *call)
{
	if (call->persists && call->state != CALL_DONE) {
		call->persists = false;
		call->deadline_ns = clock_raw_ns();
		expire(channel, call->deadline_ns);
	}
	while (call->state != CALL_DONE)
		await_progress(channel, call);
}

void channel_unlock(struct channel *channel)
{
	channel_pass_pump_on(channel);
	channel_unlock_and_save(channel);
}

/* --- 4. reply --- */

/* No thread waits for a detached call, so the channel frees it. */
static bool is_detached(const struct call *call)
{
	return call->is_probe || call->request.awaits_streams;
}

static void explain_expiry(const struct channel *channel, struct call *call)
{
	const size_t node = channel->inflight.node;

	if (channel->inflight.connected)
		snprintf(call->reason, sizeof(call->reason),
			 "no answer from %s in time",
			 channel->failover.is_away
				 ? "any node"
				 : channel->endpoints.path[node]);
	else
		memcpy(call->reason, channel->connect_reason,
		       sizeof(call->reason));
}

/* Wakes the threads whose calls have ended. It must follow each event that may
 * end a call, before the lock is released. */
static void hand_out_ended(struct channel *channel)
{
	struct call *call;

	while ((call = inflight_take_ended(&channel->inflight)) != NULL) {
		if (call->expired && call->reason[0] == '\0')
			explain_expiry(channel, call);
		channel_wake_waiter(call);
		pthread_cond_broadcast(&channel->room);
		if (is_detached(call)) {
			call_fini(call);
			free(call);
		}
	}
}

/* Moves the data of a reply out of the link's buffer, which the next
 * link_receive() overwrites. */
static void fill_sink(struct link *link, struct wire_sink *sink)
{
	if (sink->spare != NULL && sink->got >= TRADE_MIN_BYTES &&
	    link_trade(link, sink->spare))
		return;
	if (sink->got > 0)
		memcpy(sink->data, sink->found, sink->got);
	sink->found = sink->data;
}

/* Gives a reply to its call; a late reply to an ended call is ignored. Returns
 * false if the link must be dropped: the frame is not of our protocol, the node
 * is of another cluster or history, or the node ends the connection. */
static bool take_frame(struct channel *channel, uint16_t type, uint8_t *body,
		       size_t bytes, int64_t now_ns)
{
	if (type != FRAME_FILES_REPLY)
		return false;

	uint64_t id = wire_reply_id(body, bytes);

	if (id == 0)
		return take_notice(channel, body, bytes);

	struct call *call = inflight_find(&channel->inflight, id);

	if (call == NULL)
		return true;
	call->reply = wire_decode(body, bytes, call->sink);
	if (call->reply == NULL)
		return false;
	if (call->sink != NULL)
		fill_sink(&channel->link, call->sink);
	if (!belonging_take(&channel->belonging, call->reply)) {
		refuse_foreign(channel, call, now_ns);
		return false;
	}
	if (call->sink != NULL)
		balance_read(&channel->balance, call->sink->got, call->begun_ns,
			     now_ns);
	if (call->fd < 0)
		call->fd = link_take_fd(&channel->link);
	if (!inflight_answered(&channel->inflight, call, now_ns))
		call_drop_reply(call);
	hand_out_ended(channel);
	return true;
}

/* Takes all frames that have arrived, without waiting. */
static void receive(struct channel *channel, int64_t now_ns)
{
	if (channel->link.fd < 0)
		return;
	enum rfs_err err = link_receive(&channel->link);
	bool heard = err == RFS_ERR_OK;

	while (err == RFS_ERR_OK) {
		uint16_t type;
		uint8_t *body;
		size_t bytes;

		err = link_frame(&channel->link, &type, &body, &bytes);
		if (err == RFS_ERR_OK &&
		    !take_frame(channel, type, body, bytes, now_ns))
			err = RFS_ERR_INVALID;
	}
	if (heard && channel->link.ssl != NULL)
		inflight_note_download(&channel->inflight,
				       channel->link.start < channel->link.end,
				       now_ns);
	if (heard && err == RFS_ERR_BUSY)
		inflight_heard(&channel->inflight, now_ns);
	if (err != RFS_ERR_BUSY)
		channel_drop_link(channel, now_ns);
}

/* --- recovery ---
 *
 * The faults, and what follows each:
 *
 * - The node answers "try again". inflight_answered() schedules the call, and
 *   send_due() sends it again after a pause.
 * - The link breaks, or an upload stalls. channel_drop_link() schedules all
 *   unanswered calls to be sent again, and recover() connects anew.
 * - The node is silent, only refuses, or is much slower than the last node. If
 *   the client has other endpoints, recover() changes to one of them.
 * - A client on a node finds that node gone, silent or sick. fail_over() goes
 *   on through a node on another host.
 * - The node is of another cluster or history. refuse_foreign() avoids it, and
 *   meet_foreign() stops the client if its own cluster does not answer.
 * - A time limit is reached, the node refuses the client, or the client stops.
 *   expire(), refuse_all() or channel_stop() ends the calls.
 *
 * core/inflight.h decides whether a mutation that ends without an answer did
 * not happen, or has an unknown outcome.
 */

/* Ends the calls that have reached their deadlines. If such a call was partly
 * sent, its request cannot be completed, so the link is dropped. */
static void expire(struct channel *channel, int64_t now_ns)
{
	const bool half_sent = inflight_expire(&channel->inflight, now_ns);

	hand_out_ended(channel);
	if (half_sent)
		channel_drop_link(channel, now_ns);
}

static void refuse_all(struct channel *channel, enum rfs_err err,
		       const char *reason)
{
	inflight_refuse_all(&channel->inflight, err, reason);
	hand_out_ended(channel);
}

void channel_stop(struct channel *channel, const char *reason)
{
	const bool half_sent = inflight_stop(&channel->inflight, reason);

	hand_out_ended(channel);
	if (half_sent)
		channel_drop_link(channel, clock_raw_ns());
	pthread_cond_broadcast(&channel->room);
	channel_wake_pump(channel);
}

/* Drops the link if the upload has stalled. It is called after a wait that
 * began with an upload in the socket. */
static void watch_upload(struct channel *channel, int64_t now_ns)
{
	const size_t queued_bytes = upload_bytes(channel);

	if (queued_bytes > 0 &&
	    link_delivers(&channel->link, &channel->inflight.is_window_shut))
		inflight_note_delivery(&channel->inflight, now_ns);
	inflight_note_queue(&channel->inflight, queued_bytes, now_ns);
	if (inflight_is_stalled(&channel->inflight, now_ns))
		channel_drop_link(channel, now_ns);
	else
		link_set_uploading(&channel->link, queued_bytes > 0);
}

/* A node of another cluster or history has answered. Stops the client if its
 * own cluster now counts as lost (core/belonging.h). `reason` is that node's
 * text; NULL keeps an earlier text of the same doubt. */
static void meet_foreign(struct channel *channel, const char *reason)
{
	const struct endpoints *endpoints = &channel->endpoints;
	const bool has_others = endpoints->count > 1 ||
				(endpoints->guest != NULL &&
				 known_members(&endpoints->known)->count > 1);

	if (channel->belonging.is_lost)
		return;
	if (reason != NULL || channel->belonging.doubt_ns == 0)
		snprintf(channel->foreign_reason,
			 sizeof(channel->foreign_reason), "%s",
			 reason != NULL ? reason : REFUSALS_OTHER_CLUSTER);
	if (!belonging_met_foreign(&channel->belonging, has_others,
				   clock_raw_ns()))
		return;
	channel->inflight.is_cluster_lost = true;
	channel->inflight.session.id = 0;
	if (channel->on_cluster_lost != NULL) {
		channel->on_cluster_lost(channel->cluster_lost_ctx,
					 channel->foreign_reason);
		return;
	}
	channel->inflight.stop_err = RFS_ERR_OTHER_CLUSTER;
	channel_stop(channel, channel->foreign_reason);
}

/* Records whether a dial has met the client's own cluster, or only another. */
static void note_dialled(struct channel *channel, const struct dial *dial)
{
	if (dial->has_met_own)
		belonging_met_own(&channel->belonging);
	else if (dial->has_met_foreign)
		meet_foreign(channel, NULL);
}

/* Discards a reply from another cluster or history, and avoids its node. The
 * caller must then drop the link. */
static void refuse_foreign(struct channel *channel, struct call *call,
			   int64_t now_ns)
{
	const bool is_refused = call->reply->err == RFS_ERR_OTHER_CLUSTER;
	char reason[CHANNEL_REASON_MAX];

	snprintf(reason, sizeof(reason), "%s",
		 is_refused ? call->reply->reason : REFUSALS_OTHER_CLUSTER);
	call_drop_reply(call);
	inflight_shun(&channel->inflight, is_refused ? call : NULL, now_ns);
	snprintf(channel->connect_reason, sizeof(channel->connect_reason),
		 "a node of another cluster or history answers, and none of "
		 "this client's own");
	meet_foreign(channel, reason);
}

/* Tries each endpoint once. A remote client releases the lock meanwhile. */
static enum rfs_err reconnect(struct channel *channel, int64_t now_ns,
			      int64_t until_ns)
{
	const bool is_remote = channel->endpoints.tls != NULL;
	struct dial dial;
	const enum rfs_err err =
		is_remote ? channel_dial(channel, &dial, now_ns, until_ns)
			  : channel_connect_local(channel, now_ns);

	if (err == RFS_ERR_OK) {
		channel->is_new = true;
		return RFS_ERR_OK;
	}
	if (is_remote)
		note_dialled(channel, &dial);
	if (is_remote && err != RFS_ERR_CLOSED)
		refuse_all(channel, err, dial.reason);
	inflight_connect_failed(&channel->inflight, clock_raw_ns());
	return err;
}

/* Returns true if it is time to fail over. A node may only seem silent because
 * no thread has read the socket, so this reads the socket before it decides. */
static bool needs_other_node(struct channel *channel, int64_t now_ns)
{
	const struct failover *failover = &channel->failover;

	if (now_ns >= failover_search_due_ns(failover, &channel->inflight))
		receive(channel, now_ns);
	return now_ns >= failover_search_due_ns(failover, &channel->inflight);
}

static const char *why_useless(const struct inflight *inflight)
{
	if (!inflight->connected)
		return "is gone";
	return inflight->is_node_sick ? "waits for its disk or for the leader"
				      : "does not answer";
}

/* Moves a client on a node to another node, or back, when core/failover.h says
 * so. A search releases the lock. Returns the raw time afterwards. */
static int64_t fail_over(struct channel *channel, int64_t now_ns)
{
	struct dial dial;

	if (channel->is_searching || channel->belonging.is_lost)
		return now_ns;
	if (failover_is_check_due(&channel->failover, now_ns))
		channel_return_home(channel, now_ns);
	if (!needs_other_node(channel, now_ns))
		return now_ns;
	const bool was_away = channel->failover.is_away;

	channel_plan_dial(channel, &dial, now_ns, FAILOVER_ASK_NS);
	const enum rfs_err err = channel_search(
		channel, &dial, was_away && channel->inflight.connected);

	if (dial.has_met_own || !channel->inflight.connected)
		note_dialled(channel, &dial);
	now_ns = clock_raw_ns();
	if (err == RFS_ERR_OK && needs_other_node(channel, now_ns)) {
		log_notice("%s %s; going on through %s",
			   was_away ? "the other node" : "this host's node",
			   why_useless(&channel->inflight),
			   dial_chosen(&dial)->name);
		channel_move(channel, &dial, now_ns);
		failover_connected(&channel->failover, true, now_ns);
	} else {
		link_fini(&dial.link);
		failover_search_failed(&channel->failover, now_ns);
	}
	return clock_raw_ns();
}

/* Leaves a useless node, fails over, and connects, each only if it is due.
 * Every turn of pump() begins with this. Returns the raw time afterwards. */
static int64_t recover(struct channel *channel, int64_t until_ns)
{
	struct inflight *inflight = &channel->inflight;
	int64_t now_ns = clock_raw_ns();

	/* The node's answer may wait unread in the socket. */
	if (inflight_must_leave(inflight, now_ns))
		receive(channel, now_ns);
	if (inflight_must_leave(inflight, now_ns) ||
	    balance_judge_move(&channel->balance, inflight->node, now_ns)) {
		inflight_leave(inflight, now_ns);
		channel_drop_link(channel, now_ns);
	}
	now_ns = fail_over(channel, now_ns);
	if (!inflight_may_connect(inflight, now_ns))
		return now_ns;
	(void)reconnect(channel, now_ns, until_ns);
	return clock_raw_ns();
}

enum rfs_err channel_connect(struct channel *channel, int64_t until_ns,
			     char reason[CHANNEL_REASON_MAX])
{
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&channel->lock);
	if (channel->belonging.is_lost) {
		memcpy(reason, channel->foreign_reason, CHANNEL_REASON_MAX);
		pthread_mutex_unlock(&channel->lock);
		return RFS_ERR_OTHER_CLUSTER;
	}
	if (channel->link.fd < 0)
		err = reconnect(channel, clock_raw_ns(), until_ns);
	if (err == RFS_ERR_CLOSED)
		(void)fail_over(channel, clock_raw_ns());
	if (channel->link.fd >= 0)
		err = RFS_ERR_OK;
	memcpy(reason, channel->connect_reason, CHANNEL_REASON_MAX);
	channel_unlock_and_save(channel);
	return err;
}

/* --- notices, from the node and to the node --- */

/* Asks the node to answer the writes that it holds back. If memory is lacking,
 * the node only answers them later. */
static void await_streams(struct channel *channel)
{
	struct call *notice = malloc(sizeof(*notice));

	if (notice == NULL)
		return;
	call_init(notice, DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT);
	notice->request.awaits_streams = true;
	notice->deadline_ns = CHANNEL_NO_LIMIT;
	inflight_add(&channel->inflight, notice, clock_raw_ns());
	if (channel->pumping)
		channel_wake_pump(channel);
}

void channel_await_stream(struct channel *channel, uint64_t ino)
{
	pthread_mutex_lock(&channel->lock);
	if (inflight_end_stream(&channel->inflight, ino))
		await_streams(channel);
	pthread_mutex_unlock(&channel->lock);
}

/* Takes a notice, which is a reply without an id that no request has asked for.
 * Returns false if the node ends the connection. */
static bool take_notice(struct channel *channel, uint8_t *body, size_t bytes)
{
	DistributedFs__FileReply *notice = wire_decode(body, bytes, NULL);

	if (notice == NULL)
		return true;

	bool stays = notice->err == RFS_ERR_OK;

	if (notice->orphans_index > 0)
		channel->orphans_index = notice->orphans_index;
	if (notice->wants_load_ms > 0)
		channel->load_until_raw_ns =
			clock_raw_ns() + notice->wants_load_ms * NS_PER_MS;
	if (notice->roll_call > 0)
		channel->roll_call = notice->roll_call;
	inflight_take_notice(&channel->inflight, notice);
	if (channel_take_balance_notice(channel, notice))
		await_streams(channel);
	if (notice->members.len > 0 &&
	    !belonging_excludes(&channel->belonging.mark, notice->lineage))
		channel_learn_members(channel, notice->members.data,
				      notice->members.len);
	if (notice->node_stops && channel->on_node_stops != NULL) {
		channel->node_stops = true;
		channel->on_node_stops(channel->node_stops_ctx);
	}
	if (!stays)
		refuse_all(channel, (enum rfs_err)notice->err, notice->reason);
	distributed_fs__file_reply__free_unpacked(notice, NULL);
	return stays;
}

void channel_buffers(struct channel *channel, void (*on_node_stops)(void *ctx),
		     void *ctx)
{
	pthread_mutex_lock(&channel->lock);
	channel->on_node_stops = on_node_stops;
	channel->node_stops_ctx = ctx;
	pthread_mutex_unlock(&channel->lock);
}

bool channel_flushed(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const bool awaited = channel->node_stops;

	channel->flushed = awaited;
	pthread_mutex_unlock(&channel->lock);
	return awaited;
}

/* --- other ways to wait --- */

void channel_flush(struct channel *channel, struct call *call)
{
	const int64_t until_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	pthread_mutex_lock(&channel->lock);
	while ((call->state == CALL_WAITING || call->state == CALL_SENDING) &&
	       (!call->persists || clock_raw_ns() < until_ns))
		await_progress(channel, call);
	channel_unlock(channel);
}

bool channel_try_end(struct channel *channel, struct call *call)
{
	const int64_t until_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	pthread_mutex_lock(&channel->lock);
	while (call->state != CALL_DONE && clock_raw_ns() < until_ns)
		await_progress(channel, call);
	const bool is_done = call->state == CALL_DONE;

	channel_unlock(channel);
	return is_done;
}

void channel_turn(struct channel *channel, int64_t timeout_ns)
{
	pthread_mutex_lock(&channel->lock);
	if (!channel->pumping)
		pump(channel, clock_raw_ns() + timeout_ns, false);
	channel_unlock(channel);
}

void channel_group_begin(struct channel *channel, struct channel_group *group,
			 unsigned int index)
{
	group->begun |= 1u << index;
	pthread_mutex_lock(&channel->lock);
	if (!submit(channel, &group->calls[index]))
		group->calls[index].state = CALL_DONE;
	channel_unlock(channel);
}

/* Returns the index of a begun call that has ended, each only once, or -1. */
static int take_ended(struct channel_group *group)
{
	for (unsigned int i = 0; i < CHANNEL_GROUP_MAX; i++)
		if ((group->begun & 1u << i) &&
		    group->calls[i].state == CALL_DONE) {
			group->begun &= ~(1u << i);
			return (int)i;
		}
	return -1;
}

static void set_waiter(struct channel_group *group, pthread_cond_t *changed)
{
	for (unsigned int i = 0; i < CHANNEL_GROUP_MAX; i++)
		group->calls[i].waiter = changed;
}

int channel_group_await(struct channel *channel, struct channel_group *group,
			int64_t until_ns)
{
	int64_t left_ns;
	int index;

	pthread_mutex_lock(&channel->lock);
	while ((index = take_ended(group)) < 0 && !group->is_woken &&
	       (left_ns = until_ns - clock_raw_ns()) > 0) {
		if (!channel->pumping) {
			pump(channel, until_ns, false);
			continue;
		}
		set_waiter(group, &group->changed);
		sleep_for(channel, &group->changed, left_ns);
		set_waiter(group, NULL);
	}
	group->is_woken = false;
	channel_unlock(channel);
	return index;
}

void channel_group_wake(struct channel *channel, struct channel_group *group)
{
	pthread_mutex_lock(&channel->lock);
	group->is_woken = true;
	pthread_cond_signal(&group->changed);
	if (channel->pumping)
		channel_wake_pump(channel);
	pthread_mutex_unlock(&channel->lock);
}

void channel_group_cancel(struct channel *channel, struct channel_group *group)
{
	const int64_t now_ns = clock_raw_ns();
	int index;

	pthread_mutex_lock(&channel->lock);
	for (unsigned int i = 0; i < CHANNEL_GROUP_MAX; i++)
		group->calls[i].deadline_ns = now_ns;
	expire(channel, now_ns);
	while ((index = take_ended(group)) >= 0)
		call_fini(&group->calls[index]);
	channel_unlock(channel);
}

/* --- making and freeing --- */

enum rfs_err channel_init(struct channel *channel,
			  const struct endpoints *endpoints)
{
	memset(channel, 0, sizeof(*channel));
	channel->endpoints = *endpoints;
	inflight_init(&channel->inflight, endpoints->count,
		      endpoints->tls != NULL);
	channel->inflight.fails_over = endpoints->guest != NULL;
	link_init(&channel->link);
	channel->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (channel->wake_fd < 0)
		return rfs_err_from_errno(errno);
	pthread_mutex_init(&channel->lock, NULL);
	pthread_cond_init(&channel->room, NULL);
	return RFS_ERR_OK;
}

void channel_fini(struct channel *channel)
{
	const struct call *call;

	DL_FOREACH (channel->inflight.calls, call)
		CHECK(is_detached(call));
	refuse_all(channel, RFS_ERR_CLOSED, "");
	link_fini(&channel->link);
	close(channel->wake_fd);
	pthread_cond_destroy(&channel->room);
	pthread_mutex_destroy(&channel->lock);
}

void call_init(struct call *call, DistributedFs__FileOp op)
{
	memset(call, 0, sizeof(*call));
	distributed_fs__file_request__init(&call->request);
	call->request.op = op;
	call->fd = -1;
}

void call_drop_reply(struct call *call)
{
	if (call->reply != NULL)
		distributed_fs__file_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
}

void call_fini(struct call *call)
{
	call_drop_reply(call);
	free(call->request.caller_groups.data);
	call->request.caller_groups.data = NULL;
	if (call->fd >= 0)
		close(call->fd);
	call->fd = -1;
}
