/* Choosing peers to ask: the carrier, near ones, far ones in turn, nobody
 * twice; new nodes first, silent ones beside them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#include "common/units.h"
#include "tests/unit/timesyncd/mesh.h"
#include "timesyncd/core/asking.h"

#define MANY 300

/* A hundred nodes at each of three distances; ids tell which. */
static void fill(struct asking_candidate *candidates)
{
	static const int64_t rtts_ns[] = {NS_PER_MS, 60 * NS_PER_MS,
					  160 * NS_PER_MS};

	for (uint32_t i = 0; i < MANY; i++)
		candidates[i] = (struct asking_candidate){i, rtts_ns[i / 100]};
}

static void few_candidates_are_all_chosen(void **state)
{
	(void)state;
	struct asking_candidate candidates[] = {{7, 3}, {8, 1}, {9, 2}};
	uint32_t chosen[5], seen = 0;
	struct prng prng;

	prng_seed(&prng, 1);
	assert_int_equal(asking_draw(candidates, 3, chosen, 5, &prng), 3);
	for (int i = 0; i < 3; i++)
		seen |= 1u << chosen[i];
	assert_int_equal(seen, 7u << 7);
}

static void nobody_is_no_choice(void **state)
{
	(void)state;
	uint32_t chosen[5];
	struct prng prng;

	prng_seed(&prng, 1);
	assert_int_equal(asking_draw(NULL, 0, chosen, 5, &prng), 0);
}

static void half_are_near_and_every_distance_is_among_them(void **state)
{
	(void)state;
	struct asking_candidate candidates[MANY];
	uint32_t seen[3] = {0};

	for (uint64_t seed = 0; seed < 100; seed++) {
		uint32_t chosen[5], at[3] = {0};
		struct prng prng;

		prng_seed(&prng, seed);
		fill(candidates);
		assert_int_equal(
			asking_draw(candidates, MANY, chosen, 5, &prng), 5);
		for (int i = 0; i < 5; i++) {
			at[chosen[i] / 100]++;
			for (int k = 0; k < i; k++)
				assert_int_not_equal(chosen[i], chosen[k]);
		}
		assert_in_range(at[0], 3, 4);
		for (int k = 0; k < 3; k++)
			seen[k] += at[k];
	}
	assert_true(seen[1] > 50 && seen[2] > 50);
}

static void the_load_is_spread_over_equals(void **state)
{
	(void)state;
	struct asking_candidate candidates[MANY];
	uint32_t asked[MANY] = {0};

	for (uint64_t seed = 0; seed < 1000; seed++) {
		uint32_t chosen[5];
		struct prng prng;

		prng_seed(&prng, seed);
		fill(candidates);
		asking_draw(candidates, MANY, chosen, 5, &prng);
		for (int i = 0; i < 5; i++)
			asked[chosen[i]]++;
	}
	/* 30 on average near, 10 far. */
	for (int i = 0; i < MANY; i++)
		assert_in_range(asked[i], 1, 60);
}

#define COUNT 10u

struct list {
	struct peer peers[COUNT];
	int64_t gap_ns[COUNT];
	struct prng prng;
};

static void hear(struct peer *peer, int64_t delay_ns)
{
	(void)guard_path_admits(&peer->path, delay_ns, 0);
	peer->schedule.asked = 1;
	peer->schedule.reach = 1;
}

/* Ids 1 to 10; each 1 ms further off than the one before. */
static struct list *new_list(uint64_t seed)
{
	static struct list list;

	list = (struct list){0};
	prng_seed(&list.prng, seed);
	for (uint32_t i = 0; i < COUNT; i++) {
		peer_init(&list.peers[i], i + 1, 10, 0, 0);
		hear(&list.peers[i], (i + 1) * NS_PER_MS);
	}
	return &list;
}

/* Bit i: id i is chosen. */
static uint32_t choose(struct list *list, uint32_t places, uint32_t leader)
{
	const struct asking_rules rules = {places, leader, list->gap_ns};
	uint32_t mask = 0;

	asking_choose(&rules, list->peers, COUNT, &list->prng);
	for (uint32_t i = 0; i < COUNT; i++)
		if (list->peers[i].chosen)
			mask |= UINT32_C(1) << list->peers[i].id;
	return mask;
}

static void with_places_for_all_all_are_asked(void **state)
{
	(void)state;
	assert_int_equal(choose(new_list(1), COUNT, 0), 0x7fe);
	assert_int_equal(choose(new_list(1), COUNT, 3), 0x7fe);
}

static void near_ones_stay_and_far_ones_take_turns(void **state)
{
	(void)state;
	struct list *list = new_list(2);
	uint32_t seen = 0;

	for (int i = 0; i < 100; i++) {
		uint32_t mask = choose(list, 4, 0);

		assert_int_equal(__builtin_popcount(mask), 4);
		assert_int_equal(mask & 0x6, 0x6);
		seen |= mask;
	}
	assert_int_equal(seen, 0x7fe);
}

