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
 * copy, and salvage.h finds none in their remains, is the chunk lost.
 *
 * The peer with the shortest expected wait is asked first. While its lane makes
 * progress, a second one is asked only if that is far quicker (STORAGE.md E15).
 *
 * For a chunk in the object store, the connected peers get a short time, and
 * then the store is asked. If the store fails or is slow, the search among the
 * peers goes on as above. Readers get such a chunk before it is on this disk.
 * If it is read ahead, or not written at all, it stays in memory for a while.
 *
 * A file of many small writes may need a hundred thousand chunks for one read:
 * only so many are asked for at a time, and the others wait in order.
 */
#include "storaged/data/fetch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "common/table.h"
#include "proto/arena.h"
#include "proto/block.h"
#include "storaged/counters.h"
#include "storaged/peer/cluster.h"
#include "storaged/core/query.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/data/putqueue.h"
#include "storaged/data/salvage.h"
#include "storaged/data/cache.h"
#include "storaged/bucket/download.h"
#include "storaged/peer/members.h"
#include "storaged/log/relay.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/rawcopy.h"
#include "storaged/disk/state.h"

#define SILENCE_SEC  1.0 /* then somebody else is asked as well */
#define SILENCES_MAX 5u	 /* with nobody left to be asked */
#define PAUSE_TURNS  3	 /* TCP may pause so long on a crowded link */
#define FAR_QUICKER  4	 /* times */
/* The thin link may be this node's own. So without a reader, only a longer wait
 * than this is worth a second copy. */
#define TEDIOUS_NS (5 * NS_PER_SEC)
/* A peer that uploads needs its link, so others are preferred by this time. */
#define PUSHING_NS (300 * NS_PER_MS)
/* A witness has few chunks and often a thin link. */
#define WITNESS_NS (2 * NS_PER_SEC)
/* With a copy in the store, a peer may be silent for so long, */
#define HASTE_SEC	 0.2
#define HASTE_WAIT_NS	 (500 * NS_PER_MS) /* or be expected to take so long */
#define AHEAD_MAX_BYTES	 (32 * MIB) /* on their way, and nobody waits yet */
#define BEHIND_MAX_BYTES (16 * MIB) /* being written, and could be left out */
#define SPARE_MAX_BYTES	 (48 * MIB) /* in memory only */
#define SPARE_SEC	 5.0
#define FROM_STORE	 UINT32_MAX /* in place of a node */
#define FROM_SALVAGE	 (UINT32_MAX - 1)

static const struct flow_window_limits keeping_limits = {
	.min_bytes = 2 * MIB,
	.max_bytes = 32 * MIB,
	.delay_ns = NS_PER_SEC,
};

enum purpose { FOR_USE, FOR_READER, FOR_BRIEF_READER, FOR_KEEPING };

enum store_step { STORE_UNASKED, STORE_ASKED, STORE_AWAY, STORE_BAD };

enum job_step {
	JOB_QUEUED,
	JOB_SEEKING,
	JOB_WRITING, /* from here on, the data is proven */
	JOB_SPARE,
	JOB_ENDED, /* only its download is left */
};

struct waiter {
	bool is_after_write;
	bool wants_other; /* the state has changed its hash during the job */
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
	bool is_relayed;
	int64_t sent_raw_ns;
};

