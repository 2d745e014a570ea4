/* Calls in flight over one link at a time. The model is in channel.h. */
#include "client/lib/channel.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"

#define BACKOFF_MIN_NS	  (2 * NS_PER_MS)
#define BACKOFF_MAX_NS	  (100 * NS_PER_MS)
#define REFUSED_ROTATE_NS NS_PER_SEC /* then ask another node */
/* With a silent node; doubled each time, so that in the end one has the time
 * to find out and say that there is no quorum. */
#define PATIENCE_MIN_NS (3 * NS_PER_SEC)
#define PATIENCE_MAX_NS (15 * NS_PER_SEC)
#define NODES_IN_TIME	3 /* so many are asked within a call's time limit */
#define DIAL_MIN_NS	NS_PER_SEC
#define DIAL_MAX_NS	(10 * NS_PER_SEC)
#define AVOID_NS	(10 * NS_PER_SEC)

enum rfs_err channel_init(struct channel *channel,
			  const struct endpoints *endpoints)
{
	memset(channel, 0, sizeof(*channel));
	channel->endpoints = *endpoints;
	channel->next_id = 1;
	channel->next_seq = 1;
	channel->patience_ns = PATIENCE_MIN_NS;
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
	CHECK(channel->first == NULL);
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
	pthread_cond_init(&call->changed, NULL);
}

void call_fini(struct call *call)
{
	if (call->reply != NULL)
		distributed_fs__file_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
	free(call->request.caller_groups.data);
	call->request.caller_groups.data = NULL;
	if (call->fd >= 0)
		close(call->fd);
	call->fd = -1;
	pthread_cond_destroy(&call->changed);
}

static void wake(struct channel *channel)
{
	const uint64_t one = 1;

	(void)!write(channel->wake_fd, &one, sizeof(one));
}

/* --- the list --- */

static void list_add(struct channel *channel, struct call *call)
{
	call->next = NULL;
	call->previous = channel->last;
	if (channel->last != NULL)
		channel->last->next = call;
	else
		channel->first = call;
	channel->last = call;
	channel->call_count++;
	channel->call_bytes += call->request.data.len;
}

static void list_remove(struct channel *channel, struct call *call)
{
	if (call->previous != NULL)
		call->previous->next = call->next;
	else
		channel->first = call->next;
	if (call->next != NULL)
		call->next->previous = call->previous;
	else
		channel->last = call->previous;
	channel->call_count--;
	channel->call_bytes -= call->request.data.len;
	pthread_cond_broadcast(&channel->room);
}

/* Answers to all seqs below this one are here: the node may forget them. */
static uint64_t acked_below(const struct channel *channel, uint64_t session)
{
	uint64_t below = channel->next_seq;

	for (const struct call *c = channel->first; c != NULL; c = c->next)
		if (c->mutation && c->request.session == session &&
		    c->request.seq < below)
			below = c->request.seq;
	return below;
}

/* --- ends of a call --- */

/* Done is out of flight: an answer not yet fetched holds up nobody. */
static void end_call(struct channel *channel, struct call *call,
		     enum rfs_err err)
{
	list_remove(channel, call);
	call->state = CALL_DONE;
	call->err = err;
	pthread_cond_broadcast(&call->changed);
}

