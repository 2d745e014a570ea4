/* Commands that wait for their result, also several with one sequence number.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "storaged/log/submit.h"
#include "tests/unit/storaged/trio.h"

#define REPEATS 3

struct outcome {
	uint32_t count;
	enum rfs_err err;
	uint64_t ino;
};

static struct outcome outcomes[REPEATS];
static struct command command;

static int setup(void **state)
{
	struct trio *trio = trio_new(1);

	for (int i = 0; i < REPEATS; i++)
		outcomes[i] = (struct outcome){0};
	command = (struct command){
		.op = COMMAND_MKDIR,
		.session = trio->session,
		.seq = 1,
		.ino = INODE_ROOT,
		.name = {(const uint8_t *)"d", 1},
		.mode = 0755,
	};
	*state = trio;
	return 0;
}

static int teardown(void **state)
{
	trio_free(*state);
	return 0;
}

static void on_done(void *ctx, enum rfs_err err,
		    const struct machine_result *result)
{
	struct outcome *outcome = ctx;

	outcome->count++;
	outcome->err = err ? err : result->err;
	outcome->ino = err ? 0 : result->attr.ino;
}

/* None of them is proposed by itself. */
static void submit_repeats(struct trio *trio)
{
	for (int i = 1; i < REPEATS; i++)
		submit_command_after(trio->nodes[0].s.submit, &command,
				     3600 * NS_PER_SEC, on_done, &outcomes[i]);
}

static bool first_is_done(struct trio *trio)
{
	(void)trio;
	return outcomes[0].count > 0;
}

static void one_entry_answers_all_repeats_of_its_command(void **state)
{
	struct trio *trio = *state;

	submit_repeats(trio);
	submit_command(trio->nodes[0].s.submit, &command, on_done, outcomes);
	trio_until(trio, first_is_done);
	for (int i = 0; i < REPEATS; i++) {
		assert_int_equal(outcomes[i].count, 1);
		assert_int_equal(outcomes[i].err, RFS_ERR_OK);
		assert_int_equal(outcomes[i].ino, trio_find(trio, 1, "d"));
	}
}

static void a_stop_ends_each_repeat_once(void **state)
{
	struct trio *trio = *state;

	submit_command(trio->nodes[0].s.submit, &command, on_done, outcomes);
	submit_repeats(trio);
	trio_stop(trio, 1);
	for (int i = 0; i < REPEATS; i++) {
		assert_int_equal(outcomes[i].count, 1);
		assert_int_equal(outcomes[i].err, RFS_ERR_UNKNOWN);
	}
}

static void on_done_submit_again(void *ctx, enum rfs_err err,
				 const struct machine_result *result)
{
	struct trio *trio = ctx;

	on_done(outcomes, err, result);
	submit_repeats(trio);
}

/* As a command that has to wait does (mutation.c). */
static void a_result_does_not_answer_what_its_callback_submits(void **state)
{
	struct trio *trio = *state;

	submit_command(trio->nodes[0].s.submit, &command, on_done_submit_again,
		       trio);
	trio_until(trio, first_is_done);
	assert_int_equal(outcomes[0].err, RFS_ERR_OK);
	for (int i = 1; i < REPEATS; i++)
		assert_int_equal(outcomes[i].count, 0);
}

static void an_ended_session_proves_nothing_after_a_snapshot(void **state)
{
	struct trio *trio = *state;
	struct submit *submit = trio->nodes[0].s.submit;

	command.session += 1000;
	submit_command(submit, &command, on_done, &outcomes[0]);
	submit_restart(submit);
	submit_command(submit, &command, on_done, &outcomes[1]);
	trio_until(trio, first_is_done);
	assert_int_equal(outcomes[0].err, RFS_ERR_UNKNOWN);
	assert_int_equal(outcomes[1].err, RFS_ERR_NO_SESSION);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_entry_answers_all_repeats_of_its_command),
		TEST(a_stop_ends_each_repeat_once),
		TEST(an_ended_session_proves_nothing_after_a_snapshot),
		TEST(a_result_does_not_answer_what_its_callback_submits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