/* One chunk on its way. */
struct job {
	struct work work; /* first: a work is its job */
	struct put put;
	struct fetch *fetch;
	struct table_link link;
	struct job *prev, *next; /* while it is QUEUED or SPARE */
	enum job_step step;
	bool is_located;
	struct download download;
	enum store_step store;
	bool must_keep;
	int64_t keeping_raw_ns; /* in fetch.keeping since then; 0: it is not */
	bool is_cold;		/* counted in fetch.cold */
	bool is_ahead;		/* in fetch.ahead_bytes */
	bool is_behind;		/* in fetch.behind_bytes */
	uint8_t *head;		/* of its file, made with the hash */
	size_t head_bytes;
	uint64_t chunk;
	uint8_t sha256[HASH_BYTES];
	uint32_t bytes;
	void *block;
	const uint8_t *data; /* in the block */
	uint32_t data_from;  /* the node whose copy is judged; 0: none is */
	enum rfs_err checked;
	struct holder holders[CONFIG_NODES_MAX];
	uint32_t holder_count;
	struct ask *asks;
	bool saw_damage; /* a peer has a copy, but no sound one */
	bool wanted;	 /* a reader waits */
	bool is_brief;	 /* it does not wait for a store that is failing */
	uint32_t silences;
	struct waiter *waiters;
	struct ev_timer turn; /* 0 s at first: nothing is called back at once */
};

struct fetch {
	struct fetch_deps deps;
	struct table jobs; /* by chunk */
	struct job *waiting;
	struct job *spare; /* the oldest first */
	uint32_t active;   /* SEEKING or WRITING */
	uint32_t cold;	   /* of those: this node need not keep them */
	uint64_t ahead_bytes;
	uint64_t behind_bytes;
	uint64_t spare_bytes;
	struct flow_window keeping; /* fetch_to_keep(), up to the disk */
};

static void ask_on(struct job *job);
static bool follow_progress(struct job *job);
static void keep_in_memory(struct job *job);

static struct job *job_of_put(struct put *put)
{
	return (struct job *)((char *)put - offsetof(struct job, put));
}

static void start_waiting(struct fetch *fetch)
{
	while (fetch->waiting && fetch->active < FETCH_ACTIVE_MAX) {
		struct job *job = DL_SHIFT(fetch->waiting);

		job->step = JOB_SEEKING;
		fetch->active++;
		ev_timer_start(fetch->deps.rt->loop, &job->turn);
	}
}

static void set_turn(struct job *job, double after_sec)
{
	struct ev_loop *loop = job->fetch->deps.rt->loop;

	ev_timer_stop(loop, &job->turn);
	ev_timer_set(&job->turn, after_sec, 0.);
	ev_timer_start(loop, &job->turn);
}

static bool is_witness(const struct fetch *fetch)
{
	return members_is_witness(fetch->deps.members,
				  runtime_self(fetch->deps.rt));
}

static void set_cold(struct job *job, bool is_cold)
{
	job->fetch->cold += is_cold;
	job->fetch->cold -= job->is_cold;
	job->is_cold = is_cold;
}

static uint64_t spare_cost(const struct job *job)
{
	return sizeof(*job) + job->bytes;
}

/* Take the job out of all counts. */
static void leave_step(struct job *job)
{
	struct fetch *fetch = job->fetch;

	if (job->step == JOB_SPARE) {
		DL_DELETE(fetch->spare, job);
		fetch->spare_bytes -= spare_cost(job);
	} else if (job->step != JOB_QUEUED) {
		fetch->active--;
	}
	fetch->ahead_bytes -= job->is_ahead ? job->bytes : 0;
	fetch->behind_bytes -= job->is_behind ? job->bytes : 0;
	job->is_ahead = job->is_behind = false;
	set_cold(job, false);
}

static void forget_asks(struct job *job)
{
	struct ask *ask;

	DL_FOREACH (job->asks, ask)
		ask->job = NULL;
	job->asks = NULL;
}

/* A waiter may ask for this chunk again from its callback. */
static void tell(struct job *job, enum rfs_err err)
{
	struct waiter *waiters = job->waiters, *waiter;

	job->waiters = NULL;
	while ((waiter = DL_SHIFT(waiters))) {
		if (waiter->is_after_write && job->step == JOB_WRITING) {
			DL_APPEND(job->waiters, waiter);
			continue;
		}
		waiter->done(waiter->ctx,
			     waiter->wants_other ? RFS_ERR_CLOSED : err,
			     job->data, job->bytes);
		free(waiter);
	}
}

