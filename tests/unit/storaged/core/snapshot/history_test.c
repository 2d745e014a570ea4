/* Snapshots and the window. The model is the answers that the present gave:
 * every moment must go on giving them, whatever happens later. RAFTFS_SEED=N
 * plays one seed, RAFTFS_SEEDS=N that many. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/crc32c.h"
#include "common/pastino.h"
#include "common/undo_point.h"
#include "common/units.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/record/quota_usage.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/core/snapshot/timetravel.h"
#include "tests/unit/storaged/drawn.h"

#define SEEDS  12u
#define STEPS  500u
#define INODES 24u

static enum rfs_err by_name(struct testfs *fs, enum command_op op,
			    const char *name)
{
	struct command command = {
		.op = op, .name = testfs_text(name), .offset = fs->index};

	return testfs_apply(fs, &command);
}

static enum rfs_err set_window(struct testfs *fs, int64_t window_ns,
			       int64_t step_ns)
{
	struct command command = {.op = COMMAND_SET_WINDOW,
				  .length = (uint64_t)window_ns,
				  .offset = (uint64_t)step_ns};

	return testfs_apply(fs, &command);
}

static enum rfs_err undo_point(struct testfs *fs, uint32_t uid, int64_t life_ns)
{
	struct command command = {.op = COMMAND_UNDO_POINT,
				  .target = uid,
				  .user.uid = uid,
				  .lease_ns = life_ns,
				  .offset = fs->index};

	return testfs_apply(fs, &command);
}

static void idle(struct testfs *fs)
{
	assert_int_equal(testfs_apply_image(fs, NULL, 0), RFS_ERR_OK);
}

static struct meta meta_of(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct meta meta;

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	testfs_end_read(fs);
	return meta;
}

/* As the leader does. */
static void clear_away(struct testfs *fs)
{
	for (int64_t ns;
	     (ns = testfs_state(fs).history_work_ns) && ns <= fs->ts_ns;)
		idle(fs);
}

/* Returns its tag. */
static uint64_t snapshot(struct testfs *fs, const char *name)
{
	assert_int_equal(by_name(fs, COMMAND_SNAPSHOT, name), RFS_ERR_OK);
	return meta_of(fs).history.last_tag;
}

static uint64_t make_file(struct testfs *fs, const char *name, const char *text)
{
	uint64_t ino = 0;

	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, name, 0600, &ino),
		RFS_ERR_OK);
	assert_int_equal(testfs_write(fs, ino, 0, text, strlen(text)),
			 RFS_ERR_OK);
	return ino;
}

static enum rfs_err find(struct testfs *fs, int64_t ts_ns,
			 struct moment *moment)
{
	const struct meta meta = meta_of(fs);
	struct kv kv = testfs_begin_read(fs);
	const struct timetravel_question question = {.at_ns = ts_ns};
	struct timetravel_answer answer = {.behind_ns = 0};
	enum rfs_err err = timetravel_find(&kv, &meta, &question, &answer);

	*moment = answer.moment;
	testfs_end_read(fs);
	return err;
}

/* ---- the model ---- */

struct model {
	struct drawn drawn;
	uint64_t seed;
	struct {
		uint64_t tag; /* 0: there is no such snapshot */
		uint32_t sum;
	} named[DRAWN_NAMES];
	int64_t window_ns;
	int64_t from_ns; /* the window must reach back to here */
	int64_t stamps_ns[STEPS];
	uint32_t sums[STEPS]; /* of the present after each entry */
	uint32_t count;
};

static uint32_t sum_limits(struct kv *kv, uint64_t ino, uint32_t sum)
{
	struct quota_usage quota;
	struct inode inode;

	if (inode_load(kv, ino, &inode) || quota_usage_of(kv, &inode, &quota))
		return sum;
	const uint64_t limits[] = {quota.ino, quota.bytes_max, quota.files_max};

	return crc32c(sum, limits, sizeof(limits));
}

