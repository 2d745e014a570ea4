/* Calls in flight over one link at a time. The model is in inflight.h. */
#include "client/lib/core/inflight.h"

#include <stdio.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define PAUSE_MAX_NS	  (10 * NS_PER_SEC) /* a longer pause is an outage */
#define STALL_NS	  (5 * NS_PER_SEC)  /* as TCP's limit of other links */
#define BACKOFF_MIN_NS	  (2 * NS_PER_MS)
#define BACKOFF_MAX_NS	  (100 * NS_PER_MS)
#define HOLDER_PAUSE_NS	  NS_PER_SEC	   /* each attempt can be a log entry */
#define CROWDED_READ_NS	  (50 * NS_PER_MS) /* see has_waited_enough() */
#define REFUSED_ROTATE_NS NS_PER_SEC	   /* then ask another node */
/* With a silent node; doubled each time, so that in the end one has the time
 * to find out and say that there is no quorum. */
#define PATIENCE_MIN_NS (3 * NS_PER_SEC)
#define PATIENCE_MAX_NS (15 * NS_PER_SEC)
#define NODES_IN_TIME	3 /* so many are asked within a call's time limit */
#define AVOID_NS	(10 * NS_PER_SEC)
#define SHUN_PAUSE_NS	(250 * NS_PER_MS) /* between two foreign nodes */
#define AFTER_HOLD_NS	(3 * NS_PER_SEC)  /* is left of a time limit */

/* Writes in the background leave this room, as for renewals and locks. */
#define SPARE_CALLS 32u
#define SPARE_BYTES (1024u * 1024)

#define PROBE_INO 1u /* the root, which nobody pins */

void inflight_init(struct inflight *inflight, size_t node_count, bool remote)
{
	CHECK(node_count <= INFLIGHT_NODES_MAX);
	*inflight = (struct inflight){
		.next_id = 1,
		.node_count = node_count,
		.remote = remote,
		.patience_ns = PATIENCE_MIN_NS,
		.stop_err = RFS_ERR_NOT_OWNER,
	};
	session_lease_init(&inflight->session);
}

static int64_t longer_backoff_ns(int64_t backoff_ns)
{
	return backoff_ns == 0 ? BACKOFF_MIN_NS
			       : MIN(2 * backoff_ns, BACKOFF_MAX_NS);
}

static bool is_unanswered(const struct call *call)
{
	return call->state == CALL_SENT || call->state == CALL_SENDING;
}

/* --- beginning and ending --- */

static bool is_waiting_write(const struct call *call)
{
	return (call->mutation || call->request.shares_syncs) &&
	       call->request.may_wait;
}

static size_t *bytes_of(struct inflight *inflight, const struct call *call)
{
	return call->is_of_stream ? &inflight->stream_bytes
				  : &inflight->call_bytes;
}

bool inflight_bars(const struct inflight *inflight, const struct call *call)
{
	if (inflight->is_cluster_lost)
		return true;
	return inflight->stop_reason != NULL && !call->is_for_status &&
	       call->request.op != DISTRIBUTED_FS__FILE_OP__OP_CLOSE_SESSION;
}

bool inflight_has_room(const struct inflight *inflight, const struct call *call)
{
	const bool is_bulk = call->persists || call->request.shares_syncs;
	const size_t calls_max =
		INFLIGHT_CALLS_MAX - (is_bulk ? SPARE_CALLS : 0);
	const size_t bytes_max =
		INFLIGHT_BYTES_MAX - (is_bulk ? SPARE_BYTES : 0);

	if (inflight_bars(inflight, call))
		return false;
	if (call->mutation && inflight->probe_count > 0)
		return false;
	if (is_waiting_write(call))
		return inflight->call_count < calls_max &&
		       inflight->stream_bytes < INFLIGHT_STREAM_BYTES_MAX;
	return inflight->call_count < calls_max &&
	       (inflight->call_bytes == 0 ||
		inflight->call_bytes + call->request.data.len <= bytes_max);
}

