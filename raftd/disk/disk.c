/* The log's writer thread: two batches, one filling, one being written. */
#include "raftd/disk/disk.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/latency.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"
#include "raftd/disk/backlog.h"
#include "raftd/disk/synctime.h"
#include "raftd/disk/wal_state.h"

#define IDLE_BEFORE_MARK_NS (50 * NS_PER_MS)
#define IDLE_SYNCS	    4
#define ROOM_RETRY_NS	    (200 * NS_PER_MS)
#define COMPLAIN_AGAIN_NS   (600 * NS_PER_SEC)
#define EXIT_DISK_FAILED    74 /* EX_IOERR */

struct batch {
	uint8_t *data;
	size_t bytes;
	size_t capacity;
	/* The last entry appended since the last truncation; index 0: none. */
	uint64_t last_index;
	uint64_t last_term;
	uint64_t generation;
};

struct disk {
	struct ev_loop *ev;
	struct backlog *backlog;
	char dir[480];
	disk_persisted *persisted;
	void *ctx;

	ev_async progress;
	ev_prepare begin; /* active: something was added in this turn */
	uint64_t refused_bytes; /* disk_has_room() last said no to these,
				 * since the last spare */
	int64_t complained_raw_ns;
	uint64_t generation; /* rises with every truncation */

	struct wal *wal; /* the writer's */
	pthread_t thread;

	pthread_mutex_t mutex; /* guards what follows */
	pthread_cond_t wake;
	struct batch filling;
	size_t writing_bytes;
	int spare_fd; /* on its way to the writer; -1: none */
	bool spare_needed; /* the writer has none */
	bool no_room; /* the writer waits: not even what is preallocated can
		       * be written */
	bool starved; /* no spare can be made; only the loop changes it */
	bool stop;
	uint64_t compact_to;
	bool compact_due;
	bool has_dropped; /* a segment, which may become the spare */
	uint64_t room_bytes; /* behind what is being written */
	uint64_t done_index;
	uint64_t done_term;
	uint64_t done_generation;
	uint64_t sync_count;
	uint64_t wal_total_bytes;
	struct latency latency;
	struct synctime synctime;
	struct wal_extent *left; /* on their way to the backlog */
	size_t left_count;
	struct wal_extent *extents; /* what is durable, by segment */
	size_t extent_count;
	bool remark;
};

/* ---- the writer thread ---- */

void disk_die(void)
{
	log_error("disk: stopping: after a failed write or sync the log must "
		  "be read again");
	_exit(EXIT_DISK_FAILED);
}

/* Give the log the spare that came, and say whether it needs another. */
static void take_spare(struct disk *disk)
{
	if (disk->spare_fd >= 0 && !wal_has_spare(disk->wal)) {
		wal_give_spare(disk->wal, disk->spare_fd);
		disk->spare_fd = -1;
	}
	disk->spare_needed = !wal_has_spare(disk->wal);
}

/* Under the mutex. Segments come and go seldom; the last one grows. */
static void note_extents(struct disk *disk)
{
	const struct wal *wal = disk->wal;
	size_t count = wal_segments(wal);
	struct wal_extent last = wal_extent_of(wal, count - 1);

	if (disk->extent_count != count ||
	    disk->extents[count - 1].seq != last.seq) {
		disk->extents = reallocarray(disk->extents, count,
					     sizeof(*disk->extents));
		CHECK(disk->extents != NULL);
		for (size_t i = 0; i < count; i++)
			disk->extents[i] = wal_extent_of(wal, i);
		disk->extent_count = count;
	}
	disk->extents[count - 1] = last;
}

/* Under the mutex. Drop the segments that are covered, and note what is left. */
static void account_space(struct disk *disk)
{
	uint64_t seq;

	take_spare(disk);
	disk->room_bytes = wal_room_bytes(disk->wal);
	for (;;) {
		const struct wal_extent oldest = wal_extent_of(disk->wal, 0);

		if (disk->compact_to == 0 ||
		    !wal_drop_segment(disk->wal, disk->compact_to, &seq))
			break;
		disk->left = reallocarray(disk->left, disk->left_count + 1,
					  sizeof(oldest));
		CHECK(disk->left != NULL);
		disk->left[disk->left_count++] = oldest;
		disk->has_dropped = true;
	}
	disk->wal_total_bytes = wal_bytes(disk->wal);
	note_extents(disk);
}

