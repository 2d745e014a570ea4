/* A mount's delegation beside a node that answers, falls silent, or has taken
 * the delegation back: rules H7, H8 and F50. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/session.h"
#include "client/mount/delegation/deleg.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "tests/unit/client/fake_server.h"
#include "tests/unit/common/migrated.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name

#define DIR	  2u
#define ELSEWHERE 3u
#define FIRST_INO 100u
#define HOUR_NS	  (3600 * NS_PER_SEC)

struct scene {
	struct fake_server fake;
	struct raftfs *fs;
	struct recall_listener recalls;
	struct cache cache;
	struct files files;
	struct inodes inodes;
	struct deleg_state deleg;
	struct ownership ownership;
	/* The node. */
	DistributedFs__FileAttr attr;
	_Atomic uint32_t batch_err; /* BUSY: it never gets through */
	_Atomic uint32_t hold_err;
	_Atomic uint64_t
		wanted; /* the next delegation; recalled until it ends */
	uint64_t recalled;
	_Atomic int batches; /* with changes */
	_Atomic int empty_batches;
	_Atomic int ends_with_changes;
	_Atomic int changes; /* outside */
};

static void answer_batch(struct scene *scene,
			 const DistributedFs__FileRequest *request,
			 DistributedFs__FileReply *reply)
{
	reply->err = scene->batch_err;
	if (reply->err != RFS_ERR_OK)
		return;
	if (request->flags && request->target_ino == scene->wanted)
		scene->wanted = 0;
	scene->batches += request->data.len > 0;
	scene->empty_batches += request->data.len == 0;
	scene->ends_with_changes += request->data.len > 0 && request->flags;
}

/* A delegation that is wanted gets its numbers only after its end, as if that
 * answer had been overtaken. */
static void answer_about_hold(struct scene *scene,
			      const DistributedFs__FileRequest *request,
			      DistributedFs__FileReply *reply)
{
	const uint64_t wanted = scene->wanted;

	if (request->op == OP(HOLD_LEASED)) {
		reply->err = scene->hold_err;
		if (wanted != 0)
			reply->raft_index = scene->recalled = wanted;
	} else if (request->op == OP(HOLD_NUMBERS)) {
		reply->err = wanted != 0 ? RFS_ERR_BUSY : RFS_ERR_OK;
		reply->value = FIRST_INO;
	} else if (request->op == OP(RECALLS)) {
		reply->recall_kinds = 1u << RECALL_HOLDS;
		reply->value = wanted != 0 ? scene->recalled : 0;
		if (reply->value == 0)
			reply->err = RFS_ERR_INVALID; /* the listener pauses */
	}
}

/* The link count of each inode tells how many batches the node has had. */
static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct scene *scene = ctx;

	distributed_fs__file_attr__init(&scene->attr);
	scene->attr.ino = request->op == OP(LOOKUP) ? DIR : request->ino;
	scene->attr.mode = S_IFDIR | 0755;
	scene->attr.nlink = 2 + (uint32_t)scene->batches;
	reply->attr = &scene->attr;
	reply->raft_index = reply->session = 7;
	reply->session_timeout_ms = 60000;
	reply->keeps_files = reply->end = true;
	if (request->op == OP(BATCH))
		answer_batch(scene, request, reply);
	else
		answer_about_hold(scene, request, reply);
	scene->changes += request->op == OP(MKDIR);
	return FAKE_ANSWER;
}

static enum rfs_err before_call(void *deleg, struct raftfs *fs,
				struct call *call)
{
	return deleg_let_pass(deleg, fs, call);
}

static enum rfs_err make_dir(struct scene *scene, const char *name)
{
	const struct command command = {
		.op = COMMAND_MKDIR,
		.ino = DIR,
		.name = {(const uint8_t *)name, strlen(name)},
		.mode = 0755,
	};
	const struct raftfs_new as = {.mode = 0755};
	struct raftfs_attr attr;
	enum rfs_err err;

	if (deleg_change(&scene->deleg, scene->fs, &command,
			 (struct deleg_origin){.fence = 0}, &attr, &err))
		return err;
	err = raftfs_mkdir(scene->fs, DIR, name, &as, &attr);
	deleg_leave(&scene->deleg);
	return err;
}

/* DIR is held, and one change waits. For a busy host, the lease is long,
 * and the change is not due for an hour. */