static uint32_t sum_inode(struct kv *kv, uint64_t ino, uint32_t sum)
{
	struct conflicts_query q = {
		.ino = ino, .length = 1000, .with_attr = true, .count = 100};
	char answer[DRAWN_ANSWER_BYTES];

	for (q.look = CONFLICTS_LOOKUP; q.look <= CONFLICTS_LISTXATTR;
	     q.look++) {
		const bool named = q.look == CONFLICTS_LOOKUP ||
				   q.look == CONFLICTS_GETXATTR;

		for (int i = 0; i < (named ? DRAWN_NAMES : 1); i++) {
			q.name = testfs_text(drawn_names[i]);
			drawn_answer(kv, &q, answer);
			sum = crc32c(sum, answer, strlen(answer));
		}
	}
	assert_int_equal(kv->failed, RFS_ERR_OK);
	return sum;
}

/* Of all answers about a moment; tag 0: about the present. */
static uint32_t sum_tree(struct testfs *fs, uint64_t tag)
{
	const bool keeps_quotas = meta_of(fs).keeps_quotas;
	struct kv present = testfs_begin_read(fs), *kv;
	struct past past;
	uint32_t sum = 0;

	for (uint64_t ino = 1; ino < INODES; ino++) {
		assert_int_equal(past_open(&past, &present,
					   tag ? pastino_make(tag, ino) : ino,
					   &kv),
				 RFS_ERR_OK);
		sum = sum_inode(kv, ino, sum);
		if (keeps_quotas)
			sum = sum_limits(kv, ino, sum);
	}
	testfs_end_read(fs);
	return sum;
}

static uint32_t sum_at(const struct model *m, int64_t ts_ns)
{
	uint32_t i = m->count - 1;

	while (i > 0 && m->stamps_ns[i] > ts_ns)
		i--;
	return m->sums[i];
}

static uint64_t below(struct model *m, uint64_t limit)
{
	return prng_below(&m->drawn.prng, limit);
}

static void expect(const struct model *m, bool holds, const char *what)
{
	if (!holds)
		fail_msg("seed %ju, step %u: %s", (uintmax_t)m->seed, m->count,
			 what);
}

static void check_time(struct model *m)
{
	struct testfs *fs = m->drawn.fs;
	struct moment moment;

	if (m->from_ns < fs->ts_ns - m->window_ns)
		m->from_ns = fs->ts_ns - m->window_ns;
	if (m->from_ns == fs->ts_ns)
		return;
	const int64_t at_ns =
		m->from_ns +
		(int64_t)below(m, (uint64_t)(fs->ts_ns - m->from_ns));

	expect(m, find(fs, at_ns, &moment) == RFS_ERR_OK, "a time is missing");
	const bool exact = !moment.changed_ns || moment.changed_ns > at_ns;

	expect(m,
	       sum_tree(fs, moment.tag) ==
		       sum_at(m, exact ? at_ns : moment.changed_ns - 1),
	       "a time shows another tree than it says");
	expect(m, exact || moment.changed_ns > at_ns - at_ns % NS_PER_SEC,
	       "a time lacks changes of an earlier step");
}

static bool add_kept(void *ctx, uint64_t chunk,
		     const struct query_chunk *record)
{
	(void)chunk;
	*(uint64_t *)ctx += record->refs ? 0 : record->bytes;
	return true;
}

static void check(struct model *m)
{
	struct testfs *fs = m->drawn.fs;
	const uint64_t i = below(m, DRAWN_NAMES);
	struct kv kv = testfs_begin_read(fs);
	uint64_t kept_bytes = 0;

	assert_int_equal(query_chunks(&kv, 0, add_kept, &kept_bytes),
			 RFS_ERR_OK);
	testfs_end_read(fs);
	expect(m, kept_bytes == meta_of(fs).history.kept_bytes, "kept bytes");
	if (m->named[i].tag)
		expect(m, sum_tree(fs, m->named[i].tag) == m->named[i].sum,
		       "a snapshot has changed");
	check_time(m);
}