void inflight_add(struct inflight *inflight, struct call *call, int64_t now_ns)
{
	call->begun_ns = now_ns;
	call->state = CALL_WAITING;
	call->err = RFS_ERR_OK;
	call->expired = false;
	call->is_withdrawn = false;
	call->retry_ns = now_ns;
	call->backoff_ns = 0;
	call->after_seq = call->fence != 0 ? inflight->session.given_up_seq : 0;
	call->request.id = inflight->next_id++;
	if (call->request.session == 0)
		call->request.session = inflight->session.id;
	if (call->mutation && !call->is_probe)
		call->request.seq = session_lease_take_seq(&inflight->session);
	if (call->saved != NULL)
		saved_call_send(call->saved, call->request.session,
				call->request.seq);
	DL_APPEND(inflight->calls, call);
	inflight->call_count++;
	call->is_of_stream = is_waiting_write(call);
	*bytes_of(inflight, call) += call->request.data.len;
}

void inflight_make_probe(DistributedFs__FileRequest *request)
{
	*request = (DistributedFs__FileRequest){
		.base = request->base,
		.id = request->id,
		.session = request->session,
		.seq = request->seq,
		.acked_below = request->acked_below,
		.fails_over = request->fails_over,
		.hears_sickness = request->hears_sickness,
		.op = DISTRIBUTED_FS__FILE_OP__OP_RELEASE,
		.ino = PROBE_INO,
	};
}

void inflight_add_probe(struct inflight *inflight, struct call *probe,
			struct saved_call *saved, int64_t now_ns)
{
	inflight_make_probe(&probe->request);
	probe->request.session = checked_word_get(&saved->session);
	probe->request.seq = checked_word_get(&saved->seq);
	probe->saved = saved;
	probe->deadline_ns = INT64_MAX;
	probe->is_probe = probe->mutation = probe->maybe_done = true;
	inflight->probe_count++;
	inflight_add(inflight, probe, now_ns);
}

/* Does the cluster keep this answer for every attempt of the call? */
static bool is_recorded(const DistributedFs__FileReply *reply)
{
	return reply != NULL && reply->raft_index != 0 &&
	       reply->err != RFS_ERR_NO_SESSION && reply->err != RFS_ERR_STALE;
}

static void save_outcome(const struct call *call, enum rfs_err err)
{
	const DistributedFs__FileReply *reply = call->reply;

	if (err == RFS_ERR_OK)
		saved_call_complete(call->saved,
				    reply->attr != NULL ? reply->attr->ino : 0);
	else if (!call->maybe_done || is_recorded(reply))
		saved_call_reset(call->saved);
	else
		saved_call_give_up(call->saved);
}

/* Done is out of flight: an answer not yet fetched holds up nobody. */
static void end_call(struct inflight *inflight, struct call *call,
		     enum rfs_err err)
{
	struct session_lease *session = &inflight->session;

	if (call->maybe_done && err != RFS_ERR_OK &&
	    call->request.session == session->id)
		session->given_up_seq =
			MAX(session->given_up_seq, call->request.seq);
	if (call->saved != NULL)
		save_outcome(call, err);
	inflight->probe_count -= call->is_probe;
	DL_DELETE(inflight->calls, call);
	DL_APPEND(inflight->ended, call);
	inflight->call_count--;
	*bytes_of(inflight, call) -= call->request.data.len;
	call->state = CALL_DONE;
	call->err = err;
}

struct call *inflight_take_ended(struct inflight *inflight)
{
	return DL_SHIFT(inflight->ended);
}

/* The outcome of a call whose time limit has come: what is known, no more. */
static enum rfs_err outcome_at_limit(const struct inflight *inflight,
				     const struct call *call)
{
	if (call->mutation && call->maybe_done)
		return RFS_ERR_UNKNOWN;
	if (!inflight->connected)
		return RFS_ERR_CLOSED;
	if (call->err == RFS_ERR_OK || call->err == RFS_ERR_UNKNOWN)
		return RFS_ERR_TIMEDOUT;
	return call->err;
}

bool inflight_expire(struct inflight *inflight, int64_t now_ns)
{
	bool half_sent = false;
	struct call *call, *next;

	DL_FOREACH_SAFE (inflight->calls, call, next) {
		if (now_ns < call->deadline_ns)
			continue;
		if (call->persists) {
			call->deadline_ns =
				now_ns + MAX(call->deadline_ns - call->begun_ns,
					     NS_PER_SEC);
			call->begun_ns = now_ns;
			continue;
		}
		half_sent |= call->state == CALL_SENDING;
		call->maybe_done |= is_unanswered(call);
		call->expired = true;
		end_call(inflight, call, outcome_at_limit(inflight, call));
	}
	return half_sent;
}

