/* Which requests count, and for which client. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/err.h"
#include "proto/activity.h"
#include "storaged/request/meters.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

/* A request of 10 bytes gets an answer of 200 bytes after 7 ns. */
static void serve(struct meter *meter, DistributedFs__FileOp op,
		  enum rfs_err err)
{
	DistributedFs__FileRequest request = {.op = op, .data.len = 10};
	DistributedFs__FileReply reply = {.err = err, .data.len = 200};
	struct metered metered;

	meter_begin(&metered, meter, &request, 100);
	meter_reply(&metered, &reply);
	meter_end(&metered, 107);
}

static const DistributedFs__Activity *report(struct meters *meters)
{
	DistributedFs__Activity *activity = activity_begin();

	meters_report(meters, activity);
	meters_list(meters, 0, activity);
	return activity;
}

static void only_work_of_the_user_counts(void **state)
{
	struct meters *meters = meters_new();
	struct meter *meter = meter_open_remote(meters, "build7");
	const DistributedFs__ClientActivity *client;

	(void)state;
	serve(meter, OP(READ), RFS_ERR_OK);
	serve(meter, OP(WRITE), RFS_ERR_OK);
	serve(meter, OP(WRITE), RFS_ERR_NOSPC);
	serve(meter, OP(RENEW_SESSION), RFS_ERR_OK);
	serve(meter, OP(RECALLS), RFS_ERR_OK);
	serve(meter, OP(WATCH), RFS_ERR_OK);
	client = report(meters)->clients[0];
	assert_int_equal(client->reads->count, 1);
	assert_int_equal(client->reads->bytes, 200);
	assert_int_equal(client->writes->sum_ns, 14);
	assert_int_equal(client->writes->bytes, 10);
	assert_int_equal(client->waiting, 0);
	meters_free(meters);
}

static void connections_of_a_process_share_a_meter(void **state)
{
	struct meters *meters = meters_new();
	int pair[2];

	(void)state;
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	assert_ptr_equal(meter_open_local(meters, pair[0]),
			 meter_open_local(meters, pair[1]));
	assert_int_equal(report(meters)->clients[0]->pid, getpid());
	assert_int_equal(report(meters)->clients[0]->connections, 2);
	close(pair[0]);
	close(pair[1]);
	meters_free(meters);
}

static void a_full_table_drops_the_client_that_left_first(void **state)
{
	struct meters *meters = meters_new();
	struct meter *all[METERS_MAX + 1];
	char name[16];

	(void)state;
	for (unsigned int i = 0; i <= METERS_MAX; i++) {
		snprintf(name, sizeof(name), "c%u", i);
		all[i] = meter_open_remote(meters, name);
		serve(all[i], OP(WRITE), RFS_ERR_OK);
	}
	assert_int_equal(report(meters)->n_clients, METERS_MAX);
	assert_int_equal(report(meters)->written_bytes, 10 * (METERS_MAX + 1));
	meter_close(all[9]);
	meter_close(all[3]);
	assert_ptr_equal(meter_open_remote(meters, "new"), all[9]);
	assert_int_equal(report(meters)->clients[9]->writes->count, 0);
	assert_true(report(meters)->clients[9]->id > METERS_MAX);
	assert_string_equal(report(meters)->clients[3]->name, "c3");
	meters_free(meters);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_work_of_the_user_counts),
		cmocka_unit_test(connections_of_a_process_share_a_meter),
		cmocka_unit_test(a_full_table_drops_the_client_that_left_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
