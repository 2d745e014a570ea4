/* The steps of a holder at moments that threads and a real node seldom give.
 * deleg_test runs them with threads, and the simulator with a whole cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/core/deleg_core_acquire.h"
#include "client/mount/core/deleg_core_flush.h"
#include "client/mount/core/deleg_core_full.h"
#include "client/mount/core/deleg_core_ops.h"
#include "client/mount/core/deleg_core_deposit.h"
#include "storaged/core/batch.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name

#define DIR	  2u
#define SESSION	  5u
#define HOLD	  7u
#define FIRST_INO 100u

static const struct recall_notice recall = {.object = HOLD, .wanted = DIR};
static const struct deleg_core_goal goal = {.ino = DIR};

struct scene {
	struct deleg_core core;
	struct deleg_core_acquire acquire;
	struct deleg_core_goal goal;
	struct deleg_core_now now;
	DistributedFs__FileRequest request;
	DistributedFs__FileReply reply;
	int64_t due_raw_ns;
	int64_t session_ns;
	int64_t cached_raw_ns; /* of the oldest data of open files; 0: none */
};

static bool has_cached(void *ctx, int64_t raw_ns)
{
	const struct scene *scene = ctx;

	return scene->cached_raw_ns != 0 && scene->cached_raw_ns < raw_ns;
}

static int set_up(void **state)
{
	struct scene *scene = calloc(1, sizeof(*scene));

	deleg_core_init(&scene->core, 4 * NS_PER_SEC);
	scene->core.has_cached = has_cached;
	scene->core.has_cached_ctx = scene;
	distributed_fs__file_reply__init(&scene->reply);
	scene->now.raw_ns = 100 * NS_PER_SEC;
	scene->session_ns = 60 * NS_PER_SEC;
	scene->goal = goal;
	*state = scene;
	return 0;
}

static bool sends(struct scene *scene)
{
	distributed_fs__file_request__init(&scene->request);
	return deleg_core_flush_next(&scene->core, scene->now, &scene->request,
				     &scene->due_raw_ns);
}

static void hear(struct scene *scene, enum rfs_err err)
{
	deleg_core_flush_heard(&scene->core, scene->now, err, &scene->reply);
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	if (scene->core.outbox.deposits != NULL) /* the test has failed */
		outbox_fini(&scene->core.outbox);
	deleg_core_stop(&scene->core);
	while (sends(scene))
		hear(scene, RFS_ERR_OK);
	assert_true(deleg_core_is_idle(&scene->core));
	free(scene);
	return 0;
}

static enum deleg_core_acquire_step step(struct scene *scene)
{
	distributed_fs__file_request__init(&scene->request);
	return deleg_core_acquire_next(&scene->core, scene->now,
				       &scene->acquire, &scene->request);
}

/* DIR is empty. err: of the grant. session: in use at the end. */
static enum deleg_core_acquired acquire(struct scene *scene, enum rfs_err err,
					uint64_t session)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	const struct deleg_core_answer answer = {
		.err = err,
		.reply = &reply,
		.attr = {.ino = DIR, .mode = S_IFDIR | 0755, .nlink = 2},
		.session = SESSION,
		.session_ns = scene->session_ns,
	};

	reply.raft_index = HOLD;
	deleg_core_acquire_begin(&scene->core, &scene->acquire, scene->goal);
	while (step(scene) == DELEG_CORE_ACQUIRE_SEND) {
		reply.value =
			scene->request.op == OP(HOLD_NUMBERS) ? FIRST_INO : 0;
		deleg_core_acquire_heard(&scene->acquire, &answer);
	}
	return deleg_core_acquire_end(&scene->core, scene->now, &scene->acquire,
				      session);
}

static enum deleg_core_step make_dir(struct scene *scene)
{
	const struct command command = {.op = COMMAND_MKDIR,
					.ino = DIR,
					.name = {(const uint8_t *)"d", 1},
					.mode = 0755};
	struct deleg_core_change change = {
		.command = &command, .file_ns = 1, .was_offered = true};

	return deleg_core_change(&scene->core, scene->now, &change);
}

static void assert_returns(struct scene *scene, uint64_t done)
{
	assert_true(sends(scene));
	assert_int_equal(scene->request.target_ino, HOLD);
	assert_int_equal(scene->request.offset, done);
	assert_int_equal(scene->request.flags, COMMAND_HOLD_END);
}

static void a_batch_is_sent_within_250_ms_of_its_first_change(void **state)
{
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = DIR,
				      .set_mask = COMMAND_SET_MODE};
	struct deleg_core_change later = {.command = &chmod, .file_ns = 1};
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	assert_false(sends(scene));
	const int64_t due_raw_ns = scene->due_raw_ns;

	assert_in_range(due_raw_ns - scene->now.raw_ns, 100 * NS_PER_MS,
			250 * NS_PER_MS);
	scene->now.raw_ns = due_raw_ns - 1;
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &later),
			 DELEG_CORE_DONE);
	assert_false(sends(scene));
	scene->now.raw_ns = due_raw_ns;
	assert_true(sends(scene));
	assert_true(scene->request.data.len > 0);
	hear(scene, RFS_ERR_OK);
	assert_false(deleg_core_is_behind(&scene->core, DIR));
}

static void only_a_new_inode_needs_numbers(void **state)
{
	struct scene *scene = *state;
	const struct command command = {.op = COMMAND_SETATTR,
					.ino = DIR,
					.set_mask = COMMAND_SET_MODE};
	struct deleg_core_change change = {.command = &command, .file_ns = 1};

	scene->goal.skips_numbers = true;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &change),
			 DELEG_CORE_DONE);
	assert_int_equal(make_dir(scene), DELEG_CORE_NUMBERS);
}

static void hear_numbers(struct scene *scene, uint64_t first)
{
	deleg_core_acquire_numbers(&scene->core, &scene->request);
	scene->reply.value = first;
	deleg_core_acquire_numbers_heard(&scene->core, &scene->request,
					 RFS_ERR_OK, &scene->reply);
}

static void numbers_rise_although_answers_overtake(void **state)
{
	struct scene *scene = *state;
	const uint64_t later = FIRST_INO + 4096;

	scene->goal.skips_numbers = true;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	hear_numbers(scene, later);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	hear_numbers(scene, FIRST_INO);
	assert_int_equal(scene->core.next_ino, later + 1);
	hear_numbers(scene, later + 4096);
	assert_int_equal(scene->core.next_ino, later + 4096);
}