static bool is_try_again(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_BUSY:
	case RFS_ERR_FULL:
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

static void again_later(struct call *call, enum rfs_err err, int64_t now_ns)
{
	if (err == RFS_ERR_UNKNOWN || err == RFS_ERR_CLOSED)
		call->maybe_done = true;
	call->err = err;
	call->state = CALL_WAITING;
	call->backoff_ns =
		call->backoff_ns == 0 ? BACKOFF_MIN_NS : 2 * call->backoff_ns;
	if (call->backoff_ns > BACKOFF_MAX_NS)
		call->backoff_ns = BACKOFF_MAX_NS;
	call->retry_ns = now_ns + call->backoff_ns;
}

/* The time limit has come: say what is known, no more. */
static void expire(struct channel *channel, struct call *call)
{
	const char *where = channel->endpoints.path[channel->endpoint_index];

	if (call->reason[0] == '\0' && channel->link.fd < 0)
		memcpy(call->reason, channel->connect_reason,
		       sizeof(call->reason));
	else if (call->reason[0] == '\0')
		snprintf(call->reason, sizeof(call->reason),
			 "no answer from %s in time", where);
	if (call->state == CALL_SENT || call->state == CALL_SENDING)
		call->maybe_done = true;
	if (call->mutation && call->maybe_done)
		end_call(channel, call, RFS_ERR_UNKNOWN);
	else if (channel->link.fd < 0)
		end_call(channel, call, RFS_ERR_CLOSED);
	else if (call->err == RFS_ERR_OK || call->err == RFS_ERR_UNKNOWN)
		end_call(channel, call, RFS_ERR_TIMEDOUT);
	else
		end_call(channel, call, call->err);
}

/* The node does not serve this connection. To ask it, or another one, again at
 * once would not help: a limit is reached, or the key is not accepted. */
static void refuse_all(struct channel *channel, enum rfs_err err,
		       const char *reason)
{
	struct call *next;

	for (struct call *c = channel->first; c != NULL; c = next) {
		next = c->next;
		snprintf(c->reason, sizeof(c->reason), "%s", reason);
		end_call(channel, c,
			 c->mutation && c->maybe_done ? RFS_ERR_UNKNOWN : err);
	}
}

/* --- the link --- */

static void link_lost(struct channel *channel, int64_t now_ns)
{
	link_close(&channel->link);
	channel->sending = NULL;
	channel->node_stops = false;
	channel->flushed = false;
	channel->refused_ns = 0;
	channel->silent_ns = 0;
	for (struct call *c = channel->first; c != NULL; c = c->next) {
		if (c->state != CALL_SENT && c->state != CALL_SENDING)
			continue;
		c->maybe_done = true;
		c->state = CALL_WAITING;
		c->retry_ns = now_ns;
	}
	channel->endpoint_index =
		(channel->endpoint_index + 1) % channel->endpoints.count;
	channel->connect_ns = now_ns;
	channel->connect_backoff_ns = 0;
	/* Closing does not wake a thread that polls the descriptor. */
	if (channel->pumping)
		wake(channel);
}

static void overdue(struct channel *channel, int64_t now_ns)
{
	bool broken = false;
	struct call *next;

	for (struct call *c = channel->first; c != NULL; c = next) {
		next = c->next;
		if (now_ns < c->deadline_ns)
			continue;
		broken |= c->state == CALL_SENDING;
		expire(channel, c);
	}
	/* Its bytes may go away with it: the frame cannot be finished. */
	if (broken)
		link_lost(channel, now_ns);
}

/* The next endpoint, in order, that was silent lately, or was not. */
static enum rfs_err connect_one(struct channel *channel, bool was_silent,
				int64_t now_ns)
{
	size_t count = channel->endpoints.count;
	size_t first = channel->endpoint_index;

	for (size_t i = 0; i < count; i++) {
		size_t index = (first + i) % count;

		if ((channel->avoid_ns[index] > now_ns) != was_silent)
			continue;
		channel->endpoint_index = index;
		if (link_connect(&channel->link,
				 channel->endpoints.path[index]) == RFS_ERR_OK)
			return RFS_ERR_OK;
	}
	channel->endpoint_index = first;
	return RFS_ERR_CLOSED;
}

static enum rfs_err connect_local(struct channel *channel, int64_t now_ns)
{
	if (connect_one(channel, false, now_ns) == RFS_ERR_OK ||
	    connect_one(channel, true, now_ns) == RFS_ERR_OK)
		return RFS_ERR_OK;
	snprintf(channel->connect_reason, sizeof(channel->connect_reason),
		 "cannot connect to %.107s: %.32s",
		 channel->endpoints.path[channel->endpoint_index],
		 strerror(errno));
	return RFS_ERR_CLOSED;
}

/* The lock is given up meanwhile. */
static enum rfs_err connect_remote(struct channel *channel, int64_t now_ns,
				   int64_t until_ns)
{
	struct dial dial = {.endpoints = &channel->endpoints,
			    .until_raw_ns = until_ns,
			    .index = channel->endpoint_index};

	if (until_ns < now_ns + DIAL_MIN_NS)
		dial.until_raw_ns = now_ns + DIAL_MIN_NS;
	if (until_ns > now_ns + DIAL_MAX_NS)
		dial.until_raw_ns = now_ns + DIAL_MAX_NS;
	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial.avoid[i] = channel->avoid_ns[i] > now_ns;
	link_init(&dial.link);
	pthread_mutex_unlock(&channel->lock);
	enum rfs_err err = dial_nodes(&dial);

	pthread_mutex_lock(&channel->lock);
	if (channel->link.fd >= 0) { /* another thread was faster */
		link_fini(&dial.link);
		return RFS_ERR_OK;
	}
	link_fini(&channel->link);
	channel->link = dial.link;
	channel->endpoint_index = dial.index;
	snprintf(channel->connect_reason, sizeof(channel->connect_reason), "%s",
		 dial.reason);
	if (err == RFS_ERR_OK)
		channel->export = dial.export;
	else if (err != RFS_ERR_CLOSED)
		refuse_all(channel, err, dial.reason);
	wake(channel);
	return err;
}

/* Each endpoint once, then a pause that doubles. */
static enum rfs_err connect_any(struct channel *channel, int64_t now_ns,
				int64_t until_ns)
{
	enum rfs_err err = channel->endpoints.tls != NULL
				   ? connect_remote(channel, now_ns, until_ns)
				   : connect_local(channel, now_ns);

	if (err == RFS_ERR_OK) {
		channel->connect_backoff_ns = 0;
		channel->is_new = true;
		return err;
	}
	channel->connect_backoff_ns = channel->connect_backoff_ns == 0
					      ? BACKOFF_MIN_NS
					      : 2 * channel->connect_backoff_ns;
	if (channel->connect_backoff_ns > BACKOFF_MAX_NS)
		channel->connect_backoff_ns = BACKOFF_MAX_NS;
	channel->connect_ns = clock_raw_ns() + channel->connect_backoff_ns;
	return err;
}

enum rfs_err channel_connect(struct channel *channel, int64_t until_ns,
			     char reason[CHANNEL_REASON_MAX])
{
	enum rfs_err err = RFS_ERR_OK;

	pthread_mutex_lock(&channel->lock);
	if (channel->link.fd < 0)
		err = connect_any(channel, clock_raw_ns(), until_ns);
	memcpy(reason, channel->connect_reason, CHANNEL_REASON_MAX);
	pthread_mutex_unlock(&channel->lock);
	return err;
}

/* --- sending --- */

static void receive(struct channel *channel, int64_t now_ns);

static enum rfs_err go_on_sending(struct channel *channel, int64_t now_ns)
{
	size_t before = channel->sent_bytes;
	enum rfs_err err = link_send(&channel->link, channel->parts, 2,
				     &channel->sent_bytes);

	/* A node that takes more of a long request is not silent. */
	if (channel->silent_ns == 0 ||
	    (before > 0 && channel->sent_bytes > before))
		channel->silent_ns = now_ns;
	if (err != RFS_ERR_OK)
		return err;
	channel->sending->state = CALL_SENT;
	pthread_cond_broadcast(&channel->sending->changed);
	channel->sending = NULL;
	return RFS_ERR_OK;
}

/* Send every call that is due, as far as the socket takes them. */
static void send_due(struct channel *channel, int64_t now_ns)
{
	enum rfs_err err = RFS_ERR_OK;

	if (channel->link.fd < 0)
		return;
	if (channel->sending != NULL)
		err = go_on_sending(channel, now_ns);
	for (struct call *c = channel->first; c != NULL && err == RFS_ERR_OK;
	     c = c->next) {
		if (c->state != CALL_WAITING || c->retry_ns > now_ns)
			continue;
		c->request.acked_below =
			acked_below(channel, c->request.session);
		c->request.buffers =
			channel->on_node_stops != NULL && !channel->flushed;
		wire_encode(&c->request, channel->head, channel->parts);
		channel->sent_bytes = 0;
		channel->sending = c;
		c->state = CALL_SENDING;
		err = go_on_sending(channel, now_ns);
	}
	/* A node that hung up may have said why. */
	if (err == RFS_ERR_CLOSED)
		receive(channel, now_ns);
	if (err == RFS_ERR_CLOSED && channel->link.fd >= 0)
		link_lost(channel, now_ns);
}

/* --- receiving --- */

static struct call *find_call(struct channel *channel, uint64_t id)
{
	for (struct call *c = channel->first; c != NULL; c = c->next)
		if (c->request.id == id && c->state == CALL_SENT)
			return c;
	return NULL;
}

static void keep_reason(struct call *call)
{
	if (call->reply->reason != NULL && call->reply->reason[0] != '\0')
		snprintf(call->reason, sizeof(call->reason), "%s",
			 call->reply->reason);
}

static void answered(struct channel *channel, struct call *call, int64_t now_ns)
{
	enum rfs_err err = (enum rfs_err)call->reply->err;

	if (err != RFS_ERR_OK)
		keep_reason(call);
	if (!is_try_again(err) || (err == RFS_ERR_BUSY && call->takes_busy)) {
		channel->refused_ns = 0;
		if (err == RFS_ERR_NO_SESSION &&
		    call->request.session == channel->session)
			channel->session = 0;
		end_call(channel, call, err);
		return;
	}
	distributed_fs__file_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
	if (channel->refused_ns == 0)
		channel->refused_ns = now_ns;
	again_later(call, err, now_ns);
}

/* Notices, which no request asked for, have no id. false: the node ends the
 * connection. */
static bool take_notice(struct channel *channel, uint8_t *body, size_t bytes)
{
	DistributedFs__FileReply *notice = wire_decode(body, bytes, NULL);

	if (notice == NULL)
		return true;

	bool stays = notice->err == RFS_ERR_OK;

	if (notice->orphans_index > 0)
		channel->orphans_index = notice->orphans_index;
	if (notice->node_stops && channel->on_node_stops != NULL) {
		channel->node_stops = true;
		channel->on_node_stops(channel->node_stops_ctx);
	}
	if (!stays)
		refuse_all(channel, (enum rfs_err)notice->err, notice->reason);
	distributed_fs__file_reply__free_unpacked(notice, NULL);
	return stays;
}

/* false: what came is not our protocol, or ends the connection. A late answer to a call that has
 * ended is nobody's. */
static bool take_frame(struct channel *channel, uint16_t type, uint8_t *body,
		       size_t bytes, int64_t now_ns)
{
	if (type != FRAME_FILES_REPLY)
		return false;

	uint64_t id = wire_reply_id(body, bytes);

	if (id == 0)
		return take_notice(channel, body, bytes);

	struct call *call = find_call(channel, id);

	if (call == NULL)
		return true;
	call->reply = wire_decode(body, bytes, call->sink);
	if (call->reply == NULL)
		return false;
	if (call->fd < 0)
		call->fd = link_take_fd(&channel->link);
	answered(channel, call, now_ns);
	return true;
}

static bool is_owed(const struct channel *channel)
{
	for (const struct call *c = channel->first; c != NULL; c = c->next)
		if (c->state == CALL_SENT || c->state == CALL_SENDING)
			return true;
	return false;
}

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
	if (heard) {
		channel->patience_ns = PATIENCE_MIN_NS;
		channel->avoid_ns[channel->endpoint_index] = 0;
		channel->silent_ns = is_owed(channel) ? now_ns : 0;
	}
	if (err != RFS_ERR_BUSY)
		link_lost(channel, now_ns);
}