bool inflight_stop(struct inflight *inflight, const char *reason)
{
	bool half_sent = false;
	struct call *call, *next;

	inflight->stop_reason = reason;
	DL_FOREACH_SAFE (inflight->calls, call, next) {
		if (!inflight_bars(inflight, call))
			continue;
		half_sent |= call->state == CALL_SENDING;
		call->maybe_done |= is_unanswered(call);
		snprintf(call->reason, sizeof(call->reason), "%s", reason);
		end_call(inflight, call,
			 call->mutation && call->maybe_done
				 ? RFS_ERR_UNKNOWN
				 : inflight->stop_err);
	}
	return half_sent;
}

void inflight_refuse_all(struct inflight *inflight, enum rfs_err err,
			 const char *reason)
{
	while (inflight->calls != NULL) {
		struct call *call = inflight->calls;
		const bool unknown = call->mutation && call->maybe_done;

		snprintf(call->reason, sizeof(call->reason), "%s", reason);
		end_call(inflight, call, unknown ? RFS_ERR_UNKNOWN : err);
	}
}

/* --- sending --- */

/* Answers to all seqs below this one are here: the node may forget them. */
static uint64_t lowest_unacknowledged(const struct inflight *inflight,
				      uint64_t session)
{
	uint64_t lowest = inflight->session.next_seq;
	const struct call *call;

	DL_FOREACH (inflight->calls, call)
		if (call->mutation && call->request.session == session &&
		    call->request.seq < lowest)
			lowest = call->request.seq;
	return lowest;
}

static bool is_large(const struct call *call)
{
	return call->request.data.len >= INFLIGHT_LARGE_BYTES;
}

/* The small end of a stream must not overtake the rest. */
static bool follows_large(const struct inflight *inflight,
			  const struct call *call)
{
	for (const struct call *older = inflight->calls;
	     older != NULL && older != call; older = older->next)
		if (older->state == CALL_WAITING && is_large(older) &&
		    older->request.ino == call->request.ino)
			return call->request.data.len > 0;
	return false;
}

bool inflight_holds(const struct inflight *inflight, const struct call *call,
		    int64_t now_ns)
{
	return now_ns < inflight->held_until_ns &&
	       (is_large(call) || follows_large(inflight, call)) &&
	       call->deadline_ns >= inflight->held_until_ns + AFTER_HOLD_NS;
}

bool inflight_has_large_sent(const struct inflight *inflight)
{
	const struct call *call;

	DL_FOREACH (inflight->calls, call)
		if (is_large(call) && is_unanswered(call))
			return true;
	return false;
}

static int64_t send_ns(const struct inflight *inflight, const struct call *call)
{
	return inflight_holds(inflight, call, call->retry_ns)
		       ? inflight->held_until_ns
		       : call->retry_ns;
}

/* Only its send_ns() keeps the call from being sent. */
static bool is_ready(const struct inflight *inflight, const struct call *call)
{
	const struct call *older;

	if (call->state != CALL_WAITING)
		return false;
	for (older = inflight->calls; call->after_seq != 0 && older != call;
	     older = older->next)
		if (older->mutation &&
		    older->request.session == call->request.session &&
		    older->request.seq < call->after_seq)
			return false;
	return true;
}

struct call *inflight_next_send(struct inflight *inflight,
				const struct call *after, int64_t now_ns)
{
	struct call *call;

	if (!inflight->connected || inflight->sending != NULL)
		return NULL;
	DL_FOREACH (after != NULL ? after->next : inflight->calls, call) {
		if (!is_ready(inflight, call) ||
		    send_ns(inflight, call) > now_ns)
			continue;
		call->request.acked_below =
			lowest_unacknowledged(inflight, call->request.session);
		call->request.fails_over = inflight->fails_over;
		call->request.hears_sickness =
			inflight->fails_over || inflight->node_count > 1;
		call->state = CALL_SENDING;
		inflight->sending = call;
		return call;
	}
	return NULL;
}