static void a_listing_begins_no_delegation(void **state)
{
	struct scene *scene = *state;

	scene->goal.only_asks = true;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION),
			 DELEG_CORE_NOT_NOW);
	assert_true(deleg_core_is_idle(&scene->core));
}

static void a_leader_with_a_full_disk_loses_no_change(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	(void)deleg_core_sync(&scene->core);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_NOSPC);
	assert_int_equal(scene->core.loss_err, RFS_ERR_OK);
	scene->now.raw_ns += NS_PER_SEC;
	assert_true(sends(scene));
	assert_true(scene->request.data.len > 0);
	hear(scene, RFS_ERR_OK);
}

static void a_short_session_shortens_the_lease(void **state)
{
	struct scene *scene = *state;

	scene->session_ns = 4 * NS_PER_SEC;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	scene->now.raw_ns += 2700 * NS_PER_MS - 1;
	assert_true(deleg_core_has(&scene->core, scene->now, DIR));
	scene->now.raw_ns++;
	assert_false(deleg_core_has(&scene->core, scene->now, DIR));
}

static void a_grant_without_an_answer_is_returned_when_recalled(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_LOCKED, SESSION),
			 DELEG_CORE_REFUSED);
	assert_false(deleg_core_listens(&scene->core));
	assert_int_equal(acquire(scene, RFS_ERR_UNKNOWN, SESSION),
			 DELEG_CORE_REFUSED);
	assert_true(deleg_core_take_effects(&scene->core) & DELEG_CORE_LISTEN);
	assert_true(deleg_core_listens(&scene->core));
	deleg_core_recalled(&scene->core, scene->now, &recall);
	assert_returns(scene, 0);
	hear(scene, RFS_ERR_OK);
}

/* The cluster ignores an end that names fewer parts than it has had. */
static void a_return_is_repeated_with_the_parts_that_were_done(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	(void)deleg_core_sync(&scene->core);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_OK);
	scene->now.raw_ns += 4 * NS_PER_SEC;
	assert_true(sends(scene));
	hear(scene, RFS_ERR_IO);
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_TIMEDOUT);
	deleg_core_recalled(&scene->core, scene->now, &recall);
	assert_false(sends(scene));
	scene->now.raw_ns = scene->due_raw_ns;
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_OK);
	assert_true(deleg_core_is_idle(&scene->core));
}

static void a_hold_of_an_earlier_session_does_not_begin(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION + 1),
			 DELEG_CORE_REFUSED);
	assert_false(deleg_core_has(&scene->core, scene->now, DIR));
	assert_returns(scene, 0);
	hear(scene, RFS_ERR_HOLD_LOST);
}

static void an_acquire_and_changes_outside_exclude_one_another(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(make_dir(scene), DELEG_CORE_OUTSIDE);
	deleg_core_acquire_begin(&scene->core, &scene->acquire, goal);
	assert_int_equal(step(scene), DELEG_CORE_ACQUIRE_WAIT);
	assert_int_equal(make_dir(scene), DELEG_CORE_WAIT);
	deleg_core_leave(&scene->core);
	assert_int_equal(deleg_core_take_effects(&scene->core),
			 DELEG_CORE_WAKE);
	assert_int_equal(step(scene), DELEG_CORE_ACQUIRE_SEND);
	assert_int_equal(make_dir(scene), DELEG_CORE_WAIT);
}

/* The cluster would refuse the repetition of a batch that has ended the
 * delegation. */
static void a_hold_ends_after_its_last_changes(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	deleg_core_recalled(&scene->core, scene->now, &recall);
	assert_true(sends(scene));
	assert_int_equal(scene->request.flags, 0);
	hear(scene, RFS_ERR_OK);
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_OK);
}

/* The shorter ones may be repetitions, so they do not renew the lease. */
static void a_slow_link_gets_shorter_batches(void **state)
{
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = DIR,
				      .set_mask = COMMAND_SET_MODE};
	struct deleg_core_change change = {.command = &chmod, .file_ns = 1};
	struct scene *scene = *state;
	const int64_t first_raw_ns = scene->now.raw_ns;

	scene->core.is_remote = true;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	while (!sends(scene))
		(void)deleg_core_change(&scene->core, scene->now, &change);
	const size_t bytes = scene->request.data.len;

	scene->now.raw_ns += 3 * NS_PER_SEC;
	hear(scene, RFS_ERR_UNKNOWN);
	scene->now.raw_ns += NS_PER_SEC;
	while (scene->core.done < COMMAND_PARTS_MAX) {
		assert_true(sends(scene));
		assert_true(scene->request.data.len < bytes);
		hear(scene, RFS_ERR_OK);
	}
	assert_int_equal(scene->core.lease.start.raw_ns, first_raw_ns);
}

static void writes_become_one_only_for_one_user(void **state)
{
	const uint32_t uids[] = {7, 7, 8};
	struct command write = {.op = COMMAND_WRITE,
				.ino = FIRST_INO,
				.data = {(const uint8_t *)"x", 1}};
	struct batch_part part;
	struct outbox outbox;
	size_t at = 0;

	(void)state;
	assert_true(outbox_init(&outbox, SESSION));
	for (; write.offset < 3; write.offset++) {
		write.user.uid = uids[write.offset];
		assert_int_equal(
			outbox_add(&outbox,
				   &(struct outchange){.command = &write}),
			RFS_ERR_OK);
	}
	const struct outbatch *batch = outbox_next(&outbox, true);

	assert_int_equal(batch->parts, 2);
	for (uint32_t uid = 7; uid <= 8; uid++) {
		assert_true(batch_next(
			(struct bytes){batch->data, batch->bytes}, &at, &part));
		assert_int_equal(command_decode(part.image.data,
						part.image.bytes, &write),
				 RFS_ERR_OK);
		assert_int_equal(write.user.uid, uid);
	}
	outbox_fini(&outbox);
}

