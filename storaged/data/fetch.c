/* Requests a chunk from peers until one has a valid copy, verifies it on a
 * worker, stores it, and tells the waiters.
 *
 *	ask a peer ----> answer ----> check hash ----> store ----> tell
 *	  ^  ^ |	   |	    (worker)
 *	  |  | | 1 s	   | none, damaged, broken link
 *	  |  +-+ silence   |	       |
 *	  +----------------+-----------+
 *
 * A peer is asked over storaged's own connection; when a reader waits and no
 * connection serves, also by way of the raftds (relay.h). A peer that cannot be
 * reached may have the data: only when every peer said that it has no sound
 * copy is the chunk damaged.
 *
 * A file of many small writes may need a hundred thousand chunks for one read:
 * only so many are asked for at a time, and the others wait in order.
 */
#include "storaged/data/fetch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "common/table.h"
#include "storaged/counters.h"
#include "storaged/peer/cluster.h"
#include "storaged/core/query.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/putqueue.h"
#include "storaged/peer/members.h"
#include "storaged/peer/relay.h"
#include "storaged/store/chunks.h"
#include "storaged/store/packs.h"
#include "storaged/store/state.h"

#define SILENCE_SEC  1.0 /* then somebody else is asked as well */
#define SILENCES_MAX 5u	 /* with nobody left to be asked */

struct waiter {
	fetch_done *done;
	void *ctx;
	struct waiter *prev, *next;
};

struct holder {
	uint32_t node;
	bool asked;   /* over its connection */
	bool relayed; /* by way of the raftds */
	bool bad;     /* it has no copy, or a damaged one */
};

/* A question under way; it may outlive its job. */
struct ask {
	struct ask *prev, *next;
	struct job *job; /* NULL: ended */
	uint32_t node;
};

/* One chunk on its way. */
struct job {
	struct work work; /* first: a work is its job */
	struct put put;
	struct fetch *fetch;
	struct table_link link;
	struct job *prev, *next; /* until it is started */
	bool started;
	uint64_t chunk;
	uint8_t sha256[HASH_BYTES];
	uint32_t bytes;
	uint8_t *data;
	uint32_t data_from; /* the node whose copy is judged; 0: none is */
	enum rfs_err checked;
	struct holder holders[CONFIG_NODES_MAX];
	uint32_t holder_count;
	struct ask *asks;
	bool wanted; /* a reader waits */
	uint32_t silences;
	struct waiter *waiters;
	struct ev_timer turn; /* 0 s at first: nothing is called back at once */
};

struct fetch {
	struct fetch_deps deps;
	struct table jobs; /* by chunk */
	struct job *waiting;
	uint32_t active; /* started */
};

static void ask_on(struct job *job);

static struct job *job_of_put(struct put *put)
{
	return (struct job *)((char *)put - offsetof(struct job, put));
}

static void start_waiting(struct fetch *fetch)
{
	while (fetch->waiting && fetch->active < FETCH_ACTIVE_MAX) {
		struct job *job = DL_SHIFT(fetch->waiting);

		job->started = true;
		fetch->active++;
		ev_timer_start(fetch->deps.rt->loop, &job->turn);
	}
}

static void end_job(struct job *job, enum rfs_err err)
{
	struct fetch *fetch = job->fetch;
	struct waiter *waiter;
	struct ask *ask;

	table_remove(&fetch->jobs, job);
	fetch->active -= job->started;
	if (err == RFS_ERR_OK)
		fetch->deps.counters->chunks_fetched++;
	DL_FOREACH (job->asks, ask)
		ask->job = NULL;
	while ((waiter = DL_SHIFT(job->waiters))) {
		waiter->done(waiter->ctx, err, job->data, job->bytes);
		free(waiter);
	}
	ev_timer_stop(fetch->deps.rt->loop, &job->turn);
	free(job->data);
	free(job);
	start_waiting(fetch);
}

/* --- answers --- */

/* Kept or not, the data is right: whoever waits gets it. */
static void on_stored(struct put *put)
{
	struct job *job = job_of_put(put);

	if (put->chunk.err != RFS_ERR_OK)
		log_warn("fetch: chunk %016" PRIx64 " not kept: %s", job->chunk,
			 rfs_err_text(put->chunk.err));
	end_job(job, RFS_ERR_OK);
}