/* Under the mutex. Note what the last batch achieved. */
static void account(struct disk *disk, const struct batch *batch)
{
	disk->sync_count = wal_syncs(disk->wal);
	disk->writing_bytes = 0;
	if (batch->last_index > 0) {
		disk->done_index = batch->last_index;
		disk->done_term = batch->last_term;
		disk->done_generation = batch->generation;
	}
	account_space(disk);
}

/* Under the mutex, which it gives up meanwhile. A log without a second file
 * reuses its only one. True: it has. */
static bool wrap_if_starved(struct disk *disk)
{
	const uint64_t compact_to = disk->compact_to;

	disk->compact_due = false;
	if (!disk->starved || disk->has_dropped)
		return false;
	pthread_mutex_unlock(&disk->mutex);
	const enum rfs_err err = wal_wrap(disk->wal, compact_to);

	if (err == RFS_ERR_IO)
		disk_die();
	pthread_mutex_lock(&disk->mutex);
	return err == RFS_ERR_OK;
}

static void wait_at_most(struct disk *disk, int64_t wait_ns)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	wait_ns += until.tv_nsec;
	until.tv_sec += wait_ns / NS_PER_SEC;
	until.tv_nsec = wait_ns % NS_PER_SEC;
	while (!disk->stop && pthread_cond_timedwait(&disk->wake, &disk->mutex,
						     &until) != ETIMEDOUT)
		;
}

/* Blocks are preallocated, but a file system that copies on write, or keeps holes
 * where zeros were written, needs new ones. */
static void wait_for_room(struct disk *disk)
{
	pthread_mutex_lock(&disk->mutex);
	if (!disk->no_room)
		log_error("disk: %s is full: the log cannot be written; "
			  "waiting for free space",
			  disk->dir);
	disk->no_room = true;
	wait_at_most(disk, ROOM_RETRY_NS);
	pthread_mutex_unlock(&disk->mutex);
}

/* Wait for a spare segment, or for a checkpoint that frees one. */
static void wait_for_spare(struct disk *disk)
{
	pthread_mutex_lock(&disk->mutex);
	const bool wrapped = wrap_if_starved(disk);

	account_space(disk);
	if (disk->spare_needed && !wrapped && !disk->compact_due &&
	    !disk->stop) {
		ev_async_send(disk->ev, &disk->progress);
		pthread_cond_wait(&disk->wake, &disk->mutex);
		take_spare(disk);
	}
	pthread_mutex_unlock(&disk->mutex);
}

/* Under the mutex. */
static bool is_hopeless(const struct disk *disk)
{
	return disk->stop && (disk->spare_needed || disk->no_room);
}

/* Write a batch, waiting for space as long as it takes. False: this process stops
 * first. Nobody was told that the rest is durable. */
static bool write_batch(struct disk *disk, struct batch *batch)
{
	int64_t began_ns = clock_raw_ns();
	size_t at = 0;

	while (at < batch->bytes) {
		size_t done;
		enum rfs_err err = wal_write(disk->wal, batch->data + at,
					     batch->bytes - at, &done);

		at += done;
		if (err == RFS_ERR_OK)
			break;
		if (err == RFS_ERR_FULL)
			wait_for_spare(disk);
		else if (err == RFS_ERR_NOSPC)
			wait_for_room(disk);
		else
			disk_die();
		pthread_mutex_lock(&disk->mutex);
		bool hopeless = is_hopeless(disk);
		pthread_mutex_unlock(&disk->mutex);
		if (hopeless)
			return false;
	}
	pthread_mutex_lock(&disk->mutex);
	if (disk->no_room)
		log_notice("disk: there is free space again in %s", disk->dir);
	else if (batch->bytes > 0)
		latency_add(&disk->latency, clock_raw_ns() - began_ns);
	disk->no_room = false;
	wrap_if_starved(disk);
	account(disk, batch);
	pthread_mutex_unlock(&disk->mutex);
	ev_async_send(disk->ev, &disk->progress);
	return true;
}

