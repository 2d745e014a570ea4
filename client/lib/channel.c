/* Sockets and threads for the calls in flight. The model is in channel.h. */
#include "client/lib/channel.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/lib/guest.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/file_op.h"
#include "proto/refusals.h"

#define UPLOAD_LOOK_NS (100 * NS_PER_MS)
#define DIAL_MIN_NS    NS_PER_SEC
#define DIAL_MAX_NS    (10 * NS_PER_SEC)
/* A trade copies the start of the next frames, which can be as long. */
#define TRADE_MIN_BYTES ((size_t)64 * 1024)

_Static_assert(CONFIG_NODES_MAX <= INFLIGHT_NODES_MAX, "nodes of a client");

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

static void refuse_all(struct channel *channel, enum rfs_err err,
		       const char *reason);

/* No thread waits for such a call, so the channel frees it. */
static bool is_detached(const struct call *call)
{
	return call->is_probe || call->request.awaits_streams;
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

static void wake(struct channel *channel)
{
	const uint64_t one = 1;

	(void)!write(channel->wake_fd, &one, sizeof(one));
}

/* --- ends of a call --- */

static void wake_waiter(const struct call *call)
{
	if (call->waiter != NULL)
		pthread_cond_signal(call->waiter);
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

/* After each event that may end a call, before the lock is given up. */
static void hand_out_ended(struct channel *channel)
{
	struct call *call;

	while ((call = inflight_take_ended(&channel->inflight)) != NULL) {
		if (call->expired && call->reason[0] == '\0')
			explain_expiry(channel, call);
		wake_waiter(call);
		pthread_cond_broadcast(&channel->room);
		if (is_detached(call)) {
			call_fini(call);
			free(call);
		}
	}
}

static void refuse_all(struct channel *channel, enum rfs_err err,
		       const char *reason)
{
	inflight_refuse_all(&channel->inflight, err, reason);
	hand_out_ended(channel);
}

/* --- members --- */

/* The node in use has sent this image. */
static void learn_members(struct channel *channel, struct bytes image)
{
	struct known *known = &channel->endpoints.known;
	const size_t node = channel->inflight.node;
	uint8_t key[CONFIG_KEY_BYTES];

	if (channel->endpoints.guest != NULL)
		channel->must_save |= known_learn(known, image, NULL);
	if (channel->endpoints.tls == NULL)
		return;
	memcpy(key, known_members(known)->nodes[node].key, sizeof(key));
	if (!known_learn(known, image, key))
		return;
	const struct membership *members = known_members(known);

	endpoints_list_members(&channel->endpoints);
	inflight_set_nodes(
		&channel->inflight, members->count,
		(size_t)(membership_find(members, key) - members->nodes));
	channel->must_save = true;
}

/* Gives up the lock. No other thread waits for this host's disk. */
static void unlock_and_save(struct channel *channel)
{
	if (!channel->must_save) {
		pthread_mutex_unlock(&channel->lock);
		return;
	}
	const struct known known = channel->endpoints.known;

	channel->must_save = false;
	pthread_mutex_unlock(&channel->lock);
	known_save(&known);
}

void channel_set_hosts(struct channel *channel, const struct known_hosts *hosts)
{
	pthread_mutex_lock(&channel->lock);
	channel->endpoints.known.hosts = *hosts;
	pthread_mutex_unlock(&channel->lock);
}

/* --- the link --- */

static void link_lost(struct channel *channel, int64_t now_ns)
{
	link_close(&channel->link);
	channel->node_stops = false;
	channel->flushed = false;
	inflight_link_lost(&channel->inflight, now_ns);
	balance_link_lost(&channel->balance);
	/* Closing does not wake a thread that polls the descriptor. */
	if (channel->pumping)
		wake(channel);
}

static void expire(struct channel *channel, int64_t now_ns)
{
	const bool half_sent = inflight_expire(&channel->inflight, now_ns);

	hand_out_ended(channel);
	if (half_sent)
		link_lost(channel, now_ns);
}

void channel_stop(struct channel *channel, const char *reason)
{
	const bool half_sent = inflight_stop(&channel->inflight, reason);

	hand_out_ended(channel);
	if (half_sent)
		link_lost(channel, clock_raw_ns());
	pthread_cond_broadcast(&channel->room);
	wake(channel);
}

/* --- other clusters --- */

struct belonging_mark channel_mark(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const struct belonging_mark mark = channel->belonging.mark;

	pthread_mutex_unlock(&channel->lock);
	return mark;
}

void channel_set_mark(struct channel *channel, struct belonging_mark mark)
{
	pthread_mutex_lock(&channel->lock);
	channel->belonging.mark = mark;
	pthread_mutex_unlock(&channel->lock);
}

bool channel_doubts_cluster(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const bool doubts = channel->belonging.doubt_ns != 0;

	pthread_mutex_unlock(&channel->lock);
	return doubts;
}

bool channel_has_lost_cluster(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const bool is_lost = channel->belonging.is_lost;

	pthread_mutex_unlock(&channel->lock);
	return is_lost;
}

static bool knows_other_nodes(const struct channel *channel)
{
	const struct endpoints *endpoints = &channel->endpoints;

	return endpoints->count > 1 ||
	       (endpoints->guest != NULL &&
		known_members(&endpoints->known)->count > 1);
}

/* reason: the node's; with NULL, an earlier one of this doubt stays. */
static void meet_foreign(struct channel *channel, const char *reason)
{
	if (channel->belonging.is_lost)
		return;
	if (reason != NULL || channel->belonging.doubt_ns == 0)
		snprintf(channel->foreign_reason,
			 sizeof(channel->foreign_reason), "%s",
			 reason != NULL ? reason : REFUSALS_OTHER_CLUSTER);
	if (!belonging_met_foreign(&channel->belonging,
				   knows_other_nodes(channel), clock_raw_ns()))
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

static void note_dialled(struct channel *channel, const struct dial *dial)
{
	if (dial->has_met_own)
		belonging_met_own(&channel->belonging);
	else if (dial->has_met_foreign)
		meet_foreign(channel, NULL);
}

/* The link must be dropped afterwards. */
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

/* --- connecting --- */

static void note_home(struct channel *channel, int64_t now_ns)
{
	if (channel->failover.is_away) {
		log_notice("using this host's node again");
		guest_end_check(channel->endpoints.guest);
	}
	failover_connected(&channel->failover, false, now_ns);
}

static enum rfs_err connect_local(struct channel *channel, int64_t now_ns)
{
	const struct endpoints *endpoints = &channel->endpoints;
	const size_t first = channel->inflight.node;
	size_t order[INFLIGHT_NODES_MAX];

	channel->failover.has_tried_home = endpoints->guest != NULL;
	inflight_connect_order(&channel->inflight, now_ns, order);
	for (size_t i = 0; i < endpoints->count; i++) {
		if (link_connect(&channel->link, endpoints->path[order[i]]) !=
		    RFS_ERR_OK)
			continue;
		inflight_connected(&channel->inflight, order[i]);
		note_home(channel, now_ns);
		return RFS_ERR_OK;
	}
	snprintf(channel->connect_reason, sizeof(channel->connect_reason),
		 "cannot connect to %.107s: %.32s", endpoints->path[first],
		 strerror(errno));
	return RFS_ERR_CLOSED;
}

/* The lock is given up meanwhile. */
static enum rfs_err connect_remote(struct channel *channel, int64_t now_ns,
				   int64_t until_ns)
{
	struct dial dial = {.tls = channel->endpoints.tls,
			    .known = channel->endpoints.known,
			    .mark = channel->belonging.mark,
			    .export = channel->export,
			    .until_raw_ns = until_ns,
			    .index = channel->inflight.node};

	if (until_ns < now_ns + DIAL_MIN_NS)
		dial.until_raw_ns = now_ns + DIAL_MIN_NS;
	if (until_ns > now_ns + DIAL_MAX_NS)
		dial.until_raw_ns = now_ns + DIAL_MAX_NS;
	if (channel->inflight.session.id != 0)
		dial.again_ns =
			MAX(channel->inflight.session.life_ns / 5, DIAL_MIN_NS);
	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial.avoid[i] = inflight_avoids(&channel->inflight, i, now_ns);
	link_init(&dial.link);
	pthread_mutex_unlock(&channel->lock);
	enum rfs_err err = dial_nodes(&dial);

	pthread_mutex_lock(&channel->lock);
	/* Only the answers on the link tell whether the history is the same. */
	if (err != RFS_ERR_OK && channel->link.fd < 0)
		note_dialled(channel, &dial);
	const struct membership *members =
		known_members(&channel->endpoints.known);
	const struct config_node *chosen = membership_find(
		members, known_members(&dial.known)->nodes[dial.index].key);

	/* Another thread was faster, or has learned that this node is out. */
	if (channel->link.fd >= 0 || chosen == NULL) {
		link_fini(&dial.link);
		return channel->link.fd >= 0 ? RFS_ERR_OK : RFS_ERR_CLOSED;
	}
	link_fini(&channel->link);
	channel->link = dial.link;
	channel->inflight.node = (size_t)(chosen - members->nodes);
	snprintf(channel->connect_reason, sizeof(channel->connect_reason), "%s",
		 dial.reason);
	if (err == RFS_ERR_OK) {
		channel->export = dial.export;
		inflight_connected(&channel->inflight, channel->inflight.node);
		balance_defer_data_search(&channel->balance, true,
					  clock_raw_ns());
		learn_members(channel, (struct bytes){dial.members.data,
						      dial.members.bytes});
	} else if (err != RFS_ERR_CLOSED) {
		refuse_all(channel, err, dial.reason);
	}
	wake(channel);
	return err;
}

/* Each endpoint once. */
static enum rfs_err connect_any(struct channel *channel, int64_t now_ns,
				int64_t until_ns)
{
	enum rfs_err err = channel->endpoints.tls != NULL
				   ? connect_remote(channel, now_ns, until_ns)
				   : connect_local(channel, now_ns);

	if (err == RFS_ERR_OK)
		channel->is_new = true;
	else
		inflight_connect_failed(&channel->inflight, clock_raw_ns());
	return err;
}

/* --- failing over --- */

static void receive(struct channel *channel, int64_t now_ns);

static int64_t search_due_ns(const struct channel *channel)
{
	return failover_search_due_ns(&channel->failover, &channel->inflight);
}

/* Perhaps nobody has looked, and the node has answered. */
static bool needs_other_node(struct channel *channel, int64_t now_ns)
{
	if (now_ns >= search_due_ns(channel))
		receive(channel, now_ns);
	return now_ns >= search_due_ns(channel);
}

/* Takes over the link. The calls in flight are sent again. */
static void change_link(struct channel *channel, const struct link *link,
			size_t node, int64_t now_ns)
{
	link_lost(channel, now_ns);
	link_fini(&channel->link);
	channel->link = *link;
	channel->is_new = true;
	inflight_connected(&channel->inflight, node);
	balance_defer_data_search(&channel->balance, true, now_ns);
}

static void become_guest(struct channel *channel, const struct dial *dial,
			 int64_t now_ns)
{
	change_link(channel, &dial->link, 0, now_ns);
	channel->host_id = known_members(&dial->known)->nodes[dial->index].id;
	learn_members(channel,
		      (struct bytes){dial->members.data, dial->members.bytes});
}

static const char *why_useless(const struct inflight *inflight)
{
	if (!inflight->connected)
		return "is gone";
	return inflight->is_node_sick ? "waits for its disk or for the leader"
				      : "does not answer";
}

/* The lock is given up meanwhile. */
static void search_other_node(struct channel *channel, int64_t now_ns)
{
	const bool was_away = channel->failover.is_away;
	const bool is_at_host = was_away && channel->inflight.connected;
	struct dial dial = {.known = channel->endpoints.known,
			    .mark = channel->belonging.mark,
			    .until_raw_ns = now_ns + FAILOVER_ASK_NS};

	channel->is_searching = true;
	pthread_mutex_unlock(&channel->lock);
	const enum rfs_err err =
		guest_search(channel->endpoints.guest, is_at_host, &dial);

	pthread_mutex_lock(&channel->lock);
	channel->is_searching = false;
	if (dial.has_met_own || !channel->inflight.connected)
		note_dialled(channel, &dial);
	now_ns = clock_raw_ns();
	if (err != RFS_ERR_OK || !needs_other_node(channel, now_ns)) {
		link_fini(&dial.link);
		failover_search_failed(&channel->failover, now_ns);
		return;
	}
	log_notice("%s %s; going on through %s",
		   was_away ? "the other node" : "this host's node",
		   why_useless(&channel->inflight),
		   known_members(&dial.known)->nodes[dial.index].name);
	become_guest(channel, &dial, now_ns);
	failover_connected(&channel->failover, true, now_ns);
}

static void return_if_well(struct channel *channel, int64_t now_ns)
{
	const char *socket = channel->endpoints.path[0];
	const bool is_well = guest_check_home(channel->endpoints.guest, socket,
					      &channel->belonging.mark,
					      channel->inflight.known_index);
	struct link link;

	link_init(&link);
	if (!failover_checked(&channel->failover, &channel->inflight, is_well,
			      now_ns) ||
	    link_connect(&link, socket) != RFS_ERR_OK)
		return;
	change_link(channel, &link, 0, now_ns);
	note_home(channel, now_ns);
}

/* Returns the time afterwards. */
static int64_t fail_over(struct channel *channel, int64_t now_ns)
{
	if (channel->is_searching || channel->belonging.is_lost)
		return now_ns;
	if (failover_is_check_due(&channel->failover, now_ns))
		return_if_well(channel, now_ns);
	if (!needs_other_node(channel, now_ns))
		return now_ns;
	search_other_node(channel, now_ns);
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
		err = connect_any(channel, clock_raw_ns(), until_ns);
	if (err == RFS_ERR_CLOSED)
		(void)fail_over(channel, clock_raw_ns());
	if (channel->link.fd >= 0)
		err = RFS_ERR_OK;
	memcpy(reason, channel->connect_reason, CHANNEL_REASON_MAX);
	unlock_and_save(channel);
	return err;
}

/* --- spreading --- */

static void pass_on(struct channel *channel);

static bool is_read(const struct call *call)
{
	return call->request.op == DISTRIBUTED_FS__FILE_OP__OP_READ;
}

/* Only a reader or a held writer searches, so renewals and recalls do not wait
 * for that. */
static bool should_balance(const struct channel *channel,
			   const struct call *call)
{
	if (channel->is_searching || channel->endpoints.tls == NULL)
		return false;
	const int64_t now_ns = clock_raw_ns();

	if (!is_read(call))
		return balance_is_move_due(&channel->inflight, call, now_ns);
	return call->deadline_ns - now_ns > 2 * BALANCE_SEARCH_NS &&
	       balance_is_search_due(&channel->balance, &channel->inflight,
				     now_ns);
}

static void wake_searcher(struct channel *channel, int64_t now_ns)
{
	const struct call *call;

	if (now_ns >= channel->inflight.held_until_ns &&
	    !balance_is_search_due(&channel->balance, &channel->inflight,
				   now_ns))
		return;
	DL_FOREACH (channel->inflight.calls, call)
		if (should_balance(channel, call))
			wake_waiter(call);
}

/* False: the node is no choice. */
static bool move_to(struct channel *channel, const struct dial *dial)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);
	const struct config_node *chosen = membership_find(
		members, known_members(&dial->known)->nodes[dial->index].key);

	if (chosen == NULL)
		return false;
	log_debug("going on through %s, %s", chosen->name,
		  dial->leaves_witness ? "a data node"
				       : "whose link is less busy");
	change_link(channel, &dial->link, (size_t)(chosen - members->nodes),
		    clock_raw_ns());
	learn_members(channel,
		      (struct bytes){dial->members.data, dial->members.bytes});
	return true;
}

/* The lock is given up meanwhile, and other threads go on with the old link.
 * For a writer, the leader's log counts as one older stream. */
static void search_better_place(struct channel *channel, bool reads)
{
	const int64_t now_ns = clock_raw_ns();
	struct balance_place here = {
		.older_count = reads ? channel->balance.older_count : 1};
	struct dial dial = {.tls = channel->endpoints.tls,
			    .known = channel->endpoints.known,
			    .export = channel->export,
			    .mark = channel->belonging.mark,
			    .here = &here,
			    .until_raw_ns = now_ns + BALANCE_SEARCH_NS};

	link_rtt(&channel->link, &here.min_rtt_ns, &here.rtt_ns);
	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial.avoid[i] =
			i == channel->inflight.node ||
			(!reads && i != channel->balance.invited_node) ||
			inflight_avoids(&channel->inflight, i, now_ns) ||
			balance_shuns(&channel->balance, i, now_ns);
	link_init(&dial.link);
	channel->is_searching = true;
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
	const enum rfs_err err = dial_nodes(&dial);

	pthread_mutex_lock(&channel->lock);
	const bool is_wanted = reads ? channel->balance.older_count > 0
				     : channel->inflight.held_until_ns != 0;
	const bool has_moved =
		err == RFS_ERR_OK && is_wanted && move_to(channel, &dial);

	if (!has_moved)
		link_fini(&dial.link);
	balance_searched(&channel->balance, has_moved, clock_raw_ns());
	channel->is_searching = false;
	channel->inflight.held_until_ns = 0;
	wake(channel);
}

/* A client on a witness's own host stays there. */
static bool is_at_remote_witness(const struct channel *channel)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);

	if (!channel->inflight.connected)
		return false;
	if (channel->endpoints.tls != NULL)
		return members->nodes[channel->inflight.node].role ==
		       ROLE_WITNESS;
	for (size_t i = 0; channel->failover.is_away && i < members->count; i++)
		if (members->nodes[i].id == channel->host_id)
			return members->nodes[i].role == ROLE_WITNESS;
	return false;
}