static void machine_chunk(struct job *job)
{
	const struct fetch_deps *deps = &job->fetch->deps;

	job->put.chunk = (struct chunk_put){
		.id = job->chunk, .data = job->data, .bytes = job->bytes};
	job->put.done = on_stored;
	if (!(job->chunk & MACHINE_CHUNK_INLINE)) {
		/* A whole but wrong copy would be refused as EXIST: the state
		 * says what it must be, so it goes first. */
		uint8_t sha256[HASH_BYTES];
		uint32_t bytes;

		if (chunks_stat(deps->chunks, job->chunk, &bytes, sha256) ==
			    RFS_ERR_OK &&
		    memcmp(sha256, job->sha256, HASH_BYTES) != 0)
			chunks_delete(deps->chunks, job->chunk);
		putqueue_add(deps->putqueue, &job->put);
		return;
	}
	job->put.chunk.err =
		packs_put(deps->packs, job->chunk, job->data, job->bytes);
	if (job->put.chunk.err == RFS_ERR_OK)
		chunk_gc_stored(deps->chunk_gc, job->chunk);
	on_stored(&job->put);
}

static void check_run(struct work *work)
{
	struct job *job = (struct job *)work;
	uint8_t sha256[HASH_BYTES];

	hash_bytes(job->data, job->bytes, sha256);
	job->checked = memcmp(sha256, job->sha256, HASH_BYTES) == 0
			       ? RFS_ERR_OK
			       : RFS_ERR_CORRUPT;
}

/* NULL: more nodes came and went meanwhile than there can be at a time. */
static struct holder *holder_of(struct job *job, uint32_t node)
{
	for (uint32_t i = 0; i < job->holder_count; i++)
		if (job->holders[i].node == node)
			return &job->holders[i];
	if (job->holder_count == CONFIG_NODES_MAX)
		return NULL;
	job->holders[job->holder_count].node = node;
	return &job->holders[job->holder_count++];
}

static void check_done(struct work *work)
{
	struct job *job = (struct job *)work;

	if (job->checked == RFS_ERR_OK) {
		machine_chunk(job);
		return;
	}
	log_warn("fetch: chunk %016" PRIx64 " came damaged from node %u",
		 job->chunk, job->data_from);
	holder_of(job, job->data_from)->bad = true;
	job->data_from = 0;
	ask_on(job);
}

static struct job *end_ask(struct ask *ask)
{
	struct job *job = ask->job;

	if (job)
		DL_DELETE(job->asks, ask);
	free(ask);
	return job;
}

static void on_answer(void *ctx, enum rfs_err err, const void *data,
		      size_t bytes)
{
	uint32_t node = ((struct ask *)ctx)->node;
	struct job *job = end_ask(ctx);

	if (!job)
		return;
	struct holder *holder = holder_of(job, node);

	if (job->data_from != 0) {
		/* Another copy is being judged. Should it be bad, this one is
		 * asked for again. */
		holder->asked = holder->relayed = false;
		return;
	}
	if (err != RFS_ERR_OK || bytes != job->bytes) {
		holder->bad |= err != RFS_ERR_CLOSED;
		ask_on(job);
		return;
	}
	if (!job->data)
		job->data = malloc(bytes);
	CHECK(job->data != NULL);
	memcpy(job->data, data, bytes);
	job->data_from = node;
	job->work = (struct work){.run = check_run, .done = check_done};
	work_submit(job->fetch->deps.pool, &job->work);
}

/* --- whom to ask --- */

static bool ask(struct job *job, struct holder *holder, bool relayed)
{
	const struct fetch_deps *deps = &job->fetch->deps;
	struct ask *ask = malloc(sizeof(*ask));

	CHECK(ask != NULL);
	*ask = (struct ask){.job = job, .node = holder->node};
	enum rfs_err err = relayed ? relay_get(deps->relay, holder->node,
					       job->chunk, on_answer, ask)
				   : cluster_get(deps->cluster, holder->node,
						 job->chunk, on_answer, ask);
	if (err != RFS_ERR_OK) {
		free(ask);
		/* Others are being relayed: the next turn tries again. */
		return relayed && err == RFS_ERR_FULL;
	}
	if (relayed)
		holder->relayed = true;
	DL_PREPEND(job->asks, ask);
	return true;
}