static void toggle_snapshot(struct model *m, uint64_t i)
{
	struct testfs *fs = m->drawn.fs;

	if (m->named[i].tag) {
		assert_int_equal(
			by_name(fs, COMMAND_REMOVE_SNAPSHOT, drawn_names[i]),
			RFS_ERR_OK);
		m->named[i].tag = 0;
		return;
	}
	m->named[i].sum = sum_tree(fs, 0);
	m->named[i].tag = snapshot(fs, drawn_names[i]);
}

static void copy_back(struct model *m)
{
	struct command copy = {
		.op = COMMAND_COPY, .ino = 2 + below(m, 4), .length = 300};
	const uint64_t tag = m->named[below(m, DRAWN_NAMES)].tag;

	copy.target = pastino_make(tag, 2 + below(m, 4));
	(void)testfs_apply(m->drawn.fs, &copy);
}

static void change_quota(struct model *m)
{
	struct command set = {.op = COMMAND_SET_QUOTA, .target = INODE_ROOT};

	set.flags = below(m, 4) ? 0 : COMMAND_QUOTA_CLEAR;
	set.size_bytes = 100000 + below(m, 1000);
	(void)testfs_apply(m->drawn.fs, &set);
}

/* Drawn commands may end the session. */
static bool reopen(struct testfs *fs)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = 1000 * NS_PER_SEC};
	struct kv kv = testfs_begin_read(fs);
	struct query_session session;
	enum rfs_err err = query_session(&kv, fs->session, &session);

	testfs_end_read(fs);
	if (err == RFS_ERR_OK)
		return false;
	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	fs->session = fs->result.value;
	return true;
}

static void add_entry(struct model *m)
{
	struct testfs *fs = m->drawn.fs;
	const uint64_t choice = below(m, 100);
	uint8_t image[DRAWN_IMAGE_BYTES];

	if (reopen(fs))
		return;
	if (choice < 5) {
		toggle_snapshot(m, below(m, DRAWN_NAMES));
	} else if (choice < 7 && m->seed % 3) {
		const bool was_off = m->window_ns == 0;

		m->window_ns = (int64_t)below(m, 4) * 3 * NS_PER_SEC;
		assert_int_equal(set_window(fs, m->window_ns, NS_PER_SEC),
				 RFS_ERR_OK);
		if (was_off)
			m->from_ns = fs->ts_ns;
	} else if (choice < 11) {
		copy_back(m);
	} else if (choice < 16 && meta_of(fs).keeps_quotas) {
		change_quota(m);
	} else {
		m->drawn.session = fs->session;
		(void)testfs_apply_image(fs, image,
					 drawn_command(&m->drawn, image));
	}
}

static void end_history(struct model *m)
{
	struct testfs *fs = m->drawn.fs;
	struct bytes first, value;

	reopen(fs);
	assert_int_equal(set_window(fs, 0, 0), RFS_ERR_OK);
	for (uint64_t i = 0; i < DRAWN_NAMES; i++)
		if (m->named[i].tag)
			toggle_snapshot(m, i);
	clear_away(fs);
	expect(m,
	       meta_of(fs).history.moment_count == 0 &&
		       meta_of(fs).history.kept_bytes == 0,
	       "totals remain");
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(kv_seek(&kv, testfs_text("A"), &first, &value),
			 RFS_ERR_OK);
	expect(m, first.data[0] > KEY_WINDOW, "records remain");
	testfs_end_read(fs);
}