static void a_read_names_the_hold_only_during_its_lease(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	deleg_core_mark_read(&scene->core, scene->now, 9, &scene->request);
	assert_int_equal(scene->request.under_hold, HOLD);
	assert_int_equal(scene->request.known_index, 9);
	scene->now.raw_ns += scene->core.lease.whole_ns;
	deleg_core_mark_read(&scene->core, scene->now, 9, &scene->request);
	assert_int_equal(scene->request.under_hold, 0);
}

static void small_writes_fill_their_batch(void **state)
{
	static const uint8_t page[4096];
	struct command command = {.op = COMMAND_WRITE,
				  .ino = FIRST_INO,
				  .data = {page, sizeof(page)}};
	const struct outchange change = {.command = &command};
	struct outbox outbox;

	(void)state;
	assert_true(outbox_init(&outbox, SESSION));
	for (; !outbox_has_full(&outbox); command.offset += sizeof(page))
		assert_int_equal(outbox_add(&outbox, &change), RFS_ERR_OK);
	assert_true(outbox.batches->bytes + 2 * sizeof(page) >
		    (size_t)COMMAND_INLINE_MAX_BYTES);
	outbox_fini(&outbox);
}

static void a_full_batch_does_not_wait(void **state)
{
	const struct command command = {.op = COMMAND_UNLINK,
					.ino = DIR,
					.name = {(const uint8_t *)"f", 1}};
	const struct outchange change = {.command = &command};
	struct outbox outbox;

	(void)state;
	assert_true(outbox_init(&outbox, SESSION));
	for (uint32_t i = 0; i <= COMMAND_PARTS_MAX; i++) {
		assert_null(outbox_next(&outbox, false));
		assert_int_equal(outbox_add(&outbox, &change), RFS_ERR_OK);
	}
	assert_non_null(outbox_next(&outbox, false));
	outbox_fini(&outbox);
}

/* Writes until a batch is full, and commits it. Returns its bytes. */
static size_t commit_batch(struct scene *scene, int64_t took_ns)
{
	static const uint8_t data[16384];
	const struct command command = {.op = COMMAND_WRITE,
					.ino = FIRST_INO,
					.data = {data, sizeof(data)}};
	const struct outchange change = {.command = &command,
					 .raw_ns = scene->now.raw_ns};

	while (!sends(scene))
		assert_int_equal(outbox_add(&scene->core.outbox, &change),
				 RFS_ERR_OK);
	scene->now.raw_ns += took_ns;
	hear(scene, RFS_ERR_OK);
	return scene->request.data.len;
}

static bool batches_become_long(struct scene *scene, int64_t took_ns)
{
	(void)commit_batch(scene, took_ns);
	(void)commit_batch(scene, took_ns);
	return commit_batch(scene, took_ns) > (size_t)COMMAND_INLINE_MAX_BYTES;
}

static void batches_are_long_if_the_cluster_is_quick(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_true(batches_become_long(scene, 10 * NS_PER_MS));
	assert_false(batches_become_long(scene, 300 * NS_PER_MS));
}

static bool restore_into(void *outbox, const struct outcopy *copy)
{
	return outbox_restore(outbox, copy);
}

static void times_and_the_next_chmod_are_one_part(void **state)
{
	const struct command times = {.op = COMMAND_SETATTR,
				      .ino = DIR,
				      .set_mask = COMMAND_SET_MTIME |
						  COMMAND_SET_ATIME_NOW,
				      .mtime_ns = 77};
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = DIR,
				      .set_mask = COMMAND_SET_MODE,
				      .mode = 0700};
	struct command elsewhere = chmod, both;
	const struct command *commands[] = {&times, &chmod,	&chmod,
					    &times, &elsewhere, &times};
	struct outbox outbox, restored;
	struct outchange change = {.save = restore_into, .save_ctx = &restored};
	struct batch_part part;
	size_t at = 0;

	(void)state;
	elsewhere.ino++;
	assert_true(outbox_init(&outbox, SESSION));
	assert_true(outbox_init(&restored, 0));
	for (size_t i = 0; i < 6; i++) {
		change.command = commands[i];
		change.ts_ns++;
		assert_int_equal(outbox_add(&outbox, &change), RFS_ERR_OK);
	}
	const struct outbatch *batch = outbox_next(&outbox, true);

	assert_int_equal(batch->parts, 5);
	assert_memory_equal(batch->data, restored.batches->data, batch->bytes);
	assert_true(batch_next((struct bytes){batch->data, batch->bytes}, &at,
			       &part));
	assert_int_equal(
		command_decode(part.image.data, part.image.bytes, &both),
		RFS_ERR_OK);
	assert_int_equal(both.set_mask, COMMAND_SET_MTIME | COMMAND_SET_ATIME |
						COMMAND_SET_MODE);
	assert_true(part.ts_ns == 2 && both.atime_ns == 1 &&
		    both.mtime_ns == 77 && both.mode == 0700);

	/* A part that is being sent stays as it is. */
	change.command = &chmod;
	assert_int_equal(outbox_add(&outbox, &change), RFS_ERR_OK);
	assert_int_equal(outbox_count(&outbox), 6);
	assert_int_equal(outbox_count(&restored), 6);
	outbox_fini(&outbox);
	outbox_fini(&restored);
}

static void a_refusal_that_lasts_has_a_reason(void **state)
{
	static const struct {
		enum rfs_err err;
		enum deleg_core_obstacle obstacle;
	} refusals[] = {
		{RFS_ERR_NOTSUP, DELEG_CORE_NOT_OFFERED},
		{RFS_ERR_LOCKED, DELEG_CORE_SHARED},
		{RFS_ERR_NOSPC, DELEG_CORE_DISK_FULL},
		{RFS_ERR_TIMEDOUT, DELEG_CORE_NO_OBSTACLE},
	};
	struct scene *scene = *state;

	for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
		assert_int_equal(acquire(scene, refusals[i].err, SESSION),
				 DELEG_CORE_REFUSED);
		assert_int_equal(scene->acquire.obstacle, refusals[i].obstacle);
	}
}

/* --- bursts (H19) --- */

/* A change of a name, 10 ms after the last. Returns whether it is delegated, or
 * would acquire the directory. */
