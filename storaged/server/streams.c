/* Keeps one list of the writes that wait, and one of those being synced. */
#include "storaged/server/streams.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "storaged/core/copies/grouping.h"
#include "storaged/peer/cluster.h"

#define TURN_SEC 0.05

struct streamed {
	struct grouped_write write; /* first: the lists hold these */
	struct request *request;
	uint64_t pieces; /* its bits in the sync */
};

struct streams {
	struct group_sync_deps deps;
	streams_done *done;
	struct ev_timer turn;
	struct grouped_write *waiting;
	struct grouped_write *syncing;
	struct group_sync *sync; /* of those; or NULL */
	bool has_stopped;
};

static struct request *request_of(const struct grouped_write *write)
{
	return ((const struct streamed *)write)->request;
}

static struct request *take_out(struct grouped_write **list,
				struct grouped_write *write)
{
	struct request *request = request_of(write);

	DL_DELETE(*list, write);
	free(write);
	request->streamed = NULL;
	return request;
}

/* --- groups --- */

static void on_synced(void *ctx, uint64_t stored)
{
	struct streams *streams = ctx;
	const enum rfs_err failure =
		streams->has_stopped ? RFS_ERR_CLOSED : RFS_ERR_NOT_STORED;

	while (streams->syncing) {
		const uint64_t lost =
			((struct streamed *)streams->syncing)->pieces & ~stored;

		streams->done(take_out(&streams->syncing, streams->syncing),
			      lost ? failure : RFS_ERR_OK);
	}
	streams->sync = NULL;
	streams_look(streams);
}

static void sync_chosen(struct streams *streams)
{
	struct command_piece pieces[STAGING_SYNC_MAX];
	struct grouped_write *write, *next;
	uint32_t count = 0;

	DL_FOREACH_SAFE (streams->waiting, write, next) {
		struct streamed *streamed = (struct streamed *)write;
		const struct command *command = streamed->request->command;

		if (!write->is_chosen)
			continue;
		if (count + command->piece_count > STAGING_SYNC_MAX)
			break;
		for (uint32_t i = 0; i < command->piece_count; i++) {
			streamed->pieces |= UINT64_C(1) << count;
			pieces[count++] = command->pieces[i];
		}
		DL_DELETE(streams->waiting, write);
		DL_APPEND(streams->syncing, write);
	}
	streams->sync = group_sync_start(&streams->deps, pieces, count,
					 on_synced, streams);
}

/* A client that is gone or at its limit of memory cannot fill the group. */
static bool is_awaited(const struct request *request)
{
	const struct client *client = request->client;

	return !request->message->streams ||
	       request->message->id < client->awaited_id || !client->conn ||
	       !share_allows(client->share, SHARE_FLIGHT,
			     2 * request->held_bytes);
}

void streams_look(struct streams *streams)
{
	const int64_t now_ns = clock_raw_ns();
	struct grouped_write *write;

	if (streams->sync || !streams->waiting || streams->has_stopped) {
		ev_timer_stop(streams->deps.rt->loop, &streams->turn);
		return;
	}
	ev_timer_again(streams->deps.rt->loop, &streams->turn);
	DL_FOREACH (streams->waiting, write) {
		write->is_awaited = is_awaited(request_of(write));
		write->is_followed =
			request_of(write)->client->upload_raw_ns != 0;
	}
	if (grouping_choose(streams->waiting, now_ns))
		sync_chosen(streams);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	streams_look(timer->data);
}

/* --- writes --- */

static bool has_file(const struct grouped_write *writes,
		     const struct request *request)
{
	for (; writes; writes = writes->next)
		if (writes->client == request->client &&
		    writes->ino == request->command->ino)
			return true;
	return false;
}

void streams_offer(struct streams *streams, struct request *request)
{
	if (streams->has_stopped ||
	    !(request->message->streams ||
	      has_file(streams->waiting, request) ||
	      has_file(streams->syncing, request)) ||
	    !cluster_all_stage(streams->deps.cluster))
		return;
	request->streamed = malloc(sizeof(*request->streamed));
	CHECK(request->streamed != NULL);
	*request->streamed = (struct streamed){
		.write = {.client = request->client,
			  .ino = request->command->ino},
		.request = request,
	};
	DL_APPEND(streams->waiting, &request->streamed->write);
}

/* The client gets no answer for a while, so it is told of the progress. */
void streams_staged(struct streams *streams, struct request *request)
{
	const struct command *command = request->command;
	struct grouped_write *write = &request->streamed->write;

	write->staged_ns = clock_raw_ns();
	if (command->piece_count > 0) {
		const uint64_t id =
			command->pieces[command->piece_count - 1].chunk;

		write->bundle = id / BUNDLE_SLOTS + 1;
		write->ends_bundle = (id + 1) % BUNDLE_SLOTS == 0;
	}
	if (streams->waiting->staged_ns != 0 &&
	    write->staged_ns - streams->waiting->staged_ns >
		    GROUPING_WAIT_NS / 2)
		request_tell_slowed(request);
	streams_look(streams);
}

void streams_leave(struct streams *streams, struct request *request)
{
	(void)take_out(&streams->waiting, &request->streamed->write);
	streams_look(streams);
}

struct streams *streams_new(const struct group_sync_deps *deps,
			    streams_done *done)
{
	struct streams *streams = calloc(1, sizeof(*streams));

	if (!streams)
		return NULL;
	streams->deps = *deps;
	streams->done = done;
	ev_timer_init(&streams->turn, on_turn, TURN_SEC, TURN_SEC);
	streams->turn.data = streams;
	return streams;
}

void streams_stop(struct streams *streams)
{
	struct grouped_write *write, *next;

	streams->has_stopped = true;
	ev_timer_stop(streams->deps.rt->loop, &streams->turn);
	if (streams->sync)
		group_sync_end(streams->sync);
	DL_FOREACH_SAFE (streams->waiting, write, next)
		if (write->staged_ns != 0)
			streams->done(take_out(&streams->waiting, write),
				      RFS_ERR_CLOSED);
}

void streams_free(struct streams *streams)
{
	CHECK(!streams || !streams->waiting);
	free(streams);
}