/* A node of an earlier release must reach the same state. */
static void quotas_are_not_kept_before_their_command(void **state)
{
	struct testfs *fs = testfs_new();
	struct command set = {.op = COMMAND_SET_QUOTA,
			      .target = INODE_ROOT,
			      .size_bytes = 1000};
	struct command again = set;
	struct bytes key, value;

	(void)state;
	assert_int_equal(testfs_apply(fs, &set), RFS_ERR_OK);
	snapshot(fs, "s");
	assert_int_equal(testfs_apply(fs, &again), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(kv_seek(&kv, testfs_text("U"), &key, &value),
			 RFS_ERR_OK);
	assert_int_not_equal(key.data[0], KEY_UNDO);
	testfs_end_read(fs);
	testfs_free(fs);
}

static void play(uint64_t seed)
{
	struct testfs *fs = testfs_new();
	struct model m = {.drawn.fs = fs, .seed = seed};

	prng_seed(&m.drawn.prng, seed);
	make_file(fs, "a", "first");
	make_file(fs, "outside of the drawn names", "second");
	if (seed % 4 == 0)
		assert_int_equal(
			testfs_apply(
				fs,
				&(struct command){.op = COMMAND_KEEP_QUOTAS}),
			RFS_ERR_OK);
	while (m.count < STEPS) {
		fs->ts_ns += (int64_t)below(&m, 200) * NS_PER_MS;
		add_entry(&m);
		m.stamps_ns[m.count] = fs->ts_ns;
		m.sums[m.count++] = sum_tree(fs, 0);
		check(&m);
	}
	testfs_check(fs);
	end_history(&m);
	testfs_free(fs);
}

static void moments_answer_as_the_present_did(void **state)
{
	const char *one = getenv("RAFTFS_SEED"), *many = getenv("RAFTFS_SEEDS");
	const uint64_t count = many ? strtoull(many, NULL, 10) : SEEDS;

	(void)state;
	if (one)
		play(strtoull(one, NULL, 10));
	for (uint64_t seed = 1; !one && seed <= count; seed++)
		play(seed);
}

/* ---- single rules ---- */

static size_t cost_of_write(struct testfs *fs, uint64_t ino)
{
	assert_int_equal(testfs_write(fs, ino, 0, "1234", 4), RFS_ERR_OK);
	return fs->operations;
}

static void a_write_costs_more_only_while_there_are_moments(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = make_file(fs, "f", "1234");
	const size_t plain = cost_of_write(fs, ino), writes = fs->writes;

	snapshot(fs, "s");
	assert_true(cost_of_write(fs, ino) > plain);
	assert_int_equal(fs->writes, writes + 5);
	cost_of_write(fs, ino);
	assert_int_equal(fs->writes, writes);
	assert_int_equal(by_name(fs, COMMAND_REMOVE_SNAPSHOT, "s"), RFS_ERR_OK);
	assert_int_equal(cost_of_write(fs, ino), plain);
}

static void a_deleted_file_comes_back_for_those_who_could_read_it(void **state)
{
	struct testfs *fs = *state;
	const uint64_t old = make_file(fs, "f", "secret");
	struct command copy = {.op = COMMAND_COPY,
			       .target = pastino_make(snapshot(fs, "s"), old),
			       .length = 100};
	char text[8] = "";

	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	assert_int_equal(meta_of(fs).history.kept_bytes, 6);
	assert_int_equal(testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "g", 0666,
				     &copy.ino),
			 RFS_ERR_OK);
	struct command of_user = copy, too_late = copy;

	of_user.user.uid = 7;
	assert_int_equal(testfs_apply(fs, &of_user), RFS_ERR_ACCESS);
	assert_int_equal(testfs_apply(fs, &copy), RFS_ERR_OK);
	assert_int_equal(meta_of(fs).history.kept_bytes, 0);
	assert_int_equal(by_name(fs, COMMAND_REMOVE_SNAPSHOT, "s"), RFS_ERR_OK);
	assert_int_equal(testfs_apply(fs, &too_late), RFS_ERR_NOENT);
	testfs_read(fs, copy.ino, 0, text, sizeof(text));
	assert_string_equal(text, "secret");
}

static void overwrite(struct testfs *fs, uint64_t ino, uint64_t from,
		      uint64_t to)
{
	for (uint64_t at = from; at < to; at++)
		assert_int_equal(testfs_write(fs, ino, at * 30, "x", 1),
				 RFS_ERR_OK);
}