static bool is_fast(struct scene *scene, int32_t thread, uint64_t dir,
		    struct deleg_core_heat *heat)
{
	char name[32];
	const struct command command = {
		.op = COMMAND_CREATE,
		.ino = dir,
		.name = {(const uint8_t *)name,
			 (size_t)snprintf(name, sizeof(name), "%lld",
					  (long long)scene->now.raw_ns)},
		.mode = 0644};
	struct deleg_core_change change = {
		.command = &command, .file_ns = 1, .thread = thread};
	const struct deleg_core_visit visit = {
		.command = &command,
		.heat = heat,
		.thread = thread,
		.path = {.dirs = {dir}, .count = 1}};
	struct deleg_core_goal wanted;

	scene->now.raw_ns += 10 * NS_PER_MS;
	if (deleg_core_change(&scene->core, scene->now, &change) !=
	    DELEG_CORE_CHOOSE)
		return true;
	return deleg_core_acquire_pays(&scene->core, scene->now, &visit,
				       &wanted);
}

static void only_the_thread_or_directory_of_a_burst_acquires(void **state)
{
	struct deleg_core_heat heats[3] = {0};

	for (int i = 0; i < 10; i++)
		assert_int_equal(is_fast(*state, 1, DIR, &heats[0]), i >= 5);
	assert_true(is_fast(*state, 2, DIR, &heats[0]));
	for (int i = 0; i < 3; i++)
		assert_false(is_fast(*state, 3, DIR + 1, &heats[1]));
	assert_false(is_fast(*state, 1, DIR + 2, &heats[2]));
	assert_true(is_fast(*state, 1, DIR + 2, &heats[2]));
}

/* Makes files in DIR, for at most 20 s. Returns how long it stays delegated. */
static int64_t held_ns(struct scene *scene, int64_t pause_ns)
{
	const int64_t start_ns = scene->now.raw_ns;
	struct deleg_core_heat heat = {0};

	while (scene->core.state == DELEG_CORE_ACTIVE &&
	       scene->now.raw_ns < start_ns + 20 * NS_PER_SEC) {
		assert_true(is_fast(scene, 1, DIR, &heat));
		scene->now.raw_ns += pause_ns;
		while (sends(scene))
			hear(scene, RFS_ERR_OK);
	}
	return scene->now.raw_ns - start_ns;
}

static void slow_changes_do_not_keep_a_directory(void **state)
{
	assert_int_equal(acquire(*state, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(held_ns(*state, 490 * NS_PER_MS), 5 * NS_PER_SEC);
}

static void a_burst_keeps_its_only_directory(void **state)
{
	assert_int_equal(acquire(*state, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(held_ns(*state, 0), 20 * NS_PER_SEC);
}

static void a_burst_does_not_keep_another_directory(void **state)
{
	struct deleg_core_heat heat = {0};

	assert_int_equal(acquire(*state, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(*state), DELEG_CORE_DONE);
	assert_int_equal(held_ns(*state, 0), 5 * NS_PER_SEC);
	assert_true(is_fast(*state, 1, DIR, &heat));
}

static bool keeps_scope(struct scene *scene, uint64_t dir_count)
{
	scene->core.returned = 0;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	scene->core.walk.scope.count = 1;
	scene->core.dir_count = dir_count;
	scene->now.raw_ns += 5 * NS_PER_SEC;
	while (sends(scene))
		hear(scene, RFS_ERR_OK);
	assert_true(deleg_core_is_idle(&scene->core));
	return scene->core.walk.scope.count > 0;
}

static void only_a_walk_under_way_outlasts_its_delegation(void **state)
{
	assert_true(keeps_scope(*state, 50));
	assert_false(keeps_scope(*state, 2));
}

/* --- a lapse (H13, F50) --- */

static void send_late(struct scene *scene, bool has_parts, enum rfs_err err)
{
	assert_true(sends(scene));
	assert_int_equal(scene->request.flags, COMMAND_HOLD_LATE);
	assert_int_equal(scene->request.data.len > 0, has_parts);
	hear(scene, err);
}

static void assert_ends(struct scene *scene, uint64_t done, bool is_lost)
{
	assert_int_equal(
		(deleg_core_take_effects(&scene->core) & DELEG_CORE_LOST) != 0,
		is_lost);
	assert_returns(scene, done);
	hear(scene, RFS_ERR_OK);
	assert_int_equal(
		deleg_core_barrier_end(&scene->core, scene->core.change),
		is_lost ? RFS_ERR_HOLD_LOST : RFS_ERR_OK);
}

static void learn_of_lapse(struct scene *scene)
{
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	(void)deleg_core_sync(&scene->core);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_HOLD_LOST);
}

static void a_refused_late_batch_loses_the_core_for_good(void **state)
{
	struct scene *scene = *state;

	learn_of_lapse(scene);
	send_late(scene, true, RFS_ERR_HOLD_LOST);
	assert_ends(scene, 0, true);
	assert_int_equal(scene->core.lost_changes, 1);
}

static void a_refusal_after_the_last_part_loses_nothing(void **state)
{
	struct scene *scene = *state;

	learn_of_lapse(scene);
	scene->reply.value = 1;
	send_late(scene, true, RFS_ERR_HOLD_LOST);
	assert_ends(scene, 1, false);
}

static void a_late_batch_also_admits_the_cached_data(void **state)
{
	struct scene *scene = *state;

	scene->cached_raw_ns = scene->now.raw_ns;
	learn_of_lapse(scene);
	send_late(scene, true, RFS_ERR_OK);
	assert_ends(scene, 1, false);
}

/* The data was written so long after the end of the lease. */
static void outlast_lease(struct scene *scene, int64_t written_ns)
{
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	scene->now.raw_ns += scene->core.lease.whole_ns;
	scene->cached_raw_ns = scene->now.raw_ns + written_ns;
	scene->now.raw_ns += NS_PER_SEC;
}

static void cached_data_asks_by_an_empty_late_batch(void **state)
{
	struct scene *scene = *state;

	outlast_lease(scene, -1);
	assert_true(deleg_core_flush_bars(&scene->core, scene->now));
	send_late(scene, false, RFS_ERR_TIMEDOUT);
	assert_true(deleg_core_flush_bars(&scene->core, scene->now));
	scene->now.raw_ns += NS_PER_SEC;
	send_late(scene, false, RFS_ERR_OK);
	assert_false(deleg_core_flush_bars(&scene->core, scene->now));
	assert_ends(scene, 0, false);
	assert_false(deleg_core_flush_bars(&scene->core, scene->now));
}

static void a_refusal_of_cached_data_is_a_loss(void **state)
{
	struct scene *scene = *state;

	outlast_lease(scene, -1);
	send_late(scene, false, RFS_ERR_HOLD_LOST);
	assert_ends(scene, 0, true);
}

static void data_from_after_the_lease_needs_no_question(void **state)
{
	outlast_lease(*state, 1);
	assert_ends(*state, 0, false);
}

/* The cluster would refuse the question if the first end has arrived. */
static void an_end_that_was_sent_is_repeated_without_a_question(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	scene->cached_raw_ns = scene->now.raw_ns;
	deleg_core_recalled(&scene->core, scene->now, &recall);
	assert_returns(scene, 0);
	hear(scene, RFS_ERR_UNKNOWN);
	scene->now.raw_ns += 2 * scene->core.lease.whole_ns;
	assert_ends(scene, 0, false);
}

static void an_unmount_outlasts_the_end_of_the_session(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	deleg_core_stop(&scene->core);
	assert_true(sends(scene));
	scene->reply.err = RFS_ERR_NO_SESSION;
	hear(scene, RFS_ERR_UNKNOWN);
	scene->reply.err = RFS_ERR_OK;
	scene->now.raw_ns += NS_PER_SEC;
	assert_int_equal(scene->core.loss_err, RFS_ERR_OK);
	assert_true(sends(scene));
	assert_int_not_equal(scene->request.data.len, 0);
	hear(scene, RFS_ERR_OK);
}

/* --- deposits --- */

static void begin_copy(struct scene *scene, uint64_t free_bytes)
{
	const struct command create = {.op = COMMAND_CREATE,
				       .ino = DIR,
				       .name = {(const uint8_t *)"f", 1}};
	struct deleg_core_change change = {.command = &create, .file_ns = 1};

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &change),
			 DELEG_CORE_DONE);
	(void)deleg_core_sync(&scene->core);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_OK);
	scene->core.stream.unsynced_bytes = 2 * MIB;
	scene->core.stream.link_bytes = 4 * MIB;
	scene->reply.free_bytes = free_bytes;
	scene->reply.stored_part_bytes = MIB;
	deleg_core_deposit_room(&scene->core, scene->now, &scene->reply);
}

static enum deleg_core_step write_window(struct scene *scene, uint64_t number)
{
	static uint8_t data[MIB];
	const struct command write = {.op = COMMAND_WRITE,
				      .ino = FIRST_INO,
				      .offset = number * MIB,
				      .data = {data, MIB}};
	struct deleg_core_change change = {.command = &write, .file_ns = 1};

	return deleg_core_write(&scene->core, scene->now, &change);
}

static void answer_deposit(struct scene *scene, enum rfs_err err)
{
	static uint8_t receipt[44] = {[0] = 9, [10] = MIB >> 16};

	scene->now.raw_ns += 300 * NS_PER_MS;
	struct deposit *deposit = deleg_core_deposit_next(
		&scene->core, scene->now, &scene->request, &scene->due_raw_ns);

	assert_non_null(deposit);
	assert_int_equal(scene->request.data.len, MIB);
	scene->reply.data = (ProtobufCBinaryData){sizeof(receipt), receipt};
	deleg_core_deposit_heard(&scene->core, scene->now, deposit, err,
				 &scene->reply);
}

static void later_changes_wait_for_data_and_for_a_full_disk(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	answer_deposit(scene, RFS_ERR_NOSPC);
	assert_true(scene->request.accepted);
	assert_true(scene->core.effects & DELEG_CORE_NO_ROOM);
	assert_false(sends(scene));
	answer_deposit(scene, RFS_ERR_OK);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_NOT_STORED);
	answer_deposit(scene, RFS_ERR_OK);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_OK);
	assert_int_equal(scene->core.done, 3);
}

