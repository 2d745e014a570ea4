/* Makes the image once a membership is committed. */
#include "storaged/peer/herald.h"

#include "common/os/log.h"
#include "common/units.h"
#include "proto/membership.pb-c.h"
#include "storaged/auth/roll.h"
#include "storaged/auth/ticketing.h"
#include "storaged/store/state.h"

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

void herald_report(struct herald *herald, const struct members *members)
{
	struct membership *reported = &herald->reported;

	reported->index = members->index;
	reported->count = 0;
	for (uint32_t i = 0; i < members->count; i++)
		if (!is_superseded(members, &members->list[i].node))
			reported->nodes[reported->count++] =
				members->list[i].node;
	if (members_find(members, runtime_self(herald->deps.rt)) == NULL)
		reported->count = 0;
	herald->waits = reported->count > 0;
}

/* True: the number was not known before. */
static bool learn_cluster(struct herald *herald)
{
	static const uint8_t text[] = "members";

	if (herald->cluster != 0 ||
	    !ticketing_has_secret(herald->deps.ticketing))
		return false;
	herald->cluster =
		ticketing_sign(herald->deps.ticketing, text, sizeof(text));
	return true;
}

bool herald_look(struct herald *herald)
{
	if (!herald->waits ||
	    herald->reported.index > state_applied(herald->deps.state))
		return false;
	herald->waits = false;
	(void)learn_cluster(herald);
	herald->reported.cluster = herald->cluster;
	membership_encode(&herald->reported,
			  herald->deps.rt->config->cluster_id, &herald->image);
	return true;
}

bool herald_tick(struct herald *herald)
{
	if (learn_cluster(herald))
		herald->waits = herald->reported.count > 0;
	return herald_look(herald);
}

/* --- timesyncd --- */

void herald_tell_timesyncd(struct herald *herald)
{
	const struct roll *roll = herald->deps.roll;
	DistributedFs__Roll message = DISTRIBUTED_FS__ROLL__INIT;
	DistributedFs__RollClient clients[CONFIG_CLIENTS_MAX];
	DistributedFs__RollClient *pointers[CONFIG_CLIENTS_MAX];

	if (herald->timesyncd == NULL)
		return;
	message.members.data = herald->image.data;
	message.members.len = herald->image.bytes;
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
	(void)!conn_send(herald->timesyncd, FRAME_ROLL, &message.base, -1);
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
	herald_tell_timesyncd(ctx);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct herald *herald = ctx;

	(void)conn;
	(void)why;
	herald->timesyncd = NULL;
}

void herald_set_link(struct herald *herald, int fd)
{
	static const struct conn_events events = {
		.frame = on_frame, .drained = on_drained, .closed = on_closed};

	herald_fini(herald);
	herald->timesyncd =
		conn_adopt(herald->deps.rt->loop, fd, MIB, &events, herald);
	if (herald->timesyncd == NULL)
		log_error("link to timesyncd: out of memory");
	herald_tell_timesyncd(herald);
}

void herald_fini(struct herald *herald)
{
	if (herald->timesyncd != NULL)
		conn_close(herald->timesyncd);
	herald->timesyncd = NULL;
}