static void leave_window(const struct job *job, enum rfs_err err)
{
	struct flow_window *keeping = &job->fetch->keeping;

	if (job->keeping_raw_ns == 0)
		return;
	if (err == RFS_ERR_OK)
		flow_window_arrived(keeping, job->bytes, job->keeping_raw_ns,
				    clock_raw_ns());
	else
		flow_window_dropped(keeping, job->bytes);
}

/* A node lacks nothing if it only fails to cache what the store has. */
static void note_failure(const struct job *job, bool is_lost)
{
	struct bad_chunks *bad_chunks = job->fetch->deps.bad_chunks;

	if (is_lost || !job->is_cold || job->store == STORE_BAD ||
	    bad_chunks_has(bad_chunks, job->chunk))
		bad_chunks_failed(bad_chunks, job->chunk, is_lost);
}

static void end_job(struct job *job, enum rfs_err err)
{
	struct fetch *fetch = job->fetch;

	if (err != RFS_ERR_OK)
		note_failure(job, err == RFS_ERR_NOENT);
	table_remove(&fetch->jobs, job);
	leave_window(job, err);
	leave_step(job);
	job->step = JOB_ENDED;
	forget_asks(job);
	tell(job, err);
	ev_timer_stop(fetch->deps.rt->loop, &job->turn);
	block_give(job->block);
	free(job->head);
	if (job->store != STORE_ASKED)
		free(job);
	start_waiting(fetch);
}

/* --- answers --- */

/* Kept or not, the data is right: whoever waits gets it. */
static void on_stored(struct put *put)
{
	struct job *job = job_of_put(put);
	struct bad_chunks *bad_chunks = job->fetch->deps.bad_chunks;

	if (put->chunk.err == RFS_ERR_OK) {
		bad_chunks_clear(bad_chunks, job->chunk);
	} else {
		log_warn("fetch: chunk %016" PRIx64 " not kept: %s", job->chunk,
			 rfs_err_text(put->chunk.err));
		note_failure(job, false);
	}
	if (put->chunk.err == RFS_ERR_OK && job->data_from == FROM_STORE)
		cache_downloaded(job->fetch->deps.cache, job->chunk,
				 job->download.object.id);
	/* A small cache may evict it before its reader has come. */
	if (job->is_ahead && !job->must_keep)
		keep_in_memory(job);
	else
		end_job(job, RFS_ERR_OK);
}

static void write_chunk(struct job *job)
{
	const struct fetch_deps *deps = &job->fetch->deps;

	job->put.chunk =
		(struct chunk_put){.id = job->chunk,
				   .data = job->data,
				   .bytes = job->bytes,
				   .head = {job->head, job->head_bytes},
				   .replaces = true};
	job->put.done = on_stored;
	if (!(job->chunk & MACHINE_CHUNK_INLINE)) {
		if (deps->rt->config->chunk_dir[0] != '\0')
			set_turn(job, 0.);
		/* During a stop, this ends the job at once. */
		putqueue_add(deps->putqueue, &job->put);
		return;
	}
	job->put.chunk.err =
		packs_replace(deps->packs, job->chunk, job->data, job->bytes);
	if (job->put.chunk.err == RFS_ERR_OK) {
		deps->bad_chunks->has_unsynced |= job->must_keep;
		chunk_gc_stored(deps->chunk_gc, job->chunk);
		cache_kept(deps->cache, job->chunk);
	}
	on_stored(&job->put);
}

static void keep_in_memory(struct job *job)
{
	struct fetch *fetch = job->fetch;

	/* One with waiters has its turn at once. */
	while (fetch->spare && !fetch->spare->waiters &&
	       fetch->spare_bytes + spare_cost(job) > SPARE_MAX_BYTES)
		end_job(fetch->spare, RFS_ERR_OK);
	leave_step(job);
	job->step = JOB_SPARE;
	DL_APPEND(fetch->spare, job);
	fetch->spare_bytes += spare_cost(job);
	set_turn(job, SPARE_SEC);
	tell(job, RFS_ERR_OK);
	start_waiting(fetch);
}