void inflight_wrote(struct inflight *inflight, bool progressed, bool whole,
		    int64_t now_ns)
{
	if (inflight->silent_ns == 0 || progressed)
		inflight->silent_ns = now_ns;
	if (!whole)
		return;
	inflight->sending->state = CALL_SENT;
	inflight->sending = NULL;
}

bool inflight_end_stream(struct inflight *inflight, uint64_t ino)
{
	bool is_held = false;
	struct call *call;

	DL_FOREACH (inflight->calls, call)
		if (is_waiting_write(call) && call->request.ino == ino) {
			call->request.may_wait = false;
			is_held |= is_unanswered(call);
		}
	return is_held;
}

/* --- receiving --- */

struct call *inflight_find(const struct inflight *inflight, uint64_t id)
{
	struct call *call;

	DL_FOREACH (inflight->calls, call)
		if (call->request.id == id && call->state == CALL_SENT)
			return call;
	return NULL;
}

/* FULL from a log entry means too many moments, and not a full queue. */
static bool has_met_limit(const struct call *call)
{
	const DistributedFs__FileOp op = call->request.op;

	return (op == DISTRIBUTED_FS__FILE_OP__OP_UNDO_POINT ||
		op == DISTRIBUTED_FS__FILE_OP__OP_SNAPSHOT) &&
	       call->reply->raft_index != 0;
}

static bool is_try_again(const struct call *call, enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_BUSY:
		return !call->takes_busy;
	case RFS_ERR_FULL:
		return !has_met_limit(call);
	case RFS_ERR_NOT_LEADER:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_UNKNOWN:
	case RFS_ERR_CLOSED:
		return true;
	default:
		return false;
	}
}

static void retry_later(struct call *call, enum rfs_err err, int64_t now_ns)
{
	if (err == RFS_ERR_UNKNOWN || err == RFS_ERR_CLOSED)
		call->maybe_done = true;
	call->err = err;
	call->state = CALL_WAITING;
	/* Such a read mostly waits for a recall, which takes a few commits. */
	if (err == RFS_ERR_BUSY && !call->mutation && call->backoff_ns > 0)
		call->backoff_ns =
			MIN(call->backoff_ns / 4 * 5, BACKOFF_MAX_NS);
	else
		call->backoff_ns = longer_backoff_ns(call->backoff_ns);
	call->retry_ns = now_ns + call->backoff_ns;
}

static void give_way(struct inflight *inflight, struct call *call)
{
	call->maybe_done = false;
	call->has_given_way = true;
	end_call(inflight, call, RFS_ERR_TIMEDOUT);
}

/* Readers come in crowds. If each kept its thread for the time of a recall, a
 * mount would have no worker left. So while other reads give way, a read waits
 * only briefly. */
static bool has_waited_enough(const struct inflight *inflight,
			      const struct call *call, int64_t now_ns)
{
	if (call->gives_way_ns == 0)
		return false;
	return now_ns >= call->gives_way_ns ||
	       (!call->mutation && inflight->read_gave_way_ns != 0 &&
		now_ns - inflight->read_gave_way_ns < INFLIGHT_RECALL_NS &&
		now_ns - call->begun_ns >= CROWDED_READ_NS);
}

/* Every node would answer alike, so this is no reason to leave it. An attempt
 * that meets the time limit would make the outcome unknown. */
static bool await_holder(struct inflight *inflight, struct call *call,
			 int64_t now_ns)
{
	const bool gives_way = has_waited_enough(inflight, call, now_ns);

	inflight->refused_ns = 0;
	if (gives_way && !call->mutation)
		inflight->read_gave_way_ns = now_ns;
	if (gives_way && !(call->mutation && call->maybe_done)) {
		give_way(inflight, call);
		return true;
	}
	retry_later(call, RFS_ERR_BUSY, now_ns);
	call->is_withdrawn = gives_way;
	if (call->gives_way_ns != 0) {
		call->deadline_ns =
			MAX(call->deadline_ns, now_ns + 2 * INFLIGHT_RECALL_NS);
	} else if (now_ns - call->begun_ns >= INFLIGHT_RECALL_NS) {
		call->retry_ns = now_ns + HOLDER_PAUSE_NS;
		if (call->deadline_ns - call->retry_ns <= INFLIGHT_RECALL_NS)
			call->retry_ns = INT64_MAX;
	}
	return false;
}

