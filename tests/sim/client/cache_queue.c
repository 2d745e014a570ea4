/* The counterpart of client/mount/file/write_queue.c, and its program. */
#include "tests/sim/client/cache_queue.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/core/resend.h"
#include "common/check.h"
#include "tests/sim/client/library.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define CHANGES_MAX    12u /* then the writer waits */
#define CELLS	       4
#define CELL_BYTES     1200u /* too large to go inline */
#define SESSION_MS     5000u
#define THINK_NS       NS_PER_SEC
#define RETRY_NS       (100 * NS_PER_MS)
#define STRAY_CHANCE   0.15
#define REFUSAL_CHANCE 0.01

/* At each critical moment. */
#define CRASH_CHANCE  0.05
#define OUTAGE_CHANCE 0.015

/* All but is_busy is in the shared state. */
struct change {
	struct saved_call call; /* first: calls point to it */
	struct change *prev, *next;
	struct cache_queue *queue;
	struct cache_write write;
	uint64_t fence;
	size_t bytes;
	bool has_stamp;
	int64_t sent_raw_ns;
	enum rfs_err open_err, node_err;
	bool is_busy; /* in an attempt, or in the pause after it */
};

struct cache_queue {
	struct cache_history *history;
	struct world *world;
	struct library *library;
	char name[16];
	uint32_t number;
	uint64_t session;	/* the latest; 0: not mounted yet */
	struct change *changes; /* oldest first */
	uint32_t change_count;
	DistributedFs__FileAttr stamp;

	/* Before a new session is used. */
	uint64_t last_index;
	uint32_t compared_count;
};

static void send_due(void *ctx);

static int64_t raw_ns(const struct cache_queue *queue)
{
	return port_raw_ns(queue->library->port);
}

/* --- attempts --- */

static void end_pause(void *ctx)
{
	struct change *change = ctx;

	change->is_busy = false;
	send_due(change->queue);
}

static void end_attempt(struct change *change, enum rfs_err err)
{
	struct cache_queue *queue = change->queue;
	const enum resend_verdict verdict = resend_judge((
		struct resend_attempt){
		.err = err,
		.is_append = change->write.is_append,
		.is_divisible = change->has_stamp && err == RFS_ERR_NOTSUP,
	});

	world_trace(queue->world, 0, "%s: write %u: %s", queue->name,
		    change->write.number, rfs_err_name(err));
	if (verdict == RESEND_AGAIN || verdict == RESEND_DIVIDED) {
		change->has_stamp &= verdict == RESEND_AGAIN;
		saved_call_reset(&change->call);
		library_after(queue->library, RETRY_NS, end_pause, change);
		return;
	}
	cache_history_ended(queue->history, &change->write, err,
			    verdict == RESEND_LOST &&
				    !resend_is_refusal(err, change->node_err));
	DL_DELETE(queue->changes, change);
	queue->change_count--;
	send_due(queue);
}

/* libraftfs takes the command's session for that of a lock. */
static void on_answer(void *ctx, struct call *call)
{
	struct change *change = ctx;
	const struct cache_queue *queue = change->queue;
	const bool has_left = call->request.seq != 0;

	change->node_err = call->reply != NULL ? call->reply->err : RFS_ERR_OK;
	if (call->err == RFS_ERR_OK &&
	    raw_ns(queue) - change->sent_raw_ns >
		    queue->library->options.timeout_ns)
		world_cover(queue->world, COVER_CACHE_OUTWAITED);
	end_attempt(change, !has_left && call->err == RFS_ERR_IO
				    ? RFS_ERR_NO_SESSION
				    : call->err);
}

static void send_change(struct change *change, uint64_t session)
{
	static uint8_t data[CELL_BYTES] = {1};
	struct cache_queue *queue = change->queue;
	struct call *call =
		library_call(queue->library,
			     change->has_stamp ? OP(WRITE_RANGES) : OP(WRITE));

	call->mutation = call->persists = true;
	call->fence = session;
	call->saved = &change->call;
	call->request.ino = queue->history->inos[change->write.file];
	call->request.data = (ProtobufCBinaryData){change->bytes, data};
	if (change->write.is_append)
		call->request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND;
	else
		call->request.offset =
			(uint64_t)change->write.cell * CELL_BYTES;
	if (change->has_stamp) {
		call->request.attr = &queue->stamp;
		call->request.attr_mask = DISTRIBUTED_FS__ATTR_MASK__ATTR_MTIME;
	}
	change->sent_raw_ns = raw_ns(queue);
	library_run(call, on_answer, change);
}

/* As a node does that has no room, or whose export no longer permits it. */
static void refuse(struct change *change)
{
	static const enum rfs_err errs[] = {RFS_ERR_NOSPC, RFS_ERR_DQUOT,
					    RFS_ERR_ACCESS, RFS_ERR_IO};

	change->write.is_refused = true;
	change->node_err = errs[world_between(change->queue->world, 0, 3)];
	end_attempt(change, change->node_err);
}