/* Renewals and recalls never wait for the search. */
static bool should_leave_witness(const struct channel *channel,
				 const struct call *call)
{
	return !channel->is_searching && is_at_remote_witness(channel) &&
	       !file_op_has(call->request.op, FILE_OP_UNMETERED) &&
	       balance_is_data_search_due(&channel->balance, call,
					  clock_raw_ns());
}

/* The lock is given up meanwhile, and other threads go on with the old link. */
static void search_data_node(struct channel *channel)
{
	struct guest *guest = channel->endpoints.guest;
	int64_t now_ns = clock_raw_ns();
	struct dial dial = {.tls = channel->endpoints.tls,
			    .known = channel->endpoints.known,
			    .export = channel->export,
			    .mark = channel->belonging.mark,
			    .leaves_witness = true,
			    .until_raw_ns = now_ns + BALANCE_SEARCH_NS};

	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial.avoid[i] = i == channel->inflight.node ||
				inflight_avoids(&channel->inflight, i, now_ns);
	link_init(&dial.link);
	channel->is_searching = true;
	pass_on(channel);
	pthread_mutex_unlock(&channel->lock);
	const enum rfs_err err = guest != NULL
					 ? guest_search(guest, false, &dial)
					 : dial_nodes(&dial);

	pthread_mutex_lock(&channel->lock);
	const bool is_wanted =
		err == RFS_ERR_OK && is_at_remote_witness(channel);

	now_ns = clock_raw_ns();
	if (is_wanted && guest != NULL) {
		log_notice("leaving the witness; going on through %s",
			   known_members(&dial.known)->nodes[dial.index].name);
		become_guest(channel, &dial, now_ns);
	} else if (!is_wanted || !move_to(channel, &dial)) {
		link_fini(&dial.link);
		balance_defer_data_search(&channel->balance, false, now_ns);
	}
	channel->is_searching = false;
	wake(channel);
}

