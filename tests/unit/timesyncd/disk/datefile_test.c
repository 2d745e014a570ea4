/* The date file keeps a host's count across boots and releases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "timesyncd/disk/datefile.h"

#define S	NS_PER_SEC
#define HOUR	(3600 * S)
#define DATE_NS (RAFTFS_RELEASE_S * S)

static char dir[] = "/tmp/datefile_test.XXXXXX";
static struct datefile file;

/* The daemon starts 10 s after the boot. */
static struct hostdate start(uint32_t boot, int64_t wall_ns)
{
	struct hostdate date;

	datefile_open(&file, dir);
	hostdate_init(&date, &file.held, boot,
		      (struct hostdate_now){10 * S, wall_ns, 10 * S});
	return date;
}

static void write_earlier_format(uint32_t boot, int64_t saved_ns)
{
	const int64_t fields[] = {
		saved_ns, boot, EVIDENCE_BOOTED, DATE_NS - 10 * S, 0, 0, 0};

	datefile_open(&file, dir);
	FILE *out = fopen(file.path, "we");

	assert_non_null(out);
	fputs("raftfs-date 1\n", out);
	for (size_t i = 0; i < 7; i++)
		fprintf(out, "%20" PRId64 "%c", fields[i], i < 6 ? ' ' : '\n');
	assert_int_equal(fclose(out), 0);
}

static void the_count_keeps_its_distance_from_the_clock(void **state)
{
	struct hostdate date = start(1, DATE_NS);

	(void)state;
	hostdate_count_from(&date, DATE_NS - HOUR);
	datefile_keep(&file, &date, HOUR);
	assert_true(start(1, DATE_NS).record.had_date);
	date = start(2, DATE_NS + 5 * HOUR);
	assert_false(date.record.had_date);
	assert_int_equal(hostdate_count_ns(&date), DATE_NS + 4 * HOUR);
}

static void a_file_of_an_earlier_release_counts_from_its_date(void **state)
{
	(void)state;
	write_earlier_format(1, DATE_NS - HOUR);
	struct hostdate date = start(1, DATE_NS);

	assert_true(date.record.had_date);
	assert_int_equal(hostdate_count_ns(&date), DATE_NS - HOUR);
	date = start(2, DATE_NS);
	assert_int_equal(hostdate_past_ns(&date), DATE_NS - HOUR);
	assert_false(evidence_is_date(hostdate_count_ns(&date)));
}

static int set_up(void **state)
{
	(void)state;
	return mkdtemp(dir) == NULL;
}

static int tear_down(void **state)
{
	(void)state;
	return unlink(file.path) != 0 || rmdir(dir) != 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_count_keeps_its_distance_from_the_clock),
		cmocka_unit_test(
			a_file_of_an_earlier_release_counts_from_its_date),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