/* --- nodes of no use --- */

/* At most this long with one node, so that each call in flight has the time to
 * ask others. */
static int64_t share_ns(const struct channel *channel, int64_t most_ns)
{
	for (const struct call *c = channel->first; c != NULL; c = c->next) {
		int64_t share = (c->deadline_ns - c->begun_ns) / NODES_IN_TIME;

		if (share < most_ns)
			most_ns = share;
	}
	return most_ns;
}

/* When to leave this node because it is silent, or refuses. */
static int64_t leave_silent_ns(const struct channel *channel)
{
	if (channel->silent_ns == 0 || channel->endpoints.count < 2)
		return INT64_MAX;
	return channel->silent_ns + share_ns(channel, channel->patience_ns);
}

static int64_t leave_refusing_ns(const struct channel *channel)
{
	if (channel->refused_ns == 0 || channel->endpoints.count < 2)
		return INT64_MAX;
	return channel->refused_ns + share_ns(channel, REFUSED_ROTATE_NS);
}

static int64_t earlier(int64_t a_ns, int64_t b_ns)
{
	return a_ns < b_ns ? a_ns : b_ns;
}

static int64_t leave_ns(const struct channel *channel)
{
	return earlier(leave_silent_ns(channel), leave_refusing_ns(channel));
}

