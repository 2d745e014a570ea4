/* The end of a wait for a lock, against scripted answers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/core/applock.h"

#define INO	5u
#define SESSION 7u
#define TICKET	11u

static void expect_call(struct applock *applock, struct fences *fences,
			int64_t now_ns, enum lockcall_op op, uint64_t value)
{
	assert_int_equal(applock_step(applock, fences, now_ns),
			 APPLOCK_NEEDS_CALL);
	assert_int_equal(applock->call.op, op);
	applock->call.session = SESSION;
	applock->call.value = value;
}

/* Wait in vain, and cancel with this answer. Returns the file's fence. */
static uint64_t give_up(struct applock *applock, enum rfs_err err, bool waited)
{
	struct fences fences = {.latest = 0};

	*applock = (struct applock){.ino = INO, .wait_ns = NS_PER_SEC};
	assert_int_equal(applock_step(applock, &fences, 0),
			 APPLOCK_NEEDS_SETTLE);
	expect_call(applock, &fences, 0, LOCKCALL_OPEN, 0);
	expect_call(applock, &fences, 0, LOCKCALL_WAIT, TICKET);
	expect_call(applock, &fences, NS_PER_SEC, LOCKCALL_CANCEL, waited);
	assert_int_equal(applock->call.lock.ticket, TICKET);
	applock->call.err = err;
	assert_int_equal(applock_step(applock, &fences, NS_PER_SEC),
			 APPLOCK_NEEDS_NOTHING);
	const uint64_t fence = fences_get(&fences, INO);

	fences_fini(&fences);
	return fence;
}

static void a_wait_that_is_over_is_cancelled(void **state)
{
	struct applock applock;

	(void)state;
	assert_int_equal(give_up(&applock, RFS_ERR_OK, true), 0);
	assert_int_equal(applock.err, RFS_ERR_LOCKED);
	assert_false(applock.in_doubt);
}

static void a_grant_at_the_last_moment_counts(void **state)
{
	struct applock applock;

	(void)state;
	assert_int_equal(give_up(&applock, RFS_ERR_OK, false), SESSION);
	assert_int_equal(applock.err, RFS_ERR_OK);
}

static void a_cancel_without_an_answer_leaves_a_doubt(void **state)
{
	struct applock applock;

	(void)state;
	assert_int_equal(give_up(&applock, RFS_ERR_UNKNOWN, false), 0);
	assert_int_equal(applock.err, RFS_ERR_LOCKED);
	assert_true(applock.in_doubt);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_wait_that_is_over_is_cancelled),
		cmocka_unit_test(a_grant_at_the_last_moment_counts),
		cmocka_unit_test(a_cancel_without_an_answer_leaves_a_doubt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