static enum deleg_core_full_step judge(struct scene *scene,
				       DistributedFs__FileOp op, uint64_t ino,
				       const char *name, uint64_t removed_ino)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.op = op;
	request.ino = ino;
	request.name = (ProtobufCBinaryData){strlen(name), (uint8_t *)name};
	return deleg_core_full_judge(&scene->core, &request,
				     op != OP(LOOKUP) && op != OP(GETATTR),
				     removed_ino);
}

#define ASSERT_STEP(step, op, ...)                                             \
	assert_int_equal(judge(scene, OP(op), __VA_ARGS__),                    \
			 DELEG_CORE_FULL_##step)

static void send_the_deposit(struct scene *scene)
{
	answer_deposit(scene, RFS_ERR_OK);
	assert_false(deleg_core_waits_for_room(&scene->core));
	assert_true(sends(scene));
	hear(scene, RFS_ERR_OK);
}

static void unrelated_requests_pass_a_wait_for_room(void **state)
{
	const uint64_t old = 50, made = FIRST_INO + 1;
	struct scene *scene = *state;
	struct raftfs_attr attr;

	begin_copy(scene, 1024 * MIB);
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	ASSERT_STEP(WAIT, UNLINK, DIR, "old", old);
	answer_deposit(scene, RFS_ERR_NOSPC);
	ASSERT_STEP(PASS, GETATTR, old, "", 0);
	ASSERT_STEP(WAIT, GETATTR, FIRST_INO, "", 0);
	ASSERT_STEP(WAIT, SETATTR, old, "", 0);
	ASSERT_STEP(PASS, LOOKUP, DIR, "old", 0);
	ASSERT_STEP(WAIT, LOOKUP, DIR, "d", 0);
	ASSERT_STEP(WAIT, LOOKUP, made, "x", 0);
	ASSERT_STEP(LOOK_UP, UNLINK, DIR, "old", 0);
	ASSERT_STEP(PASS, UNLINK, DIR, "old", old);
	ASSERT_STEP(REFUSE, UNLINK, old, "link", FIRST_INO);
	ASSERT_STEP(REFUSE, RMDIR, old, "dir", DIR);
	ASSERT_STEP(REFUSE, RMDIR, DIR, "d", old);
	ASSERT_STEP(REFUSE, CREATE, old, "new", 0);
	scene->now.raw_ns += 20 * NS_PER_SEC;
	assert_true(deleg_core_getattr(&scene->core, scene->now, DIR, &attr));
	assert_int_equal(attr.nlink, 3);
	assert_false(
		deleg_core_getattr(&scene->core, scene->now, FIRST_INO, &attr));
	send_the_deposit(scene);
}

static void no_removal_passes_a_chmod_of_its_directory(void **state)
{
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = DIR,
				      .set_mask = COMMAND_SET_MODE};
	struct deleg_core_change change = {.command = &chmod, .file_ns = 1};
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &change),
			 DELEG_CORE_DONE);
	answer_deposit(scene, RFS_ERR_NOSPC);
	ASSERT_STEP(REFUSE, UNLINK, DIR, "old", 50);
	ASSERT_STEP(WAIT, LOOKUP, DIR, "old", 0);
	send_the_deposit(scene);
}