/* A write to such a disk may never end. */
static bool is_disk_away(const struct fetch *fetch)
{
	return chunks_are_out(fetch->deps.chunks) ||
	       putqueue_is_stalled(fetch->deps.putqueue);
}

static bool is_worth_writing(const struct job *job)
{
	const struct fetch *fetch = job->fetch;

	if (job->must_keep)
		return true;
	if (is_witness(fetch) || is_disk_away(fetch))
		return false;
	if (job->is_cold && (fetch->behind_bytes >= BEHIND_MAX_BYTES ||
			     fetch->deps.rt->config->objects.cache_bytes == 0))
		return false;
	return cache_admits_logged(fetch->deps.cache);
}

static void take_proven(struct job *job)
{
	struct fetch *fetch = job->fetch;

	fetch->deps.counters->chunks_fetched++;
	forget_asks(job);
	if (!is_worth_writing(job)) {
		keep_in_memory(job);
		return;
	}
	job->step = JOB_WRITING;
	if (job->is_cold) {
		job->is_behind = true;
		fetch->behind_bytes += job->bytes;
		tell(job, RFS_ERR_OK);
	}
	write_chunk(job);
}

static void store_failed(struct job *job, enum rfs_err err)
{
	job->store =
		download_blame(job->fetch->deps.downloads, &job->download, err)
			? STORE_BAD
			: STORE_AWAY;
}

static void check_run(struct work *work)
{
	struct job *job = (struct job *)work;
	struct chunkfile file;

	if (job->chunk & MACHINE_CHUNK_INLINE) {
		hash_bytes(job->data, job->bytes, file.sha256);
	} else {
		if (!job->head)
			job->head = malloc(CHUNKFILE_HEAD_BYTES);
		CHECK(job->head != NULL);
		chunkfile_describe(&file, job->chunk, job->data, job->bytes);
		job->head_bytes = chunkfile_encode(&file, job->head);
	}
	job->checked = memcmp(file.sha256, job->sha256, HASH_BYTES) == 0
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
		if (job->data_from == FROM_STORE &&
		    download_confirm(job->fetch->deps.downloads,
				     &job->download))
			bad_chunks_retry_all(job->fetch->deps.bad_chunks);
		take_proven(job);
		return;
	}
	if (job->data_from == FROM_SALVAGE) {
		end_job(job, RFS_ERR_CLOSED);
		return;
	}
	if (job->data_from == FROM_STORE) {
		store_failed(job, RFS_ERR_CORRUPT);
	} else {
		log_warn("fetch: chunk %016" PRIx64
			 " came damaged from node %u",
			 job->chunk, job->data_from);
		holder_of(job, job->data_from)->bad = true;
		job->saw_damage = true;
	}
	job->data_from = 0;
	ask_on(job);
}

/* A small chunk is copied, so that it does not hold a large block. */
static void check(struct job *job, struct loan got, uint32_t from)
{
	size_t capacity;

	block_give(job->block);
	if (got.block && job->bytes >= ARENA_IN_PLACE_BYTES) {
		block_hold(got.block);
		job->block = got.block;
		job->data = got.data.data;
	} else {
		job->block = block_take(job->bytes, &capacity);
		CHECK(job->block != NULL);
		job->data = memcpy(job->block, got.data.data, job->bytes);
	}
	job->data_from = from;
	job->work = (struct work){.run = check_run, .done = check_done};
	work_submit(job->fetch->deps.pool, &job->work);
}

static void on_downloaded(struct download *download, enum rfs_err err,
			  struct loan got)
{
	struct job *job = (struct job *)((char *)download -
					 offsetof(struct job, download));