static int set_up(void **state)
{
	struct scene *scene = aligned_alloc(64, sizeof(*scene));

	memset(scene, 0, sizeof(*scene));
	fake_start(&scene->fake, answer, scene);
	assert_int_equal(raftfs_open(scene->fake.path, &scene->fs), RFS_ERR_OK);
	scene->fs->shared->owner.state = &scene->ownership;
	scene->fs->shared->owner.channel = &scene->fs->shared->channel;
	cache_init(&scene->cache, scene->fs, 0);
	files_init(&scene->files, &scene->inodes);
	recall_listener_init(&scene->recalls, scene->fs);
	deleg_init(&scene->deleg, &scene->cache, &scene->files, &scene->recalls,
		   HOUR_NS);
	scene->fs->shared->guard = (struct session_guard){
		.before_call = before_call, .ctx = &scene->deleg};
	inodes_init(&scene->inodes);
	scene->deleg.inodes = &scene->inodes;
	assert_true(inodes_count(&scene->inodes, DIR, true, RAFTFS_ROOT_INO));
	scene->deleg.core.retry_raw_ns = INT64_MAX;
	assert_int_equal(make_dir(scene, "outside"), RFS_ERR_OK);
	scene->deleg.core.threads.runs[0].is_burst = true;
	scene->deleg.core.threads.runs[0].until_raw_ns += HOUR_NS;
	assert_int_equal(make_dir(scene, "held"), RFS_ERR_OK);
	assert_int_equal(scene->changes, 1);
	pthread_mutex_lock(&scene->deleg.lock);
	assert_int_equal(scene->deleg.core.lease.whole_ns, 8300 * NS_PER_MS);
	scene->deleg.core.lease.whole_ns = HOUR_NS;
	scene->deleg.core.outbox.batches->since_raw_ns += HOUR_NS;
	scene->deleg.core.retry_raw_ns = 0;
	pthread_mutex_unlock(&scene->deleg.lock);
	*state = scene;
	return 0;
}

static void stop_batches(struct scene *scene)
{
	scene->batch_err = RFS_ERR_BUSY;
	raftfs_set_timeout(scene->fs, 200 * NS_PER_MS);
}

static void resume_batches(struct scene *scene)
{
	raftfs_set_timeout(scene->fs, 60 * NS_PER_SEC);
	scene->batch_err = RFS_ERR_OK;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	resume_batches(scene);
	recall_listener_stop(&scene->recalls);
	deleg_stop(&scene->deleg);
	files_fini(&scene->files);
	inodes_fini(&scene->inodes);
	cache_fini(&scene->cache);
	raftfs_close(scene->fs);
	fake_stop(&scene->fake);
	free(scene);
	return 0;
}

/* As if so much time had passed, awake and suspended. The sender sleeps on. */
static void age_lease(struct scene *scene, int64_t raw_ns, int64_t slept_ns)
{
	pthread_mutex_lock(&scene->deleg.lock);
	scene->deleg.core.lease.start.raw_ns -= raw_ns;
	scene->deleg.slept_ns -= slept_ns;
	pthread_mutex_unlock(&scene->deleg.lock);
}

/* --- H7 --- */

static void a_question_about_a_held_inode_follows_its_changes(void **state)
{
	struct scene *scene = *state;
	struct raftfs_stretch stretch;

	assert_true(cache_is_behind(&scene->cache, FIRST_INO));
	assert_int_equal(raftfs_next_data(scene->fs, FIRST_INO, 0, &stretch),
			 RFS_ERR_OK);
	assert_int_equal(scene->batches, 1);
	assert_false(cache_is_behind(&scene->cache, FIRST_INO));
	assert_true(deleg_has(&scene->deleg, FIRST_INO));
}

static void a_question_about_another_inode_commits_nothing(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;

	assert_false(cache_is_behind(&scene->cache, ELSEWHERE));
	assert_int_equal(raftfs_getattr(scene->fs, ELSEWHERE, &attr),
			 RFS_ERR_OK);
	assert_int_equal(scene->batches, 0);
}

static void free_space_depends_on_all_changes(void **state)
{
	struct scene *scene = *state;
	struct raftfs_space space;
	uint64_t files;

	assert_int_equal(raftfs_statfs_at(scene->fs, ELSEWHERE, &space, &files),
			 RFS_ERR_OK);
	assert_int_equal(scene->batches, 1);
}