static bool has_work(const struct disk *disk)
{
	return disk->filling.bytes > 0 || disk->compact_due ||
	       (disk->spare_fd >= 0 && disk->spare_needed) || disk->remark ||
	       disk->stop;
}

/* Under the mutex. False: the log is idle. On a slow disk that takes longer,
 * or each entry whose chunks were synced first would wait behind a mark. */
static bool wait_for_work(struct disk *disk, bool marked)
{
	const int64_t syncs_ns = IDLE_SYNCS * disk->synctime.last_ns;
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_nsec += MIN(MAX(IDLE_BEFORE_MARK_NS, syncs_ns), NS_PER_SEC);
	if (until.tv_nsec >= NS_PER_SEC) {
		until.tv_nsec -= NS_PER_SEC;
		until.tv_sec++;
	}
	while (!has_work(disk)) {
		if (marked)
			pthread_cond_wait(&disk->wake, &disk->mutex);
		else if (pthread_cond_timedwait(&disk->wake, &disk->mutex,
						&until) == ETIMEDOUT)
			return has_work(disk);
	}
	return true;
}

static void *run(void *ctx)
{
	struct disk *disk = ctx;
	struct batch batch = { 0 };
	bool marked = false, stop = false;

	/* A commit wakes this thread three times, for microseconds each. */
	process_wake_soon();
	while (!stop) {
		pthread_mutex_lock(&disk->mutex);
		synctime_end(&disk->synctime, clock_raw_ns());
		bool work = wait_for_work(disk, marked);
		struct batch empty = { .data = batch.data,
				       .capacity = batch.capacity };
		batch = disk->filling;
		disk->filling = empty;
		disk->writing_bytes = batch.bytes;
		stop = disk->stop && batch.bytes == 0;
		bool remark = disk->remark;
		disk->remark = false;
		if (batch.bytes > 0 || !work)
			synctime_begin(&disk->synctime, clock_raw_ns());
		pthread_mutex_unlock(&disk->mutex);

		if (remark && wal_remark(disk->wal) == RFS_ERR_IO)
			disk_die();
		if (work) {
			marked = marked && batch.bytes == 0;
			if (!write_batch(disk, &batch))
				break;
		} else {
			bool synced;

			/* No room: the next batch brings a mark along. */
			if (wal_mark(disk->wal, &synced) == RFS_ERR_IO)
				disk_die();
			marked = true;
			/* A burst may have left a batch of many MiB. */
			free(batch.data);
			batch = (struct batch){ 0 };
		}
	}
	free(batch.data);
	return NULL;
}

/* ---- the loop's side ---- */

static void *reserve(struct batch *batch, size_t bytes)
{
	if (batch->bytes + bytes > batch->capacity) {
		size_t capacity = (batch->bytes + bytes) * 2 + 65536;
		uint8_t *grown = realloc(batch->data, capacity);

		CHECK(grown != NULL);
		batch->data = grown;
		batch->capacity = capacity;
	}
	batch->bytes += bytes;
	return batch->data + batch->bytes - bytes;
}

/* Woken inside, the thread would only run into the mutex. */
static void release(struct disk *disk)
{
	pthread_mutex_unlock(&disk->mutex);
	pthread_cond_signal(&disk->wake);
}

void disk_begin(struct disk *disk)
{
	if (!ev_is_active(&disk->begin))
		return;
	ev_prepare_stop(disk->ev, &disk->begin);
	pthread_cond_signal(&disk->wake);
}

/* After the connections that go first. */
static void on_begin(struct ev_loop *ev, ev_prepare *watcher, int revents)
{
	(void)ev;
	(void)revents;
	disk_begin(watcher->data);
}

/* Fed, for one that is started by another of its kind would be late. */
static void begin_soon(struct disk *disk)
{
	pthread_mutex_unlock(&disk->mutex);
	ev_prepare_start(disk->ev, &disk->begin);
	ev_feed_event(disk->ev, &disk->begin, EV_PREPARE);
}

void disk_truncate(struct disk *disk, uint64_t from_index)
{
	disk->generation++;
	pthread_mutex_lock(&disk->mutex);
	wal_encode_truncate(from_index,
			    reserve(&disk->filling, WAL_RECORD_HEAD_BYTES));
	disk->filling.last_index = 0;
	begin_soon(disk);
}

