/* I21: readings of the timeline are in order among hosts, across epochs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <sys/param.h>

#include "tests/unit/timesyncd/mesh.h"
#include "timesyncd/core/ordering.h"

#define LOOK_NS (10 * NS_PER_MS)

struct world {
	struct mesh mesh;
	struct ordering pages[MESH_NODES_MAX];
	int64_t past_ns; /* the greatest `earliest` so far */
	uint64_t mixed;	 /* looks that met two epochs */
};

/* The page of a node that is down stays, and is read too. */
static void look(struct world *w)
{
	int64_t latest_ns = INT64_MAX;
	uint64_t epoch = 0;

	for (uint32_t i = 0; i < w->mesh.count; i++) {
		const struct mesh_node *node = &w->mesh.nodes[i];
		const int64_t raw_ns = (int64_t)node->raw_ns;

		if (node->up) {
			const struct timesync_clock clock =
				ordering_confirmed(node->timesync);

			ordering_show(&w->pages[i], &clock, raw_ns);
		}
		const struct interval at =
			timesync_clock_at(&w->pages[i].shown, raw_ns);

		if (interval_is_empty(at))
			continue;
		w->past_ns = MAX(w->past_ns, at.low_ns);
		latest_ns = MIN(latest_ns, at.high_ns);
		w->mixed += epoch != 0 && epoch != w->pages[i].shown.epoch;
		epoch = w->pages[i].shown.epoch;
	}
	assert_true(w->past_ns <= latest_ns);
}

static void pass(struct world *w, int64_t for_ns)
{
	for (; for_ns > 0; for_ns -= LOOK_NS) {
		mesh_run(&w->mesh, LOOK_NS);
		look(w);
	}
}

static void assert_narrow(const struct world *w)
{
	for (uint32_t i = 0; i < w->mesh.count; i++) {
		assert_int_equal(w->pages[i].shown.quality, TIMESYNC_SYNCED);
		assert_in_range(w->pages[i].shown.bound_ns, 0, 2 * NS_PER_MS);
	}
}

static void readings_are_in_order_whoever_is_cut_off_or_dies(void **state)
{
	static struct world w;
	uint64_t mixed = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 8; seed++) {
		w = (struct world){.past_ns = 0};
		mesh_init(&w.mesh, seed % 2 ? 3 : 5, seed);
		w.mesh.ruled = true;
		mesh_start_all(&w.mesh);
		pass(&w, 30 * NS_PER_SEC);
		for (uint32_t i = 0; i < 4; i++) {
			const uint32_t who =
				(uint32_t)prng_below(&w.mesh.prng, 2);

			mesh_isolate(&w.mesh, who, true);
			pass(&w, (int64_t)prng_below(&w.mesh.prng,
						     40 * NS_PER_SEC));
			mesh_isolate(&w.mesh, who, false);
			pass(&w, 40 * NS_PER_SEC);
			assert_narrow(&w);
		}
		mesh_stop(&w.mesh, 0);
		pass(&w, 40 * NS_PER_SEC);
		mixed += w.mixed;
		mesh_fini(&w.mesh);
	}
	assert_true(mixed > 0);
}

static struct interval show(struct ordering *o, uint64_t epoch,
			    int64_t offset_ns, int64_t raw_ns)
{
	const struct timesync_clock clock = {.quality = TIMESYNC_SYNCED,
					     .epoch = epoch,
					     .asof_ns = raw_ns,
					     .offset_ns = offset_ns,
					     .void_after_ns = INT64_MAX};

	return interval_shift(
		timesync_clock_at(ordering_show(o, &clock, raw_ns), raw_ns),
		-raw_ns);
}

static void many_epochs_overlap_and_end(void **state)
{
	struct ordering o = {.jumps = 0};

	(void)state;
	for (int64_t s = 1; s < 100; s++) {
		const struct interval at =
			show(&o, (uint64_t)s, -s * NS_PER_MS, s * NS_PER_SEC);

		assert_true(interval_contains(at, -s * NS_PER_MS));
		assert_true(interval_contains(at, -MAX(s - 9, 1) * NS_PER_MS));
		assert_true(at.high_ns - at.low_ns < 21 * NS_PER_MS);
	}
	assert_int_equal(o.shown.disruptions, 0);
}

static void a_timeline_far_away_is_a_disruption(void **state)
{
	struct ordering o = {.jumps = 0};

	(void)state;
	show(&o, 1, 3600 * NS_PER_SEC, NS_PER_SEC);
	assert_true(show(&o, 2, 0, 2 * NS_PER_SEC).high_ns < NS_PER_US);
	assert_int_equal(o.shown.disruptions, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			readings_are_in_order_whoever_is_cut_off_or_dies),
		cmocka_unit_test(many_epochs_overlap_and_end),
		cmocka_unit_test(a_timeline_far_away_is_a_disruption),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