static void a_large_snapshot_goes_in_steps_while_writes_go_on(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = make_file(fs, "f", "");

	overwrite(fs, ino, 0, 600);
	const uint32_t sum = sum_tree(fs, 0);
	const uint64_t tag = snapshot(fs, "stays");

	overwrite(fs, ino, 0, 10);
	snapshot(fs, "goes");
	overwrite(fs, ino, 0, 600);
	assert_int_equal(by_name(fs, COMMAND_REMOVE_SNAPSHOT, "goes"),
			 RFS_ERR_OK);
	assert_in_range(fs->writes, 1, 6 * HISTORY_REAP_BUSY);
	while (meta_of(fs).history.moment_count > 1) {
		overwrite(fs, ino, 33, 34);
		assert_int_equal(sum_tree(fs, tag), sum);
	}
	assert_int_equal(meta_of(fs).history.kept_bytes, 600);
}

static bool count_name(void *ctx, const struct query_name *name)
{
	(void)name;
	++*(uint32_t *)ctx;
	return true;
}

static void for_names(struct testfs *fs, enum command_op op, char letter)
{
	for (int i = 0; i < 100; i++) {
		char name[16];

		snprintf(name, sizeof(name), "%c%d", letter, i);
		assert_int_equal(testfs_make(fs, op, INODE_ROOT, name, 0, NULL),
				 RFS_ERR_OK);
	}
}

/* Of a snapshot with one name, after 100 others were removed. */
static uint32_t count_pages(struct testfs *fs, uint32_t later_moments)
{
	uint32_t names = 0, pages = 0;
	struct past past = {.resume_cookie = 0};
	bool end;

	for_names(fs, COMMAND_CREATE, 'a');
	snapshot(fs, "older");
	for_names(fs, COMMAND_UNLINK, 'a');
	make_file(fs, "only", "");
	const uint64_t root = pastino_make(snapshot(fs, "s"), INODE_ROOT);

	for_names(fs, COMMAND_CREATE, 'b');
	for (uint32_t i = 0; i < later_moments; i++) {
		char name[16];

		snprintf(name, sizeof(name), "later%u", i);
		snapshot(fs, name);
		make_file(fs, name, "");
	}
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "only"),
			 RFS_ERR_OK);
	struct kv present = testfs_begin_read(fs), *kv;

	do {
		const uint64_t cookie = past.resume_cookie;

		assert_int_equal(past_open(&past, &present, root, &kv),
				 RFS_ERR_OK);
		past.passes_left = 30;
		assert_int_equal(query_readdir(kv, INODE_ROOT, cookie,
					       count_name, &names, &end),
				 RFS_ERR_OK);
		pages++;
	} while (past.resume_cookie);
	testfs_end_read(fs);
	assert_int_equal(names, 1);
	return pages;
}

static void a_listing_passes_names_of_other_times_in_bounded_steps(void **state)
{
	assert_int_equal(count_pages(*state, 40), 4);
}

static void a_listing_of_a_recent_snapshot_skips_older_names(void **state)
{
	assert_int_equal(count_pages(*state, 2), 1);
}

static void
a_time_is_known_from_the_next_entry_until_the_window_ends(void **state)
{
	struct testfs *fs = *state;
	struct moment moment;

	make_file(fs, "f", "data");
	assert_int_equal(set_window(fs, 5 * NS_PER_SEC, NS_PER_SEC),
			 RFS_ERR_OK);
	const int64_t at_ns = fs->ts_ns + 1;

	assert_int_equal(find(fs, at_ns, &moment), RFS_ERR_BUSY);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	assert_int_equal(find(fs, at_ns, &moment), RFS_ERR_OK);
	assert_int_equal(testfs_state(fs).history_work_ns, 6 * NS_PER_SEC);
	fs->ts_ns = 6 * NS_PER_SEC;
	clear_away(fs);
	assert_int_equal(find(fs, at_ns, &moment), RFS_ERR_NOENT);
	assert_int_equal(testfs_state(fs).chunk_count, 0);
	assert_int_equal(testfs_state(fs).history_work_ns, 0);
}

