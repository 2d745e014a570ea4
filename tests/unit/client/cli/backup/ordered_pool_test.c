/* Jobs run at once and are handed over in order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "client/cli/backup/ordered_pool.h"

#define JOBS 5000
#define ROOM 7

struct scene {
	struct ordered_pool *queue;
	atomic_int held; /* jobs that were given and not yet taken */
	atomic_int held_max;
	atomic_int ran;
};

static void run(void *ctx, void *job)
{
	struct scene *scene = ctx;
	volatile int turns = *(int *)job % 13 * 50;

	/* Later jobs are often done earlier. */
	while (turns > 0)
		turns--;
	scene->ran++;
}

static void *give_all(void *ctx)
{
	struct scene *scene = ctx;

	for (int i = 0; i < JOBS; i++) {
		int *job = malloc(sizeof(*job));

		*job = i;
		if (!ordered_pool_give(scene->queue, job)) {
			free(job);
			break;
		}
		int held = ++scene->held;

		if (held > scene->held_max)
			scene->held_max = held;
	}
	ordered_pool_end(scene->queue);
	return NULL;
}

static void jobs_are_taken_in_the_order_they_were_given(void **state)
{
	struct scene scene = {.ran = 0};
	pthread_t giver;
	int expected = 0;
	int *job;

	(void)state;
	scene.queue = ordered_pool_new(4, ROOM, run, &scene);
	assert_non_null(scene.queue);
	assert_int_equal(pthread_create(&giver, NULL, give_all, &scene), 0);
	while ((job = ordered_pool_take(scene.queue)) != NULL) {
		scene.held--;
		assert_int_equal(*job, expected++);
		free(job);
	}
	pthread_join(giver, NULL);
	ordered_pool_free(scene.queue);
	assert_int_equal(expected, JOBS);
	assert_int_equal(scene.ran, JOBS);
	/* One more may be counted between giving and counting. */
	assert_in_range(scene.held_max, 1, ROOM + 1);
}

static void a_giver_is_turned_away_after_a_stop(void **state)
{
	struct scene scene = {.ran = 0};
	pthread_t giver;
	int taken = 0;
	int *job;

	(void)state;
	scene.queue = ordered_pool_new(2, ROOM, run, &scene);
	assert_non_null(scene.queue);
	assert_int_equal(pthread_create(&giver, NULL, give_all, &scene), 0);
	free(ordered_pool_take(scene.queue));
	ordered_pool_stop(scene.queue);
	while ((job = ordered_pool_take(scene.queue)) != NULL) {
		taken++;
		free(job);
	}
	pthread_join(giver, NULL);
	ordered_pool_free(scene.queue);
	assert_in_range(taken, 0, JOBS - 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(jobs_are_taken_in_the_order_they_were_given),
		cmocka_unit_test(a_giver_is_turned_away_after_a_stop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