/* Without this notice the node only answers later. */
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
		wake(channel);
}

static void take_invitation(struct channel *channel, uint32_t node_id)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);

	for (size_t i = 0; i < members->count; i++)
		if (members->nodes[i].id == node_id &&
		    members->nodes[i].role != ROLE_WITNESS &&
		    balance_invited(&channel->balance, &channel->inflight, i,
				    clock_raw_ns()))
			await_streams(channel);
}

static void leave_if_slower(struct channel *channel, int64_t now_ns)
{
	if (!balance_judge_move(&channel->balance, channel->inflight.node,
				now_ns))
		return;
	inflight_leave(&channel->inflight, now_ns);
	link_lost(channel, now_ns);
}

/* --- sending --- */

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
		wake_waiter(call);
	return err;
}

static bool announces_buffers(const struct channel *channel)
{
	return channel->on_node_stops != NULL && !channel->flushed;
}

static void encode(struct channel *channel, DistributedFs__FileRequest *request)
{
	request->buffers = announces_buffers(channel);
	request->reports_load = channel->reports_load;
	belonging_name(&channel->belonging.mark, request);
	wire_encode(request, channel->head, channel->parts);
	channel->sent_bytes = 0;
}

static void encode_probe(struct channel *channel, const struct call *call)
{
	DistributedFs__FileRequest probe = call->request;

	inflight_make_probe(&probe);
	encode(channel, &probe);
}

