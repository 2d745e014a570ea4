/* Collects a group of keep-alives, submits it, and answers each request. */
#include "storaged/server/keepalives.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/request_fields.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/query.h"
#include "storaged/core/session/session_record.h"
#include "storaged/disk/state.h"

/* A mount pauses longer than this between two lists of orphans. */
#define NEXT_PAGE_NS NS_PER_SEC
/* Clients renew at the same instants (session_lease_align()), so this wait
 * collects them all. It must stay well below 667 ms, after which a remote
 * client takes its renewal to another node. */
#define WAIT_NS (275 * NS_PER_MS)

struct group {
	const struct keepalives_deps *deps;
	uint32_t count;
	struct request *requests[COMMAND_KEEPALIVES_MAX];
};

struct keepalives {
	struct keepalives_deps deps;
	/* The session of the latest keep-alive, and the raw time until which
	 * its next one is expected. */
	uint64_t last_session;
	int64_t last_until_raw_ns;
	/* The raw time until which keep-alives of other sessions are expected.
	 */
	int64_t others_until_raw_ns;
	struct ev_timer timer;
	struct group *waiting; /* or NULL */
};

static void submit_singly(struct group *group)
{
	for (uint32_t i = 0; i < group->count; i++)
		submit_command(group->deps->submit, group->requests[i]->command,
			       group->deps->done, group->requests[i]);
	free(group);
}

/* The result only counts the refusals. Keep-alives may be repeated, so each
 * then gets its answer from an entry of its own. */
static void on_applied(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	struct group *group = ctx;

	if (err == RFS_ERR_OK && result->value > 0) {
		submit_singly(group);
		return;
	}
	for (uint32_t i = 0; i < group->count; i++)
		group->deps->done(group->requests[i], err, result);
	free(group);
}

static void submit_together(struct group *group)
{
	uint8_t list[COMMAND_KEEPALIVES_MAX * COMMAND_KEEPALIVE_BYTES];
	struct command command = {.op = COMMAND_KEEP_ALIVE};
	struct writer w;

	writer_init(&w, list, sizeof(list));
	for (uint32_t i = 0; i < group->count; i++) {
		const struct command *own = group->requests[i]->command;

		writer_u64le(&w, own->session);
		writer_u64le(&w, own->op == COMMAND_SETTLE
					 ? command_log_index(own)
					 : 0);
	}
	command.data = (struct bytes){list, writer_bytes(&w)};
	submit_command(group->deps->submit, &command, on_applied, group);
}

/* A remote client leaves a silent node. After this empty notice, the wait does
 * not count against the time that it allows for the commit. */
static void break_silence(const struct client *client)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;

	if (client->remote && client->conn &&
	    conn_queued_bytes(client->conn) == 0)
		(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base,
				 -1);
}

void keepalives_flush(struct keepalives *keepalives)
{
	struct group *group = keepalives->waiting;

	if (!group)
		return;
	keepalives->waiting = NULL;
	ev_timer_stop(keepalives->deps.rt->loop, &keepalives->timer);
	for (uint32_t i = 0; i < group->count; i++)
		break_silence(group->requests[i]->client);
	if (group->count > 1)
		submit_together(group);
	else
		submit_singly(group);
}

static void on_due(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	keepalives_flush(timer->data);
}

/* A mount acknowledges a long list page by page, and awaits each answer. */
static bool may_wait(struct request *request, int64_t now_ns)
{
	struct client *client = request->client;
	const int64_t last_ns = client->settled_raw_ns;

	if (request->command->op == COMMAND_RENEW_SESSION)
		return request->command->note.bytes == 0;
	client->settled_raw_ns = now_ns;
	return command_log_index(request->command) != 0 &&
	       now_ns - last_ns >= NEXT_PAGE_NS;
}

/* False: the session is alone on this node, or too close to its timeout. */
static bool expects_others(struct keepalives *keepalives, uint64_t number,
			   int64_t now_ns)
{
	const struct keepalives_deps *deps = &keepalives->deps;
	struct query_state state;
	struct session session;
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return false;
	const bool is_known =
		query_state(&kv, &state) == RFS_ERR_OK &&
		sessions_load(&kv, number, &session) == RFS_ERR_OK;

	state_end_read(deps->state, &kv);
	if (!is_known ||
	    session.lease_ns < REQUEST_SESSION_MIN_MS * NS_PER_MS ||
	    runtime_log_now_ns(deps->rt, state.ts_ns) - session.renewed_ts_ns >
		    session.lease_ns / 2)
		return false;
	if (number != keepalives->last_session)
		keepalives->others_until_raw_ns =
			MAX(keepalives->others_until_raw_ns,
			    keepalives->last_until_raw_ns);
	keepalives->last_session = number;
	keepalives->last_until_raw_ns =
		units_add_sat(now_ns, session.lease_ns / 2);
	return now_ns < keepalives->others_until_raw_ns;
}

static void join_group(struct keepalives *keepalives, struct request *request)
{
	struct group *group = keepalives->waiting;

	if (!group) {
		group = keepalives->waiting = calloc(1, sizeof(*group));
		CHECK(group != NULL);
		group->deps = &keepalives->deps;
		keepalives->timer.repeat = (double)WAIT_NS / NS_PER_SEC;
		ev_timer_again(keepalives->deps.rt->loop, &keepalives->timer);
	}
	group->requests[group->count++] = request;
	if (group->count == COMMAND_KEEPALIVES_MAX)
		keepalives_flush(keepalives);
}

bool keepalives_take(struct keepalives *keepalives, struct request *request)
{
	const struct command *command = request->command;

	if (command->op != COMMAND_RENEW_SESSION &&
	    command->op != COMMAND_SETTLE)
		return false;
	const int64_t now_ns = clock_raw_ns();

	if (!may_wait(request, now_ns) ||
	    !expects_others(keepalives, command->session, now_ns))
		return false;
	/* The other changes of its user must not wait with it. */
	fair_queue_end(request->client->fair_queue, &request->turn, now_ns);
	join_group(keepalives, request);
	return true;
}

struct keepalives *keepalives_new(const struct keepalives_deps *deps)
{
	struct keepalives *keepalives = calloc(1, sizeof(*keepalives));

	if (!keepalives)
		return NULL;
	keepalives->deps = *deps;
	ev_timer_init(&keepalives->timer, on_due, 0, 0);
	keepalives->timer.data = keepalives;
	return keepalives;
}

void keepalives_free(struct keepalives *keepalives)
{
	CHECK(keepalives->waiting == NULL);
	free(keepalives);
}
