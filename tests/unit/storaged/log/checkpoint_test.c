/* Which requests during a checkpoint lead to another one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storaged/log/checkpoint.h"
#include "storaged/log/throttle.h"
#include "storaged/store/state.h"
#include "tests/unit/storaged/trio.h"

/* A second checkpoint maker beside that of the node, which nobody asks. */
static struct {
	struct trio *trio;
	struct checkpoint *checkpoint;
	struct throttle throttle;
	uint32_t attempts;
	uint32_t made;
	char obstacle[128]; /* in the place of the copy, until the next attempt
			     */
} f;

static void on_commit(void *ctx)
{
	(void)ctx;
	if (f.attempts++ > 0)
		rmdir(f.obstacle);
	assert_int_equal(state_commit(f.trio->nodes[0].s.state), RFS_ERR_OK);
}

static void on_durable(void *ctx, const struct snapshot_meta *meta)
{
	(void)ctx;
	(void)meta;
	f.made++;
}

static int begin(void **state)
{
	static const struct checkpoint_events events = {.commit = on_commit,
							.durable = on_durable};
	static const bool restoring = false;

	(void)state;
	f.trio = trio_new(1);
	struct storaged *s = &f.trio->nodes[0].s;
	const struct checkpoint_deps deps = {.rt = &s->rt,
					     .pool = s->pool,
					     .state = s->state,
					     .packs = s->packs,
					     .snapshots = s->snapshots,
					     .throttle = &f.throttle,
					     .restoring = &restoring};

	f.checkpoint = checkpoint_new(&deps, &events, NULL);
	f.attempts = f.made = 0;
	snprintf(f.obstacle, sizeof(f.obstacle),
		 "%s/storaged/snapshots/copying.tmp", f.trio->nodes[0].dir);
	assert_int_equal(trio_put(f.trio, 1, "f", "data", 4), RFS_ERR_OK);
	return 0;
}

static int end(void **state)
{
	(void)state;
	checkpoint_free(f.checkpoint);
	trio_free(f.trio);
	return 0;
}

static bool has_ended(struct trio *trio)
{
	(void)trio;
	return !checkpoint_is_running(f.checkpoint);
}

static void a_repeated_request_is_met_by_the_running_checkpoint(void **state)
{
	(void)state;
	checkpoint_want_any(f.checkpoint);
	checkpoint_want_any(f.checkpoint);
	trio_until(f.trio, has_ended);
	assert_int_equal(f.attempts, 1);
	assert_int_equal(f.made, 1);
}

static void it_is_not_met_by_one_that_fails(void **state)
{
	(void)state;
	assert_int_equal(mkdir(f.obstacle, 0700), 0);
	checkpoint_want_any(f.checkpoint);
	checkpoint_want_any(f.checkpoint);
	trio_until(f.trio, has_ended);
	assert_int_equal(f.attempts, 2);
	assert_int_equal(f.made, 1);
}

static void it_is_not_met_by_a_sync_of_the_packs(void **state)
{
	(void)state;
	checkpoint_sync_packs(f.checkpoint);
	assert_true(checkpoint_is_running(f.checkpoint));
	checkpoint_want_any(f.checkpoint);
	trio_until(f.trio, has_ended);
	assert_int_equal(f.made, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_repeated_request_is_met_by_the_running_checkpoint),
		TEST(it_is_not_met_by_one_that_fails),
		TEST(it_is_not_met_by_a_sync_of_the_packs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