/* Send every call that is due, as far as the socket takes them. */
static void send_due(struct channel *channel, int64_t now_ns)
{
	struct inflight *inflight = &channel->inflight;
	enum rfs_err err = RFS_ERR_OK;
	struct call *call = NULL;

	if (inflight->sending != NULL)
		err = go_on_sending(channel, now_ns);
	while (err == RFS_ERR_OK &&
	       (call = inflight_next_send(inflight, call, now_ns)) != NULL) {
		if (call->is_withdrawn)
			encode_probe(channel, call);
		else
			encode(channel, &call->request);
		err = go_on_sending(channel, now_ns);
	}
	/* A node that hung up may have said why. */
	if (err == RFS_ERR_CLOSED)
		receive(channel, now_ns);
	if (err == RFS_ERR_CLOSED && channel->link.fd >= 0)
		link_lost(channel, now_ns);
}

/* --- receiving --- */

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
	if (notice->wants_load_ms > 0)
		channel->load_until_raw_ns =
			clock_raw_ns() + notice->wants_load_ms * NS_PER_MS;
	if (notice->roll_call > 0)
		channel->roll_call = notice->roll_call;
	inflight_take_notice(&channel->inflight, notice);
	if (notice->stream_place > 0 && channel->endpoints.tls != NULL)
		balance_told(&channel->balance, notice->stream_place - 1,
			     clock_raw_ns());
	if (notice->write_through != 0 && channel->endpoints.tls != NULL)
		take_invitation(channel, notice->write_through);
	if (notice->members.len > 0 &&
	    !belonging_excludes(&channel->belonging.mark, notice->lineage))
		learn_members(channel, (struct bytes){notice->members.data,
						      notice->members.len});
	if (notice->node_stops && channel->on_node_stops != NULL) {
		channel->node_stops = true;
		channel->on_node_stops(channel->node_stops_ctx);
	}
	if (!stays)
		refuse_all(channel, (enum rfs_err)notice->err, notice->reason);
	distributed_fs__file_reply__free_unpacked(notice, NULL);
	return stays;
}