/* Start at a peer that the chunk's number picks, to spread the load. */
static bool ask_next(struct job *job, bool relayed)
{
	const struct fetch_deps *deps = &job->fetch->deps;
	uint32_t count = deps->members->count;

	for (uint32_t i = 0; i < count; i++) {
		uint32_t at = (uint32_t)((job->chunk + i) % count);
		uint32_t node = deps->members->list[at].node.id;
		struct holder *holder = node != runtime_self(deps->rt)
						? holder_of(job, node)
						: NULL;

		if (!holder || holder->bad ||
		    (relayed ? holder->relayed : holder->asked))
			continue;
		if (!relayed)
			holder->asked = true;
		if (ask(job, holder, relayed))
			return true;
	}
	return false;
}

static bool all_are_bad(const struct job *job)
{
	for (uint32_t i = 0; i < job->holder_count; i++)
		if (!job->holders[i].bad)
			return false;
	return true;
}

static void ask_on(struct job *job)
{
	struct ev_loop *loop = job->fetch->deps.rt->loop;
	bool asked = ask_next(job, false);

	if (job->wanted && (!asked || job->silences > 0))
		asked |= ask_next(job, true);
	if (!asked && (!job->asks || job->silences >= SILENCES_MAX)) {
		end_job(job, all_are_bad(job) ? RFS_ERR_NOENT : RFS_ERR_CLOSED);
		return;
	}
	ev_timer_stop(loop, &job->turn);
	ev_timer_set(&job->turn, SILENCE_SEC, 0.);
	ev_timer_start(loop, &job->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct job *job = timer->data;

	(void)loop;
	(void)events;
	if (job->data_from != 0)
		return;
	job->silences += job->asks != NULL;
	ask_on(job);
}

/* --- who wants what --- */

static struct job *job_new(struct fetch *fetch, uint64_t chunk,
			   const uint8_t sha256[HASH_BYTES], uint32_t bytes)
{
	struct job *job = calloc(1, sizeof(*job));

	CHECK(job != NULL);
	job->fetch = fetch;
	job->chunk = chunk;
	job->bytes = bytes;
	memcpy(job->sha256, sha256, HASH_BYTES);
	CHECK(table_add(&fetch->jobs, job, &job->link, &job->chunk));
	DL_APPEND(fetch->waiting, job);
	ev_timer_init(&job->turn, on_turn, 0., 0.);
	job->turn.data = job;
	start_waiting(fetch);
	return job;
}

static struct job *find_or_make(struct fetch *fetch, uint64_t chunk,
				const uint8_t sha256[HASH_BYTES],
				uint32_t bytes, fetch_done *done, void *ctx)
{
	struct job *job = table_find(&fetch->jobs, chunk);

	if (!job)
		job = job_new(fetch, chunk, sha256, bytes);
	if (!done)
		return job;
	struct waiter *waiter = malloc(sizeof(*waiter));
	CHECK(waiter != NULL);
	*waiter = (struct waiter){.done = done, .ctx = ctx};
	DL_PREPEND(job->waiters, waiter);
	return job;
}

void fetch_chunk(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 fetch_done *done, void *ctx)
{
	(void)find_or_make(fetch, chunk, sha256, bytes, done, ctx);
}

void fetch_for_reader(struct fetch *fetch, uint64_t chunk,
		      const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		      fetch_done *done, void *ctx)
{
	find_or_make(fetch, chunk, sha256, bytes, done, ctx)->wanted = true;
}

void fetch_repair(struct fetch *fetch, uint64_t chunk)
{
	struct query_chunk known;
	struct kv kv;

	fetch->deps.counters->chunks_bad++;
	if (state_begin_read(fetch->deps.state, &kv) != RFS_ERR_OK)
		return;
	enum rfs_err err = query_chunk(&kv, chunk, &known);
	state_end_read(fetch->deps.state, &kv);
	if (err == RFS_ERR_OK && known.state == QUERY_CHUNK_USED)
		fetch_chunk(fetch, chunk, known.sha256, known.bytes, NULL,
			    NULL);
}

uint32_t fetch_active(const struct fetch *fetch)
{
	return fetch->active;
}

struct fetch *fetch_new(const struct fetch_deps *deps)
{
	struct fetch *fetch = calloc(1, sizeof(*fetch));

	if (fetch)
		fetch->deps = *deps;
	return fetch;
}

/* After the cluster and the workers ended: no answer can come any more. */
void fetch_free(struct fetch *fetch)
{
	struct job *job;

	if (!fetch)
		return;
	fetch->waiting = NULL;
	while ((job = table_first(&fetch->jobs)))
		end_job(job, RFS_ERR_CLOSED);
	table_fini(&fetch->jobs);
	free(fetch);
}