static void a_snapshot_waits_only_for_holds_that_began_before_it(void **state)
{
	struct testfs *fs = *state;
	struct command early = {.op = COMMAND_SNAPSHOT,
				.name = testfs_text("early"),
				.offset = fs->index};
	struct command hold = {.op = COMMAND_HOLD, .ino = INODE_ROOT};

	assert_int_equal(testfs_apply(fs, &hold), RFS_ERR_OK);
	fs->session = 0;
	reopen(fs);
	assert_int_equal(by_name(fs, COMMAND_SNAPSHOT, "late"), RFS_ERR_HELD);
	assert_int_equal(undo_point(fs, 0, NS_PER_SEC), RFS_ERR_HELD);
	assert_int_equal(testfs_apply(fs, &early), RFS_ERR_OK);
}

static void wrong_requests_change_nothing(void **state)
{
	struct testfs *fs = *state;

	snapshot(fs, "s");
	assert_int_equal(by_name(fs, COMMAND_SNAPSHOT, "s"), RFS_ERR_EXIST);
	assert_int_equal(by_name(fs, COMMAND_REMOVE_SNAPSHOT, "t"),
			 RFS_ERR_NOENT);
	assert_int_equal(set_window(fs, NS_PER_SEC, 0), RFS_ERR_RANGE);
	assert_int_equal(set_window(fs, -1, NS_PER_SEC), RFS_ERR_RANGE);
	assert_int_equal(set_window(fs, INT64_MAX, NS_PER_SEC), RFS_ERR_RANGE);
	const enum command_op ops[] = {
		COMMAND_SNAPSHOT, COMMAND_REMOVE_SNAPSHOT, COMMAND_SET_WINDOW};

	for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
		struct command command = {
			.op = ops[i], .name = testfs_text("s"), .user.uid = 7};

		assert_int_equal(command_version(&command),
				 COMMAND_VERSION_HISTORY);
		assert_int_equal(testfs_apply(fs, &command), RFS_ERR_PERM);
	}
	assert_int_equal(meta_of(fs).history.moment_count, 1);
}

static void an_undo_point_keeps_data_for_its_life_and_no_longer(void **state)
{
	struct testfs *fs = *state;
	struct moment moment;

	make_file(fs, "f", "data");
	assert_int_equal(undo_point(fs, 0, UNDO_POINT_LIFE_NS), RFS_ERR_OK);
	const int64_t at_ns = fs->ts_ns, end_ns = at_ns + UNDO_POINT_LIFE_NS;

	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	assert_int_equal(undo_point(fs, 0, NS_PER_SEC), RFS_ERR_OK);
	fs->ts_ns = end_ns - NS_PER_SEC;
	clear_away(fs);
	idle(fs);
	assert_int_equal(meta_of(fs).history.moment_count, 1);
	assert_int_equal(meta_of(fs).history.snapshot_count, 0);
	assert_int_equal(find(fs, at_ns, &moment), RFS_ERR_OK);
	assert_int_equal(testfs_state(fs).chunk_count, 1);
	assert_int_equal(testfs_state(fs).history_work_ns, end_ns);
	fs->ts_ns = end_ns;
	idle(fs);
	assert_int_equal(find(fs, at_ns, &moment), RFS_ERR_NOENT);
	assert_int_equal(testfs_state(fs).chunk_count, 0);
	assert_int_equal(testfs_state(fs).history_work_ns, 0);
}

static enum rfs_err prolong(struct testfs *fs, uint32_t uid, const char *name,
			    int64_t life_ns)
{
	struct command command = {.op = COMMAND_UNDO_POINT,
				  .name = testfs_text(name),
				  .target = uid,
				  .user.uid = uid,
				  .lease_ns = life_ns};

	return testfs_apply(fs, &command);
}

