/* Which windows are worth a rewrite, and which extents stay. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/storaged/rewriter.h"

static uint64_t make_file(struct rewriter *r, const char *name)
{
	const uint64_t ino = rewriter_create(r, name);

	rewriter_write(r, ino, 0, NULL, MIB);
	return ino;
}

static enum waste_need need_at(struct rewriter *r, uint64_t ino,
			       uint64_t offset)
{
	assert_true(rewriter_look(r, ino, offset));
	return r->plan.need;
}

static void the_need_grows_with_the_dead_bytes(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r, "a");

	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
	rewriter_punch(r, ino, 4096, 100 * KIB);
	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
	rewriter_punch(r, ino, 4096, 120 * KIB);
	assert_int_equal(need_at(r, ino, 0), WASTE_SEAMS);
	rewriter_punch(r, ino, 4096, 220 * KIB);
	assert_int_equal(need_at(r, ino, 0), WASTE_DEAD);
	assert_int_equal(r->plan.bytes, MIB - 220 * KIB);
	rewriter_truncate(r, ino, 100);
	assert_int_equal(need_at(r, ino, 0), WASTE_HOLLOW);
}

static void an_overwritten_window_becomes_one_extent(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r, "a");

	rewriter_write(r, ino, 4096, NULL, 10);
	assert_int_equal(need_at(r, ino, 0), WASTE_SEAMS);
	for (uint64_t i = 0; i < 70; i++)
		rewriter_write(r, ino, 8192 + 100 * i, NULL, 10);
	assert_int_equal(need_at(r, ino, 0), WASTE_CRUMBS);
	rewriter_settle(r);
	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
	assert_int_equal(r->plan.count, 1);
	assert_int_equal(r->rewritten_bytes, MIB);
}

static void a_few_appends_are_left_alone(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	for (uint64_t i = 0; i < 10; i++)
		rewriter_write(r, ino, 50000 * i, NULL, 50000);
	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
}

static void thousands_of_small_writes_become_one_extent(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	for (uint64_t i = 0; i < 2048; i++)
		rewriter_write(r, ino, 512 * i, NULL, 512);
	rewriter_settle(r);
	assert_int_equal(rewriter_meta(r).chunk_count, 1);
	assert_int_equal(r->rewritten_bytes, 2 * MIB);
}

static void a_chunk_across_two_windows_is_not_taken_for_dead(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, MIB - 1000, NULL, MIB);
	rewriter_punch(r, ino, MIB, 1);
	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
	assert_int_equal(need_at(r, ino, MIB), WASTE_NONE);
}

static void copies_of_a_file_go_on_sharing(void **state)
{
	static const char *const names[] = {"b", "c", "d"};
	struct rewriter *r = *state;
	const uint64_t source = make_file(r, "a");

	for (uint64_t i = 0; i < 3; i++) {
		const uint64_t ino = rewriter_create(r, names[i]);

		rewriter_copy(r, source, 0, ino, 0, MIB);
		rewriter_write(r, ino, 4096 * (i + 1), NULL, 4096);
	}
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 0);
}

static void slivers_of_a_shared_chunk_let_it_go(void **state)
{
	struct rewriter *r = *state;
	const uint64_t source = make_file(r, "a");

	rewriter_copy(r, source, 0, rewriter_create(r, "b"), 0, 100);
	rewriter_truncate(r, source, 100);
	rewriter_settle(r);
	assert_int_equal(rewriter_meta(r).chunk_bytes, 200);
}

static void a_chunk_that_a_snapshot_keeps_is_not_copied(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r, "a");

	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	rewriter_truncate(r, ino, MIB / 2);
	assert_int_equal(need_at(r, ino, 0), WASTE_NONE);
}

static void a_deleted_file_is_not_rewritten(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	for (uint64_t i = 0; i < 300; i++)
		rewriter_write(r, ino, i, NULL, 1);
	rewriter_unlink(r, "a");
	struct kv kv = testfs_begin_read(r->fs);

	assert_int_equal(waste_look(&kv,
				    (struct waste_query){.range = {ino, 0, MIB},
							 .window_bytes = MIB},
				    &r->plan),
			 RFS_ERR_OK);
	testfs_end_read(r->fs);
	assert_int_equal(r->plan.need, WASTE_NONE);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)
	const struct CMUnitTest tests[] = {
		TEST(the_need_grows_with_the_dead_bytes),
		TEST(an_overwritten_window_becomes_one_extent),
		TEST(a_few_appends_are_left_alone),
		TEST(thousands_of_small_writes_become_one_extent),
		TEST(a_chunk_across_two_windows_is_not_taken_for_dead),
		TEST(copies_of_a_file_go_on_sharing),
		TEST(slivers_of_a_shared_chunk_let_it_go),
		TEST(a_chunk_that_a_snapshot_keeps_is_not_copied),
		TEST(a_deleted_file_is_not_rewritten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
