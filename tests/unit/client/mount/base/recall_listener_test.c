/* The listener's thread, with a node that repeats each recall at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <semaphore.h>

#include "client/mount/base/recall_listener.h"
#include "tests/unit/client/fake_server.h"

#define HOUR_NS (3600 * NS_PER_SEC)
#define LEASE	(1u << RECALL_LEASE)
#define FILES	(1u << RECALL_FILES)

struct slow_holder {
	_Atomic bool listens;
	sem_t heard;
};

/* The lease comes first, and the poll for holds stays open. */
static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	const uint32_t kinds = request->flags;

	(void)ctx;
	reply->value = 9;
	reply->recall_kinds = (kinds & LEASE) ? LEASE : FILES;
	return (kinds & (LEASE | FILES)) ? FAKE_ANSWER : FAKE_SILENT;
}

static bool listens(void *holder)
{
	return ((const struct slow_holder *)holder)->listens;
}

static int64_t heard(void *holder, const struct recall_notice *notice)
{
	(void)notice;
	sem_post(&((struct slow_holder *)holder)->heard);
	return HOUR_NS;
}

static void a_slow_return_holds_up_no_other_kind(void **state)
{
	struct slow_holder holders[RECALL_KINDS] = {{.listens = false}};
	struct recall_listener listener;
	struct fake_server fake;
	struct raftfs *fs;

	fake_start(&fake, answer, *state);
	assert_int_equal(raftfs_open(fake.path, &fs), RFS_ERR_OK);
	recall_listener_init(&listener, fs);
	for (size_t i = 0; i < RECALL_KINDS; i++) {
		sem_init(&holders[i].heard, 0, 0);
		listener.holders[i] =
			(struct recall_holder){listens, heard, &holders[i]};
	}
	holders[RECALL_HOLDS].listens = holders[RECALL_LEASE].listens = true;
	recall_listener_wake(&listener, RECALL_LEASE);
	assert_int_equal(sem_wait(&holders[RECALL_LEASE].heard), 0);

	holders[RECALL_FILES].listens = true;
	for (int i = 0; i < 3; i++) {
		recall_listener_wake(&listener, RECALL_FILES);
		assert_int_equal(sem_wait(&holders[RECALL_FILES].heard), 0);
	}
	recall_listener_stop(&listener);
	assert_int_equal(sem_trywait(&holders[RECALL_LEASE].heard), -1);
	assert_int_equal(sem_trywait(&holders[RECALL_HOLDS].heard), -1);
	raftfs_close(fs);
	fake_stop(&fake);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_slow_return_holds_up_no_other_kind),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