static void the_carrier_has_a_place_however_far(void **state)
{
	(void)state;
	struct list *list = new_list(3);

	for (int i = 0; i < 20; i++) {
		uint32_t mask = choose(list, 3, 10);

		assert_int_equal(__builtin_popcount(mask), 3);
		assert_true((mask >> 10 & 1) != 0);
		assert_true((mask >> 1 & 1) != 0);
	}
	assert_int_equal(choose(list, 1, 10), 1u << 10);
}

static void references_take_nobodys_place(void **state)
{
	(void)state;
	struct list *list = new_list(4);

	list->gap_ns[9] = NS_PER_SEC;
	assert_int_equal(choose(list, 1, 0), 1u << 10 | 1u << 1);
}

static void who_was_never_measured_comes_first(void **state)
{
	(void)state;
	struct list *list = new_list(5);

	peer_init(&list->peers[6], 7, 10, 0, 0);
	peer_init(&list->peers[8], 9, 10, 0, 0);
	assert_int_equal(choose(list, 3, 0) & (1u << 7 | 1u << 9),
			 1u << 7 | 1u << 9);
}

static void who_does_not_answer_is_replaced(void **state)
{
	(void)state;
	struct list *list = new_list(6);

	list->peers[0].schedule.reach = 0;
	list->peers[0].schedule.timeouts = 3;
	for (int i = 0; i < 20; i++) {
		uint32_t mask = choose(list, 2, 0);

		assert_int_equal(mask & 0x6, 0x6);
		assert_int_equal(__builtin_popcount(mask), 3);
	}
}

/* Node 9 leads. The nodes that answer are found, whichever were chosen. */
static void five_of_nine_are_synced_and_four_are_not(void **state)
{
	(void)state;
	struct mesh *mesh = malloc(sizeof(*mesh));

	assert_non_null(mesh);
	for (uint32_t max_peers = 3; max_peers <= 5; max_peers++) {
		mesh_init(mesh, 9, max_peers);
		mesh->config.max_peers = max_peers;
		mesh_start_all(mesh);
		mesh_elect(mesh, 8);
		mesh_run(mesh, 2 * NS_PER_SEC);
		for (uint32_t i = 0; i < 4; i++)
			for (uint32_t k = 4; k < 9; k++)
				mesh->cut[i][k] = mesh->cut[k][i] = true;
		mesh_run(mesh, 20 * NS_PER_SEC);
		for (uint32_t i = 4; i < 9; i++)
			assert_true(mesh_is_synced(mesh, i));
		for (uint32_t i = 0; i < 4; i++)
			assert_int_equal(mesh_clock(mesh, i)->quality,
					 TIMESYNC_HOLDOVER);
		assert_int_equal(mesh->violations, 0);
		mesh_fini(mesh);
	}
	free(mesh);
}

static void the_leader_needs_min_peers_like_the_others(void **state)
{
	(void)state;
	struct mesh *mesh = malloc(sizeof(*mesh));

	assert_non_null(mesh);
	for (uint32_t min_peers = 2; min_peers <= 3; min_peers++) {
		mesh_init(mesh, 3, min_peers);
		mesh->config.min_peers = min_peers;
		mesh_start_all(mesh);
		mesh_run(mesh, 100 * NS_PER_SEC);
		mesh_elect(mesh, 0);
		mesh_run(mesh, NS_PER_SEC / 4);
		assert_true(mesh_is_synced(mesh, 0));
		mesh_run(mesh, 120 * NS_PER_SEC);

		uint64_t requests = mesh->nodes[0].requests;

		mesh_run(mesh, 60 * NS_PER_SEC);
		assert_true(mesh->nodes[0].requests - requests <= 4);
		mesh_stop(mesh, 2);
		mesh_run(mesh, 11 * NS_PER_SEC);
		assert_int_equal(mesh_clock(mesh, 0)->quality,
				 min_peers == 2 ? TIMESYNC_SYNCED
						: TIMESYNC_HOLDOVER);
		assert_int_equal(mesh_clock(mesh, 0)->bound_ns, 0);
		mesh_start(mesh, 2);
		mesh_run(mesh, 5 * NS_PER_SEC);
		assert_true(mesh_is_synced(mesh, 0));
		mesh_fini(mesh);
	}
	free(mesh);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(few_candidates_are_all_chosen),
		cmocka_unit_test(nobody_is_no_choice),
		cmocka_unit_test(
			half_are_near_and_every_distance_is_among_them),
		cmocka_unit_test(the_load_is_spread_over_equals),
		cmocka_unit_test(with_places_for_all_all_are_asked),
		cmocka_unit_test(near_ones_stay_and_far_ones_take_turns),
		cmocka_unit_test(the_carrier_has_a_place_however_far),
		cmocka_unit_test(references_take_nobodys_place),
		cmocka_unit_test(who_was_never_measured_comes_first),
		cmocka_unit_test(who_does_not_answer_is_replaced),
		cmocka_unit_test(five_of_nine_are_synced_and_four_are_not),
		cmocka_unit_test(the_leader_needs_min_peers_like_the_others),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
