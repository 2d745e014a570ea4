/* How long a node uses a grant of chunk ids. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/log/submit.h"

static int64_t now_ns = NS_PER_SEC;
static uint64_t grant_count;

int64_t wrapped_clock(void) __asm__("__wrap_clock_raw_ns");
void wrapped_submit(struct submit *submit, const struct command *command,
		    submit_done *done,
		    void *ctx) __asm__("__wrap_submit_command");

int64_t wrapped_clock(void)
{
	return now_ns;
}

void wrapped_submit(struct submit *submit, const struct command *command,
		    submit_done *done, void *ctx)
{
	const struct machine_result result = {.value = ++grant_count *
						       command->length};

	(void)submit;
	done(ctx, RFS_ERR_OK, &result);
}

static void pass(struct chunk_ids *ids, int seconds)
{
	for (int i = 0; i < seconds; i++) {
		now_ns += NS_PER_SEC;
		chunk_ids_tick(ids);
	}
}

static void a_grant_ends_soon_after_a_failed_write(void **state)
{
	static struct config config = {.node_count = 1};
	const struct runtime rt = {.config = &config};
	struct chunk_ids *ids =
		chunk_ids_new(&(struct chunk_ids_deps){.rt = &rt});
	uint64_t first, chunk;

	(void)state;
	assert_int_equal(chunk_ids_take(ids, &first), RFS_ERR_OK);
	pass(ids, 3600);
	assert_true(chunk_ids_in_use(ids, first));
	chunk_ids_waste(ids, first);
	pass(ids, 50); /* other writes may be under way */
	assert_true(chunk_ids_in_use(ids, first));
	pass(ids, 20);
	assert_false(chunk_ids_in_use(ids, first));

	for (int i = 0; i < 100; i++) {
		assert_int_equal(chunk_ids_take(ids, &chunk), RFS_ERR_OK);
		chunk_ids_waste(ids, chunk);
	}
	assert_int_equal(grant_count, 2);
	chunk_ids_free(ids);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_grant_ends_soon_after_a_failed_write),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