void disk_reset(struct disk *disk, const struct raft_snapshot_meta *meta)
{
	disk->generation++;
	pthread_mutex_lock(&disk->mutex);
	wal_encode_reset(meta, reserve(&disk->filling, WAL_RECORD_HEAD_BYTES));
	disk->filling.last_index = 0;
	begin_soon(disk);
}

void disk_append(struct disk *disk, const struct raft_entry *entries,
		 uint32_t count)
{
	if (count == 0)
		return;
	pthread_mutex_lock(&disk->mutex);
	for (uint32_t i = 0; i < count; i++)
		wal_encode_entry(&entries[i],
				 reserve(&disk->filling,
					 wal_record_bytes(entries[i].bytes)));
	disk->filling.last_index = entries[count - 1].index;
	disk->filling.last_term = entries[count - 1].term;
	disk->filling.generation = disk->generation;
	begin_soon(disk);
}

void disk_compact(struct disk *disk, uint64_t index)
{
	pthread_mutex_lock(&disk->mutex);
	if (index > disk->compact_to)
		disk->compact_to = index;
	disk->compact_due = true;
	release(disk);
}

static void complain(struct disk *disk, enum rfs_err err)
{
	const int64_t now_ns = clock_raw_ns();

	if (disk->complained_raw_ns != 0 &&
	    now_ns - disk->complained_raw_ns < COMPLAIN_AGAIN_NS)
		return;
	disk->complained_raw_ns = now_ns;
	log_warn("disk: no new log segment in %s: %s; the log reuses its space "
		 "after each checkpoint",
		 disk->dir,
		 err == RFS_ERR_NOSPC ? "the disk is full" : rfs_err_text(err));
}

static void on_spare_made(void *ctx, int fd, enum rfs_err err)
{
	struct disk *disk = ctx;

	if (fd < 0)
		complain(disk, err);
	else
		disk->refused_bytes = 0;
	pthread_mutex_lock(&disk->mutex);
	CHECK(disk->spare_fd < 0);
	disk->spare_fd = fd;
	disk->starved = disk->compact_due = fd < 0;
	disk->has_dropped = disk->left_count > 0;
	release(disk);
}

static void on_progress(struct ev_loop *ev, ev_async *watcher, int revents)
{
	struct disk *disk = watcher->data;

	(void)ev;
	(void)revents;
	pthread_mutex_lock(&disk->mutex);
	uint64_t index = disk->done_index;
	uint64_t term = disk->done_term;
	bool current = disk->done_generation == disk->generation;
	bool spare_needed = disk->spare_needed && disk->spare_fd < 0;
	disk->done_index = 0;
	backlog_follow(disk->backlog, disk->left, disk->left_count,
		       disk->extents, disk->extent_count);
	disk->left_count = 0;
	pthread_mutex_unlock(&disk->mutex);

	if (spare_needed)
		backlog_want_spare(disk->backlog);
	if (index > 0 && current)
		disk->persisted(disk->ctx, index, term);
}

struct backlog *disk_backlog(struct disk *disk)
{
	return disk->backlog;
}

bool disk_needs_checkpoint(struct disk *disk)
{
	if (!disk->starved)
		return false;
	pthread_mutex_lock(&disk->mutex);
	const bool has_older = disk->extent_count > 1;
	pthread_mutex_unlock(&disk->mutex);
	/* The only segment is free once appends have stopped. */
	return has_older || disk_is_full(disk);
}

bool disk_has_room(struct disk *disk, uint64_t bytes)
{
	pthread_mutex_lock(&disk->mutex);
	bool limited = disk->starved || disk->no_room;
	pthread_mutex_unlock(&disk->mutex);
	if (!limited || bytes <= disk_room_bytes(disk))
		return true;
	disk->refused_bytes = bytes;
	return false;
}

bool disk_is_full(struct disk *disk)
{
	return !disk_has_room(disk, MAX(disk->refused_bytes, DISK_RESERVE_BYTES));
}