/* The data is still in the link's buffer. */
static void fill_sink(struct link *link, struct wire_sink *sink)
{
	if (sink->spare != NULL && sink->got >= TRADE_MIN_BYTES &&
	    link_trade(link, sink->spare))
		return;
	if (sink->got > 0)
		memcpy(sink->data, sink->found, sink->got);
	sink->found = sink->data;
}

/* false: what came is not our protocol, or ends the connection. A late answer
 * to a call that has ended is nobody's. */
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
		link_lost(channel, now_ns);
}

/* --- the pump --- */

/* With other nodes to ask, do not stay with one that only refuses or has
 * fallen silent. */
static void rotate_if_useless(struct channel *channel, int64_t now_ns)
{
	if (!inflight_must_leave(&channel->inflight, now_ns))
		return;
	/* Perhaps nobody looked, and the answer is there. */
	receive(channel, now_ns);
	if (!inflight_must_leave(&channel->inflight, now_ns))
		return;
	inflight_leave(&channel->inflight, now_ns);
	link_lost(channel, now_ns);
}

/* Returns 0 unless a remote node is to get data. */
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

/* After a wait that began with an upload in the socket. */
static void watch_upload(struct channel *channel, int64_t now_ns)
{
	const size_t queued_bytes = upload_bytes(channel);

	if (queued_bytes > 0 &&
	    link_delivers(&channel->link, &channel->inflight.is_window_shut))
		inflight_note_delivery(&channel->inflight, now_ns);
	inflight_note_queue(&channel->inflight, queued_bytes, now_ns);
	if (inflight_is_stalled(&channel->inflight, now_ns))
		link_lost(channel, now_ns);
	else
		link_set_uploading(&channel->link, queued_bytes > 0);
}

