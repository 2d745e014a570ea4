/* Merges of mapped pages with what other hosts have written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>
#include <unistd.h>

#include "client/mount/file/page_bases.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define READ_AT	   10u /* the file's version */
#define MERGED_AT  20u

static struct page_bases bases;
static uint8_t kernel[65536], cluster[65536];
static struct bytes page;
static _Atomic uint64_t saved_version;

static int set_up(void **state)
{
	(void)state;
	page = (struct bytes){kernel, (size_t)getpagesize()};
	memset(kernel, '.', sizeof(kernel));
	memset(cluster, '.', sizeof(cluster));
	page_bases_init(&bases, &saved_version);
	page_bases_changed(&bases, 0, READ_AT);
	return page_bases_open(&bases) ? 0 : -1;
}

static int tear_down(void **state)
{
	(void)state;
	page_bases_close(&bases);
	assert_int_equal(bases.twin_bytes, 0);
	page_bases_fini(&bases);
	return 0;
}

static bool write_back(void)
{
	page_bases_begin_write(&bases, 1, 0, page);
	const bool is_merged = page_bases_merge(
		&bases, &(struct page_bases_merge){.serial = 1,
						   .data = page,
						   .content = cluster,
						   .version = MERGED_AT});

	page_bases_end_write(&bases, 1);
	return is_merged;
}

static void a_twin_writes_only_the_changed_bytes(void **state)
{
	(void)state;
	page_bases_read(&bases, 0, page.bytes, page, READ_AT);
	kernel[0] = 'm';
	cluster[1] = 'w';
	assert_true(write_back());
	assert_int_equal(page_bases_version(&bases, 0, 1), READ_AT);
	kernel[2] = 'm';
	assert_true(write_back());
	assert_memory_equal(cluster, "mwm.", 4);
	kernel[1] = 'm';
	assert_false(write_back());
}

static void a_checksum_allows_only_an_unchanged_page(void **state)
{
	(void)state;
	page_bases_write(&bases, 0, page);
	kernel[0] = 'm';
	assert_true(write_back());
	assert_int_equal(cluster[0], 'm');
	assert_int_equal(page_bases_version(&bases, 0, 1), MERGED_AT);
	page_bases_close(&bases);
	assert_true(page_bases_open(&bases));
	page_bases_write(&bases, 0, page);
	kernel[2] = 'm';
	cluster[1] = 'w';
	assert_false(write_back());
}

static void own_writes_and_holes_are_no_conflict(void **state)
{
	(void)state;
	page_bases_read(&bases, 0, page.bytes, page, READ_AT);
	page_bases_write(&bases, 1, bytes_of_text("p"));
	page_bases_zero(&bases, 2, 3);
	cluster[1] = 'p';
	cluster[2] = 0;
	kernel[1] = kernel[2] = 'm';
	assert_true(write_back());
	assert_memory_equal(cluster, ".mm.", 4);
}

static void an_unsure_page_fails_only_after_another_write(void **state)
{
	struct raftfs_attr attr = {.version = 11, .mtime_ns = 1, .ctime_ns = 2};

	(void)state;
	for (int has_written = 0; has_written < 2; has_written++) {
		page_bases_close(&bases);
		assert_true(page_bases_open(&bases));
		page_bases_write(&bases, 0, page);
		page_bases_write(&bases, 1, bytes_of_text("p"));
		kernel[0]++;
		page_bases_saw(&bases, &attr);
		assert_int_equal(write_back(), !has_written);
		attr.version++;
		attr.mtime_ns = attr.ctime_ns;
	}
}

static void the_mapping_wins_over_a_direct_write_of_its_host(void **state)
{
	(void)state;
	page_bases_bypass(&bases, page.bytes, page.bytes + 1);
	for (int is_bypassed = 0; is_bypassed < 2; is_bypassed++) {
		page_bases_read(&bases, 0, page.bytes, page, READ_AT);
		kernel[0]++;
		cluster[0] = cluster[1] = 'd';
		assert_int_equal(write_back(), is_bypassed);
		page_bases_bypass(&bases, 0, 2);
	}
	assert_int_equal(cluster[0], kernel[0]);
	assert_int_equal(cluster[1], 'd');
}

/* The file has this version when the mount's next process looks at it. */
static bool survives_restart(uint64_t version)
{
	assert_int_equal(tear_down(NULL), 0);
	page_bases_init(&bases, &saved_version);
	assert_true(page_bases_open(&bases));
	page_bases_inherit(&bases);
	page_bases_saw(&bases, &(struct raftfs_attr){.version = version});
	kernel[0]++;
	return write_back();
}

static void an_inherited_page_fails_only_after_another_write(void **state)
{
	(void)state;
	assert_true(survives_restart(READ_AT));
	page_bases_changed(&bases, 0, 0);
	assert_true(survives_restart(READ_AT + 1));
	assert_false(survives_restart(READ_AT + 2));
}

static void a_foreign_change_ends_the_span(void **state)
{
	(void)state;
	page_bases_changed(&bases, READ_AT, 12);
	assert_int_equal(page_bases_alone(&bases).first, READ_AT);
	page_bases_changed(&bases, 13, 14);
	assert_int_equal(page_bases_alone(&bases).first, 13);
	assert_int_equal(page_bases_alone(&bases).last, 14);
}

static void a_read_during_a_drop_keeps_holes_in_doubt(void **state)
{
	(void)state;
	page_bases_read(&bases, 0, page.bytes, page, READ_AT);
	const struct page_bases_cached cached = page_bases_cached(&bases);

	page_bases_read(&bases, 0, page.bytes, page, READ_AT);
	page_bases_dropped(&bases, cached);
	assert_int_equal(page_bases_cached(&bases).end, page.bytes);
	page_bases_dropped(&bases, page_bases_cached(&bases));
	assert_int_equal(page_bases_cached(&bases).end, 0);
}

static void a_trim_keeps_only_pages_that_came_meanwhile(void **state)
{
	uint64_t offset = 0;

	(void)state;
	while (!page_bases_begin_trim(&bases))
		page_bases_read(&bases, offset += 1 << 20, 1, (struct bytes){0},
				READ_AT);
	page_bases_read(&bases, 0, page.bytes, page, READ_AT);
	page_bases_end_trim(&bases);
	assert_int_equal(table_count(&bases.groups), 1);
	assert_int_equal(page_bases_version(&bases, 0, 1), READ_AT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_twin_writes_only_the_changed_bytes),
		TEST(a_checksum_allows_only_an_unchanged_page),
		TEST(own_writes_and_holes_are_no_conflict),
		TEST(an_unsure_page_fails_only_after_another_write),
		TEST(the_mapping_wins_over_a_direct_write_of_its_host),
		TEST(an_inherited_page_fails_only_after_another_write),
		TEST(a_foreign_change_ends_the_span),
		TEST(a_read_during_a_drop_keeps_holes_in_doubt),
		TEST(a_trim_keeps_only_pages_that_came_meanwhile),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
