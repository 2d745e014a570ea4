/* Ids, paths, records, requests and options of volumes; the mount table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "services/volume/core/options.h"

#define EACH(text, ...)                                                        \
	for (const char *const *text =                                         \
		     (const char *const[]){__VA_ARGS__, NULL};                 \
	     *(text) != NULL; (text)++)
#define SPEC(...) (&(struct volume_spec){.name = "v", __VA_ARGS__})

static void each_name_gets_its_own_valid_id(void **state)
{
	char id[VOLUME_ID_BYTES], again[VOLUME_ID_BYTES], longest[130] = "";

	(void)state;
	assert_true(volume_id_of_name("pvc-1_a.b", id));
	assert_string_equal(id, "pvc-1_a.b");
	EACH(name, ".", "..", "../a", "a/b", ".work", "-a", "a\n", "\xff")
	{
		assert_false(volume_id_is_valid(*name));
		assert_true(volume_id_of_name(*name, id));
		assert_true(volume_id_is_valid(id));
		assert_true(volume_id_of_name(id, again));
		assert_string_not_equal(id, again);
	}
	assert_false(volume_id_of_name("", id));
	assert_true(volume_id_of_name(memset(longest, 'a', 128), id));
	assert_false(volume_id_of_name(memset(longest, 'a', 129), id));
	assert_false(volume_id_is_valid(longest));
}

static void no_safe_path_shows_a_record(void **state)
{
	(void)state;
	EACH(path, "", "/a", "/a/v", "/a/v/x", "/a/v/x/claims",
	     "/a/v/x/database", "/a/v/.trash/data")
	assert_false(volume_path_is_safe("/a/v", *path));
	EACH(path, "/b", "/a/vv", "/a/v/x/data", "/a/v/x/data/y")
	assert_true(volume_path_is_safe("/a/v", *path));
}

static void the_largest_record_is_read_back(void **state)
{
	struct volume_record read,
		record = {.source_kind = VOLUME_KIND_SNAPSHOT,
			  .created_ns = INT64_MAX,
			  .bytes = UINT64_MAX,
			  .files = 7};
	char text[VOLUME_RECORD_BYTES], again[VOLUME_RECORD_BYTES];

	(void)state;
	memset(record.source_id, 's', VOLUME_ID_BYTES - 1);
	memset(record.existing, '/', VOLUME_PATH_BYTES - 1);
	memset(record.options, '=', VOLUME_OPTIONS_BYTES - 1);
	const size_t bytes = volume_record_format(&record, text);

	assert_int_equal(volume_record_parse(text, bytes, &read), RFS_ERR_OK);
	assert_string_equal(read.options, record.options);
	volume_record_format(&read, again);
	assert_string_equal(again, text);
}

static enum rfs_err parse(const char *text)
{
	struct volume_record record;

	return volume_record_parse(text, strlen(text), &record);
}

static void a_stored_attr_writeback_is_dropped(void **state)
{
	static const char *const cases[][2] = {
		{"attr_writeback", ""},
		{"attr_writeback,ro", "ro"},
		{"ro,attr_writeback,commit=5", "ro,commit=5"},
	};
	char text[VOLUME_RECORD_BYTES], why[VOLUME_OPTIONS_BYTES];
	struct volume_record record;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text), "raftfs-volume=1\noptions=%s\n",
			 cases[i][0]);
		assert_int_equal(
			volume_record_parse(text, strlen(text), &record),
			RFS_ERR_OK);
		assert_string_equal(record.options, cases[i][1]);
		assert_false(volume_options_check(cases[i][0], why));
	}
}

static void damaged_and_later_records_are_refused(void **state)
{
	(void)state;
	EACH(text, "", "bytes=1\n", "raftfs-volume=1\nbytes=1",
	     "raftfs-volume=1\nbytes=1x\n", "raftfs-volume=1\nword\na=b\n")
	assert_int_equal(parse(*text), RFS_ERR_CORRUPT);
	assert_int_equal(parse("raftfs-volume=10\n"), RFS_ERR_VERSION);
	assert_int_equal(parse("raftfs-volume=1\nnew=key\n"), RFS_ERR_OK);
}

static void contradictory_requests_are_refused(void **state)
{
	(void)state;
	assert_null(volume_spec_fault(SPEC(.bytes = 2, .bytes_most = 2)));
	assert_non_null(volume_spec_fault(SPEC(.bytes = 3, .bytes_most = 2)));
	assert_non_null(volume_spec_fault(SPEC(.kind = VOLUME_KIND_SNAPSHOT)));
	assert_non_null(volume_spec_fault(SPEC(.existing = "/a", .files = 1)));
	assert_non_null(volume_spec_fault(SPEC(.options = "ro\nexisting=/")));
	assert_non_null(
		volume_spec_fault(SPEC(.has_mode = true, .mode = 010000)));
}

static void a_volume_satisfies_only_its_own_request(void **state)
{
	const struct volume ten = {.bytes = 10}, unlimited = {.bytes = 0};

	(void)state;
	assert_null(volume_spec_conflict(SPEC(.bytes = 9), &ten));
	assert_non_null(volume_spec_conflict(SPEC(.bytes = 11), &ten));
	assert_non_null(volume_spec_conflict(SPEC(.bytes_most = 9), &ten));
	assert_non_null(
		volume_spec_conflict(SPEC(.bytes_most = 9), &unlimited));
	assert_non_null(volume_spec_conflict(SPEC(.files = 1), &ten));
	assert_non_null(volume_spec_conflict(SPEC(.source_id = "a"), &ten));
	assert_non_null(volume_spec_conflict(SPEC(.existing = "/a"), &ten));
	assert_non_null(volume_spec_conflict(SPEC(.options = "ro"), &ten));
}

static void options_cannot_choose_another_directory(void **state)
{
	char why[VOLUME_OPTIONS_BYTES];

	(void)state;
	EACH(text, "", "ro", "fast", "timeout=1w,session=30sec",
	     "lease,commit=5,cache=64MiB,timeout=1.5min")
	assert_true(volume_options_check(*text, why));
	EACH(text, "ro,subdir=/", "config=1", "fsname=1", "ro,", "ro rw",
	     "commit", "commit=", "commit=5\\", "ro=1", "remount")
	assert_false(volume_options_check(*text, why));
	assert_non_null(strstr(why, "\"remount\""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_name_gets_its_own_valid_id),
		cmocka_unit_test(no_safe_path_shows_a_record),
		cmocka_unit_test(the_largest_record_is_read_back),
		cmocka_unit_test(a_stored_attr_writeback_is_dropped),
		cmocka_unit_test(damaged_and_later_records_are_refused),
		cmocka_unit_test(contradictory_requests_are_refused),
		cmocka_unit_test(a_volume_satisfies_only_its_own_request),
		cmocka_unit_test(options_cannot_choose_another_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
