/* One list of all segments, and one job at a time on its oldest files. */
#include "raftd/disk/backlog.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/cow.h"
#include "common/os/directory.h"
#include "common/os/log.h"
#include "raftd/disk/wal.h"

#define NAME_BYTES 64
#define PATH_BYTES (WAL_PATH_BYTES + NAME_BYTES)
#define AGAIN_SEC  1.0
#define FILES_MIN  3u /* the active segment, the one before, and the spare */

enum job {
	JOB_NONE,
	JOB_MEASURE,
	JOB_RENAME,
	JOB_REMOVE,
	JOB_REUSE,
	JOB_CREATE
};

struct backlog {
	struct work work; /* first: a struct work is cast to its backlog */
	struct ev_loop *ev;
	struct work_pool *worker;
	char dir[WAL_PATH_BYTES];
	uint64_t segment_bytes;
	backlog_spare_made *made;
	void *ctx;
	struct backlog_policy policy;
	ev_timer again;

	/* Oldest first: renamed_count <= left_count <= count. */
	struct wal_extent *segments;
	size_t renamed_count; /* these have their names of the backlog */
	size_t left_count;    /* these have left the log */
	size_t count, capacity;

	bool spare_wanted;
	bool cannot_create; /* until the timer */
	uint64_t free_bytes;
	uint64_t cow_reserve_bytes;

	/* The job under way; the worker's until it is done. */
	enum job job;
	struct wal_extent subject;
	int spare_fd;
	enum rfs_err err;
	uint64_t measured_bytes;
	struct cow_disk cow;
};

/* ---- names ---- */

static void backlog_name(const struct wal_extent *extent, char name[NAME_BYTES])
{
	snprintf(name, NAME_BYTES,
		 "%016" PRIx64 "-%" PRIx64 "-%" PRIx64 "-%d.old", extent->seq,
		 extent->span.first_index, extent->end, extent->span.restarts);
}

static bool parse_name(const char *name, struct wal_extent *extent)
{
	char again[NAME_BYTES];
	uint64_t numbers[4];
	const char *at = name;

	for (size_t i = 0; i < 4; i++) {
		char *end;

		numbers[i] = strtoull(at, &end, 16);
		if (*end == '\0')
			return false;
		at = end + 1;
	}
	extent->seq = numbers[0];
	extent->span = (struct wal_span){numbers[1], numbers[3] != 0};
	extent->end = numbers[2];
	backlog_name(extent, again);
	return strcmp(name, again) == 0;
}

struct paths {
	char in_log[PATH_BYTES];
	char in_backlog[PATH_BYTES];
};

static void find_paths(const char *dir, const struct wal_extent *extent,
		       struct paths *paths)
{
	char name[NAME_BYTES];

	wal_segment_name(extent->seq, name);
	snprintf(paths->in_log, PATH_BYTES, "%s/%s", dir, name);
	backlog_name(extent, name);
	snprintf(paths->in_backlog, PATH_BYTES, "%s/%s", dir, name);
}

int backlog_open_segment(const char *dir, const struct wal_extent *extent)
{
	struct paths paths;

	find_paths(dir, extent, &paths);
	const int fd = open(paths.in_log, O_RDONLY | O_CLOEXEC);

	return fd >= 0 ? fd : open(paths.in_backlog, O_RDONLY | O_CLOEXEC);
}

/* ---- on the worker ---- */