static void a_full_log_is_a_wait_for_room_too(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(make_dir(scene), DELEG_CORE_DONE);
	deleg_core_begin_end(&scene->core);
	assert_true(sends(scene));
	hear(scene, RFS_ERR_NOSPC);
	ASSERT_STEP(PASS, UNLINK, DIR, "old", 50);
	scene->now.raw_ns += NS_PER_SEC;
}

static void full_disks_get_one_deposit_at_a_time(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	for (uint64_t i = 0; i < 3; i++)
		assert_int_equal(write_window(scene, i), DELEG_CORE_DONE);
	answer_deposit(scene, RFS_ERR_NOSPC);
	scene->now.raw_ns += NS_PER_SEC;
	struct deposit *deposit = deleg_core_deposit_next(
		&scene->core, scene->now, &scene->request, &scene->due_raw_ns);

	assert_non_null(deposit);
	assert_false(scene->request.may_wait);
	assert_null(deleg_core_deposit_next(
		&scene->core, scene->now, &scene->request, &scene->due_raw_ns));
	deleg_core_deposit_heard(&scene->core, scene->now, deposit,
				 RFS_ERR_NOSPC, NULL);
}

static void an_unknown_link_gets_short_and_few_deposits(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	scene->core.stream.link_bytes = 0;
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	assert_int_equal(scene->core.outbox.deposits->bytes, 256 * KIB);
	assert_int_equal(write_window(scene, 1), DELEG_CORE_WAIT);
}

static void an_ending_delegation_is_renewed_unless_deposits_fail(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	deleg_core_begin_end(&scene->core);
	scene->now.raw_ns += 4 * NS_PER_SEC;
	assert_true(sends(scene));
	assert_int_equal(scene->request.flags, 0);
	hear(scene, RFS_ERR_OK);
	answer_deposit(scene, RFS_ERR_NO_QUORUM);
	scene->now.raw_ns += 4 * NS_PER_SEC;
	assert_false(sends(scene));
}

static void only_a_sync_of_little_data_ends_the_stream(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	(void)deleg_core_sync(&scene->core);
	(void)deleg_core_sync(&scene->core);
	assert_int_equal(write_window(scene, 0), DELEG_CORE_DONE);
	(void)deleg_core_sync(&scene->core);
	assert_int_equal(write_window(scene, 1), DELEG_CORE_OUTSIDE);
}

static void refused_data_stops_the_mount(void **state)
{
	struct scene *scene = *state;

	begin_copy(scene, 1024 * MIB);
	for (uint64_t i = 0; i < 4; i++)
		assert_int_equal(write_window(scene, i), DELEG_CORE_DONE);
	assert_int_equal(write_window(scene, 4), DELEG_CORE_WAIT);
	assert_false(deleg_core_read_begin(
		&scene->core, scene->now,
		&(struct deleg_core_read){.ino = FIRST_INO}));
	answer_deposit(scene, RFS_ERR_ROFS);
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_OK);
	assert_int_equal(scene->core.loss_err, RFS_ERR_ROFS);
}

static void little_room_leaves_large_data_to_the_write_cache(void **state)
{
	begin_copy(*state, 48 * MIB);
	assert_int_equal(write_window(*state, 0), DELEG_CORE_OUTSIDE);
}

/* Returns the step after the first listing of a directory that may have been
 * taken ahead. `reply` is the node's answer. */
static enum deleg_core_acquire_step probe(struct scene *scene,
					  DistributedFs__FileReply *reply)
{
	const struct deleg_core_answer answer = {.reply = reply};
	const struct raftfs_page page = {.reply = reply, .end = true};

	deleg_core_acquire_begin(&scene->core, &scene->acquire,
				 (struct deleg_core_goal){.ino = DIR + 1});
	assert_int_equal(step(scene), DELEG_CORE_ACQUIRE_PROBE);
	if (deleg_core_acquire_probed(&scene->acquire, &answer))
		deleg_core_acquire_read(&scene->acquire, RFS_ERR_OK, &page);
	const enum deleg_core_acquire_step next = step(scene);

	scene->acquire.err = RFS_ERR_TIMEDOUT;
	(void)deleg_core_acquire_end(&scene->core, scene->now, &scene->acquire,
				     SESSION);
	return next;
}

static void a_directory_taken_ahead_costs_one_read(void **state)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	DistributedFs__FileAttr attr = DISTRIBUTED_FS__FILE_ATTR__INIT;
	static uint8_t terms[17];
	struct scene *scene = *state;

	scene->goal.levels = 1;
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	/* The previous release only lists it. */
	assert_int_equal(probe(scene, &reply), DELEG_CORE_ACQUIRE_ASK);
	reply.attr = &attr;
	assert_int_equal(probe(scene, &reply), DELEG_CORE_ACQUIRE_SEND);
	reply.terms = (ProtobufCBinaryData){sizeof(terms), terms};
	assert_int_equal(probe(scene, &reply), DELEG_CORE_ACQUIRE_END);
}

/* --- turns of readers (H27) --- */

static const struct recall_notice readers = {
	.object = HOLD, .wanted = DIR, .only_readers = true};

static enum deleg_core_step set_mode_of(struct scene *scene, uint64_t ino)
{
	const struct command command = {.op = COMMAND_SETATTR,
					.ino = ino,
					.set_mask = COMMAND_SET_MODE};
	struct deleg_core_change change = {.command = &command, .file_ns = 1};

