/* The queue of write-backs: what is flushed, and that kinds do not wait for one
 * another. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/mount/file/flush_queue.h"
#include "common/os/clock.h"
#include "common/units.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define ITEMS	   (FLUSH_QUEUE_ROUND_MAX + 10)
#define HELD	   0u /* the item of that kind */
#define HOUR_NS	   (3600 * NS_PER_SEC)

struct scene {
	struct flush_queue queue;
	struct flush_item items[ITEMS];
	_Atomic int flushed[ITEMS];
	_Atomic int64_t flushed_raw_ns[ITEMS];
	_Atomic bool data_is_stuck;
};

static void note(void *ctx, const uint64_t *keys, size_t count)
{
	struct scene *scene = ctx;

	for (size_t i = 0; i < count; i++) {
		scene->flushed_raw_ns[keys[i]] = clock_raw_ns();
		scene->flushed[keys[i]]++;
	}
	while (keys[0] != HELD && scene->data_is_stuck)
		usleep(1000);
}

static int set_up(void **state)
{
	struct scene *scene = calloc(1, sizeof(*scene));

	flush_queue_init(&scene->queue);
	flush_queue_serve(&scene->queue, FLUSH_DATA, note, scene);
	flush_queue_serve(&scene->queue, FLUSH_HELD, note, scene);
	for (uint64_t i = 0; i < ITEMS; i++) {
		scene->items[i].kind = i == HELD ? FLUSH_HELD : FLUSH_DATA;
		scene->items[i].key = i;
	}
	*state = scene;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	scene->data_is_stuck = false;
	flush_queue_stop(&scene->queue, FLUSH_DATA);
	flush_queue_stop(&scene->queue, FLUSH_HELD);
	free(scene);
	return 0;
}

static void add(struct scene *scene, size_t item, int64_t due_raw_ns)
{
	flush_queue_add(&scene->queue, &scene->items[item], due_raw_ns);
}

static void await_flush(struct scene *scene, size_t item)
{
	for (int i = 0; i < 60000 && scene->flushed[item] == 0; i++)
		usleep(1000);
	assert_int_equal(scene->flushed[item], 1);
}

static void an_item_is_flushed_at_the_earliest_of_its_times(void **state)
{
	struct scene *scene = *state;
	const int64_t due_ns = clock_raw_ns() + 20 * NS_PER_MS;

	add(scene, 1, due_ns + HOUR_NS);
	add(scene, 2, due_ns + HOUR_NS);
	add(scene, 2, due_ns);
	add(scene, 2, due_ns + HOUR_NS);
	await_flush(scene, 2);
	assert_true(scene->flushed_raw_ns[2] >= due_ns);
	assert_int_equal(scene->flushed[1], 0);
}

static void a_hold_is_flushed_while_file_data_is_stuck(void **state)
{
	struct scene *scene = *state;

	scene->data_is_stuck = true;
	add(scene, 1, 0);
	await_flush(scene, 1);
	add(scene, HELD, 0);
	await_flush(scene, HELD);
}

static void all_items_that_became_due_during_a_flush_follow(void **state)
{
	struct scene *scene = *state;

	scene->data_is_stuck = true;
	add(scene, 1, 0);
	await_flush(scene, 1);
	for (size_t i = 2; i < ITEMS; i++)
		add(scene, i, 0);
	flush_queue_remove(&scene->queue, &scene->items[2]);
	scene->data_is_stuck = false;
	for (size_t i = 3; i < ITEMS; i++)
		await_flush(scene, i);
	assert_int_equal(scene->flushed[2], 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_item_is_flushed_at_the_earliest_of_its_times),
		TEST(a_hold_is_flushed_while_file_data_is_stuck),
		TEST(all_items_that_became_due_during_a_flush_follow),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
