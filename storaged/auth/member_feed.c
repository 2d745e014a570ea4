/* Makes the image once a membership is committed. */
#include "storaged/auth/member_feed.h"

#include "common/os/log.h"
#include "common/units.h"
#include "proto/membership.pb-c.h"
#include "storaged/auth/roll.h"
#include "storaged/auth/ticketing.h"
#include "storaged/disk/state.h"

/* The replacement of a lost node may have its name, key or address. */
static bool is_superseded(const struct members *members,
			  const struct config_node *node)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.id > node->id &&
		    config_node_clash(&members->list[i].node, node) != NULL)
			return true;
	return false;
}

void member_feed_report(struct member_feed *feed, const struct members *members)
{
	struct membership *reported = &feed->reported;

	reported->index = members->index;
	reported->count = 0;
	for (uint32_t i = 0; i < members->count; i++)
		if (!is_superseded(members, &members->list[i].node))
			reported->nodes[reported->count++] =
				members->list[i].node;
	if (members_find(members, runtime_self(feed->deps.rt)) == NULL)
		reported->count = 0;
	feed->waits = reported->count > 0;
}

/* True: the number was not known before. */
static bool learn_cluster(struct member_feed *feed)
{
	static const uint8_t text[] = "members";

	if (feed->cluster != 0 || !ticketing_has_secret(feed->deps.ticketing))
		return false;
	feed->cluster =
		ticketing_sign(feed->deps.ticketing, text, sizeof(text));
	return true;
}

bool member_feed_look(struct member_feed *feed)
{
	if (!feed->waits ||
	    feed->reported.index > state_applied(feed->deps.state))
		return false;
	feed->waits = false;
	(void)learn_cluster(feed);
	feed->reported.cluster = feed->cluster;
	membership_encode(&feed->reported, feed->deps.rt->config->cluster_id,
			  &feed->image);
	return true;
}

bool member_feed_tick(struct member_feed *feed)
{
	if (learn_cluster(feed))
		feed->waits = feed->reported.count > 0;
	return member_feed_look(feed);
}

/* --- timesyncd --- */

void member_feed_tell_timesyncd(struct member_feed *feed)
{
	const struct roll *roll = feed->deps.roll;
	DistributedFs__Roll message = DISTRIBUTED_FS__ROLL__INIT;
	DistributedFs__RollClient clients[CONFIG_CLIENTS_MAX];
	DistributedFs__RollClient *pointers[CONFIG_CLIENTS_MAX];

	if (feed->timesyncd == NULL)
		return;
	message.members.data = feed->image.data;
	message.members.len = feed->image.bytes;
	message.clients = pointers;
	for (uint32_t i = roll->section_count; i < roll->config->client_count;
	     i++) {
		struct config_client *joined = &roll->config->clients[i];
		DistributedFs__RollClient *client = &clients[message.n_clients];

		distributed_fs__roll_client__init(client);
		client->name = joined->name;
		client->key.data = joined->key;
		client->key.len = sizeof(joined->key);
		pointers[message.n_clients++] = client;
	}
	/* After FULL, on_drained() sends the latest. */
	(void)!conn_send(feed->timesyncd, FRAME_ROLL, &message.base, -1);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	(void)conn;
	(void)ctx;
	(void)frame;
}

static void on_drained(struct conn *conn, void *ctx)
{
	(void)conn;
	member_feed_tell_timesyncd(ctx);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct member_feed *feed = ctx;

	(void)conn;
	(void)why;
	feed->timesyncd = NULL;
}

void member_feed_set_link(struct member_feed *feed, int fd)
{
	static const struct conn_events events = {
		.frame = on_frame, .drained = on_drained, .closed = on_closed};

	member_feed_fini(feed);
	feed->timesyncd =
		conn_adopt(feed->deps.rt->loop, fd, MIB, &events, feed);
	if (feed->timesyncd == NULL)
		log_error("link to timesyncd: out of memory");
	member_feed_tell_timesyncd(feed);
}

void member_feed_fini(struct member_feed *feed)
{
	if (feed->timesyncd != NULL)
		conn_close(feed->timesyncd);
	feed->timesyncd = NULL;
}