	return deleg_core_change(&scene->core, scene->now, &change);
}

static void assert_sends_turn(struct scene *scene, uint32_t flags)
{
	assert_true(sends(scene));
	assert_int_equal(scene->request.op, OP(HOLD_TURN));
	assert_int_equal(scene->request.flags, flags);
}

/* Makes a change, and lets readers ask. Leaves the turn's request unanswered.
 */
static void begin_turn(struct scene *scene)
{
	assert_int_equal(set_mode_of(scene, DIR), DELEG_CORE_DONE);
	deleg_core_recalled(&scene->core, scene->now, &readers);
	assert_true(sends(scene));
	assert_true(scene->request.data.len > 0);
	hear(scene, RFS_ERR_OK);
	assert_sends_turn(scene, COMMAND_HOLD_SHOWS);
}

/* Returns the length of the turn. */
static int64_t give_turn(struct scene *scene)
{
	begin_turn(scene);
	assert_int_equal(set_mode_of(scene, DIR), DELEG_CORE_WAIT);
	hear(scene, RFS_ERR_OK);
	assert_false(sends(scene));
	const int64_t length_ns = scene->due_raw_ns - scene->now.raw_ns;

	scene->now.raw_ns = scene->due_raw_ns;
	assert_sends_turn(scene, 0);
	assert_int_equal(set_mode_of(scene, DIR), DELEG_CORE_WAIT);
	hear(scene, RFS_ERR_OK);
	return length_ns;
}

static void readers_now_and_then_do_not_end_a_delegation(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	for (int i = 0; i < 10; i++) {
		assert_int_equal(give_turn(scene), DELEG_TURN_FIRST_NS);
		scene->now.raw_ns += 200 * NS_PER_MS;
	}
	assert_int_equal(scene->core.state, DELEG_CORE_ACTIVE);
}

static void a_steady_reader_ends_it_after_four_turns(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	for (int i = 0; i < 4; i++)
		assert_int_equal(give_turn(scene), DELEG_TURN_FIRST_NS << i);
	assert_int_equal(set_mode_of(scene, DIR), DELEG_CORE_DONE);
	deleg_core_recalled(&scene->core, scene->now, &readers);
	assert_int_equal(scene->core.state, DELEG_CORE_ENDING);
}

static void a_turn_that_no_change_awaits_ends_the_delegation(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	begin_turn(scene);
	hear(scene, RFS_ERR_OK);
	scene->now.raw_ns += DELEG_TURN_IDLE_NS;
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_OK);
}

static void the_reader_of_a_finished_job_needs_no_turn(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	assert_int_equal(set_mode_of(scene, DIR), DELEG_CORE_DONE);
	scene->now.raw_ns += 60 * NS_PER_MS;
	deleg_core_recalled(&scene->core, scene->now, &readers);
	assert_int_equal(scene->core.state, DELEG_CORE_ENDING);
}

static void a_turn_without_an_answer_ends_the_delegation(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	begin_turn(scene);
	hear(scene, RFS_ERR_UNKNOWN);
	assert_returns(scene, 1);
	hear(scene, RFS_ERR_OK);
}

/* --- loose files (H28) --- */

#define SHARED_DIR 3u

/* The directory is in a burst, and was refused. */
static enum deleg_core_step try_create(struct scene *scene,
				       struct deleg_core_change *change)
{
	static const struct command create = {.op = COMMAND_CREATE,
					      .ino = SHARED_DIR,
					      .name = {(const uint8_t *)"f", 1},
					      .flags = COMMAND_EXCL};

	for (uint32_t i = 0; i < DELEG_BURST_CERTAIN; i++)
		deleg_bursts_note(&scene->core.dirs, SHARED_DIR, &create, 0, 0,
				  scene->now.raw_ns);
	*change = (struct deleg_core_change){.command = &create,
					     .was_refused = true};
	return deleg_core_change(&scene->core, scene->now, change);
}

/* Returns the number of parts in the create's request. */
static uint32_t create_loose(struct scene *scene, uint64_t ino,
			     enum rfs_err err)
{
	static uint8_t terms[17];
	const struct raftfs_attr attr = {
		.ino = ino, .mode = S_IFREG | 0644, .nlink = 1};
	struct deleg_core_change change;
	struct batch_part part;
	uint32_t count = 0;
	size_t at = 0;

	assert_int_equal(try_create(scene, &change), DELEG_CORE_OUTSIDE);
	assert_non_null(change.create.data);
	while (batch_next(
		(struct bytes){change.create.data, change.create.bytes}, &at,
		&part))
		count++;
	(void)deleg_core_sync(&scene->core);
	assert_false(sends(scene));
	scene->reply.terms = (ProtobufCBinaryData){sizeof(terms), terms};
	assert_int_equal(deleg_core_create_heard(&scene->core, scene->now,
						 &change.create, err,
						 &scene->reply, &attr),
			 err != RFS_ERR_EXIST);
	deleg_core_leave(&scene->core);
	return count;
}

static void begin_empty(struct scene *scene)
{
	struct deleg_core_change change;

	assert_int_equal(try_create(scene, &change), DELEG_CORE_BEGIN);
	scene->goal = (struct deleg_core_goal){.skips_numbers = true};
	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
}

static void a_create_carries_the_changes_of_the_file_before(void **state)
{
	struct scene *scene = *state;

	begin_empty(scene);
	assert_int_equal(create_loose(scene, FIRST_INO, RFS_ERR_OK), 1);
	assert_int_equal(set_mode_of(scene, FIRST_INO), DELEG_CORE_DONE);
	assert_int_equal(create_loose(scene, FIRST_INO + 1, RFS_ERR_OK), 2);
	assert_false(sends(scene));
	assert_int_equal(set_mode_of(scene, FIRST_INO + 1), DELEG_CORE_DONE);
	assert_int_equal(create_loose(scene, 0, RFS_ERR_EXIST), 2);
	assert_true(sends(scene));
	assert_int_equal(scene->request.offset, 1);
	assert_true(scene->request.data.len > 0);
	hear(scene, RFS_ERR_OK);
}