/* With other nodes to ask, do not stay with one that only refuses or has
 * fallen silent. */
static void rotate_if_useless(struct channel *channel, int64_t now_ns)
{
	if (now_ns < leave_ns(channel))
		return;
	/* Perhaps nobody looked, and the answer is there. */
	receive(channel, now_ns);
	if (now_ns < leave_ns(channel))
		return;
	const bool silent = now_ns >= leave_silent_ns(channel);

	/* Remote nodes are not asked in turn: the same one might win again. */
	if (silent || channel->endpoints.tls != NULL)
		channel->avoid_ns[channel->endpoint_index] = now_ns + AVOID_NS;
	if (silent) {
		channel->patience_ns *= 2;
		if (channel->patience_ns > PATIENCE_MAX_NS)
			channel->patience_ns = PATIENCE_MAX_NS;
	}
	link_lost(channel, now_ns);
}

/* --- the pump --- */

/* When there is something to do though nothing arrives. */
static int64_t next_due_ns(const struct channel *channel, int64_t until_ns)
{
	bool down = channel->link.fd < 0;
	int64_t due_ns = until_ns;

	for (const struct call *c = channel->first; c != NULL; c = c->next) {
		if (c->deadline_ns < due_ns)
			due_ns = c->deadline_ns;
		if (c->state == CALL_WAITING && !down &&
		    channel->sending == NULL && c->retry_ns < due_ns)
			due_ns = c->retry_ns;
	}
	if (down && channel->connect_ns < due_ns)
		due_ns = channel->connect_ns;
	return earlier(due_ns, leave_ns(channel));
}