/* The probe fails by itself, so a success is the answer to an earlier attempt.
 * The change then asks for its whole answer. */
static bool take_probe_answer(struct inflight *inflight, struct call *call,
			      int64_t now_ns)
{
	if (call->reply->err != RFS_ERR_OK && is_recorded(call->reply)) {
		give_way(inflight, call);
		return true;
	}
	call->is_withdrawn = false;
	retry_later(call, RFS_ERR_BUSY, now_ns);
	return false;
}

bool inflight_answered(struct inflight *inflight, struct call *call,
		       int64_t now_ns)
{
	const enum rfs_err err = (enum rfs_err)call->reply->err;
	const char *reason = call->reply->reason;

	if (call->is_withdrawn)
		return take_probe_answer(inflight, call, now_ns);
	if (err != RFS_ERR_OK && reason != NULL && reason[0] != '\0')
		snprintf(call->reason, sizeof(call->reason), "%s", reason);
	if (err == RFS_ERR_BUSY && call->reply->awaits_holder &&
	    !call->takes_busy)
		return await_holder(inflight, call, now_ns);
	if (is_try_again(call, err)) {
		if (inflight->refused_ns == 0)
			inflight->refused_ns = now_ns;
		retry_later(call, err, now_ns);
		return false;
	}
	inflight->refused_ns = 0;
	if (call->reply->raft_index > inflight->known_index)
		inflight->known_index = call->reply->raft_index;
	if (err == RFS_ERR_OK && call->mutation &&
	    call->reply->raft_index > inflight->changed_index)
		inflight->changed_index = call->reply->raft_index;
	if (call->reply->expired_index != 0)
		call->maybe_done = false;
	if (err == RFS_ERR_NO_SESSION &&
	    call->request.session == inflight->session.id)
		inflight->session.id = 0;
	if (err == RFS_ERR_NOT_OWNER &&
	    call->request.op != DISTRIBUTED_FS__FILE_OP__OP_OWN &&
	    call->request.session == inflight->session.id)
		inflight->session.is_fenced = true;
	end_call(inflight, call, err);
	return true;
}

static void pause_limits(struct inflight *inflight, int64_t paused_ns)
{
	struct call *call;

	inflight->paused_ns += paused_ns;
	DL_FOREACH (inflight->calls, call)
		if (call->is_patient)
			call->deadline_ns =
				units_add_sat(call->deadline_ns, paused_ns);
}

void inflight_take_notice(struct inflight *inflight,
			  const DistributedFs__FileReply *notice)
{
	if (notice->node_is_sick || notice->node_is_well)
		inflight->is_node_sick = notice->node_is_sick;
	if (notice->slowed_ms > 0)
		inflight_slowed(inflight, notice->slowed_ms * NS_PER_MS);
	if (notice->paused_ms > 0 && !inflight->has_chosen_limit)
		pause_limits(inflight, notice->paused_ms * NS_PER_MS);
}

void inflight_heard(struct inflight *inflight, int64_t now_ns)
{
	const size_t node = inflight->node;
	const struct call *call = inflight->calls;

	while (call != NULL && !is_unanswered(call))
		call = call->next;
	if (call != NULL && inflight->is_node_sick)
		return;
	inflight->patience_ns = PATIENCE_MIN_NS;
	inflight->avoid_ns[node] = 0;
	inflight->silent_ns = call != NULL ? now_ns : 0;
}

int64_t inflight_excused_ns(const struct inflight *inflight, bool is_patient)
{
	return inflight->slowed_ns + (is_patient ? inflight->paused_ns : 0);
}

void inflight_slowed(struct inflight *inflight, int64_t waited_ns)
{
	struct call *call;

	inflight->slowed_ns += waited_ns;
	DL_FOREACH (inflight->calls, call)
		if (call->request.data.len > 0 ||
		    call->request.op == DISTRIBUTED_FS__FILE_OP__OP_READ)
			call->deadline_ns =
				units_add_sat(call->deadline_ns, waited_ns);
}

static void extend_limits(struct inflight *inflight, int64_t waited_ns)
{
	struct call *call;

	inflight->slowed_ns += waited_ns;
	DL_FOREACH (inflight->calls, call)
		call->deadline_ns = units_add_sat(call->deadline_ns, waited_ns);
}