/* One turn: bring things forward, then wait for the world, at most until
 * until_ns, and if is_brief for CHANNEL_ASK_NS. The lock is given up while
 * waiting. */
static void pump(struct channel *channel, int64_t until_ns, bool is_brief)
{
	int64_t now_ns = clock_raw_ns();

	CHECK(!channel->pumping);
	channel->pumping = true;
	rotate_if_useless(channel, now_ns);
	leave_if_slower(channel, now_ns);
	now_ns = fail_over(channel, now_ns);
	if (inflight_may_connect(&channel->inflight, now_ns)) {
		(void)connect_any(channel, now_ns, until_ns);
		now_ns = clock_raw_ns();
	}
	send_due(channel, now_ns);

	int64_t due_ns = inflight_due_ns(&channel->inflight,
					 MIN(until_ns, search_due_ns(channel)));
	int64_t poll_ns =
		channel->endpoints.count > 1 || channel->inflight.fails_over
			? NS_PER_SEC
			: INT64_MAX;
	int fd = channel->link.fd;
	bool writable = channel->inflight.sending != NULL;
	const size_t queued_bytes = upload_bytes(channel);

	inflight_note_queue(&channel->inflight, queued_bytes, now_ns);
	if (is_brief)
		poll_ns = CHANNEL_ASK_NS;
	if (queued_bytes > 0)
		poll_ns = UPLOAD_LOOK_NS;
	if (due_ns - now_ns < poll_ns)
		poll_ns = due_ns - now_ns;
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
	wake_searcher(channel, now_ns);
	expire(channel, now_ns);
	channel->pumping = false;
}