/* One turn: bring things forward, then wait for the world, at most until
 * until_ns. The lock is given up while waiting. */
static void pump(struct channel *channel, int64_t until_ns)
{
	int64_t now_ns = clock_raw_ns();

	CHECK(!channel->pumping);
	channel->pumping = true;
	rotate_if_useless(channel, now_ns);
	if (channel->link.fd < 0 && now_ns >= channel->connect_ns) {
		(void)connect_any(channel, now_ns, until_ns);
		now_ns = clock_raw_ns();
	}
	send_due(channel, now_ns);

	int64_t due_ns = next_due_ns(channel, until_ns);
	int64_t poll_ns = channel->endpoints.count > 1 ? NS_PER_SEC : INT64_MAX;
	int fd = channel->link.fd;
	bool writable = channel->sending != NULL;

	if (due_ns - now_ns < poll_ns)
		poll_ns = due_ns - now_ns;
	pthread_mutex_unlock(&channel->lock);
	link_wait(fd, writable, channel->wake_fd, poll_ns);
	pthread_mutex_lock(&channel->lock);

	now_ns = clock_raw_ns();
	receive(channel, now_ns);
	overdue(channel, now_ns);
	channel->pumping = false;
}

/* A thread that stops pumping while others wait gives the role to one of them. */
static void pass_on(struct channel *channel)
{
	if (channel->pumping)
		return;
	for (struct call *c = channel->first; c != NULL; c = c->next) {
		if (c->awaited) {
			pthread_cond_broadcast(&c->changed);
			return;
		}
	}
	pthread_cond_broadcast(&channel->room);
}

