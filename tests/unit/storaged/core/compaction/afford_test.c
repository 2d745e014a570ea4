/* Compaction stands back for backups, absent nodes, full disks and clients. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/compaction/afford.h"

#define RESERVE_BYTES (64 * MIB)

static const struct afford_node sound = {.answers = true, .free_bytes = GIB};

static enum waste_need least_with(struct afford_node third, bool has_room)
{
	const struct afford_node nodes[] = {sound, sound, third};

	return afford_least(nodes, 3, has_room, RESERVE_BYTES);
}

static void a_backup_stops_rewrites_only_before_its_disk_is_full(void **state)
{
	struct afford_node node = sound;

	(void)state;
	assert_int_equal(least_with(node, true), WASTE_SEAMS);
	node.keeps_freed = true;
	assert_int_equal(least_with(node, true), WASTE_DEAD);
	node.free_bytes = RESERVE_BYTES + MIB;
	assert_int_equal(least_with(node, true), WASTE_NEEDS);
	node.answers = false;
	assert_int_equal(least_with(node, true), WASTE_DEAD);
}

static void full_disks_allow_only_what_frees_space(void **state)
{
	struct afford_node node = {.answers = true,
				   .disk_full = true,
				   .free_bytes = RESERVE_BYTES - 1};

	(void)state;
	assert_int_equal(least_with(node, true), WASTE_DEAD);
	assert_int_equal(least_with(node, false), WASTE_HOLLOW);
	node.free_bytes = RESERVE_BYTES / 4;
	assert_int_equal(least_with(node, true), WASTE_DEAD);
	assert_int_equal(least_with(node, false), WASTE_NEEDS);
}

static void it_rests_only_for_clients(void **state)
{
	struct waste_plan plan = {.need = WASTE_DEAD};

	(void)state;
	assert_int_equal(afford_rest_ns(&plan, false, NS_PER_MS), 0);
	assert_int_equal(afford_rest_ns(&plan, true, NS_PER_MS), 3 * NS_PER_MS);
	assert_int_equal(afford_rest_ns(&plan, true, 9 * NS_PER_SEC),
			 NS_PER_SEC);
	plan.is_behind = true;
	assert_int_equal(afford_rest_ns(&plan, true, NS_PER_MS), 0);
	plan = (struct waste_plan){.need = WASTE_HOLLOW};
	assert_int_equal(afford_rest_ns(&plan, true, NS_PER_MS), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_backup_stops_rewrites_only_before_its_disk_is_full),
		cmocka_unit_test(full_disks_allow_only_what_frees_space),
		cmocka_unit_test(it_rests_only_for_clients),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