/* During an upload, inflight_note_queue() excuses the same time. */
void inflight_note_download(struct inflight *inflight, bool is_partial,
			    int64_t now_ns)
{
	const int64_t waited_ns = now_ns - inflight->partial_ns;

	if (inflight->partial_ns != 0 && inflight->queued_bytes == 0 &&
	    waited_ns <= PAUSE_MAX_NS)
		extend_limits(inflight, waited_ns);
	inflight->partial_ns = is_partial ? now_ns : 0;
}

void inflight_note_delivery(struct inflight *inflight, int64_t now_ns)
{
	const int64_t waited_ns = now_ns - inflight->progress_ns;

	inflight->progress_ns = now_ns;
	if (inflight->queued_bytes == 0 || waited_ns > PAUSE_MAX_NS)
		return;
	extend_limits(inflight, waited_ns);
	if (inflight->silent_ns != 0)
		inflight->silent_ns = now_ns;
}

void inflight_note_queue(struct inflight *inflight, size_t queued_bytes,
			 int64_t now_ns)
{
	const size_t before_bytes = inflight->queued_bytes;
	struct call *sending = inflight->sending;

	inflight->queued_bytes = queued_bytes;
	if (before_bytes == 0 || queued_bytes == 0)
		inflight->progress_ns = now_ns;
	else if (queued_bytes < before_bytes)
		inflight_note_delivery(inflight, now_ns);
	/* The end of a half-sent renewal would drop the link in a pause. */
	if (queued_bytes > 0 && !inflight->is_window_shut && sending != NULL &&
	    sending->request.data.len == 0)
		sending->deadline_ns = MAX(sending->deadline_ns,
					   inflight->progress_ns + STALL_NS);
}

bool inflight_is_stalled(const struct inflight *inflight, int64_t now_ns)
{
	return inflight->queued_bytes > 0 &&
	       now_ns - inflight->progress_ns >= STALL_NS;
}

/* --- the link --- */

bool inflight_may_connect(const struct inflight *inflight, int64_t now_ns)
{
	return !inflight->connected && !inflight->is_cluster_lost &&
	       now_ns >= inflight->connect_ns;
}

bool inflight_avoids(const struct inflight *inflight, size_t node,
		     int64_t now_ns)
{
	return inflight->avoid_ns[node] > now_ns;
}

void inflight_connect_order(const struct inflight *inflight, int64_t now_ns,
			    size_t order[INFLIGHT_NODES_MAX])
{
	const size_t count = inflight->node_count;

	for (int avoided = 0; avoided <= 1; avoided++)
		for (size_t i = 0; i < count; i++) {
			const size_t node = (inflight->node + i) % count;

			if (inflight_avoids(inflight, node, now_ns) == avoided)
				*order++ = node;
		}
}

void inflight_connected(struct inflight *inflight, size_t node)
{
	inflight->node = node;
	inflight->connected = true;
	inflight->connect_backoff_ns = 0;
}

void inflight_set_nodes(struct inflight *inflight, size_t node_count,
			size_t node)
{
	CHECK(node < node_count && node_count <= INFLIGHT_NODES_MAX);
	inflight->node_count = node_count;
	inflight->node = node;
	for (size_t i = 0; i < INFLIGHT_NODES_MAX; i++)
		inflight->avoid_ns[i] = 0;
}

void inflight_connect_failed(struct inflight *inflight, int64_t now_ns)
{
	inflight->connect_backoff_ns =
		longer_backoff_ns(inflight->connect_backoff_ns);
	inflight->connect_ns = now_ns + inflight->connect_backoff_ns;
}

void inflight_link_lost(struct inflight *inflight, int64_t now_ns)
{
	struct call *call;

	inflight->connected = false;
	inflight->is_node_sick = false;
	inflight->sending = NULL;
	inflight->queued_bytes = 0;
	inflight->partial_ns = 0;
	inflight->held_until_ns = 0;
	inflight->refused_ns = 0;
	inflight->silent_ns = 0;
	DL_FOREACH (inflight->calls, call) {
		if (!is_unanswered(call))
			continue;
		call->maybe_done = true;
		call->state = CALL_WAITING;
		call->retry_ns = now_ns;
	}
	inflight->node = (inflight->node + 1) % inflight->node_count;
	inflight->connect_ns =
		now_ns + (inflight->must_pause ? SHUN_PAUSE_NS : 0);
	inflight->connect_backoff_ns = 0;
	inflight->must_pause = false;
}

