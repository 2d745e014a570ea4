/* Who has a vote on the time and on its rate, and what a minority can do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/timesyncd/mesh.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/vote.h"

static struct mesh mesh;

/* Node 0 leads, and node 1 is the one that is watched. */
static void plan(uint32_t count, uint32_t max_peers)
{
	mesh_init(&mesh, count, count);
	mesh.config.max_peers = max_peers;
	mesh.config.sync_interval_ns = 2 * NS_PER_SEC;
	mesh_start_all(&mesh);
	mesh_elect(&mesh, 0);
	mesh_run(&mesh, 10 * NS_PER_SEC);
}

static void cut(uint32_t a, uint32_t b, bool on)
{
	mesh.cut[a][b] = mesh.cut[b][a] = on;
}

static void finish(void)
{
	assert_int_equal(mesh.violations, 0);
	mesh_fini(&mesh);
}

static void a_liar_that_answers_first_founds_no_bound(void **state)
{
	(void)state;
	for (uint32_t count = 3; count <= 5; count++) {
		const struct timesync *t;

		plan(count, 5);
		t = mesh.nodes[1].timesync;
		mesh.nodes[2].lies = true;
		mesh.lie_ns = 100 * NS_PER_MS;
		mesh_isolate(&mesh, 1, true);
		mesh_elect(&mesh, 0);
		mesh_run(&mesh, 30 * NS_PER_SEC);
		cut(1, 2, false);
		while (state_peer(mesh.nodes[1].timesync, 3)->misses > 0)
			mesh_run(&mesh, NS_PER_MS);
		assert_false(t->has_truth);
		mesh_isolate(&mesh, 1, false);
		mesh_run(&mesh, 30 * NS_PER_SEC);
		assert_true(mesh_bound_ns(&mesh, 1) < 10 * NS_PER_MS);
		finish();
	}
}

static uint32_t count_asked(const struct timesync *t)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->peer_count; i++)
		count += t->peers[i].chosen && t->peers[i].misses == 0;
	return count;
}

static void a_cut_from_the_leader_costs_no_bound(void **state)
{
	(void)state;
	for (uint32_t count = 3; count <= 9; count++) {
		plan(count, count < 7 ? 5 : 3);
		cut(0, 1, true);
		mesh_elect(&mesh, 0);
		mesh_run(&mesh, 30 * NS_PER_SEC);
		assert_true(mesh_bound_ns(&mesh, 1) < 10 * NS_PER_MS);
		assert_true(count == 3 ||
			    2 * count_asked(mesh.nodes[1].timesync) >= count);
		finish();
	}
}

static struct timesync core;

/* Gives the core four peers, which all state a rate of 5000 ppm. The first
 * `answering` of them answer, and the others have fallen silent since. */
static void derive_rate(int64_t gap_ns, uint32_t answering)
{
	core = (struct timesync){
		.config = {.max_peers = 5, .max_rate_ppb = 1000},
		.limits.rho_ppb = 1000,
		.epoch.number = REFERENCE_EPOCH,
		.peer_count = 4};
	for (uint32_t i = 0; i < core.peer_count; i++) {
		struct peer *peer = &core.peers[i];

		core.config.peer_gap_ns[i] = gap_ns;
		peer->heard_ns = 1;
		peer->claim.valid = true;
		peer->claim.epoch = REFERENCE_EPOCH;
		peer->truechimer = i < answering;
		peer->schedule.reach = i < answering;
		peer->misses = i < answering ? 0 : REFERENCE_SILENT_MISSES;
		peer->filter.gauge = (struct rate_gauge){
			.measured = true, .mean = {5000000, 5001000}};
	}
	ageing_forget(&core);
	ageing_derive(&core, 1, -1);
}

static void a_minority_rules_out_no_rate(void **state)
{
	(void)state;
	derive_rate(REFERENCE_SERVER_GAP_NS, 1);
	assert_int_equal(core.rate.high_ppb, RATE_UTC_MAX_PPB);
	derive_rate(REFERENCE_SERVER_GAP_NS, 2);
	assert_in_range(core.rate.high_ppb, 5001000, 5010000);
	derive_rate(0, 2);
	assert_int_equal(core.rate.high_ppb, RATE_UTC_MAX_PPB);
	derive_rate(0, 3);
	assert_in_range(core.rate.high_ppb, 5001000, 5010000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_liar_that_answers_first_founds_no_bound),
		cmocka_unit_test(a_cut_from_the_leader_costs_no_bound),
		cmocka_unit_test(a_minority_rules_out_no_rate),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
