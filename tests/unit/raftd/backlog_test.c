/* Segments behind a checkpoint: what is read back from them, how long they
 * stay, and their reuse on a full disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/prng.h"
#include "common/units.h"
#include "raftd/disk/disk.h"
#include "raftd/disk/wal_recall.h"

#define SEGMENT	    WAL_SEGMENT_BYTES_MIN
#define BODY_BYTES  (100 * KIB)
#define PER_SEGMENT 81 /* entries */
#define ENTRIES_MAX 2000

struct fixture {
	char dir[64];
	struct ev_loop *ev;
	struct work_pool *worker;
	struct disk *disk;
	struct wal_known known;
	uint64_t term, last_index, durable_index;
	uint64_t terms[ENTRIES_MAX];
	uint8_t body[BODY_BYTES];
};

#define TURN_UNTIL(f, condition)                                               \
	for (int turns = 0; !(condition); turns++) {                           \
		assert_true(turns < 30000);                                    \
		ev_run((f)->ev, EVRUN_NOWAIT);                                 \
		usleep(1000);                                                  \
	}

static void on_persisted(void *ctx, uint64_t index, uint64_t term)
{
	(void)term;
	((struct fixture *)ctx)->durable_index = index;
}

/* Returns how many segments were read. */
static size_t open_disk(struct fixture *f)
{
	struct wal_log log;
	struct wal *wal;

	assert_int_equal(wal_open(f->dir, SEGMENT, &f->known, &wal, &log),
			 RFS_ERR_OK);
	const size_t count = log.buffer_count;

	assert_false(log.damaged);
	assert_int_equal(log.cut_bytes, 0);
	assert_int_equal(log.first_index + log.entry_count - 1, f->last_index);
	f->known.log_id = log.log_id;
	wal_log_free(&log);
	f->ev = ev_loop_new(EVFLAG_AUTO);
	f->worker = work_pool_new(f->ev, 1);
	f->disk = disk_new(f->ev, f->worker, wal, on_persisted, f);
	return count;
}

static void close_disk(struct fixture *f)
{
	work_pool_abandon(f->worker);
	disk_free(f->disk);
	ev_loop_destroy(f->ev);
	f->disk = NULL;
}

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	strcpy(f->dir, "/tmp/raftfs-backlog-XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	f->term = 1;
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;
	char command[96];

	if (f->disk != NULL)
		close_disk(f);
	umount2(f->dir, MNT_DETACH);
	snprintf(command, sizeof(command), "rm -rf %s", f->dir);
	assert_int_equal(system(command), 0);
	free(f);
	return 0;
}

static void queue(struct fixture *f, uint64_t count)
{
	while (count-- > 0) {
		const uint64_t index = ++f->last_index;

		f->terms[index] = f->term;
		memset(f->body, (uint8_t)(index + f->term), BODY_BYTES);
		disk_append(f->disk,
			    &(struct raft_entry){index,
						 f->term,
						 {f->term, (int64_t)index},
						 RAFT_ENTRY_COMMAND,
						 f->body,
						 BODY_BYTES},
			    1);
	}
}

static void append(struct fixture *f, uint64_t count)
{
	f->durable_index = 0;
	queue(f, count);
	TURN_UNTIL(f, f->durable_index == f->last_index);
}

static void take_back(struct fixture *f, uint64_t count)
{
	f->last_index -= count;
	f->term++;
	disk_truncate(f->disk, f->last_index + 1);
}

static void cover(struct fixture *f, uint64_t index)
{
	f->known.covered = (struct raft_snapshot_meta){.index = index,
						       .term = f->terms[index]};
	disk_compact(f->disk, index);
}

/* How many files match; the first one's path goes to `first`, unless NULL. */
static size_t find(const struct fixture *f, const char *pattern, char *first)
{
	char path[PATH_MAX];
	glob_t found;

	snprintf(path, sizeof(path), "%s/%s", f->dir, pattern);
	if (glob(path, 0, NULL, &found) != 0)
		return 0;
	const size_t count = found.gl_pathc;

	if (first != NULL)
		snprintf(first, PATH_MAX, "%s", found.gl_pathv[0]);
	globfree(&found);
	return count;
}

