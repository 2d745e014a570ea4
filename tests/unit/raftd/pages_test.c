/* raftd's use of the clocks and the clock page around a suspend. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <unistd.h>

#include "common/os/clock.h"
#include "raftd/pages.h"
#include "shm/clockpage.h"
#include "shm/conspage.h"
#include "tests/unit/common/migrated.h"
#include "tests/unit/common/suspended.h"

struct fixture {
	struct pages *pages;
	int fd;
	void *clock;
};

static void publish(struct fixture *f, uint32_t disruptions)
{
	int64_t now_ns = clock_raw_ns();
	struct clock_sample sample = {
		.quality = CLOCK_SYNCED,
		.disruptions = disruptions,
		.epoch = 1,
		.asof_ns = now_ns,
		.bound_ns = NS_PER_MS,
		.void_after_ns = now_ns + 3600 * NS_PER_SEC,
		.slept_ns = clock_suspended_ns(),
		.pause = clock_pause_mark(),
		.vm_marker = vmclock_marker(),
	};

	clockpage_write(f->clock, &sample);
}

static int begin(void **state)
{
	static struct fixture f;

	vmclock_watch(make_vmclock());
	f.pages = pages_new(1, 1);
	assert_non_null(f.pages);
	assert_int_equal(page_create("clock", CLOCKPAGE_MAGIC,
				     CLOCKPAGE_VERSION, 1, &f.fd, &f.clock),
			 RFS_ERR_OK);
	publish(&f, 1);
	pages_set_clock(f.pages, f.fd);
	*state = &f;
	return 0;
}

static int end(void **state)
{
	struct fixture *f = *state;

	pages_free(f->pages);
	page_unmap(f->clock);
	close(f->fd);
	return 0;
}

static void the_core_hears_of_a_suspend_at_once(void **state)
{
	struct fixture *f = *state;
	struct raft_now before, now;

	pages_now(f->pages, &before);
	pages_now(f->pages, &now);
	assert_int_equal(now.slept_ns, before.slept_ns);
	suspend_for(3 * NS_PER_SEC);
	pages_now(f->pages, &now);
	assert_int_equal(now.disruptions, before.disruptions);
	assert_true(now.slept_ns >= before.slept_ns + 2 * NS_PER_SEC);
}

static void cluster_time_from_before_a_suspend_is_not_used(void **state)
{
	struct fixture *f = *state;
	struct raft_now now;

	pages_now(f->pages, &now);
	assert_true(now.usable);
	suspend_for(3 * NS_PER_SEC);
	pages_now(f->pages, &now);
	assert_false(now.usable);
	publish(f, 2);
	pages_now(f->pages, &now);
	assert_true(now.usable);
}

static void a_migration_counts_as_a_suspend(void **state)
{
	struct fixture *f = *state;
	struct raft_now before, now;

	pages_now(f->pages, &before);
	assert_true(before.usable);
	migrate();
	pages_now(f->pages, &now);
	assert_int_not_equal(now.slept_ns, before.slept_ns);
	assert_false(now.usable);
	publish(f, 2);
	pages_now(f->pages, &before);
	assert_int_equal(now.slept_ns, before.slept_ns);
	assert_true(before.usable);
}

/* The core gets no length, which would be wrong after a false alarm. */
static void a_pause_counts_as_a_migration(void **state)
{
	struct fixture *f = *state;
	struct raft_now before, now;

	if (!clock_sees_pauses())
		skip();
	pages_now(f->pages, &before);
	assert_true(before.usable);
	pause_for(2 * PAUSE_GAP_MIN_NS);
	pages_now(f->pages, &now);
	assert_int_equal(now.slept_ns, before.slept_ns + 1);
	assert_false(now.usable);
	publish(f, 2);
	pages_now(f->pages, &before);
	assert_int_equal(now.slept_ns, before.slept_ns);
	assert_true(before.usable);
}

static void utc_is_a_seed_and_no_cluster_time(void **state)
{
	struct fixture *f = *state;
	struct clock_sample sample = {
		.asof_ns = clock_raw_ns(),
		.void_after_ns = INT64_MAX,
		.utc = {.offset_ns = NS_PER_SEC,
			.life_ms = UINT32_MAX,
			.quality = CLOCK_SYNCED},
	};
	struct raft_now now;

	clockpage_write(f->clock, &sample);
	pages_now(f->pages, &now);
	assert_false(now.usable);
	assert_in_range(now.utc_ns - now.raw_ns, NS_PER_SEC, NS_PER_SEC + 2);

	sample.quality = CLOCK_SYNCED;
	sample.utc = (struct clock_utc){0};
	clockpage_write(f->clock, &sample);
	pages_now(f->pages, &now);
	assert_true(now.usable);
	assert_int_equal(now.utc_ns, 0);
}

static void timesyncd_is_not_told_a_hidden_epoch(void **state)
{
	struct fixture *f = *state;
	struct raft_view view = {.role = RAFT_LEADER, .term = 5, .epoch = 5};
	struct cons_sample sample;
	void *page;
	int fd;

	assert_int_equal(page_create("cons", CONSPAGE_MAGIC, CONSPAGE_VERSION,
				     1, &fd, &page),
			 RFS_ERR_OK);
	assert_int_equal(pages_set_consensus(f->pages, fd), RFS_ERR_OK);
	for (int hidden = 1; hidden >= 0; hidden--) {
		view.epoch_hidden = hidden;
		pages_publish(f->pages, &view);
		assert_int_equal(conspage_read(page, &sample), RFS_ERR_OK);
		assert_int_equal(sample.epoch, hidden ? 0 : 5);
	}
	page_unmap(page);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_migration_counts_as_a_suspend,
						begin, end),
		cmocka_unit_test_setup_teardown(a_pause_counts_as_a_migration,
						begin, end),
		cmocka_unit_test_setup_teardown(
			the_core_hears_of_a_suspend_at_once, begin, end),
		cmocka_unit_test_setup_teardown(
			cluster_time_from_before_a_suspend_is_not_used, begin,
			end),
		cmocka_unit_test_setup_teardown(
			utc_is_a_seed_and_no_cluster_time, begin, end),
		cmocka_unit_test_setup_teardown(
			timesyncd_is_not_told_a_hidden_epoch, begin, end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