/* A thread that stops pumping while others wait gives the role to one of them.
 */
static void pass_on(struct channel *channel)
{
	const struct call *call;

	if (channel->pumping)
		return;
	DL_FOREACH (channel->inflight.calls, call)
		if (call->waiter != NULL) {
			wake_waiter(call);
			return;
		}
	pthread_cond_broadcast(&channel->room);
}

void channel_unlock(struct channel *channel)
{
	pass_on(channel);
	unlock_and_save(channel);
}

static bool has_no_limit(const struct channel *channel, const struct call *call)
{
	return call->deadline_ns == CHANNEL_NO_LIMIT &&
	       channel->gives_up != NULL;
}

static void sleep_for(struct channel *channel, pthread_cond_t *changed,
		      int64_t wait_ns)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	const int64_t until_ns = units_from_timespec(until) + wait_ns;

	until = (struct timespec){until_ns / NS_PER_SEC, until_ns % NS_PER_SEC};
	(void)pthread_cond_clockwait(changed, &channel->lock, CLOCK_MONOTONIC,
				     &until);
}

/* Pump once, or sleep until `changed` is signalled. */
static void await_event(struct channel *channel, const struct call *call,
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

/* The lock is given up meanwhile. */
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
	wake(channel);
}

static void pump_or_sleep(struct channel *channel, struct call *call)
{
	pthread_cond_t changed = PTHREAD_COND_INITIALIZER;

	if (should_balance(channel, call)) {
		search_better_place(channel, is_read(call));
		return;
	}
	if (should_leave_witness(channel, call)) {
		search_data_node(channel);
		return;
	}
	call->waiter = channel->pumping ? &changed : NULL;
	await_event(channel, call, &changed);
	call->waiter = NULL;
	pthread_cond_destroy(&changed);
	if (!call->persists)
		limit_if_unwanted(channel, call, call->begun_ns);
}

enum rfs_err channel_await_room(struct channel *channel, struct call *call)
{
	const struct inflight *inflight = &channel->inflight;
	int64_t excused_ns = inflight_excused_ns(inflight, call->is_patient);
	int64_t since_ns = 0;

	while (!inflight_has_room(&channel->inflight, call)) {
		const int64_t now_ns = clock_raw_ns();

		if (inflight_bars(&channel->inflight, call)) {
			snprintf(call->reason, sizeof(call->reason), "%s",
				 channel->inflight.stop_reason);
			return channel->inflight.stop_err;
		}
		if (now_ns >= call->deadline_ns)
			return RFS_ERR_TIMEDOUT;
		since_ns = since_ns != 0 ? since_ns : now_ns;
		if (should_balance(channel, call))
			search_better_place(channel, is_read(call));
		else
			await_event(channel, call, &channel->room);
		limit_if_unwanted(channel, call, since_ns);
		const int64_t before_ns = excused_ns;

		excused_ns = inflight_excused_ns(inflight, call->is_patient);
		call->deadline_ns = units_add_sat(call->deadline_ns,
						  excused_ns - before_ns);
	}
	return RFS_ERR_OK;
}