static void a_name_outside_shows_the_held_attributes(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;
	enum rfs_err err;

	assert_true(deleg_lookup(&scene->deleg, scene->fs, ELSEWHERE, "d",
				 &attr, &err));
	assert_int_equal(err, RFS_ERR_OK);
	assert_int_equal(attr.nlink, 3);
	assert_int_equal(scene->batches, 0);
}

static void a_question_fails_if_the_changes_cannot_be_sent(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;

	stop_batches(scene);
	assert_int_equal(raftfs_getattr(scene->fs, DIR, &attr),
			 RFS_ERR_TIMEDOUT);
}

/* --- H8 --- */

static void assert_nothing_is_answered(struct scene *scene)
{
	struct raftfs_attr attr = {.ino = DIR, .mode = S_IFDIR};

	assert_false(deleg_getattr(&scene->deleg, DIR, &attr));
	assert_int_equal(make_dir(scene, "late"), RFS_ERR_TIMEDOUT);
	assert_int_equal(cache_getattr(&scene->cache, scene->fs, DIR, &attr),
			 RFS_ERR_TIMEDOUT);
}

static void after_the_lease_the_mount_answers_nothing(void **state)
{
	struct scene *scene = *state;

	stop_batches(scene);
	age_lease(scene, HOUR_NS, 0);
	assert_nothing_is_answered(scene);
	/* An outage alone loses nothing. */
	resume_batches(scene);
	assert_int_equal(deleg_sync(&scene->deleg, scene->fs), RFS_ERR_OK);
	assert_int_equal(scene->batches, 1);
	assert_int_equal(scene->ends_with_changes, 0);
}

static void a_change_is_the_first_to_find_the_lease_over(void **state)
{
	struct scene *scene = *state;

	stop_batches(scene);
	age_lease(scene, HOUR_NS, 0);
	assert_int_equal(make_dir(scene, "late"), RFS_ERR_TIMEDOUT);
}

static void a_suspend_ends_the_lease(void **state)
{
	struct scene *scene = *state;

	if (clock_slept_ns() == 0)
		skip();
	stop_batches(scene);
	age_lease(scene, 0, NS_PER_SEC);
	assert_nothing_is_answered(scene);
}

static void a_migration_ends_the_lease(void **state)
{
	struct scene *scene = *state;

	stop_batches(scene);
	migrate();
	assert_nothing_is_answered(scene);
}

static int64_t lease_start_ns(struct scene *scene)
{
	pthread_mutex_lock(&scene->deleg.lock);
	const int64_t start_ns = scene->deleg.core.lease.start.raw_ns;

	pthread_mutex_unlock(&scene->deleg.lock);
	return start_ns;
}

static void the_lease_is_renewed_without_a_commit(void **state)
{
	struct scene *scene = *state;
	const int64_t before_ns = clock_raw_ns();

	age_lease(scene, HOUR_NS / 2, 0);
	flush_queue_add(&scene->files.flushes, &scene->deleg.flush, 0);
	for (int i = 0; i < 2000 && lease_start_ns(scene) < before_ns; i++)
		usleep(10000);
	assert_true(lease_start_ns(scene) >= before_ns);
	assert_int_equal(scene->empty_batches, 1);
	assert_int_equal(scene->batches, 0);
	assert_true(deleg_has(&scene->deleg, DIR));
}

static void the_lease_counts_from_the_first_attempt(void **state)
{
	struct scene *scene = *state;
	int64_t asked_ns = 0;

	stop_batches(scene);
	while (asked_ns == 0) {
		assert_int_equal(deleg_sync(&scene->deleg, scene->fs),
				 RFS_ERR_TIMEDOUT);
		pthread_mutex_lock(&scene->deleg.lock);
		if (scene->deleg.core.is_repeating)
			asked_ns = scene->deleg.core.first_try.raw_ns;
		pthread_mutex_unlock(&scene->deleg.lock);
	}
	for (int i = 0; i < 3; i++)
		assert_int_equal(deleg_sync(&scene->deleg, scene->fs),
				 RFS_ERR_TIMEDOUT);
	resume_batches(scene);
	assert_int_equal(deleg_sync(&scene->deleg, scene->fs), RFS_ERR_OK);
	assert_int_equal(lease_start_ns(scene), asked_ns);
}

