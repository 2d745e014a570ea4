/* Keeps one list of the writes that wait, and one of those being synced. */
#include "storaged/server/write_groups.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "storaged/core/copies/grouping.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"

#define TURN_SEC      0.05
#define DEFAULT_WIDTH 40u /* if the client does not say */

_Static_assert(GROUPING_PIECES_MAX <= STAGING_SYNC_MAX, "a group is one sync");

struct streamed {
	struct grouped_write write; /* first: the lists hold these */
	struct request *request;
	uint64_t pieces; /* its bits in the sync */
};

struct write_groups {
	struct group_sync_deps deps;
	write_groups_done *done;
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

/* These would wait for the same node, and no witness has them (N2). */
static void fail_staged(struct write_groups *groups)
{
	struct grouped_write *write, *next;

	DL_FOREACH_SAFE (groups->waiting, write, next)
		if (write->piece_count > 0)
			groups->done(take_out(&groups->waiting, write),
				     RFS_ERR_NOT_STORED);
}

static void on_synced(void *ctx, uint64_t stored)
{
	struct write_groups *groups = ctx;
	const enum rfs_err failure =
		groups->has_stopped ? RFS_ERR_CLOSED : RFS_ERR_NOT_STORED;
	bool has_failed = false;

	while (groups->syncing) {
		const uint64_t lost =
			((struct streamed *)groups->syncing)->pieces & ~stored;

		has_failed |= lost != 0;
		groups->done(take_out(&groups->syncing, groups->syncing),
			     lost ? failure : RFS_ERR_OK);
	}
	if (has_failed && !groups->has_stopped &&
	    members_witnesses(groups->deps.members) != 0)
		fail_staged(groups);
	groups->sync = NULL;
	write_groups_look(groups);
}

static void sync_chosen(struct write_groups *groups)
{
	struct command_piece pieces[STAGING_SYNC_MAX];
	struct grouped_write *write, *next;
	uint32_t count = 0;

	DL_FOREACH_SAFE (groups->waiting, write, next) {
		struct streamed *streamed = (struct streamed *)write;
		const struct command *command = streamed->request->command;

		if (!write->is_chosen)
			continue;
		for (uint32_t i = 0; i < command->piece_count; i++) {
			streamed->pieces |= UINT64_C(1) << count;
			pieces[count++] = command->pieces[i];
		}
		DL_DELETE(groups->waiting, write);
		DL_APPEND(groups->syncing, write);
	}
	groups->sync = group_sync_start(&groups->deps, pieces, count, on_synced,
					groups);
}

/* A client that is gone or at its limit of memory cannot fill the group. */
static bool is_awaited(const struct request *request)
{
	const struct client *client = request->client;

	return !request->message->may_wait ||
	       request->message->id < client->awaited_id || !client->conn ||
	       !share_allows(client->share, SHARE_FLIGHT,
			     2 * request->held_bytes);
}

void write_groups_look(struct write_groups *groups)
{
	const int64_t now_ns = clock_raw_ns();
	struct grouped_write *write;

	if (groups->sync || !groups->waiting || groups->has_stopped) {
		ev_timer_stop(groups->deps.rt->loop, &groups->turn);
		return;
	}
	ev_timer_again(groups->deps.rt->loop, &groups->turn);
	DL_FOREACH (groups->waiting, write)
		write->is_awaited = is_awaited(request_of(write));
	if (grouping_choose(groups->waiting, now_ns))
		sync_chosen(groups);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	write_groups_look(timer->data);
}

/* --- writes --- */

/* Returns the number that identifies the write's file. A PUT or a deposit may
 * have no inode; its number counts down from the top, so it equals no inode. */
static uint64_t file_of(const struct request *request)
{
	if (request->command->op == COMMAND_PUT)
		return ~request->message->id;
	return request->command->ino != 0 ? request->command->ino
					  : ~request->message->cookie;
}

static bool has_file(const struct grouped_write *writes,
		     const struct request *request)
{
	for (; writes; writes = writes->next)
		if (writes->client == request->client &&
		    writes->ino == file_of(request))
			return true;
	return false;
}

bool write_groups_is_stream(const struct write_groups *groups,
			    const struct request *request)
{
	return request->message->may_wait ||
	       (request->message->shares_syncs &&
		request->message->data.len >
			groups->deps.rt->config->storage.inline_max_bytes) ||
	       has_file(groups->waiting, request) ||
	       has_file(groups->syncing, request);
}

void write_groups_add(struct write_groups *groups, struct request *request)
{
	const uint32_t width = request->message->stream_width;

	if (groups->has_stopped)
		return;
	request->streamed = malloc(sizeof(*request->streamed));
	CHECK(request->streamed != NULL);
	*request->streamed = (struct streamed){
		.write = {.client = request->client,
			  .ino = file_of(request),
			  .width = width > 0 ? width : DEFAULT_WIDTH},
		.request = request,
	};
	DL_APPEND(groups->waiting, &request->streamed->write);
}

/* The client gets no answer for a while, so it is told of the progress. */
void write_groups_staged(struct write_groups *groups, struct request *request)
{
	struct grouped_write *write = &request->streamed->write;

	write->staged_ns = clock_raw_ns();
	write->piece_count = request->command->piece_count;
	if (groups->waiting->staged_ns != 0 &&
	    write->staged_ns - groups->waiting->staged_ns >
		    GROUPING_WAIT_NS / 2)
		request_tell_slowed(request);
	write_groups_look(groups);
	/* A user has fewer turns than a group has writes. */
	fair_queue_end(request->client->fair_queue, &request->turn,
		       clock_raw_ns());
}

void write_groups_leave(struct write_groups *groups, struct request *request)
{
	(void)take_out(&groups->waiting, &request->streamed->write);
	write_groups_look(groups);
}

struct write_groups *write_groups_new(const struct group_sync_deps *deps,
				      write_groups_done *done)
{
	struct write_groups *groups = calloc(1, sizeof(*groups));

	if (!groups)
		return NULL;
	groups->deps = *deps;
	groups->done = done;
	ev_timer_init(&groups->turn, on_turn, TURN_SEC, TURN_SEC);
	groups->turn.data = groups;
	return groups;
}

void write_groups_stop(struct write_groups *groups)
{
	struct grouped_write *write, *next;

	groups->has_stopped = true;
	ev_timer_stop(groups->deps.rt->loop, &groups->turn);
	if (groups->sync)
		group_sync_end(groups->sync);
	DL_FOREACH_SAFE (groups->waiting, write, next)
		if (write->staged_ns != 0)
			groups->done(take_out(&groups->waiting, write),
				     RFS_ERR_CLOSED);
}

void write_groups_free(struct write_groups *groups)
{
	CHECK(!groups || !groups->waiting);
	free(groups);
}