static void cover_all(struct fixture *f)
{
	cover(f, f->last_index);
	TURN_UNTIL(f, find(f, "*.wal", NULL) == 1);
}

/* Read from every seventh entry on. Nothing wrong may come back. Returns the
 * last of them that could not be read; 0: none. */
static uint64_t last_unreadable(struct fixture *f)
{
	struct wal_recall *reader = wal_recall_new(f->dir);
	uint64_t unreadable = 0;

	for (uint64_t index = 1; index <= f->last_index; index += 7) {
		const struct raft_entry *entries = NULL;
		struct backlog_place place;
		uint32_t count = 0;

		if (backlog_find(disk_backlog(f->disk), index, f->last_index,
				 &place))
			count = wal_recall_entries(reader, &place, &entries);
		if (count == 0)
			unreadable = index;
		for (uint32_t i = 0; i < count; i++) {
			const uint8_t *body = entries[i].data;

			assert_int_equal(entries[i].index, index + i);
			assert_int_equal(entries[i].term, f->terms[index + i]);
			assert_int_equal(
				body[BODY_BYTES - 1],
				(uint8_t)(index + i + entries[i].term));
		}
	}
	wal_recall_free(reader);
	return unreadable;
}

static void truncated_entries_never_come_back(void **state)
{
	struct fixture *f = *state;
	struct prng prng;

	prng_seed(&prng, 1);
	open_disk(f);
	append(f, PER_SEGMENT + 2);
	take_back(f, 20); /* into the segment before */
	for (int i = 0; i < 8; i++) {
		append(f, 1 + prng_below(&prng, 40));
		take_back(f, 1 + prng_below(&prng, 20));
	}
	append(f, 60);
	assert_int_equal(last_unreadable(f), 0);
	close_disk(f);
	open_disk(f);
	cover_all(f);
	close_disk(f);
	assert_int_equal(open_disk(f), 1);
	assert_int_equal(last_unreadable(f), 0);
}

static void nothing_before_a_reset_comes_back(void **state)
{
	struct fixture *f = *state;
	const struct raft_snapshot_meta at = {88, 2, {2, 88}};
	struct wal_recall *reader = wal_recall_new(f->dir);
	struct raft_snapshot_meta meta;
	struct backlog_place place;

	open_disk(f);
	append(f, 100);
	disk_reset(f->disk, &at);
	memset(f->terms, 0, sizeof(f->terms));
	f->last_index = at.index;
	f->term = at.term;
	append(f, 20);
	assert_int_equal(last_unreadable(f), 85);
	assert_int_equal(backlog_first_index(disk_backlog(f->disk)), at.index);
	assert_true(backlog_find(disk_backlog(f->disk), at.index, 99, &place));
	assert_int_equal(wal_recall_meta(reader, &place, &meta), RFS_ERR_OK);
	assert_memory_equal(&meta, &at, sizeof(at));
	wal_recall_free(reader);
}

static void damage_costs_only_the_entries_up_to_it(void **state)
{
	struct fixture *f = *state;
	char path[PATH_MAX];

	open_disk(f);
	append(f, 30);
	take_back(f, 1);
	append(f, 70);
	cover_all(f);
	close_disk(f);
	assert_int_equal(find(f, "*.old", path), 1);
	const int fd = open(path, O_WRONLY);

	/* It hits the record of the truncation. */
	assert_int_equal(pwrite(fd, "damage", 6,
				(off_t)(WAL_DATA_OFFSET +
					30 * wal_record_bytes(BODY_BYTES))),
			 6);
	close(fd);
	open_disk(f);
	assert_int_equal(last_unreadable(f), 29);
}

static void do_nothing(struct work *work)
{
	(void)work;
}

static void note_done(struct work *work)
{
	work->done = NULL;
}

