/* Entries that no point directly precedes: their time is exact or called a
 * guess. tests/unit/storaged/core/snapshot/timetravel_test.c follows whole
 * logs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "client/cli/admin/log_time.h"

struct page {
	DistributedFs__RaftLog log;
	ProtobufCBinaryData points[2];
	uint8_t images[2][512];
};

static enum rfs_err put_point(void *txn, struct bytes key, struct bytes value)
{
	struct page *page = txn;
	const size_t i = page->log.n_time_points++;

	(void)key;
	memcpy(page->images[i], value.data, value.bytes);
	page->points[i] = (ProtobufCBinaryData){value.bytes, page->images[i]};
	page->log.time_points = page->points;
	return RFS_ERR_OK;
}

/* Entry i has the stamp i seconds. */
static void add_point(struct page *page, uint64_t index, int64_t shift_ns)
{
	static const struct kv_ops ops = {.put = put_point};
	const struct meta meta = {
		.applied_index = index,
		.ts_ns = (int64_t)index * NS_PER_SEC,
		.filetime = {.shift_ns = shift_ns, .target_ns = shift_ns},
	};

	meta_save(&(struct kv){.ops = &ops, .txn = page}, &meta);
}

static void expect(struct log_time *time, const struct page *page,
		   uint64_t index, int64_t shift_ns, bool is_sure)
{
	const DistributedFs__RaftLogEntry entry = {
		.index = index, .ts_ns = (int64_t)index * NS_PER_SEC};
	int64_t time_ns;

	assert_int_equal(log_time_next(time, &page->log, &entry, &time_ns),
			 is_sure);
	assert_int_equal(time_ns - entry.ts_ns, shift_ns);
}

static void between_points_that_agree_a_time_is_exact(void **state)
{
	struct log_time time = {.meta.applied_index = 0};
	struct page page = {.log.n_time_points = 0};

	(void)state;
	add_point(&page, 10, 7);
	add_point(&page, 20, 7);
	expect(&time, &page, 15, 7, true);
}

static void a_step_that_was_compacted_leaves_a_guess(void **state)
{
	struct log_time time = {.meta.applied_index = 0};
	struct page page = {.log.n_time_points = 0};

	(void)state;
	expect(&time, &page, 18, 0, false);
	add_point(&page, 10, 7);
	add_point(&page, 20, 9);
	expect(&time, &page, 19, 9, false);
	for (uint64_t index = 20; index < 23; index++)
		expect(&time, &page, index, 9, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(between_points_that_agree_a_time_is_exact),
		cmocka_unit_test(a_step_that_was_compacted_leaves_a_guess),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