static void a_removal_outside_may_concern_a_loose_file(void **state)
{
	const struct command unlink = {.op = COMMAND_UNLINK,
				       .ino = SHARED_DIR,
				       .name = {(const uint8_t *)"f", 1}};
	struct deleg_core_change change = {.command = &unlink,
					   .was_refused = true};
	struct scene *scene = *state;

	begin_empty(scene);
	(void)create_loose(scene, FIRST_INO, RFS_ERR_OK);
	assert_true(deleg_core_knows(&scene->core, scene->now, FIRST_INO));
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &change),
			 DELEG_CORE_OUTSIDE);
	deleg_core_leave(&scene->core);
	assert_false(deleg_core_knows(&scene->core, scene->now, FIRST_INO));
}

static void a_file_is_not_adopted_during_a_change_outside(void **state)
{
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = FIRST_INO,
				      .set_mask = COMMAND_SET_MODE};
	struct deleg_core_change change = {.command = &chmod,
					   .was_refused = true};
	struct scene *scene = *state;

	begin_empty(scene);
	assert_int_equal(deleg_core_change(&scene->core, scene->now, &change),
			 DELEG_CORE_OUTSIDE);
	(void)create_loose(scene, FIRST_INO, RFS_ERR_OK);
	deleg_core_leave(&scene->core);
	assert_false(deleg_core_knows(&scene->core, scene->now, FIRST_INO));
	(void)create_loose(scene, FIRST_INO + 1, RFS_ERR_OK);
	assert_true(deleg_core_knows(&scene->core, scene->now, FIRST_INO + 1));
}

static void an_early_recall_pauses_only_loose_files(void **state)
{
	const struct recall_notice writer = {.object = HOLD,
					     .wanted = FIRST_INO};
	struct deleg_core_change change;
	struct scene *scene = *state;

	begin_empty(scene);
	(void)create_loose(scene, FIRST_INO, RFS_ERR_OK);
	deleg_core_recalled(&scene->core, scene->now, &writer);
	assert_returns(scene, 0);
	hear(scene, RFS_ERR_OK);
	assert_int_equal(scene->core.not_before_raw_ns, 0);
	assert_int_equal(try_create(scene, &change), DELEG_CORE_OUTSIDE);
	deleg_core_leave(&scene->core);
	scene->now.raw_ns += NS_PER_SEC;
	assert_int_equal(try_create(scene, &change), DELEG_CORE_BEGIN);
}

static void a_recall_of_everything_pauses_loose_files_too(void **state)
{
	const struct recall_notice quota = {.object = HOLD};
	struct deleg_core_change change;
	struct scene *scene = *state;

	assert_int_equal(acquire(scene, RFS_ERR_OK, SESSION), DELEG_CORE_HELD);
	deleg_core_recalled(&scene->core, scene->now, &quota);
	assert_returns(scene, 0);
	hear(scene, RFS_ERR_OK);
	assert_int_equal(try_create(scene, &change), DELEG_CORE_OUTSIDE);
	deleg_core_leave(&scene->core);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_batch_is_sent_within_250_ms_of_its_first_change),
		TEST(only_a_new_inode_needs_numbers),
		TEST(numbers_rise_although_answers_overtake),
		TEST(a_listing_begins_no_delegation),
		TEST(a_leader_with_a_full_disk_loses_no_change),
		TEST(a_short_session_shortens_the_lease),
		TEST(a_grant_without_an_answer_is_returned_when_recalled),
		TEST(a_return_is_repeated_with_the_parts_that_were_done),
		TEST(a_hold_of_an_earlier_session_does_not_begin),
		TEST(an_acquire_and_changes_outside_exclude_one_another),
		TEST(a_hold_ends_after_its_last_changes),
		TEST(a_slow_link_gets_shorter_batches),
		TEST(writes_become_one_only_for_one_user),
		TEST(a_read_names_the_hold_only_during_its_lease),
		TEST(small_writes_fill_their_batch),
		TEST(a_full_batch_does_not_wait),
		TEST(batches_are_long_if_the_cluster_is_quick),
		TEST(times_and_the_next_chmod_are_one_part),
		TEST(a_refusal_that_lasts_has_a_reason),
		TEST(only_the_thread_or_directory_of_a_burst_acquires),
		TEST(slow_changes_do_not_keep_a_directory),
		TEST(a_burst_keeps_its_only_directory),
		TEST(only_a_walk_under_way_outlasts_its_delegation),
		TEST(a_burst_does_not_keep_another_directory),
		TEST(a_refused_late_batch_loses_the_core_for_good),
		TEST(a_refusal_after_the_last_part_loses_nothing),
		TEST(a_late_batch_also_admits_the_cached_data),
		TEST(cached_data_asks_by_an_empty_late_batch),
		TEST(a_refusal_of_cached_data_is_a_loss),
		TEST(later_changes_wait_for_data_and_for_a_full_disk),
		TEST(unrelated_requests_pass_a_wait_for_room),
		TEST(no_removal_passes_a_chmod_of_its_directory),
		TEST(a_full_log_is_a_wait_for_room_too),
		TEST(full_disks_get_one_deposit_at_a_time),
		TEST(an_unknown_link_gets_short_and_few_deposits),
		TEST(an_ending_delegation_is_renewed_unless_deposits_fail),
		TEST(only_a_sync_of_little_data_ends_the_stream),
		TEST(refused_data_stops_the_mount),
		TEST(little_room_leaves_large_data_to_the_write_cache),
		TEST(an_unmount_outlasts_the_end_of_the_session),
		TEST(data_from_after_the_lease_needs_no_question),
		TEST(an_end_that_was_sent_is_repeated_without_a_question),
		TEST(a_directory_taken_ahead_costs_one_read),
		TEST(readers_now_and_then_do_not_end_a_delegation),
		TEST(a_steady_reader_ends_it_after_four_turns),
		TEST(a_turn_that_no_change_awaits_ends_the_delegation),
		TEST(the_reader_of_a_finished_job_needs_no_turn),
		TEST(a_turn_without_an_answer_ends_the_delegation),
		TEST(a_create_carries_the_changes_of_the_file_before),
		TEST(a_removal_outside_may_concern_a_loose_file),
		TEST(a_file_is_not_adopted_during_a_change_outside),
		TEST(an_early_recall_pauses_only_loose_files),
		TEST(a_recall_of_everything_pauses_loose_files_too),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