static void await_end(struct scene *scene)
{
	assert_true(deleg_give_up(&scene->deleg, scene->fs));
	pthread_mutex_lock(&scene->deleg.lock);
	while (scene->deleg.core.state != DELEG_CORE_NONE)
		pthread_cond_wait(&scene->deleg.changed, &scene->deleg.lock);
	pthread_mutex_unlock(&scene->deleg.lock);
}

static void a_hold_given_back_while_it_is_taken_does_not_begin(void **state)
{
	struct scene *scene = *state;

	await_end(scene);
	scene->wanted = 8;
	pthread_mutex_lock(&scene->deleg.lock);
	deleg_core_return_unused(&scene->deleg.core,
				 0); /* it keeps listening */
	deleg_state_unlock(&scene->deleg);
	assert_false(deleg_acquire_take(&scene->deleg, scene->fs,
					(struct deleg_core_goal){.ino = DIR}));
	assert_int_equal(scene->wanted, 0);
	assert_false(deleg_has(&scene->deleg, DIR));
}

static void without_a_hold_each_change_is_committed(void **state)
{
	struct scene *scene = *state;

	scene->hold_err = RFS_ERR_NOTSUP;
	await_end(scene);
	assert_int_equal(make_dir(scene, "a"), RFS_ERR_OK);
	assert_int_equal(make_dir(scene, "b"), RFS_ERR_OK);
	assert_int_equal(scene->changes, 3);
}

/* --- F50 --- */

static void a_loss_stops_the_mount_and_is_counted_once(void **state)
{
	struct scene *scene = *state;
	struct raftfs_attr attr;

	scene->batch_err = RFS_ERR_HOLD_LOST;
	assert_int_equal(deleg_sync(&scene->deleg, scene->fs),
			 RFS_ERR_HOLD_LOST);
	assert_true(scene->ownership.is_stopped);
	scene->batch_err = RFS_ERR_OK;
	assert_int_not_equal(raftfs_getattr(scene->fs, ELSEWHERE, &attr),
			     RFS_ERR_OK);
	assert_int_not_equal(make_dir(scene, "after"), RFS_ERR_OK);
	assert_int_equal(deleg_take_lost(&scene->deleg), 1);
	assert_int_equal(deleg_take_lost(&scene->deleg), 0);
}

static void a_change_that_waited_for_lost_ones_fails(void **state)
{
	struct scene *scene = *state;
	const struct raftfs_new as = {.mode = 0755};
	struct raftfs_attr attr;

	scene->batch_err = RFS_ERR_HOLD_LOST;
	assert_int_not_equal(
		raftfs_mkdir(scene->fs, ELSEWHERE, "x", &as, &attr),
		RFS_ERR_OK);
	assert_int_equal(scene->changes, 1);
}

static void a_hold_that_is_lost_without_changes_is_no_loss(void **state)
{
	struct scene *scene = *state;

	assert_int_equal(deleg_sync(&scene->deleg, scene->fs), RFS_ERR_OK);
	scene->batch_err = RFS_ERR_HOLD_LOST;
	scene->hold_err = RFS_ERR_LOCKED;
	await_end(scene);
	assert_int_equal(make_dir(scene, "after"), RFS_ERR_OK);
	assert_int_equal(deleg_sync(&scene->deleg, scene->fs), RFS_ERR_OK);
	assert_false(scene->ownership.is_stopped);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_question_about_a_held_inode_follows_its_changes),
		TEST(a_question_about_another_inode_commits_nothing),
		TEST(free_space_depends_on_all_changes),
		TEST(a_name_outside_shows_the_held_attributes),
		TEST(a_question_fails_if_the_changes_cannot_be_sent),
		TEST(after_the_lease_the_mount_answers_nothing),
		TEST(a_change_is_the_first_to_find_the_lease_over),
		TEST(a_suspend_ends_the_lease),
		TEST(a_migration_ends_the_lease),
		TEST(the_lease_is_renewed_without_a_commit),
		TEST(the_lease_counts_from_the_first_attempt),
		TEST(a_hold_given_back_while_it_is_taken_does_not_begin),
		TEST(without_a_hold_each_change_is_committed),
		TEST(a_loss_stops_the_mount_and_is_counted_once),
		TEST(a_change_that_waited_for_lost_ones_fails),
		TEST(a_hold_that_is_lost_without_changes_is_no_loss),
	};

	vmclock_watch(make_vmclock());
	return cmocka_run_group_tests(tests, NULL, NULL);
}