static void a_user_prolongs_an_own_undo_point_for_a_day(void **state)
{
	const int64_t life_ns = UNDO_POINT_LIFE_NS;
	struct testfs *fs = *state;
	char name[UNDO_POINT_NAME_BYTES];

	assert_int_equal(by_name(fs, COMMAND_SNAPSHOT, "s"), RFS_ERR_OK);
	assert_int_equal(undo_point(fs, 70, life_ns), RFS_ERR_OK);
	undo_point_name(70, fs->index, name);
	assert_int_equal(prolong(fs, 7, name, life_ns), RFS_ERR_PERM);
	assert_int_equal(prolong(fs, 0, "s", life_ns), RFS_ERR_NOENT);
	for (int half_hours = 1; half_hours <= 48; half_hours++) {
		fs->ts_ns += life_ns / 2;
		assert_int_equal(prolong(fs, 70, name, life_ns),
				 half_hours < 48 ? RFS_ERR_OK : RFS_ERR_PERM);
	}
	assert_int_equal(prolong(fs, 0, name, life_ns), RFS_ERR_OK);
	const int64_t end_ns = fs->ts_ns + life_ns;

	assert_int_equal(prolong(fs, 0, name, 1), RFS_ERR_OK);
	assert_int_equal(testfs_state(fs).history_work_ns, end_ns);
	fs->ts_ns = end_ns;
	idle(fs);
	assert_int_equal(prolong(fs, 0, name, life_ns), RFS_ERR_NOENT);
}

static void each_user_has_a_limit_of_undo_points(void **state)
{
	const int64_t life_ns = UNDO_POINT_LIFE_NS;
	struct testfs *fs = *state;
	char name[UNDO_POINT_NAME_BYTES];

	assert_int_equal(undo_point(fs, 70, life_ns), RFS_ERR_NOENT);
	snapshot(fs, "s");
	assert_int_equal(undo_point(fs, 70, life_ns + 1), RFS_ERR_RANGE);
	for (uint32_t i = 0; i < UNDO_POINT_USER_MAX; i++) {
		assert_int_equal(undo_point(fs, 0, life_ns), RFS_ERR_OK);
		assert_int_equal(undo_point(fs, 70, life_ns), RFS_ERR_OK);
	}
	undo_point_name(70, fs->index, name);
	assert_int_equal(undo_point(fs, 70, life_ns), RFS_ERR_FULL);
	assert_int_equal(undo_point(fs, 7, life_ns), RFS_ERR_OK);
	assert_int_equal(undo_point(fs, 0, 2 * life_ns), RFS_ERR_OK);
	assert_int_equal(by_name(fs, COMMAND_REMOVE_SNAPSHOT, name),
			 RFS_ERR_OK);
	assert_int_equal(undo_point(fs, 70, life_ns), RFS_ERR_OK);
	assert_int_equal(meta_of(fs).history.snapshot_count, 1);
}

static void the_limit_of_snapshots_leaves_room_for_undo_points(void **state)
{
	struct testfs *fs = *state;
	struct kv kv;

	snapshot(fs, "first");
	struct meta meta = meta_of(fs);

	meta.history.snapshot_count = HISTORY_SNAPSHOTS_MAX;
	for (size_t i = 0; i < 2; i++) {
		memkv_begin(fs->memkv[i], &kv);
		meta_save(&kv, &meta);
		memkv_commit(fs->memkv[i]);
	}
	assert_int_equal(by_name(fs, COMMAND_SNAPSHOT, "s"), RFS_ERR_FULL);
	assert_int_equal(undo_point(fs, 7, NS_PER_SEC), RFS_ERR_OK);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(quotas_are_not_kept_before_their_command),
		cmocka_unit_test(moments_answer_as_the_present_did),
		TEST(a_write_costs_more_only_while_there_are_moments),
		TEST(a_deleted_file_comes_back_for_those_who_could_read_it),
		TEST(a_large_snapshot_goes_in_steps_while_writes_go_on),
		TEST(a_listing_passes_names_of_other_times_in_bounded_steps),
		TEST(a_listing_of_a_recent_snapshot_skips_older_names),
		TEST(a_time_is_known_from_the_next_entry_until_the_window_ends),
		TEST(a_snapshot_waits_only_for_holds_that_began_before_it),
		TEST(wrong_requests_change_nothing),
		TEST(an_undo_point_keeps_data_for_its_life_and_no_longer),
		TEST(a_user_prolongs_an_own_undo_point_for_a_day),
		TEST(each_user_has_a_limit_of_undo_points),
		TEST(the_limit_of_snapshots_leaves_room_for_undo_points),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