static uint64_t measure_free_bytes(struct backlog *backlog)
{
	struct statfs fs;

	if (statfs(backlog->dir, &fs) != 0 || fs.f_blocks == 0)
		return UINT64_MAX;
	cow_measure(&backlog->cow, &fs);
	return (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize;
}

/* A file that stays is taken up at the next start. */
static void remove_file(const char *path)
{
	if (unlink(path) != 0 && errno != ENOENT)
		log_errno("wal: removing %s", path);
}

static void rename_segment(const struct paths *paths)
{
	if (rename(paths->in_log, paths->in_backlog) == 0)
		return;
	log_errno("wal: renaming %s", paths->in_log);
	remove_file(paths->in_log);
}

/* The file has durably left the log before it is erased, and is durably erased
 * before it is called the spare. -1: it is of no use, and was removed. */
static int reuse_segment(const struct backlog *backlog, const char *path)
{
	const int fd = open(path, O_RDWR | O_CLOEXEC);
	char spare[PATH_BYTES];
	struct stat st;

	snprintf(spare, sizeof(spare), "%s/spare", backlog->dir);
	if (fd >= 0 && fstat(fd, &st) == 0 &&
	    (uint64_t)st.st_size == backlog->segment_bytes) {
		/* Reads leave large folios, which make small writes slow. */
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
		if (directory_sync_of(path) == 0 &&
		    wal_erase(fd, true) == RFS_ERR_OK &&
		    rename(path, spare) == 0)
			return fd;
		log_errno("wal: reusing %s", path);
	}
	if (fd >= 0)
		close(fd);
	remove_file(path);
	return -1;
}

/* An attempt that must fail would take the last bytes from storaged. */
static enum rfs_err create_segment(struct backlog *backlog)
{
	if (measure_free_bytes(backlog) < backlog->segment_bytes)
		return RFS_ERR_NOSPC;
	return wal_create_spare(backlog->dir, backlog->segment_bytes,
				&backlog->spare_fd);
}

static void run_job(struct work *work)
{
	struct backlog *backlog = (struct backlog *)work;
	struct paths paths;

	find_paths(backlog->dir, &backlog->subject, &paths);
	if (backlog->job == JOB_RENAME)
		rename_segment(&paths);
	else if (backlog->job == JOB_REMOVE)
		remove_file(paths.in_backlog);
	else if (backlog->job == JOB_REUSE)
		backlog->spare_fd = reuse_segment(backlog, paths.in_backlog);
	else if (backlog->job == JOB_CREATE)
		backlog->err = create_segment(backlog);
	backlog->measured_bytes = measure_free_bytes(backlog);
}

static bool has_free(const struct backlog *backlog, uint64_t bytes)
{
	const uint64_t extra_bytes = backlog->cow_reserve_bytes -
				     MIN(backlog->cow_reserve_bytes,
					 backlog->policy.default_reserve_bytes);

	return backlog->free_bytes - MIN(backlog->free_bytes, extra_bytes) >=
	       bytes;
}

/* ---- which entry is where ---- */

/* The entries of the segment before this one may still count. */
static bool continues(const struct backlog *backlog, size_t i)
{
	return i > 0 && !backlog->segments[i].span.restarts &&
	       backlog->segments[i - 1].seq + 1 == backlog->segments[i].seq;
}

uint64_t backlog_first_index(const struct backlog *backlog)
{
	uint64_t first = UINT64_MAX;
	size_t i = backlog->count;

	do {
		i--;
		first = MIN(first, backlog->segments[i].span.first_index);
	} while (continues(backlog, i));
	return first;
}

bool backlog_find(const struct backlog *backlog, uint64_t index,
		  uint64_t last_index, struct backlog_place *place)
{
	size_t i = backlog->count;

	do {
		const struct wal_extent *extent = &backlog->segments[--i];

		if (extent->span.first_index <= index) {
			*place = (struct backlog_place){*extent, index,
							last_index};
			return true;
		}
		last_index = MIN(last_index, extent->span.first_index - 1);
	} while (continues(backlog, i));
	return false;
}

uint64_t backlog_bytes(const struct backlog *backlog)
{
	return backlog->left_count * backlog->segment_bytes;
}

/* ---- what to do next ---- */

static bool claims_oldest(const struct backlog *backlog,
			  const struct backlog_claim *claim)
{
	struct backlog_place place;

	return backlog_bytes(backlog) <= claim->bytes_max &&
	       has_free(backlog, claim->free_bytes) &&
	       backlog_find(backlog,
			    MAX(claim->index, backlog_first_index(backlog)),
			    UINT64_MAX, &place) &&
	       place.extent.seq == backlog->segments[0].seq;
}

static bool is_oldest_needed(const struct backlog *backlog)
{
	return claims_oldest(backlog, &backlog->policy.absent) ||
	       claims_oldest(backlog, &backlog->policy.catching_up);
}

static bool has_files_to_give(const struct backlog *backlog)
{
	return backlog->left_count > 0 && backlog->count + 1 > FILES_MIN;
}

/* A backlog at its limit keeps one more segment, which is the next spare. */
static bool is_oldest_surplus(const struct backlog *backlog)
{
	struct backlog_claim absent = backlog->policy.absent;

	if (!has_files_to_give(backlog) || is_oldest_needed(backlog))
		return false;
	absent.bytes_max += backlog->segment_bytes;
	return !has_free(backlog, absent.free_bytes) ||
	       ((backlog->count + 1) * backlog->segment_bytes >
			backlog->policy.pool_bytes &&
		!claims_oldest(backlog, &absent));
}

static enum job choose_job(const struct backlog *backlog)
{
	if (backlog->renamed_count < backlog->left_count)
		return JOB_RENAME;
	if (!backlog->spare_wanted)
		return is_oldest_surplus(backlog) ? JOB_REMOVE : JOB_NONE;
	if (backlog->left_count > 0 &&
	    (backlog->cannot_create || !is_oldest_needed(backlog)))
		return JOB_REUSE;
	return backlog->cannot_create ? JOB_NONE : JOB_CREATE;
}

static void begin_job(struct backlog *backlog, enum job job)
{
	if (job == JOB_RENAME)
		backlog->subject = backlog->segments[backlog->renamed_count++];
	if (job == JOB_REMOVE || job == JOB_REUSE) {
		backlog->subject = backlog->segments[0];
		backlog->renamed_count--;
		backlog->left_count--;
		memmove(backlog->segments, backlog->segments + 1,
			--backlog->count * sizeof(*backlog->segments));
	}
	backlog->job = job;
	work_submit(backlog->worker, &backlog->work);
}

static void advance(struct backlog *backlog)
{
	if (backlog->job != JOB_NONE)
		return;
	const enum job job = choose_job(backlog);

	if (job != JOB_NONE) {
		begin_job(backlog, job);
	} else if ((backlog->spare_wanted || has_files_to_give(backlog)) &&
		   !ev_is_active(&backlog->again)) {
		ev_timer_set(&backlog->again, AGAIN_SEC, 0.);
		ev_timer_start(backlog->ev, &backlog->again);
	}
}

static void on_job_done(struct work *work)
{
	struct backlog *backlog = (struct backlog *)work;
	const bool created = backlog->job == JOB_CREATE;
	const int fd = backlog->spare_fd;

	backlog->job = JOB_NONE;
	backlog->spare_fd = -1;
	backlog->free_bytes = backlog->measured_bytes;
	backlog->cow_reserve_bytes = backlog->cow.reserve_bytes;
	if (fd >= 0) {
		backlog->spare_wanted = backlog->cannot_create = false;
		backlog->made(backlog->ctx, fd, RFS_ERR_OK);
	} else if (created) {
		backlog->cannot_create = true;
		if (backlog->left_count == 0)
			backlog->made(backlog->ctx, -1, backlog->err);
	}
	advance(backlog);
}

static void on_again(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct backlog *backlog = timer->data;

	(void)ev;
	(void)revents;
	backlog->cannot_create = false;
	if (backlog->job == JOB_NONE)
		begin_job(backlog, JOB_MEASURE);
}

void backlog_want_spare(struct backlog *backlog)
{
	backlog->spare_wanted = true;
	advance(backlog);
}

void backlog_set_policy(struct backlog *backlog,
			const struct backlog_policy *policy)
{
	backlog->policy = *policy;
	advance(backlog);
}

/* ---- the list ---- */

static void add_segments(struct backlog *backlog,
			 const struct wal_extent *extents, size_t count)
{
	if (backlog->count + count > backlog->capacity) {
		backlog->capacity = 2 * (backlog->count + count);
		backlog->segments = reallocarray(
			backlog->segments, backlog->capacity, sizeof(*extents));
		CHECK(backlog->segments != NULL);
	}
	for (size_t i = 0; i < count; i++)
		backlog->segments[backlog->count++] = extents[i];
}

void backlog_follow(struct backlog *backlog, const struct wal_extent *left,
		    size_t left_count, const struct wal_extent *live,
		    size_t live_count)
{
	CHECK(live_count > 0);
	backlog->count = backlog->left_count;
	add_segments(backlog, left, left_count);
	backlog->left_count = backlog->count;
	add_segments(backlog, live, live_count);
	if (left_count > 0)
		advance(backlog);
}

static int by_seq(const void *a, const void *b)
{
	const struct wal_extent *x = a, *y = b;

	return x->seq < y->seq ? -1 : x->seq > y->seq;
}

static void list_files(struct backlog *backlog, uint64_t log_id)
{
	DIR *dir = opendir(backlog->dir);
	const struct dirent *found;

	if (dir == NULL) {
		log_errno("wal: reading directory %s", backlog->dir);
		return;
	}
	while ((found = readdir(dir)) != NULL) {
		struct wal_extent extent = {.log_id = log_id};

		if (parse_name(found->d_name, &extent))
			add_segments(backlog, &extent, 1);
	}
	closedir(dir);
	if (backlog->count > 0)
		qsort(backlog->segments, backlog->count,
		      sizeof(*backlog->segments), by_seq);
	backlog->renamed_count = backlog->left_count = backlog->count;
}

struct backlog *backlog_new(struct ev_loop *ev, struct work_pool *worker,
			    const struct wal *wal, backlog_spare_made *made,
			    void *ctx)
{
	struct backlog *backlog = malloc(sizeof(*backlog));

	CHECK(backlog != NULL);
	*backlog = (struct backlog){
		.work = {.run = run_job, .done = on_job_done},
		.ev = ev,
		.worker = worker,
		.segment_bytes = wal->segment_bytes,
		.made = made,
		.ctx = ctx,
		.policy.catching_up.bytes_max = UINT64_MAX,
		.spare_fd = -1,
	};
	snprintf(backlog->dir, sizeof(backlog->dir), "%s", wal->dir);
	backlog->free_bytes = measure_free_bytes(backlog);
	backlog->cow_reserve_bytes = backlog->cow.reserve_bytes;
	ev_timer_init(&backlog->again, on_again, AGAIN_SEC, 0.);
	backlog->again.data = backlog;
	list_files(backlog, wal->log_id);
	for (size_t i = 0; i < wal_segments(wal); i++) {
		const struct wal_extent extent = wal_extent_of(wal, i);

		add_segments(backlog, &extent, 1);
	}
	return backlog;
}

void backlog_free(struct backlog *backlog)
{
	ev_timer_stop(backlog->ev, &backlog->again);
	if (backlog->spare_fd >= 0)
		close(backlog->spare_fd);
	free(backlog->segments);
	free(backlog);
}