static void pump_or_sleep(struct channel *channel, struct call *call)
{
	if (!channel->pumping) {
		pump(channel, call->deadline_ns);
		return;
	}
	call->awaited = true;
	pthread_cond_wait(&call->changed, &channel->lock);
	call->awaited = false;
}

static bool has_room(const struct channel *channel, const struct call *call)
{
	return channel->call_count < CHANNEL_CALLS_MAX &&
	       (channel->call_bytes == 0 ||
		channel->call_bytes + call->request.data.len <=
			CHANNEL_BYTES_MAX);
}

static enum rfs_err wait_for_room(struct channel *channel, struct call *call)
{
	while (!has_room(channel, call)) {
		if (clock_raw_ns() >= call->deadline_ns)
			return RFS_ERR_TIMEDOUT;
		if (!channel->pumping)
			pump(channel, call->deadline_ns);
		else
			pthread_cond_wait(&channel->room, &channel->lock);
	}
	return RFS_ERR_OK;
}

static void put_in_flight(struct channel *channel, struct call *call)
{
	int64_t now_ns = clock_raw_ns();

	call->begun_ns = now_ns;
	call->state = CALL_WAITING;
	call->err = RFS_ERR_OK;
	call->retry_ns = now_ns;
	call->backoff_ns = 0;
	call->request.id = channel->next_id++;
	if (call->request.session == 0)
		call->request.session = channel->session;
	if (call->mutation)
		call->request.seq = channel->next_seq++;
	list_add(channel, call);
	if (channel->sending == NULL)
		send_due(channel, now_ns);
	/* The pumping thread may have planned to wait longer for this node. */
	if (channel->pumping &&
	    (call->state != CALL_SENT ||
	     share_ns(channel, PATIENCE_MIN_NS) < PATIENCE_MIN_NS))
		wake(channel);
}

enum rfs_err channel_submit(struct channel *channel, struct call *call)
{
	pthread_mutex_lock(&channel->lock);
	enum rfs_err err = wait_for_room(channel, call);

	if (err == RFS_ERR_OK && call->fence != 0 &&
	    call->fence != channel->session) {
		snprintf(call->reason, sizeof(call->reason),
			 "the locks of the file ended with their session");
		err = RFS_ERR_IO;
	}
	if (err == RFS_ERR_OK && call->mutation && channel->session == 0)
		err = RFS_ERR_NO_SESSION;
	if (err == RFS_ERR_OK)
		put_in_flight(channel, call);
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
	return err;
}

void channel_flush(struct channel *channel, struct call *call)
{
	pthread_mutex_lock(&channel->lock);
	while (call->state == CALL_WAITING || call->state == CALL_SENDING)
		pump_or_sleep(channel, call);
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
}

enum rfs_err channel_wait(struct channel *channel, struct call *call)
{
	pthread_mutex_lock(&channel->lock);
	while (call->state != CALL_DONE)
		pump_or_sleep(channel, call);
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
	return call->err;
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

void channel_prefer(struct channel *channel, size_t endpoint_index)
{
	pthread_mutex_lock(&channel->lock);
	if (channel->first == NULL &&
	    endpoint_index < channel->endpoints.count &&
	    endpoint_index != channel->endpoint_index &&
	    channel->avoid_ns[endpoint_index] <= clock_raw_ns()) {
		if (channel->link.fd >= 0)
			link_lost(channel, clock_raw_ns());
		channel->endpoint_index = endpoint_index;
	}
	pthread_mutex_unlock(&channel->lock);
}

void channel_turn(struct channel *channel, int64_t timeout_ns)
{
	pthread_mutex_lock(&channel->lock);
	if (!channel->pumping)
		pump(channel, clock_raw_ns() + timeout_ns);
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
}
