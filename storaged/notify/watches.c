/* Serves waiting watch requests in order, in time slices of bounded length, so
 * that no write waits long for a watcher. */
#include "storaged/notify/watches.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/request_fields.h"
#include "storaged/notify/changelist.h"
#include "storaged/log/read_barrier.h"
#include "storaged/request/remote.h"
#include "storaged/auth/ticketing.h"
#include "storaged/disk/state.h"

#define SOON_SEC     0.002 /* changes of this time share an answer */
#define TICK_SEC     0.1
#define IDLE_SEC     60.0
#define TURN_NS	     (2 * NS_PER_MS)
#define WAIT_MAX_MS  1000u
#define FRESH_NS     (3 * NS_PER_SEC) /* a node that is cut off must say so */
#define REASON_BYTES 160

struct waiter {
	struct waiter *prev, *next;
	struct request *request;
	uint64_t position; /* the journal was searched up to here */
	int64_t until_raw_ns;
};

struct watches {
	struct watches_deps deps;
	struct waiter *waiters;
	size_t waiter_count;
	size_t due_count; /* so many, from the first on, need a turn */
	struct ev_timer turn;
	struct nameindex *index; /* NULL: nobody watches */
	struct journal_filter_path paths[2];
	uint64_t cluster; /* raftfs_watch_cluster(); 0: not known yet */
};

static struct journal_filter sight_of(const struct watches *watches,
				      const struct request *request,
				      struct kv *kv)
{
	const DistributedFs__FileRequest *asked = request->message;
	const struct remote *remote = request->client->remote;

	return (struct journal_filter){
		.kv = kv,
		.index = watches->index,
		.user = &request->who,
		.dir = asked->ino,
		.name = {asked->name.data, asked->name.len},
		.root = request->root,
		.root_path = remote ? remote->config.allow.path : NULL,
		/* A mount watches for all its users. */
		.users = remote && asked->mounted ? &remote->users : NULL,
	};
}

/* The tree that the positions of this watcher belong to. */
static uint64_t cluster_of(const struct watches *watches,
			   const struct request *request)
{
	uint8_t text[sizeof(uint64_t)];
	struct writer w;

	if (request->root <= INODE_ROOT)
		return watches->cluster;
	writer_init(&w, text, sizeof(text));
	writer_u64le(&w, request->root);
	return ticketing_sign(watches->deps.ticketing, text, sizeof(text));
}

static uint64_t end_of(const struct journal *journal)
{
	return journal_position(journal_index(journal), 0);
}

static uint64_t position_of(const DistributedFs__FileRequest *asked)
{
	const struct request_watch watch = request_watch(asked);

	return journal_position(watch.index, (uint32_t)watch.part);
}

/* Returns the position at which a remote client was admitted; 0 for others. */
static uint64_t admission_of(const struct request *request, struct kv *kv)
{
	const uint64_t index = remote_admitted_index(request, kv);

	return index ? journal_position(index, 0) : 0;
}

static void refuse_unadmitted(struct request *request)
{
	request_fail(request, RFS_ERR_FORGOTTEN,
		     "this client was admitted after that position; watch from "
		     "now on, and read the tree again");
}

static void refuse(const struct watches *watches, struct request *request,
		   enum rfs_err err)
{
	const struct journal *journal = state_journal(watches->deps.state);
	char reason[REASON_BYTES] = "";

	if (err == RFS_ERR_FORGOTTEN)
		snprintf(reason, sizeof(reason),
			 "the journal begins after index %" PRIu64
			 "; watch from now on, and read the tree again",
			 journal_index_of(journal_floor(journal)));
	else if (err == RFS_ERR_RANGE)
		snprintf(reason, sizeof(reason),
			 "the log ends at index %" PRIu64,
			 journal_index(journal));
	else if (err == RFS_ERR_LIMIT)
		snprintf(reason, sizeof(reason),
			 "the watched trees have too many names: raise "
			 "storage.watch_memory");
	request_fail(request, err, *reason ? reason : NULL);
}

/* --- turns --- */

static void add_if_seen(struct watches *watches, const struct request *request,
			const struct journal_filter *sight,
			const struct journal_record *record,
			struct changelist *list)
{
	struct journal_filter_path *path = &watches->paths[0],
				   *to = &watches->paths[1];
	struct journal_record change = *record;

	if (!journal_filter_see(sight, record, path, to))
		return;
	journal_filter_confine(sight, &change, path, to);
	if (request->client->remote &&
	    access_owns_session(sight->kv, request->client->label,
				change.session) != RFS_ERR_OK)
		change.session = 0;
	changelist_add(list, &change, path, to);
}

/* OK: the end of the journal is reached. BUSY: not yet. */
static enum rfs_err collect(struct watches *watches, struct waiter *waiter,
			    struct kv *kv, struct changelist *list)
{
	const struct journal *journal = state_journal(watches->deps.state);
	const struct journal_filter sight =
		sight_of(watches, waiter->request, kv);
	const int64_t end_raw_ns = clock_raw_ns() + TURN_NS;
	uint64_t number = journal_seek(journal, waiter->position);
	const struct journal_record *record;
	enum rfs_err err;

