/* Chunks that are stored late: those whose time is over go, and no others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/data/chunk_gc.h"
#include "tests/unit/storaged/statedir.h"

struct fixture {
	struct statedir *d;
	struct runtime rt;
	struct chunk_gc *gc;
};

static int setup(void **state)
{
	static struct fixture f;

	statedir_setup(state);
	f.d = *state;
	f.rt.loop = ev_loop_new(0);
	f.gc = chunk_gc_new(&(struct chunk_gc_deps){
		.rt = &f.rt, .state = f.d->state, .packs = f.d->packs});
	*state = &f;
	return !f.rt.loop || !f.gc;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	chunk_gc_free(f->gc);
	ev_loop_destroy(f->rt.loop);
	*state = f->d;
	return statedir_teardown(state);
}

static uint64_t packed_id(uint64_t index)
{
	return MACHINE_CHUNK_INLINE | index << 8;
}

static void a_packed_chunk_that_returns_goes_with_a_checkpoint(void **state)
{
	struct fixture *f = *state;
	struct statedir *d = f->d;

	statedir_put(d, "a", "old", 3);
	const uint64_t old = packed_id(d->index);

	statedir_put(d, "a", "new", 3);
	chunk_gc_stored(f->gc, old);
	chunk_gc_stored(f->gc, packed_id(d->index));
	assert_int_equal(chunk_gc_waiting(f->gc), 1);
	chunk_gc_checkpoint(f->gc, d->index - 1);
	assert_true(packs_has(d->packs, old));
	chunk_gc_checkpoint(f->gc, d->index);
	assert_false(packs_has(d->packs, old));
	assert_true(packs_has(d->packs, packed_id(d->index)));
}

static void an_upload_is_garbage_only_after_its_ids_have_ended(void **state)
{
	struct fixture *f = *state;
	struct command grant = {.op = COMMAND_GRANT, .node = 1, .length = 4};
	struct command expire = {.op = COMMAND_EXPIRE_GRANT};

	assert_int_equal(statedir_do(f->d, &grant), RFS_ERR_OK);
	expire.target = f->d->result.value;
	chunk_gc_stored(f->gc, expire.target + 3);
	assert_int_equal(chunk_gc_waiting(f->gc), 0);
	assert_int_equal(statedir_do(f->d, &expire), RFS_ERR_OK);
	chunk_gc_stored(f->gc, expire.target + 3);
	assert_int_equal(chunk_gc_waiting(f->gc), 1);
}

/* So it is after a full disk has undone the last entries. */
static void a_state_that_is_behind_keeps_later_chunks(void **state)
{
	struct fixture *f = *state;

	chunk_gc_stored(f->gc, 1);
	chunk_gc_stored(f->gc, packed_id(f->d->index + 1));
	assert_int_equal(chunk_gc_waiting(f->gc), 0);
}

static void a_chunk_stays_until_a_majority_confirms_the_state(void **state)
{
	struct fixture *f = *state;
	struct statedir *d = f->d;

	statedir_put(d, "a", "old", 3);
	const uint64_t old = packed_id(d->index);

	chunk_gc_agreed(f->gc, d->index);
	statedir_put(d, "a", "new", 3);
	chunk_gc_freed(f->gc, old, d->index);
	chunk_gc_checkpoint(f->gc, d->index);
	assert_true(packs_has(d->packs, old));
	chunk_gc_agreed(f->gc, d->index);
	assert_false(packs_has(d->packs, old));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_packed_chunk_that_returns_goes_with_a_checkpoint),
		TEST(an_upload_is_garbage_only_after_its_ids_have_ended),
		TEST(a_state_that_is_behind_keeps_later_chunks),
		TEST(a_chunk_stays_until_a_majority_confirms_the_state),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