static void on_session(void *ctx)
{
	struct change *change = ctx;
	const uint64_t session = change->queue->library->inflight.session.id;

	if (change->open_err != RFS_ERR_OK || session == 0)
		end_attempt(change, RFS_ERR_TIMEDOUT);
	else if (!resend_allows(change->fence, session))
		end_attempt(change, RFS_ERR_IO);
	else if (world_chance(change->queue->world, REFUSAL_CHANCE))
		refuse(change);
	else
		send_change(change, session);
}

static bool may_leave(const struct change *change)
{
	for (const struct change *earlier = change->queue->changes;
	     earlier != change; earlier = earlier->next)
		if (cache_history_conflict(&earlier->write, &change->write))
			return false;
	return !change->is_busy;
}

static void send_due(void *ctx)
{
	struct cache_queue *queue = ctx;
	struct library *library = queue->library;
	struct change *change;

	DL_FOREACH (queue->changes, change) {
		if (!may_leave(change))
			continue;
		change->is_busy = true;
		library_open(library,
			     raw_ns(queue) + library->options.timeout_ns,
			     &change->open_err, on_session, change);
	}
}

/* --- faults --- */

static void on_probed(void *ctx)
{
	struct change *change = ctx;
	const enum saved_call_state state = saved_call_state(&change->call);

	if (state == SAVED_CALL_UNDONE)
		end_attempt(change, RFS_ERR_TIMEDOUT);
	else
		end_attempt(change, state == SAVED_CALL_DONE ? RFS_ERR_OK
							     : RFS_ERR_UNKNOWN);
}

static void crash(void *ctx)
{
	struct cache_queue *queue = ctx;
	struct change *change;

	if (queue->changes != NULL)
		world_cover(queue->world, COVER_CACHE_CRASHES);
	library_crash(queue->library);
	DL_FOREACH (queue->changes, change) {
		change->is_busy =
			saved_call_state(&change->call) != SAVED_CALL_UNDONE;
		if (change->is_busy)
			library_probe(queue->library, &change->call, on_probed,
				      change);
	}
	send_due(queue);
}

static void begin_outage(void *ctx)
{
	struct cache_queue *queue = ctx;
	struct library *library = queue->library;
	const int64_t life_ns = library->inflight.session.life_ns;
	const int64_t outage_ns =
		world_between(queue->world, life_ns / 2, 2 * life_ns);

	port_cut_off(library->port, outage_ns);
	if (world_chance(queue->world, 0.4))
		library_after(library,
			      world_between(queue->world, 0, outage_ns), crash,
			      queue);
}

/* The fault comes before the next step, or up to a few commits later. */
static void maybe_strike(struct cache_queue *queue)
{
	struct world *world = queue->world;
	const int64_t mean_ns = 20 * NS_PER_US << world_between(world, 0, 9);
	const int64_t after_ns = world_exponential(world, mean_ns);

	if (queue->history->is_closed)
		return;
	if (world_chance(world, CRASH_CHANCE))
		library_after(queue->library, after_ns, crash, queue);
	else if (world_chance(world, OUTAGE_CHANCE))
		library_after(queue->library, after_ns, begin_outage, queue);
}

static void watch(void *ctx, const struct call *call)
{
	struct cache_queue *queue = ctx;
	struct change *change = (struct change *)call->saved;

	cache_history_watch(queue->history, &change->write, call);
	maybe_strike(queue);
}

/* --- a new session, as files_fence_overtaken() --- */

static void compare_next(struct cache_queue *queue);

static void fence_if_overtaken(struct cache_queue *queue, uint32_t file,
			       uint64_t version)
{
	struct resend_file state = {.version = version,
				    .last_index = queue->last_index};
	struct change *change;
	bool fences = false;

	cache_history_compared(queue->history, queue->number, file,
			       queue->session);
	DL_FOREACH (queue->changes, change) {
		state.known_index = change->write.known_index;
		fences |= change->write.file == file &&
			  resend_is_overtaken(state);
	}
	DL_FOREACH (queue->changes, change)
		if (fences && change->write.file == file)
			change->fence = FENCES_SHUT;
}

static void on_version(void *ctx, struct call *call)
{
	struct cache_queue *queue = ctx;

	if (call->err != RFS_ERR_OK) {
		library_adopt(queue->library, call->err);
		return;
	}
	fence_if_overtaken(queue, queue->compared_count++,
			   call->reply->attr->version);
	compare_next(queue);
}

static bool is_dirty(const struct cache_queue *queue, uint32_t file)
{
	const struct change *change;

	DL_SEARCH_SCALAR(queue->changes, change, write.file, file);
	return change != NULL;
}

