/* Keeps the latest message of the link. */
#include "timesyncd/tiers/rollfeed.h"

#include <stdio.h>
#include <string.h>

#include "common/os/log.h"

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct rollfeed *feed = ctx;
	DistributedFs__Roll *roll;

	(void)conn;
	if (frame->type != FRAME_ROLL)
		return;
	roll = distributed_fs__roll__unpack(NULL, frame->body_bytes,
					    frame->body);
	if (roll == NULL)
		return;
	distributed_fs__roll__free_unpacked(feed->roll, NULL);
	feed->roll = roll;
	feed->changed(feed->ctx);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct rollfeed *feed = ctx;

	(void)conn;
	(void)why;
	feed->link = NULL;
}

void rollfeed_set_link(struct rollfeed *feed, struct ev_loop *loop, int fd)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};

	conn_close(feed->link);
	feed->link = conn_adopt(loop, fd, SIZE_MAX, &events, feed);
	if (feed->link == NULL)
		log_error("link to storaged: out of memory");
}

void rollfeed_fini(struct rollfeed *feed)
{
	conn_close(feed->link);
	distributed_fs__roll__free_unpacked(feed->roll, NULL);
}

void rollfeed_add_clients(const struct rollfeed *feed, struct config *config)
{
	for (size_t i = 0; feed->roll != NULL && i < feed->roll->n_clients;
	     i++) {
		const DistributedFs__RollClient *joined =
			feed->roll->clients[i];
		struct config_client client = {.time_port = 0};

		if (config->client_count == CONFIG_CLIENTS_MAX ||
		    joined->key.len != sizeof(client.key) ||
		    config_client_by_key(config, joined->key.data) != NULL)
			continue;
		snprintf(client.name, sizeof(client.name), "%s", joined->name);
		memcpy(client.key, joined->key.data, sizeof(client.key));
		config->clients[config->client_count++] = client;
	}
}
