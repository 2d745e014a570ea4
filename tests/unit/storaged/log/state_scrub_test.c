/* The scan of the state while the daemon writes to it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/log/applier.h"
#include "storaged/log/state_scrub.h"
#include "tests/unit/storaged/trio.h"

#define BATCH_ROOM_BYTES (128 * MIB) /* as in state.c */

static uint64_t scans_before;

static bool has_scanned(struct trio *trio)
{
	return state_scrub_count(trio->nodes[0].s.state_scrub) > scans_before;
}

/* The records stay as they are. Only a pin keeps the pages from being reused.
 */
static void use_up_the_map(struct lmdbkv *env)
{
	static const uint8_t data[KV_VALUE_MAX_BYTES];
	const struct bytes key = {(const uint8_t[]){KV_HOST_PREFIX, 'x'}, 2};
	struct kv kv;

	for (int i = 0; lmdbkv_has_room(env, BATCH_ROOM_BYTES); i++) {
		assert_in_range(i, 0, 1000);
		assert_int_equal(lmdbkv_begin_write(env, &kv), RFS_ERR_OK);
		kv_put(&kv, key, (struct bytes){data, sizeof(data)});
		assert_int_equal(lmdbkv_commit(env, &kv), RFS_ERR_OK);
		assert_int_equal(lmdbkv_begin_write(env, &kv), RFS_ERR_OK);
		kv_del(&kv, key);
		assert_int_equal(lmdbkv_commit(env, &kv), RFS_ERR_OK);
	}
}

/* The map grows before the entry is looked at. */
static void begin_a_transaction(struct state *state)
{
	const struct machine_entry gap = {.index = state_applied(state) + 2};

	assert_int_equal(state_apply(state, &gap), RFS_ERR_INVALID);
	state_abort(state);
}

/* The loop does not run in between, so the scan keeps its pin. */
static void the_map_grows_during_a_scan_which_is_then_repeated(void **state)
{
	struct trio *trio = trio_new(1);
	struct storaged *s = &trio->nodes[0].s;

	(void)state;
	trio_until(trio, trio_all_applied);
	applier_commit(s->applier);
	scans_before = state_scrub_count(s->state_scrub);
	state_scrub_hurry(s->state_scrub);
	use_up_the_map(state_env(s->state));
	begin_a_transaction(s->state);
	assert_true(lmdbkv_has_room(state_env(s->state), BATCH_ROOM_BYTES));
	trio_until(trio, has_scanned);
	assert_false(s->failed);
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			the_map_grows_during_a_scan_which_is_then_repeated),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