uint64_t disk_room_bytes(struct disk *disk)
{
	pthread_mutex_lock(&disk->mutex);
	uint64_t used = disk->writing_bytes + disk->filling.bytes;
	uint64_t room = disk->room_bytes > used && !disk->no_room ?
				disk->room_bytes - used :
				0;
	pthread_mutex_unlock(&disk->mutex);
	return room;
}

bool disk_extent_after(struct disk *disk, uint64_t seq,
		       struct wal_extent *extent)
{
	bool found = false;

	pthread_mutex_lock(&disk->mutex);
	for (size_t i = 0; i < disk->extent_count && !found; i++) {
		found = disk->extents[i].seq > seq;
		if (found)
			*extent = disk->extents[i];
	}
	pthread_mutex_unlock(&disk->mutex);
	return found;
}

void disk_remark(struct disk *disk)
{
	pthread_mutex_lock(&disk->mutex);
	disk->remark = true;
	release(disk);
}

void disk_get_status(struct disk *disk, struct disk_status *status)
{
	const bool full = disk_is_full(disk);

	pthread_mutex_lock(&disk->mutex);
	*status = (struct disk_status){
		.sync_count = disk->sync_count,
		.sync_now_ns = synctime_now_ns(&disk->synctime, clock_raw_ns()),
		.wal_bytes = disk->wal_total_bytes,
		.queued_bytes = disk->writing_bytes + disk->filling.bytes,
		.full = full,
		.sync_p50_ns = latency_percentile_ns(&disk->latency, 500),
		.sync_p99_ns = latency_percentile_ns(&disk->latency, 990),
		.syncs = disk->latency,
	};
	pthread_mutex_unlock(&disk->mutex);
}

/* The loop never waits for a writer that waits for its turn on a busy host. */
static void init_mutex(pthread_mutex_t *mutex)
{
	pthread_mutexattr_t attr;

	pthread_mutexattr_init(&attr);
	pthread_mutexattr_setprotocol(&attr, PTHREAD_PRIO_INHERIT);
	pthread_mutex_init(mutex, &attr);
	pthread_mutexattr_destroy(&attr);
}

struct disk *disk_new(struct ev_loop *ev, struct work_pool *worker,
		      struct wal *wal, disk_persisted *persisted, void *ctx)
{
	struct disk *disk = calloc(1, sizeof(*disk));
	pthread_condattr_t attr;

	CHECK(disk != NULL);
	disk->ev = ev;
	disk->backlog = backlog_new(ev, worker, wal, on_spare_made, disk);
	disk->wal = wal;
	snprintf(disk->dir, sizeof(disk->dir), "%s", wal->dir);
	disk->persisted = persisted;
	disk->ctx = ctx;
	disk->spare_fd = -1;
	account(disk, &(struct batch){ 0 });

	init_mutex(&disk->mutex);
	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(&disk->wake, &attr);
	pthread_condattr_destroy(&attr);
	ev_async_init(&disk->progress, on_progress);
	disk->progress.data = disk;
	ev_async_start(ev, &disk->progress);
	ev_prepare_init(&disk->begin, on_begin);
	ev_set_priority(&disk->begin, EV_MINPRI + 1);
	disk->begin.data = disk;
	if (pthread_create(&disk->thread, NULL, run, disk) != 0) {
		log_error("disk: no writer thread");
		ev_async_stop(ev, &disk->progress);
		wal_close(wal);
		backlog_free(disk->backlog);
		free(disk->extents);
		free(disk);
		return NULL;
	}
	if (disk->spare_needed)
		backlog_want_spare(disk->backlog);
	return disk;
}

void disk_free(struct disk *disk)
{
	if (disk == NULL)
		return;
	pthread_mutex_lock(&disk->mutex);
	disk->stop = true;
	release(disk);
	pthread_join(disk->thread, NULL);
	ev_async_stop(disk->ev, &disk->progress);
	ev_prepare_stop(disk->ev, &disk->begin);
	backlog_free(disk->backlog);
	if (disk->spare_fd >= 0)
		close(disk->spare_fd);
	wal_close(disk->wal);
	free(disk->left);
	free(disk->extents);
	free(disk->filling.data);
	pthread_cond_destroy(&disk->wake);
	pthread_mutex_destroy(&disk->mutex);
	free(disk);
}