void inflight_shun(struct inflight *inflight, struct call *refused,
		   int64_t now_ns)
{
	if (refused != NULL)
		refused->state = CALL_WAITING;
	inflight->avoid_ns[inflight->node] = now_ns + AVOID_NS;
	inflight->must_pause = inflight->shunned_ns != 0 &&
			       now_ns - inflight->shunned_ns < AVOID_NS;
	inflight->shunned_ns = now_ns;
}

bool inflight_may_move(const struct inflight *inflight, size_t node,
		       int64_t now_ns)
{
	return inflight->calls == NULL && node < inflight->node_count &&
	       node != inflight->node &&
	       !inflight_avoids(inflight, node, now_ns);
}

/* --- nodes that do not serve --- */

/* At most this long with one node, so that each call in flight has the time to
 * ask others. */
static int64_t share_ns(const struct inflight *inflight, int64_t most_ns)
{
	const struct call *call;

	DL_FOREACH (inflight->calls, call)
		most_ns = MIN(most_ns, (call->deadline_ns - call->begun_ns) /
					       NODES_IN_TIME);
	return most_ns;
}

/* When to leave a node that has been silent, or has refused, since then. */
static int64_t leave_after_ns(const struct inflight *inflight, int64_t since_ns,
			      int64_t most_ns)
{
	if (since_ns == 0 || inflight->node_count < 2)
		return INT64_MAX;
	return since_ns + share_ns(inflight, most_ns);
}

/* A slow link delivers in bursts, and a new connection loses what is under way.
 * So an upload gets more patience, as far as the session allows. */
static int64_t leave_silent_ns(const struct inflight *inflight)
{
	const int64_t at_ns = leave_after_ns(inflight, inflight->silent_ns,
					     inflight->patience_ns);
	const int64_t pause_ns = MIN(STALL_NS, inflight->session.life_ns / 2);

	if (inflight->queued_bytes == 0 || inflight->is_window_shut)
		return at_ns;
	return MAX(at_ns, inflight->silent_ns + pause_ns);
}

static int64_t leave_ns(const struct inflight *inflight)
{
	const int64_t silent_ns = leave_silent_ns(inflight);
	const int64_t refusing_ns = leave_after_ns(
		inflight, inflight->refused_ns, REFUSED_ROTATE_NS);

	return MIN(silent_ns, refusing_ns);
}

bool inflight_must_leave(const struct inflight *inflight, int64_t now_ns)
{
	return now_ns >= leave_ns(inflight);
}

void inflight_leave(struct inflight *inflight, int64_t now_ns)
{
	const bool silent = now_ns >= leave_silent_ns(inflight);
	const size_t node = inflight->node;

	/* Remote nodes are not asked in turn: the same one might win again. */
	if (silent || inflight->remote)
		inflight->avoid_ns[node] = now_ns + AVOID_NS;
	if (silent)
		inflight->patience_ns =
			MIN(2 * inflight->patience_ns, PATIENCE_MAX_NS);
}

/* --- timers --- */

int64_t inflight_due_ns(const struct inflight *inflight, int64_t until_ns)
{
	const bool can_send = inflight->connected && inflight->sending == NULL;
	const int64_t leaves_ns = leave_ns(inflight);
	int64_t due_ns = MIN(until_ns, leaves_ns);
	const struct call *call;

	DL_FOREACH (inflight->calls, call) {
		due_ns = MIN(due_ns, call->deadline_ns);
		if (can_send && is_ready(inflight, call))
			due_ns = MIN(due_ns, send_ns(inflight, call));
	}
	return inflight->connected ? due_ns : MIN(due_ns, inflight->connect_ns);
}

bool inflight_is_urgent(const struct call *call)
{
	return call->state != CALL_SENT ||
	       call->deadline_ns - call->begun_ns <
		       NODES_IN_TIME * PATIENCE_MIN_NS;
}