	if (waiter->position < journal_floor(journal))
		return RFS_ERR_FORGOTTEN;
	if (waiter->position > end_of(journal))
		return RFS_ERR_OK; /* it comes from a node that is ahead */
	do
		err = nameindex_cover(sight.index, kv, sight.dir, sight.name);
	while (err == RFS_ERR_BUSY && clock_raw_ns() < end_raw_ns);
	while (!err && (record = journal_at(journal, number++))) {
		/* The change that follows has the same position. */
		if (record->kind == JOURNAL_RIGHTS)
			continue;
		add_if_seen(watches, waiter->request, &sight, record, list);
		waiter->position = record->position;
		if (changelist_is_full(list) || clock_raw_ns() >= end_raw_ns)
			err = RFS_ERR_BUSY;
	}
	if (err)
		return err;
	waiter->position = end_of(journal);
	if (list->count == 0 && journal_filter_check(&sight) == RFS_ERR_NOENT)
		return RFS_ERR_NOENT;
	return RFS_ERR_OK;
}

/* False: the request goes on waiting. */
static bool try_answer(struct watches *watches, struct waiter *waiter)
{
	struct changelist list = {.cluster =
					  cluster_of(watches, waiter->request)};
	bool answered = true, has_root = true, is_admitted = true;
	struct kv kv;
	enum rfs_err err = state_begin_read(watches->deps.state, &kv);

	if (!err) {
		err = remote_check(waiter->request, &kv);
		has_root = err == RFS_ERR_OK;
		if (has_root)
			is_admitted = waiter->position >=
				      admission_of(waiter->request, &kv);
		if (has_root && is_admitted)
			err = collect(watches, waiter, &kv, &list);
		if (kv.failed)
			err = kv.failed;
		state_end_read(watches->deps.state, &kv);
	}
	list.complete = err == RFS_ERR_OK;
	if (err && (err != RFS_ERR_BUSY || !has_root))
		refuse(watches, waiter->request, err);
	else if (!is_admitted)
		refuse_unadmitted(waiter->request);
	else if (list.count > 0 || clock_raw_ns() >= waiter->until_raw_ns)
		changelist_reply(&list, waiter->request, waiter->position);
	else
		answered = false;
	if (!answered && !list.complete)
		watches->due_count = watches->waiter_count;
	changelist_fini(&list);
	return answered;
}

static void serve_first(struct watches *watches)
{
	struct waiter *waiter = DL_SHIFT(watches->waiters);

	CHECK(waiter != NULL);
	watches->due_count--;
	if (try_answer(watches, waiter)) {
		watches->waiter_count--;
		free(waiter);
	} else {
		DL_APPEND(watches->waiters, waiter);
	}
}

