/* The options of `docker volume create`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "services/docker/create_options.h"
#include "services/volume/reason.h"

static void each_option_sets_its_field(void **state)
{
	json_t *options = json_pack(
		"{ssssssssssssss}", "size", "10GiB", "files", "9", "uid", "0",
		"gid", "5", "mode", "2770", "mount", "ro,lease", "from", "a");
	struct volume_spec spec;

	(void)state;
	assert_int_equal(create_options_parse("v", options, &spec), RFS_ERR_OK);
	assert_true(spec.bytes == UINT64_C(10) << 30 && spec.files == 9);
	assert_true(spec.has_uid && spec.has_gid && spec.has_mode);
	assert_true(spec.uid == 0 && spec.gid == 5 && spec.mode == 02770);
	assert_string_equal(spec.options, "ro,lease");
	assert_string_equal(spec.source_id, "a");
	json_decref(options);
	assert_int_equal(create_options_parse("v", json_null(), &spec),
			 RFS_ERR_OK);
	assert_false(spec.has_uid || spec.bytes);
}

static void sizes_have_the_units_of_docker_and_kubernetes(void **state)
{
	static const char *const sizes[] = {"10g", "10Gi", "10240m", "10240Mi"};
	struct volume_spec spec;

	(void)state;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(*sizes); i++) {
		json_t *options = json_pack("{ssss}", "size", sizes[i], "mount",
					    "cache=1g");

		assert_int_equal(create_options_parse("v", options, &spec),
				 RFS_ERR_OK);
		assert_int_equal(spec.bytes, UINT64_C(10) << 30);
		json_decref(options);
	}
}

static void expect_refusal(json_t *options, const char *reason)
{
	struct volume_spec spec;

	assert_int_equal(create_options_parse("v", options, &spec),
			 RFS_ERR_INVALID);
	assert_non_null(strstr(volume_reason(), reason));
	json_decref(options);
}

static void a_refusal_names_its_option(void **state)
{
	static const char *const bad[][2] = {
		{"size", "0"},	       {"size", ""},	      {"files", "-1"},
		{"uid", "root"},       {"gid", "4294967295"}, {"mode", "999"},
		{"mount", "subdir=/"}, {"colour", "red"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		expect_refusal(json_pack("{ss}", bad[i][0], bad[i][1]),
			       bad[i][0]);
	expect_refusal(json_pack("{si}", "size", 1), "not a string");
	expect_refusal(json_array(), "not an object");
	expect_refusal(json_pack("{ssss}", "path", "/a", "uid", "1"),
		       "existing directory");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_option_sets_its_field),
		cmocka_unit_test(sizes_have_the_units_of_docker_and_kubernetes),
		cmocka_unit_test(a_refusal_names_its_option),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
