/* Chooses and dials the node of a channel, and learns the cluster's members.
 *
 * A local client connects to a unix socket. A remote client dials all members
 * at once (dial.h). A client on a node can also go on through another node, as
 * a guest (guest.h). The recovery in channel.c and channel_balance.c decide
 * when to call these functions; channel_state.h has their contracts.
 */
#include "client/lib/channel.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/guest.h"
#include "common/os/clock.h"
#include "common/os/log.h"

/* The least and the most time that a remote client allows for one dial. */
#define DIAL_MIN_NS NS_PER_SEC
#define DIAL_MAX_NS (10 * NS_PER_SEC)

/* --- the cluster and its members --- */

void channel_learn_members(struct channel *channel, const uint8_t *data,
			   size_t bytes)
{
	const struct bytes image = {data, bytes};
	struct known *known = &channel->endpoints.known;
	const size_t node = channel->inflight.node;
	uint8_t key[CONFIG_KEY_BYTES];

	if (channel->endpoints.guest != NULL)
		channel->must_save |= known_learn(known, image, NULL);
	if (channel->endpoints.tls == NULL)
		return;
	/* The members are a remote client's endpoints. The node in use may get
	 * another index, so it is found again by its key. */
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

void channel_unlock_and_save(struct channel *channel)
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

/* --- giving up a link --- */

void channel_drop_link(struct channel *channel, int64_t now_ns)
{
	link_close(&channel->link);
	channel->node_stops = false;
	channel->flushed = false;
	inflight_link_lost(&channel->inflight, now_ns);
	balance_link_lost(&channel->balance);
	/* Closing a descriptor does not wake a thread that polls it. */
	if (channel->pumping)
		channel_wake_pump(channel);
}

/* Replaces the channel's link by `link`, which leads to endpoint `node`. The
 * unanswered calls will be sent again. */
static void change_link(struct channel *channel, const struct link *link,
			size_t node, int64_t now_ns)
{
	channel_drop_link(channel, now_ns);
	link_fini(&channel->link);
	channel->link = *link;
	channel->is_new = true;
	inflight_connected(&channel->inflight, node);
	balance_defer_data_search(&channel->balance, true, now_ns);
}

void channel_after_fork(struct channel *channel)
{
	pthread_mutex_lock(&channel->lock);
	const size_t node = channel->inflight.node;

	if (channel->link.fd >= 0 && channel->endpoints.tls == NULL) {
		channel_drop_link(channel, clock_raw_ns());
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
			channel_drop_link(channel, clock_raw_ns());
		channel->inflight.node = endpoint_index;
	}
	pthread_mutex_unlock(&channel->lock);
}

/* --- nodes on this host --- */

/* Records that the link leads to a node on this host. */
static void note_home(struct channel *channel, int64_t now_ns)
{
	if (channel->failover.is_away) {
		log_notice("using this host's node again");
		guest_end_check(channel->endpoints.guest);
	}
	failover_connected(&channel->failover, false, now_ns);
}

enum rfs_err channel_connect_local(struct channel *channel, int64_t now_ns)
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

void channel_return_home(struct channel *channel, int64_t now_ns)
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

/* --- nodes on other hosts --- */

void channel_plan_dial(const struct channel *channel, struct dial *dial,
		       int64_t now_ns, int64_t limit_ns)
{
	*dial = (struct dial){.tls = channel->endpoints.tls,
			      .known = channel->endpoints.known,
			      .mark = channel->belonging.mark,
			      .export = channel->export,
			      .until_raw_ns = now_ns + limit_ns};
	for (size_t i = 0; i < channel->endpoints.count; i++)
		dial->avoid[i] = inflight_avoids(&channel->inflight, i, now_ns);
	link_init(&dial->link);
}

enum rfs_err channel_dial(struct channel *channel, struct dial *dial,
			  int64_t now_ns, int64_t until_ns)
{
	const struct session_lease *session = &channel->inflight.session;

	channel_plan_dial(channel, dial, now_ns, DIAL_MAX_NS);
	if (until_ns < dial->until_raw_ns)
		dial->until_raw_ns = MAX(until_ns, now_ns + DIAL_MIN_NS);
	dial->index = channel->inflight.node;
	if (session->id != 0)
		dial->again_ns = MAX(session->life_ns / 5, DIAL_MIN_NS);
	pthread_mutex_unlock(&channel->lock);
	const enum rfs_err err = dial_nodes(dial);

	pthread_mutex_lock(&channel->lock);
	/* A dial that succeeds proves nothing. Only the answers on the link
	 * tell whether the node has the client's history. */
	if (err == RFS_ERR_OK)
		dial->has_met_own = dial->has_met_foreign = false;
	const struct membership *members =
		known_members(&channel->endpoints.known);
	const struct config_node *chosen =
		membership_find(members, dial_chosen(dial)->key);

	/* During the dial, another thread may have connected, or have learned
	 * that the chosen node is no longer a member. */
	if (channel->link.fd >= 0 || chosen == NULL) {
		link_fini(&dial->link);
		return channel->link.fd >= 0 ? RFS_ERR_OK : RFS_ERR_CLOSED;
	}
	link_fini(&channel->link);
	channel->link = dial->link;
	channel->inflight.node = (size_t)(chosen - members->nodes);
	snprintf(channel->connect_reason, sizeof(channel->connect_reason), "%s",
		 dial->reason);
	if (err == RFS_ERR_OK) {
		channel->export = dial->export;
		inflight_connected(&channel->inflight, channel->inflight.node);
		balance_defer_data_search(&channel->balance, true,
					  clock_raw_ns());
		channel_learn_members(channel, dial->members.data,
				      dial->members.bytes);
	}
	channel_wake_pump(channel);
	return err;
}

enum rfs_err channel_search(struct channel *channel, struct dial *dial,
			    bool is_at_host)
{
	struct guest *guest = channel->endpoints.guest;

	dial->avoid[channel->inflight.node] = true;
	channel->is_searching = true;
	pthread_mutex_unlock(&channel->lock);
	const enum rfs_err err = guest != NULL
					 ? guest_search(guest, is_at_host, dial)
					 : dial_nodes(dial);

	pthread_mutex_lock(&channel->lock);
	channel->is_searching = false;
	return err;
}

bool channel_move(struct channel *channel, const struct dial *dial,
		  int64_t now_ns)
{
	const struct membership *members =
		known_members(&channel->endpoints.known);
	const struct config_node *chosen =
		membership_find(members, dial_chosen(dial)->key);
	size_t node = 0; /* a guest has only one endpoint */

	if (channel->endpoints.guest != NULL) {
		channel->host_id = dial_chosen(dial)->id;
	} else if (chosen != NULL) {
		node = (size_t)(chosen - members->nodes);
		log_debug("going on through %s, %s", chosen->name,
			  dial->leaves_witness ? "a data node"
					       : "whose link is less busy");
	} else {
		return false;
	}
	change_link(channel, &dial->link, node, now_ns);
	channel_learn_members(channel, dial->members.data, dial->members.bytes);
	return true;
}
