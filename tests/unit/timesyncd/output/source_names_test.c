/* The log names servers and reference clocks, and leaves nodes alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "timesyncd/core/refclock.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/output/source_names.h"

static void only_other_sources_than_nodes_are_found(void **state)
{
	static const char line[] = "this node or node 2: node 2000001 is late";
	struct source_mention mention;

	(void)state;
	assert_false(source_names_find("node 3 is a falseticker", &mention));
	assert_false(source_names_find("this node ", &mention));
	assert_true(source_names_find(line, &mention));
	assert_int_equal(mention.id, REFERENCE_SERVER_ID(1));
	assert_string_equal(line + mention.start, "node 2000001 is late");
	assert_string_equal(line + mention.end, " is late");
	assert_true(source_names_find("node 1000001: no answer", &mention));
}

static void each_kind_of_reference_has_its_name(void **state)
{
	static const struct references_row rows[] = {
		{.id = REFERENCE_SERVER_ID(1),
		 .name = "a",
		 .address = "[::1]:9"},
		{.id = REFERENCE_SERVER_ID(2), .name = "b"},
		{.id = REFERENCE_SYSTEM_ID, .name = "system"},
		{.id = REFCLOCK_ID(0), .name = "/dev/ptp0"},
	};
	static const char *const names[] = {
		"NTP server a at [::1]:9", "NTP server b",
		"reference \"system\"", "reference clock /dev/ptp0"};
	char name[SOURCE_NAMES_BYTES];

	(void)state;
	for (size_t i = 0; i < 4; i++) {
		source_names_of_reference(rows[i].id, rows, 4, name);
		assert_string_equal(name, names[i]);
	}
	source_names_of_reference(REFERENCE_SERVER_ID(3), rows, 4, name);
	assert_string_equal(name, "a former reference");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_other_sources_than_nodes_are_found),
		cmocka_unit_test(each_kind_of_reference_has_its_name),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
