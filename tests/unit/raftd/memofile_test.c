/* The file that keeps cluster time for raftd's next start. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/crc32c.h"
#include "common/units.h"
#include "raftd/memofile.h"

#define BYTES 72

struct fixture {
	char dir[64], path[80];
	struct ev_loop *ev;
	struct work_pool *worker;
	struct raft *raft;
	struct memofile *file;
};

/* A cluster of one, whose timeline is its raw clock plus 1000 s. */
static void tick(struct fixture *f, int64_t raw_ns)
{
	struct raft_event event = {
		.type = RAFT_EV_TICK,
		.now = {.raw_ns = raw_ns,
			.wall_ns = raw_ns + 1000 * NS_PER_SEC},
	};
	struct raft_effects effects;
	struct raft_view view;

	raft_step(f->raft, &event, &effects);
	raft_view(f->raft, &view);
	memofile_follow(f->file, f->raft, &view, raw_ns);
}

static struct raft_restart load(struct fixture *f)
{
	struct raft_restart restart = {0};

	memofile_close(memofile_open(f->dir, f->worker, &restart), NULL);
	return restart;
}

static int set_up(void **state)
{
	const struct raft_config config = {
		.self = 1,
		.members = {{.id = 1}},
		.member_count = 1,
		.election_timeout_min_ns = NS_PER_SEC,
		.election_timeout_max_ns = NS_PER_SEC,
		.inflight_entries_max = 1,
		.inflight_bytes_max = KIB,
		.log_entries_max = 64,
		.log_bytes_max = 64 * KIB,
	};
	struct fixture *f = calloc(1, sizeof(*f));
	struct raft_restart restart = {0};

	assert_non_null(f);
	snprintf(f->dir, sizeof(f->dir), "/tmp/memofile_test.XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	snprintf(f->path, sizeof(f->path), "%s/time", f->dir);
	f->ev = ev_loop_new(EVFLAG_AUTO);
	f->worker = work_pool_new(f->ev, 1);
	work_pool_drain(f->worker); /* from now on it works at once */
	f->file = memofile_open(f->dir, f->worker, &restart);
	assert_int_equal(restart.memo.known.trust, RAFT_TRUST_NONE);
	f->raft = raft_new(&config, &restart, &(struct raft_now){0});
	tick(f, 0);
	*state = f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	memofile_close(f->file, NULL);
	raft_free(f->raft);
	work_pool_free(f->worker);
	ev_loop_destroy(f->ev);
	unlink(f->path);
	rmdir(f->dir);
	free(f);
	return 0;
}

static void a_new_epoch_is_written_at_once(void **state)
{
	struct raft_restart restart = load(*state);

	assert_true(restart.same_boot);
	assert_true(restart.memo.known.carried);
	assert_int_equal(restart.memo.known.epoch, 1);
	assert_int_equal(restart.memo.known.time.high_ns, 1000 * NS_PER_SEC);
}

static void writes_become_rare_and_the_last_is_at_the_end(void **state)
{
	struct fixture *f = *state;

	for (int64_t s = 1; s <= 200; s++)
		tick(f, s * NS_PER_SEC);
	/* After 1, 3, 7, 15, 31, 63, 127 and 191 s. */
	assert_int_equal(load(f).memo.known.steady_ns, 191 * NS_PER_SEC);
	memofile_close(f->file, f->raft);
	f->file = NULL;
	assert_int_equal(load(f).memo.known.time.low_ns, 1200 * NS_PER_SEC);
}

static void flip(const struct fixture *f, int at, bool seal)
{
	uint8_t image[BYTES];
	int fd = open(f->path, O_RDWR);
	uint32_t crc;

	assert_int_equal(read(fd, image, BYTES), BYTES);
	image[at] ^= 1;
	crc = crc32c(0, image, BYTES - 4);
	for (int i = 0; i < 4 && seal; i++)
		image[BYTES - 4 + i] = (uint8_t)(crc >> 8 * i);
	assert_int_equal(pwrite(fd, image, BYTES, 0), BYTES);
	close(fd);
}

static void another_boot_is_recognised(void **state)
{
	flip(*state, 8, true);
	assert_false(load(*state).same_boot);
	assert_int_equal(load(*state).memo.known.epoch, 1);
}

static void a_damaged_file_is_ignored(void **state)
{
	struct fixture *f = *state;

	flip(f, 40, false);
	assert_int_equal(load(f).memo.known.trust, RAFT_TRUST_NONE);
	flip(f, 40, false);
	assert_int_equal(truncate(f->path, BYTES - 1), 0);
	assert_int_equal(load(f).memo.known.trust, RAFT_TRUST_NONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_new_epoch_is_written_at_once),
		TEST(writes_become_rare_and_the_last_is_at_the_end),
		TEST(another_boot_is_recognised),
		TEST(a_damaged_file_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
