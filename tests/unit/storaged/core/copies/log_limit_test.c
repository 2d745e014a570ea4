/* Synced writes use the log only where that is faster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/core/copies/log_limit.h"

/* Returns how many of 100 writes of 1 MiB use the log. */
static unsigned int logged_percent(struct log_limit *limit, int64_t sync_ms,
				   int64_t link_mbit)
{
	const int64_t sync_ns = sync_ms * NS_PER_MS;
	const int64_t link_ns = 8 * NS_PER_SEC / link_mbit;
	unsigned int count = 0;

	for (int i = 0; i < 100; i++) {
		if (log_limit_room_bytes(limit) >= MIB) {
			log_limit_begin(limit, MIB);
			log_limit_end(limit, MIB, sync_ns + 3 * link_ns);
			count++;
		} else {
			log_limit_note_commit(limit, sync_ns);
			log_limit_note_upload(limit, MIB, sync_ns + link_ns);
		}
	}
	return count;
}

static void the_limit_follows_disks_and_links(void **state)
{
	struct log_limit limit = log_limit_initial();

	(void)state;
	assert_int_equal(logged_percent(&limit, 30, 10), 0);
	assert_in_range(logged_percent(&limit, 1, 1000), 1, 3);
	assert_in_range(logged_percent(&limit, 30, 1000), 99, 100);
	assert_int_equal(logged_percent(&limit, 30, 10), 1);
	assert_int_equal(logged_percent(&limit, 30, 1000), 99);
}

static void many_writers_do_not_flood_the_log(void **state)
{
	struct log_limit limit = log_limit_initial();

	(void)state;
	log_limit_begin(&limit, limit.bytes);
	assert_int_equal(log_limit_room_bytes(&limit), limit.bytes);
	log_limit_begin(&limit, limit.bytes);
	assert_int_equal(log_limit_room_bytes(&limit), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_limit_follows_disks_and_links),
		cmocka_unit_test(many_writers_do_not_flood_the_log),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