void channel_send(struct channel *channel, const struct call *call)
{
	if (channel->inflight.sending == NULL)
		send_due(channel, call->begun_ns);
	/* The pumping thread may have planned to wait longer for this node. */
	if (channel->pumping && inflight_is_urgent(call))
		wake(channel);
}

void channel_await_end(struct channel *channel, struct call *call)
{
	if (call->persists && call->state != CALL_DONE) {
		call->persists = false;
		call->deadline_ns = clock_raw_ns();
		expire(channel, call->deadline_ns);
	}
	while (call->state != CALL_DONE)
		pump_or_sleep(channel, call);
}

enum rfs_err channel_run(struct channel *channel, struct call *call)
{
	pthread_mutex_lock(&channel->lock);
	call->err = channel_await_room(channel, call);
	if (call->err == RFS_ERR_OK) {
		inflight_add(&channel->inflight, call, clock_raw_ns());
		channel_send(channel, call);
		channel_await_end(channel, call);
	}
	channel_unlock(channel);
	return call->err;
}

void channel_flush(struct channel *channel, struct call *call)
{
	const int64_t until_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	pthread_mutex_lock(&channel->lock);
	while ((call->state == CALL_WAITING || call->state == CALL_SENDING) &&
	       (!call->persists || clock_raw_ns() < until_ns))
		pump_or_sleep(channel, call);
	channel_unlock(channel);
}

void channel_await_stream(struct channel *channel, uint64_t ino)
{
	pthread_mutex_lock(&channel->lock);
	if (inflight_end_stream(&channel->inflight, ino))
		await_streams(channel);
	pthread_mutex_unlock(&channel->lock);
}

bool channel_try_end(struct channel *channel, struct call *call)
{
	const int64_t until_ns = clock_raw_ns() + CHANNEL_ASK_NS;

	pthread_mutex_lock(&channel->lock);
	while (call->state != CALL_DONE && clock_raw_ns() < until_ns)
		pump_or_sleep(channel, call);
	const bool is_done = call->state == CALL_DONE;

	channel_unlock(channel);
	return is_done;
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

void channel_after_fork(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const size_t node = channel->inflight.node;

	if (channel->link.fd >= 0 && channel->endpoints.tls == NULL) {
		link_lost(channel, clock_raw_ns());
		channel->inflight.node = node;
		if (channel->failover.is_away)
			guest_end_check(channel->endpoints.guest);
		channel->failover = (struct failover){.has_tried_home = false};
	}
	pthread_mutex_unlock(&channel->lock);
}

void channel_prefer(struct channel *channel, size_t endpoint_index)
{
	pthread_mutex_lock(&channel->lock);
	if (inflight_may_move(&channel->inflight, endpoint_index,
			      clock_raw_ns())) {
		if (channel->link.fd >= 0)
			link_lost(channel, clock_raw_ns());
		channel->inflight.node = endpoint_index;
	}
	pthread_mutex_unlock(&channel->lock);
}

void channel_turn(struct channel *channel, int64_t timeout_ns)
{
	pthread_mutex_lock(&channel->lock);
	if (!channel->pumping)
		pump(channel, clock_raw_ns() + timeout_ns, false);
	channel_unlock(channel);
}

/* --- groups of calls --- */

void channel_group_begin(struct channel *channel, struct channel_group *group,
			 unsigned int index)
{
	struct call *call = &group->calls[index];

	group->begun |= 1u << index;
	pthread_mutex_lock(&channel->lock);
	call->err = channel_await_room(channel, call);
	if (call->err == RFS_ERR_OK) {
		inflight_add(&channel->inflight, call, clock_raw_ns());
		channel_send(channel, call);
	} else {
		call->state = CALL_DONE;
	}
	channel_unlock(channel);
}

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
		wake(channel);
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