/* The worker keeps the order, and each job of the backlog begins the next. */
static void finish_jobs(struct fixture *f)
{
	struct work work = {.run = do_nothing, .done = note_done};

	work_submit(f->worker, &work);
	TURN_UNTIL(f, work.done == NULL);
}

static void segments_stay_while_a_claim_holds(void **state)
{
	struct fixture *f = *state;
	struct backlog_policy policy = {
		.absent = {1, 2 * SEGMENT, 0},
		.catching_up = {PER_SEGMENT + 1, UINT64_MAX, 0}};

	open_disk(f);
	struct backlog *backlog = disk_backlog(f->disk);

	append(f, 5 * PER_SEGMENT + 1);
	TURN_UNTIL(f, find(f, "spare", NULL) == 1);
	cover_all(f);
	backlog_set_policy(backlog, &policy);
	TURN_UNTIL(f, find(f, "*.old", NULL) <= 4);
	finish_jobs(f);
	assert_int_equal(backlog_first_index(backlog), PER_SEGMENT + 1);
	policy.catching_up.index = UINT64_MAX;
	backlog_set_policy(backlog, &policy);
	TURN_UNTIL(f, find(f, "*.old", NULL) <= 3);
	finish_jobs(f);
	assert_int_equal(backlog_first_index(backlog), 2 * PER_SEGMENT + 1);
	policy.absent.free_bytes = UINT64_MAX; /* the disk is short */
	backlog_set_policy(backlog, &policy);
	TURN_UNTIL(f, find(f, "*", NULL) == 3);
}

/* Each round queues more than there is room for, as a log that is full has. */
static void go_round(struct fixture *f, const char *options, uint64_t files)
{
	if (mount("none", f->dir, "tmpfs", 0, options) != 0)
		skip();
	open_disk(f);
	append(f, files * PER_SEGMENT);
	for (int round = 0; round < 3; round++) {
		TURN_UNTIL(f, disk_needs_checkpoint(f->disk));
		assert_true(disk_is_full(f->disk));
		queue(f, 5);
		cover(f, f->last_index - 5 - (files - 1));
		TURN_UNTIL(f, f->durable_index == f->last_index);
		close_disk(f);
		open_disk(f);
		append(f, PER_SEGMENT - 5);
	}
}

static void two_segments_take_turns_without_free_bytes(void **state)
{
	go_round(*state, "size=16m", 2);
}

static void two_segments_take_turns_without_free_inodes(void **state)
{
	go_round(*state, "size=64m,nr_inodes=3", 2);
}

static void an_only_segment_is_reused(void **state)
{
	go_round(*state, "size=8m", 1);
}

static void an_only_segment_keeps_what_is_not_covered(void **state)
{
	struct fixture *f = *state;
	char from[PATH_MAX], to[PATH_MAX];
	struct wal_log log;
	struct wal *wal;

	open_disk(f);
	append(f, 60);
	cover_all(f);
	close_disk(f);
	if (find(f, "spare", from) == 1)
		assert_int_equal(unlink(from), 0);
	assert_int_equal(wal_open(f->dir, SEGMENT, &f->known, &wal, &log),
			 RFS_ERR_OK);
	assert_int_equal(wal_wrap(wal, 59), RFS_ERR_NOENT);
	wal_close(wal);
	wal_log_free(&log);

	/* The power fails after the first step of wal_wrap(wal, 60). */
	assert_int_equal(find(f, "*.wal", from), 1);
	snprintf(to, sizeof(to), "%s/%016x.wal", f->dir, 2);
	assert_int_equal(rename(from, to), 0);
	open_disk(f);
	append(f, 3);
	close_disk(f);
	open_disk(f);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(truncated_entries_never_come_back),
		TEST(nothing_before_a_reset_comes_back),
		TEST(damage_costs_only_the_entries_up_to_it),
		TEST(segments_stay_while_a_claim_holds),
		TEST(two_segments_take_turns_without_free_bytes),
		TEST(two_segments_take_turns_without_free_inodes),
		TEST(an_only_segment_is_reused),
		TEST(an_only_segment_keeps_what_is_not_covered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
