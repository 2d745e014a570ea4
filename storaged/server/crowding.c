/* Connects the count of streams with the clients' sockets. */
#include "storaged/server/crowding.h"

#include <stddef.h>

#include "common/os/clock.h"
#include "storaged/data/spread.h"
#include "storaged/data/upload.h"
#include "storaged/log/applier.h"

/* Less may be on its way to a client that reads no file. */
#define BACKLOG_BYTES (32u * 1024)

static bool has_backlog(const struct stream *stream)
{
	const struct client *client =
		(const void *)((const char *)stream -
			       offsetof(struct client, stream));

	return conn_undelivered_bytes(client->conn) >= BACKLOG_BYTES;
}

void crowding_init(struct streams *streams)
{
	*streams = (struct streams){.has_backlog = has_backlog};
}

void crowding_note_read(struct client *client, uint32_t bytes)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;

	if (client->remote == NULL || client->conn == NULL ||
	    !streams_read(client->streams, &client->stream, bytes,
			  clock_raw_ns()))
		return;
	notice.stream_place = client->stream.older_count + 1;
	(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base, -1);
}

void crowding_note_write(const struct crowding_deps *deps,
			 struct client *client, uint32_t bytes)
{
	if (client->remote == NULL || client->conn == NULL ||
	    !cascade_is_worthwhile(bytes, 0) ||
	    runtime_leader(deps->rt, NULL) != runtime_self(deps->rt))
		return;
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct spread *spread = uploads_spread(deps->uploads);
	const struct streams_totals totals = {
		.log_bytes = applier_log_bytes(deps->applier),
		.cascaded_bytes = spread_cascaded_bytes(spread),
	};

	if (streams_write(&client->stream, bytes, totals,
			  deps->nodes->count - 1, clock_raw_ns()))
		notice.write_through = spread_proven_peer(spread);
	if (notice.write_through != 0)
		(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base,
				 -1);
}

void crowding_answer_claim(struct request *request)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct client *client = request->client;
	const int64_t now_ns = clock_raw_ns();

	reply.streams = streams_count(client->streams, now_ns);
	(void)streams_claim(client->streams, &client->stream,
			    request->message->streams_below, now_ns);
	request_reply(request, &reply);
}