static void compare_next(struct cache_queue *queue)
{
	maybe_strike(queue);
	while (queue->compared_count < CACHE_HISTORY_FILES &&
	       !is_dirty(queue, queue->compared_count))
		queue->compared_count++;
	if (queue->compared_count == CACHE_HISTORY_FILES) {
		library_adopt(queue->library, RFS_ERR_OK);
		return;
	}
	struct call *call = library_call(queue->library, OP(GETATTR));

	call->request.ino = queue->history->inos[queue->compared_count];
	library_run(call, on_version, queue);
}

static void on_last_index(void *ctx, struct call *call)
{
	struct cache_queue *queue = ctx;

	if (call->reply != NULL)
		queue->last_index =
			MAX(queue->last_index, call->reply->expired_index);
	if (lockcall_is_outage(call->err))
		library_adopt(queue->library, call->err);
	else
		compare_next(queue);
}

static void before_session(void *ctx)
{
	struct cache_queue *queue = ctx;
	struct library *library = queue->library;
	const uint64_t ended = library->inflight.session.latest_id;

	if (queue->changes == NULL) {
		library_adopt(library, RFS_ERR_OK);
		return;
	}
	struct call *call = library_call(library, OP(NONE));

	queue->compared_count = 0;
	queue->last_index = MAX(ended, library->inflight.changed_index);
	session_lease_ask(call, ended, port_boot_ns(library->port));
	library_run(call, on_last_index, queue);
}

/* A crash now leaves commands of a session that is not the saved one. */
static void on_opened(void *ctx, uint64_t session)
{
	struct cache_queue *queue = ctx;
	const struct change *change;

	cache_history_opened(queue->history, queue->number, queue->session,
			     session);
	queue->session = session;
	DL_FOREACH (queue->changes, change)
		if (saved_call_state(&change->call) == SAVED_CALL_IN_FLIGHT)
			library_after(queue->library, 0, crash, queue);
}

/* --- the program --- */

static void accept_write(struct cache_queue *queue)
{
	struct change *change = calloc(1, sizeof(*change));
	struct world *world = queue->world;

	CHECK(change != NULL);
	struct cache_write *write = &change->write;

	write->mount = write->file = queue->number;
	if (world_chance(world, STRAY_CHANCE))
		write->file = (uint32_t)world_between(world, 0,
						      CACHE_HISTORY_FILES - 1);
	write->is_append = world_chance(world, 0.5);
	write->cell = (uint32_t)world_between(world, 0, CELLS - 1);
	write->lock_session = world_chance(world, 0.15) ? queue->session : 0;
	write->known_index = queue->library->inflight.known_index;
	cache_history_accepted(queue->history, write);

	change->queue = queue;
	change->fence = write->lock_session;
	change->bytes = world_chance(world, 0.15) ? CELL_BYTES : 16;
	change->has_stamp = world_chance(world, 0.3);
	saved_call_reset(&change->call);
	DL_APPEND(queue->changes, change);
	queue->change_count++;
}

static void write_some(void *ctx)
{
	struct cache_queue *queue = ctx;
	struct world *world = queue->world;

	if (queue->history->is_closed)
		return;
	for (int64_t left = world_between(world, 1, 4); left > 0; left--)
		if (queue->session != 0 && queue->change_count < CHANGES_MAX)
			accept_write(queue);
	maybe_strike(queue);
	library_after(queue->library, world_exponential(world, RETRY_NS),
		      send_due, queue);
	port_after(queue->library->port, world_exponential(world, THINK_NS),
		   write_some, queue);
}

struct cache_queue *cache_queue_new(struct cache_history *history,
				    uint32_t number)
{
	struct cache_queue *queue = calloc(1, sizeof(*queue));
	struct world *world = history->truth->world;

	CHECK(queue != NULL);
	struct library_options options = {
		.name = queue->name,
		.session_ms = SESSION_MS,
		.first_node = number % world->node_count,
		.keeps_session = true,
		.keeps_files = true,
		.before_session = before_session,
		.watch = watch,
		.opened = on_opened,
		.ctx = queue,
	};

	options.timeout_ns = world_between(world, 500, 4000) * NS_PER_MS;
	options.one_node = world_chance(world, 0.3);
	options.busy_chance = world_chance(world, 0.5) ? 0.15 : 0;
	options.full_chance = world_chance(world, 0.3) ? 0.3 : 0;
	options.break_chance = world_chance(world, 0.6) ? 0.05 : 0;
	snprintf(queue->name, sizeof(queue->name), "queue%u", number);
	queue->history = history;
	queue->world = world;
	queue->number = number;
	queue->library = library_new(world, &options);
	distributed_fs__file_attr__init(&queue->stamp);
	queue->stamp.mtime_ns = 1;
	port_after(queue->library->port, 0, write_some, queue);
	return queue;
}

bool cache_queue_unmount(struct cache_queue *queue)
{
	if (queue->changes == NULL)
		library_close(queue->library);
	return queue->changes == NULL;
}
