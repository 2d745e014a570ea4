/* A node is busy by commits, by clients, and by programs that hold its clock.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "shm/rfsclock.h"
#include "timesyncd/output/demand.h"
#include "timesyncd/output/publish.h"

static void commits_and_clients_count_for_a_while(void **state)
{
	(void)state;
	static struct conspage page = {
		.head = {.magic = CONSPAGE_MAGIC, .version = CONSPAGE_VERSION}};
	const struct cons_sample loads[] = {{.has_clients = true},
					    {.commit_index = 7}};
	struct demand demand = {0};
	int64_t raw_ns = NS_PER_SEC;

	assert_false(demand_poll(&demand, NULL, raw_ns));
	for (size_t i = 0; i < 2; i++) {
		struct cons_sample sample = loads[i];

		assert_false(demand_poll(&demand, &page, raw_ns));
		conspage_write(&page, &sample);
		assert_true(demand_poll(&demand, &page, raw_ns));
		assert_true(demand.busy);
		sample.has_clients = false;
		conspage_write(&page, &sample);
		raw_ns += DEMAND_HOLD_NS;
		assert_false(demand_poll(&demand, &page, raw_ns - 1));
		assert_true(demand_poll(&demand, &page, raw_ns));
		assert_false(demand.busy);
	}
}

static void a_program_counts_until_it_closes_the_clock(void **state)
{
	(void)state;
	char dir[] = "/tmp/raftfs-demand.XXXXXX", path[64];
	struct demand demand = {0};
	struct publish publish;
	struct rfsclock *clock;

	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/%s", dir, PUBLISH_FILE);
	assert_int_equal(publish_init_file(&publish, dir), RFS_ERR_OK);
	demand_open(&demand, dir);
	assert_false(demand_poll(&demand, NULL, NS_PER_SEC));
	assert_int_equal(rfsclock_open(path, &clock), 0);
	assert_true(demand_poll(&demand, NULL, 2 * NS_PER_SEC));
	assert_false(demand_poll(&demand, NULL, 60 * NS_PER_SEC));
	assert_true(demand.busy);
	rfsclock_close(clock);
	assert_true(demand_poll(&demand, NULL, 61 * NS_PER_SEC));
	assert_false(demand.busy);
	demand_close(&demand);
	publish_fini(&publish);
	unlink(path);
	rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(commits_and_clients_count_for_a_while),
		cmocka_unit_test(a_program_counts_until_it_closes_the_clock),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