	job->store = STORE_UNASKED;
	if (job->step == JOB_ENDED) {
		free(job);
	} else if (job->data_from != 0) {
		/* Should the other copy be bad, the store is asked again. */
	} else if (err == RFS_ERR_OK) {
		check(job, got, FROM_STORE);
	} else {
		store_failed(job, err);
		ask_on(job);
	}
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
		job->saw_damage |=
			err != RFS_ERR_CLOSED && err != RFS_ERR_NOENT;
		if (!follow_progress(job))
			ask_on(job);
		return;
	}
	check(job, (struct loan){.data = {data, bytes}}, node);
}

/* --- whom to ask --- */

static bool ask(struct job *job, struct holder *holder, bool relayed)
{
	const struct fetch_deps *deps = &job->fetch->deps;
	struct ask *ask = malloc(sizeof(*ask));

	CHECK(ask != NULL);
	*ask = (struct ask){.job = job,
			    .node = holder->node,
			    .is_relayed = relayed,
			    .sent_raw_ns = clock_raw_ns()};
	enum rfs_err err =
		relayed ? relay_get(deps->relay, holder->node, job->chunk,
				    job->bytes, on_answer, ask)
			: cluster_get(deps->cluster, holder->node, job->chunk,
				      job->bytes, on_answer, ask);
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

static bool may_ask_store(const struct job *job)
{
	return job->download.place.object != 0 && job->store == STORE_UNASKED;
}

/* The expected time until that peer has sent the chunk, behind all others.
 * INT64_MAX: it is not connected. */
static int64_t peer_wait_ns(const struct job *job, uint32_t node)
{
	const struct cluster *cluster = job->fetch->deps.cluster;
	const struct flow_window *window = cluster_gets(cluster, node);

	if (!window)
		return INT64_MAX;
	const struct link *link = links_find(cluster_links(cluster), node);

	return flow_window_wait_ns(window, job->bytes, clock_raw_ns()) +
	       (link_is_pushing(link) ? PUSHING_NS : 0) +
	       (members_is_witness(job->fetch->deps.members, node) ? WITNESS_NS
								   : 0);
}

/* The quickest peer that was not asked in this way, and is expected within
 * limit_ns. Among equals the chunk's number picks, to spread the load. */
static struct holder *best_holder(struct job *job, bool relayed,
				  int64_t limit_ns)
{
	const struct fetch_deps *deps = &job->fetch->deps;
	const uint32_t count = deps->members->count;
	struct holder *best = NULL;

	for (uint32_t i = 0; i < count; i++) {
		uint32_t at = (uint32_t)((job->chunk + i) % count);
		uint32_t node = deps->members->list[at].node.id;
		struct holder *holder = node != runtime_self(deps->rt)
						? holder_of(job, node)
						: NULL;
		const int64_t wait_ns = relayed ? 0 : peer_wait_ns(job, node);

		if (!holder || holder->bad || wait_ns > limit_ns ||
		    (relayed ? holder->relayed : holder->asked))
			continue;
		best = holder;
		limit_ns = wait_ns - 1;
	}
	return best;
}

static bool ask_next(struct job *job, bool relayed)
{
	const int64_t limit_ns = may_ask_store(job) ? HASTE_WAIT_NS : INT64_MAX;
	struct holder *holder;

	while ((holder = best_holder(job, relayed, limit_ns))) {
		if (relayed)
			return ask(job, holder, true);
		holder->asked = true;
		if (ask(job, holder, false))
			return true;
	}
	return false;
}

/* The relay sees only whole chunks, so it gets a few times their usual time. A
 * job in a hurry does not wait for a lane that has not moved at all. */
static bool is_moving(const struct ask *ask, const struct flow_window *window,
		      int64_t limit_ns)
{
	const int64_t silent_ns =
		flow_window_silent_ns(window, ask->sent_raw_ns, clock_raw_ns());

	if (ask->is_relayed)
		return silent_ns < 2 * window->pace_ns;
	if (window->moved_ns <= ask->sent_raw_ns &&
	    (ask->job->wanted || may_ask_store(ask->job)))
		return false;
	return silent_ns < PAUSE_TURNS * limit_ns;
}

/* The shortest expected wait among the job's questions that make progress.
 * INT64_MAX: none does. */
static int64_t moving_wait_ns(const struct job *job, double silence_sec)
{
	const struct fetch_deps *deps = &job->fetch->deps;
	const int64_t now_ns = clock_raw_ns();
	int64_t least_ns = INT64_MAX;
	const struct ask *ask;

	DL_FOREACH (job->asks, ask) {
		const struct flow_window *window =
			ask->is_relayed
				? relay_window(deps->relay)
				: cluster_gets(deps->cluster, ask->node);

		if (!window ||
		    !is_moving(ask, window, (int64_t)(silence_sec * 1e9)))
			continue;
		const int64_t wait_ns = flow_window_wait_ns(window, 0, now_ns);

		least_ns = MIN(least_ns, wait_ns);
	}
	return least_ns;
}

/* True: an answer is on its way, and the job has another turn. */
static bool follow_progress(struct job *job)
{
	const double turn_sec = may_ask_store(job) ? HASTE_SEC : SILENCE_SEC;
	const int64_t wait_ns = moving_wait_ns(job, turn_sec);

	if (wait_ns == INT64_MAX ||
	    (may_ask_store(job) && wait_ns > 2 * HASTE_WAIT_NS))
		return false;
	job->silences = 0;
	if ((job->wanted || wait_ns > TEDIOUS_NS) &&
	    best_holder(job, false, wait_ns / FAR_QUICKER))
		ask_next(job, false);
	set_turn(job, turn_sec);
	return true;
}

static bool all_are_bad(const struct job *job)
{
	for (uint32_t i = 0; i < job->holder_count; i++)
		if (!job->holders[i].bad)
			return false;
	return !rawcopy_is_out(job->fetch->deps.chunks, job->chunk);
}

/* True: the chunk has a place in the store that was not tried yet. */
static bool locate(struct job *job)
{
	job->is_located = true;
	if (is_witness(job->fetch))
		set_cold(job, !job->must_keep);
	if (!download_locate(job->fetch->deps.downloads, &job->download))
		return false;
	job->store = job->is_brief && downloads_are_failing(
					      job->fetch->deps.downloads)
			     ? STORE_AWAY
			     : STORE_UNASKED;
	set_cold(job, !job->must_keep);
	return job->store == STORE_UNASKED;
}

static void ask_store(struct job *job)
{
	job->store = STORE_ASKED;
	job->download.has_reader = job->wanted;
	download_start(job->fetch->deps.downloads, &job->download);
	set_turn(job, SILENCE_SEC);
}

static void on_salvaged(void *ctx, enum rfs_err err, const uint8_t *data,
			const uint8_t *sha256)
{
	struct job *job = ctx;

	if (err != RFS_ERR_OK) {
		end_job(job, all_are_bad(job) && job->store != STORE_AWAY
				     ? err
				     : RFS_ERR_CLOSED);
		return;
	}
	memcpy(job->sha256, sha256, HASH_BYTES);
	job->must_keep = true;
	set_cold(job, false);
	check(job, (struct loan){.data = {data, job->bytes}}, FROM_SALVAGE);
}

/* Meanwhile the chunk may have been uploaded, or moved to another object. */
static void give_up(struct job *job)
{
	const struct fetch_deps *deps = &job->fetch->deps;

	if (locate(job)) {
		ask_store(job);
		return;
	}
	const bool all_refuse = all_are_bad(job) && job->store != STORE_AWAY;

	/* A listed copy may be sound, and the only one within reach. */
	if (job->saw_damage ||
	    ((all_refuse || fetch_distrusts(job->fetch, job->chunk)) &&
	     cache_is_here(deps->cache, job->chunk))) {
		job->data_from = FROM_SALVAGE;
		salvage_start(deps->salvage, job->chunk, job->sha256,
			      job->bytes, on_salvaged, job);
	} else {
		end_job(job, all_refuse ? RFS_ERR_NOENT : RFS_ERR_CLOSED);
	}
}

static void ask_on(struct job *job)
{
	if (may_ask_store(job)) {
		if (job->silences == 0 && ask_next(job, false))
			set_turn(job, HASTE_SEC);
		else
			ask_store(job);
		return;
	}
	bool asked = ask_next(job, false);

	if (job->wanted && (!asked || job->silences > 0))
		asked |= ask_next(job, true);
	if (!asked && job->store != STORE_ASKED &&
	    (!job->asks || job->silences >= SILENCES_MAX))
		give_up(job);
	else
		set_turn(job, SILENCE_SEC);
}

static bool serves_before_write(const struct job *job)
{
	return job->is_behind ||
	       (job->step == JOB_WRITING && is_disk_away(job->fetch));
}

static void serve_from_memory(struct job *job)
{
	if (job->step == JOB_WRITING) {
		if (serves_before_write(job))
			tell(job, RFS_ERR_OK);
		else /* the disk may stall */
			set_turn(job, SILENCE_SEC);
	} else if (job->must_keep) {
		leave_step(job);
		job->step = JOB_WRITING;
		job->fetch->active++;
		write_chunk(job);
	} else if (job->waiters && !job->waiters->wants_other) {
		set_turn(job, SPARE_SEC);
		tell(job, RFS_ERR_OK);
	} else {
		end_job(job, RFS_ERR_OK);
	}
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct job *job = timer->data;

	(void)loop;
	(void)events;
	if (job->step != JOB_SEEKING) {
		serve_from_memory(job);
		return;
	}
	if (job->data_from != 0)
		return;
	if (!job->is_located)
		locate(job);
	if (follow_progress(job))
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
	job->download = (struct download){.chunk = chunk,
					  .bytes = bytes,
					  .sha256 = job->sha256,
					  .done = on_downloaded};
	memcpy(job->sha256, sha256, HASH_BYTES);
	CHECK(table_add(&fetch->jobs, job, &job->link, &job->chunk));
	DL_APPEND(fetch->waiting, job);
	ev_timer_init(&job->turn, on_turn, 0., 0.);
	job->turn.data = job;
	start_waiting(fetch);
	return job;
}

static void want(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 enum purpose purpose, fetch_done *done, void *ctx)
{
	struct job *job = table_find(&fetch->jobs, chunk);

	if (!job) {
		job = job_new(fetch, chunk, sha256, bytes);
		job->is_brief = purpose == FOR_BRIEF_READER;
	}
	job->wanted |= purpose == FOR_READER;
	if (job->wanted)
		download_hurry(fetch->deps.downloads, &job->download);
	if (purpose == FOR_KEEPING) {
		job->must_keep = true;
		set_cold(job, false);
	}
	if (purpose == FOR_KEEPING && job->keeping_raw_ns == 0) {
		job->keeping_raw_ns = clock_raw_ns();
		flow_window_begin(&fetch->keeping, job->bytes,
				  job->keeping_raw_ns);
	}
	if (job->step == JOB_SPARE || serves_before_write(job))
		set_turn(job, 0.);
	if (!done)
		return;
	struct waiter *waiter = malloc(sizeof(*waiter));
	CHECK(waiter != NULL);
	*waiter = (struct waiter){.is_after_write = purpose == FOR_KEEPING,
				  .done = done,
				  .ctx = ctx};
	waiter->wants_other = memcmp(job->sha256, sha256, HASH_BYTES) != 0;
	DL_PREPEND(job->waiters, waiter);
}

void fetch_chunk(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 fetch_done *done, void *ctx)
{
	want(fetch, chunk, sha256, bytes, FOR_USE, done, ctx);
}

void fetch_for_reader(struct fetch *fetch, uint64_t chunk,
		      const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		      fetch_done *done, void *ctx)
{
	want(fetch, chunk, sha256, bytes, FOR_READER, done, ctx);
}

void fetch_briefly(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx)
{
	want(fetch, chunk, sha256, bytes, FOR_BRIEF_READER, done, ctx);
}

void fetch_to_keep(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx)
{
	want(fetch, chunk, sha256, bytes, FOR_KEEPING, done, ctx);
}

bool fetch_has_room(const struct fetch *fetch)
{
	return flow_window_has_room(&fetch->keeping) &&
	       fetch_active(fetch) < FETCH_ACTIVE_MAX / 4;
}

bool fetch_ahead(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes)
{
	if (table_find(&fetch->jobs, chunk))
		return true;
	if (fetch->active >= FETCH_ACTIVE_MAX / 2 ||
	    fetch->ahead_bytes + bytes > AHEAD_MAX_BYTES)
		return false;
	job_new(fetch, chunk, sha256, bytes)->is_ahead = true;
	fetch->ahead_bytes += bytes;
	return true;
}

bool fetch_is_moving(const struct fetch *fetch, uint64_t chunk)
{
	const struct job *job = table_find(&fetch->jobs, chunk);

	return job && moving_wait_ns(job, SILENCE_SEC) != INT64_MAX;
}

void *fetch_block_of(const struct fetch *fetch, uint64_t chunk)
{
	const struct job *job = table_find(&fetch->jobs, chunk);

	return job && job->step >= JOB_WRITING ? job->block : NULL;
}

bool fetch_distrusts(const struct fetch *fetch, uint64_t chunk)
{
	return bad_chunks_has(fetch->deps.bad_chunks, chunk);
}

bool fetch_count_damage(struct fetch *fetch, uint64_t chunk)
{
	const bool is_new = !fetch_distrusts(fetch, chunk) &&
			    !table_find(&fetch->jobs, chunk);

	fetch->deps.counters->chunks_bad += is_new;
	return is_new;
}

void fetch_repair(struct fetch *fetch, uint64_t chunk)
{
	struct query_chunk known;
	struct kv kv;

	/* Two nodes with bad copies would keep asking each other. */
	if (fetch_distrusts(fetch, chunk))
		return;
	if (state_begin_read(fetch->deps.state, &kv) != RFS_ERR_OK)
		return;
	enum rfs_err err = query_chunk(&kv, chunk, &known);
	state_end_read(fetch->deps.state, &kv);
	if (err != RFS_ERR_OK || known.state != QUERY_CHUNK_USED)
		return;
	fetch_count_damage(fetch, chunk);
	bad_chunks_note(fetch->deps.bad_chunks, chunk);
	fetch_to_keep(fetch, chunk, known.sha256, known.bytes, NULL, NULL);
}

uint32_t fetch_active(const struct fetch *fetch)
{
	return fetch->active - fetch->cold;
}

struct fetch *fetch_new(const struct fetch_deps *deps)
{
	struct fetch *fetch = calloc(1, sizeof(*fetch));

	if (!fetch)
		return NULL;
	fetch->deps = *deps;
	flow_window_init(&fetch->keeping, &keeping_limits);
	return fetch;
}

/* After the cluster, the bucket and the workers ended: no answer can come. */
void fetch_free(struct fetch *fetch)
{
	struct job *job;

	if (!fetch)
		return;
	fetch->waiting = NULL;
	while ((job = table_first(&fetch->jobs))) {
		job->store = STORE_AWAY;
		end_job(job, RFS_ERR_CLOSED);
	}
	table_fini(&fetch->jobs);
	free(fetch);
}