static void plan_turn(struct watches *watches, double after_sec)
{
	watches->turn.repeat = after_sec;
	ev_timer_again(watches->deps.rt->loop, &watches->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct watches *watches = timer->data;
	const int64_t end_raw_ns = clock_raw_ns() + TURN_NS;

	(void)events;
	if (watches->waiter_count == 0) {
		nameindex_free(watches->index);
		watches->index = NULL;
		ev_timer_stop(loop, timer);
		return;
	}
	if (watches->due_count == 0)
		watches->due_count = watches->waiter_count;
	do
		serve_first(watches);
	while (watches->due_count > 0 && clock_raw_ns() < end_raw_ns);
	if (watches->waiter_count == 0)
		plan_turn(watches, IDLE_SEC);
	else
		plan_turn(watches, watches->due_count ? SOON_SEC : TICK_SEC);
}

void watches_wake(struct watches *watches)
{
	if (watches->due_count == 0 && watches->waiter_count > 0)
		plan_turn(watches, SOON_SEC);
	watches->due_count = watches->waiter_count;
}

/* --- requests --- */

static bool has_too_many(const struct watches *watches,
			 const struct client *client)
{
	uint32_t count = 0;

	for (const struct waiter *waiter = watches->waiters;
	     client->remote && waiter; waiter = waiter->next)
		count += waiter->request->client->share == client->share;
	return count >= WATCHES_PER_CLIENT;
}

static enum rfs_err enqueue(struct watches *watches, struct request *request)
{
	const uint32_t asked_ms = request_watch(request->message).wait_ms;
	const int64_t wait_ms = asked_ms < WAIT_MAX_MS ? asked_ms : WAIT_MAX_MS;
	const struct watches_deps *deps = &watches->deps;

	if (!watches->index)
		watches->index =
			nameindex_new(state_journal(deps->state),
				      deps->rt->config->storage.watch_bytes);
	struct waiter *waiter = watches->index ? malloc(sizeof(*waiter)) : NULL;

	if (!waiter)
		return RFS_ERR_NOMEM;
	*waiter = (struct waiter){
		.request = request,
		.position = position_of(request->message),
		.until_raw_ns = clock_raw_ns() + wait_ms * NS_PER_MS,
	};
	DL_APPEND(watches->waiters, waiter);
	watches->waiter_count++;
	watches_wake(watches);
	return RFS_ERR_OK;
}

static enum rfs_err begin_watch(const struct watches *watches,
				struct request *request)
{
	const DistributedFs__FileRequest *asked = request->message;
	struct state *state = watches->deps.state;
	const struct journal *journal = state_journal(state);
	const bool resumes =
		asked->flags == DISTRIBUTED_FS__WATCH_FLAG__WATCH_SINCE;
	uint64_t position = resumes ? position_of(asked) : end_of(journal);
	struct changelist none = {.cluster = cluster_of(watches, request)};
	struct kv kv;
	enum rfs_err err = state_begin_read(state, &kv);

	if (err)
		return err;
	const struct journal_filter sight = sight_of(watches, request, &kv);

	err = remote_check(request, &kv);
	if (!err)
		err = journal_filter_check(&sight);
	const uint64_t admission = err ? 0 : admission_of(request, &kv);

	state_end_read(state, &kv);
	if (err)
		return err;
	/* A position that names its cluster is from an earlier watch, which
	 * must miss no change (W1). A bare index asks for what is visible. */
	if (position < admission && asked->cluster != 0) {
		refuse_unadmitted(request);
		return RFS_ERR_OK;
	}
	if (position < admission)
		position = admission;
	if (position > end_of(journal))
		return RFS_ERR_RANGE;
	if (position < journal_floor(journal))
		return RFS_ERR_FORGOTTEN;
	changelist_reply(&none, request, position);
	return RFS_ERR_OK;
}

/* A restore makes a new cluster, often with the old name and keys, whose log
 * counts from 1 again. Only its secret differs for sure. BUSY: that is being
 * made, or this node lags behind. */
static enum rfs_err learn_cluster(struct watches *watches)
{
	static const uint8_t text[] = "watch";
	const struct watches_deps *deps = &watches->deps;

	if (watches->cluster != 0)
		return RFS_ERR_OK;
	if (!ticketing_can_sign(deps->ticketing))
		return RFS_ERR_BUSY;
	watches->cluster = ticketing_sign(deps->ticketing, text, sizeof(text));
	return RFS_ERR_OK;
}

static void refuse_foreign(struct request *request)
{
	char reason[REASON_BYTES];

	snprintf(reason, sizeof(reason),
		 "the position belongs to another %s; watch from now on, and "
		 "read the tree again",
		 request->client->remote
			 ? "cluster, or this client has another directory now"
			 : "cluster, such as the one before a restore");
	request_fail(request, RFS_ERR_FORGOTTEN, reason);
}

static void on_fresh(void *ctx, enum rfs_err err)
{
	struct request *request = ctx;
	struct watches *watches = request->owner;
	const uint64_t cluster = request->message->cluster;

	if (!err && !request->client->conn)
		err = RFS_ERR_CLOSED;
	if (!err)
		err = learn_cluster(watches);
	if (!err && cluster != 0 && cluster != cluster_of(watches, request)) {
		refuse_foreign(request);
		return;
	}
	if (!err && !request->message->flags &&
	    has_too_many(watches, request->client)) {
		request_fail(request, RFS_ERR_LIMIT,
			     "this client has too many watches: watch a common "
			     "directory instead");
		return;
	}
	if (!err)
		err = request->message->flags ? begin_watch(watches, request)
					      : enqueue(watches, request);
	if (err)
		refuse(watches, request, err);
}

void watches_start(struct watches *watches, struct request *request)
{
	const DistributedFs__FileRequest *asked = request->message;

	request->owner = watches;
	if (asked->ino == 0 || asked->name.len > INODE_NAME_MAX ||
	    asked->flags > DISTRIBUTED_FS__WATCH_FLAG__WATCH_SINCE)
		refuse(watches, request, RFS_ERR_INVALID);
	else if (request_watch(asked).part > COMMAND_PARTS_MAX ||
		 request_watch(asked).index > journal_index_of(UINT64_MAX))
		request_fail(request, RFS_ERR_RANGE, "no such position");
	else /* a stale state may lack the removal of a remote client */
		read_barrier_pass(
			watches->deps.read_barrier, NULL,
			asked->flags || request->client->remote ? 0 : FRESH_NS,
			on_fresh, request);
}

struct watches *watches_new(const struct watches_deps *deps)
{
	struct watches *watches = calloc(1, sizeof(*watches));

	if (!watches)
		return NULL;
	watches->deps = *deps;
	ev_init(&watches->turn, on_turn);
	watches->turn.data = watches;
	return watches;
}

void watches_free(struct watches *watches)
{
	struct waiter *waiter;

	if (!watches)
		return;
	while ((waiter = DL_SHIFT(watches->waiters))) {
		request_fail(waiter->request, RFS_ERR_CLOSED, NULL);
		free(waiter);
	}
	ev_timer_stop(watches->deps.rt->loop, &watches->turn);
	nameindex_free(watches->index);
	free(watches);
}
