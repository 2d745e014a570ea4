/* G4 by keys. First a promise, by random trees, commands and questions: what is
 * said not to change is the same after every prefix of the commands in limbo.
 * Then, by hand, that enough is said not to change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/clone_list.h"
#include "storaged/core/batch.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/core/session/orphans.h"
#include "tests/unit/storaged/drawn.h"
#include "tests/unit/storaged/ranges.h"

#define SEEDS	    600
#define BASE_STEPS  120
#define LIMBO_MAX   6
#define INODES_MAX  DRAWN_INODES
#define QUERIES_MAX 1200
#define ANSWER_MAX  DRAWN_ANSWER_BYTES
#define IMAGE_BYTES DRAWN_IMAGE_BYTES

static const char *const looked_up[] = {"a", "bb", "ccc", "d", ".", ".."};
#define LOOKED (sizeof(looked_up) / sizeof(looked_up[0]))

struct world {
	struct drawn drawn;
	struct conflicts *limbo;
	struct bytes images[LIMBO_MAX];
	uint8_t image[LIMBO_MAX][IMAGE_BYTES];
	struct asked {
		struct conflicts_query query;
		bool promised;
		char answer[ANSWER_MAX]; /* since it was */
	} asked[QUERIES_MAX];
	uint32_t asked_count;
	uint64_t promised, refused; /* over all */
};

static uint64_t below(struct world *w, uint64_t limit)
{
	return prng_below(&w->drawn.prng, limit);
}

/* ---- questions and answers --------------------------------------------- */

/* With what access_read() looks at: who may know? */
static void answer(struct kv *kv, const struct conflicts_query *q,
		   char out[ANSWER_MAX])
{
	struct inode inode;

	drawn_answer(kv, q, out);
	if (q->look == CONFLICTS_LISTXATTR || q->look == CONFLICTS_READLINK ||
	    query_getattr(kv, q->ino, &inode) != RFS_ERR_OK)
		return;
	size_t bytes = strlen(out);

	(void)snprintf(out + bytes, ANSWER_MAX - bytes, " for %o %u %u",
		       inode.mode & 0777u, inode.uid, inode.gid);
}

static void ask(struct world *w, struct conflicts_query query)
{
	assert_true(w->asked_count < QUERIES_MAX);
	w->asked[w->asked_count].query = query;
	w->asked[w->asked_count].promised = false;
	w->asked_count++;
}

static void ask_about(struct world *w, uint64_t ino)
{
	ask(w, (struct conflicts_query){.look = CONFLICTS_GETATTR, .ino = ino});
	ask(w,
	    (struct conflicts_query){.look = CONFLICTS_READLINK, .ino = ino});
	ask(w,
	    (struct conflicts_query){.look = CONFLICTS_LISTXATTR, .ino = ino});
	ask(w, (struct conflicts_query){.look = CONFLICTS_READDIR, .ino = ino});
	for (uint32_t i = 0; i < DRAWN_PRIVILEGES; i++)
		ask(w, (struct conflicts_query){
			       .look = CONFLICTS_GETXATTR,
			       .ino = ino,
			       .name = testfs_text(drawn_privileges[i])});
	for (uint32_t i = 0; i < 2; i++) {
		ask(w, (struct conflicts_query){
			       .look = CONFLICTS_GETXATTR,
			       .ino = ino,
			       .name = testfs_text(drawn_names[i])});
		ask(w, (struct conflicts_query){.look = CONFLICTS_READDIR,
						.ino = ino,
						.with_attr = true,
						.count = i ? 2 : 1000});
	}
	for (uint32_t i = 0; i < LOOKED; i++)
		ask(w, (struct conflicts_query){
			       .look = CONFLICTS_LOOKUP,
			       .ino = ino,
			       .name = testfs_text(looked_up[i])});
	for (uint64_t offset = 0; offset < 400; offset += 40)
		ask(w, (struct conflicts_query){.look = CONFLICTS_READ,
						.ino = ino,
						.offset = offset,
						.length = 40});
}

/* Each question is asked at every prefix. Once promised, the answer stays. */
static void look(struct world *w, uint32_t applied)
{
	struct kv kv = testfs_begin_read(w->drawn.fs);
	static char now[ANSWER_MAX];

	for (uint32_t i = 0; i < w->asked_count; i++) {
		struct asked *asked = &w->asked[i];

		answer(&kv, &asked->query, now);
		if (asked->promised && strcmp(asked->answer, now) != 0)
			fail_msg("look %d of inode %ju name %.*s offset %ju "
				 "after %u commands: was \"%s\" is \"%s\"",
				 (int)asked->query.look,
				 (uintmax_t)asked->query.ino,
				 (int)asked->query.name.bytes,
				 (const char *)asked->query.name.data,
				 (uintmax_t)asked->query.offset, applied,
				 asked->answer, now);
		if (!asked->promised)
			asked->promised = !conflicts_may_change(w->limbo, &kv,
								&asked->query);
		if (applied == 0 && asked->promised)
			w->promised++;
		else if (applied == 0)
			w->refused++;
		memcpy(asked->answer, now, sizeof(now));
	}
	testfs_end_read(w->drawn.fs);
}

/* Most sessions have ended after many random commands, and with them what they
 * kept: one more is opened late. */
#define LATE_STEPS 25

static void open_other_session(struct world *w)
{
	struct command open = {.op = below(w, 2) ? COMMAND_OPEN_SESSION
						 : COMMAND_OPEN_KEEPER,
			       .lease_ns = 1};

	assert_int_equal(testfs_apply(w->drawn.fs, &open), RFS_ERR_OK);
	w->drawn.session = w->drawn.fs->result.value;
}

static void begin_world(struct world *w, uint64_t seed)
{
	uint8_t image[IMAGE_BYTES];

	prng_seed(&w->drawn.prng, seed);
	w->drawn.fs = testfs_new();
	w->asked_count = 0;
	open_other_session(w);
	for (int i = 0; i < BASE_STEPS; i++) {
		if (i == BASE_STEPS - LATE_STEPS)
			open_other_session(w);
		size_t bytes = drawn_command(&w->drawn, image);

		(void)testfs_apply_image(w->drawn.fs, image, bytes);
	}
	for (uint64_t ino = 1; ino < INODES_MAX + LIMBO_MAX; ino++)
		ask_about(w, ino);
}

static void run_seed(struct world *w, uint64_t seed)
{
	uint32_t count;

	begin_world(w, seed);
	count = 1 + (uint32_t)below(w, LIMBO_MAX);

	struct kv kv = testfs_begin_read(w->drawn.fs);

	conflicts_begin(w->limbo, &kv);
	for (uint32_t i = 0; i < count; i++) {
		w->images[i].data = w->image[i];
		w->images[i].bytes = drawn_command(&w->drawn, w->image[i]);
		conflicts_add(w->limbo, &kv, w->images[i]);
	}
	conflicts_end(w->limbo);
	testfs_end_read(w->drawn.fs);
	look(w, 0);
	for (uint32_t i = 0; i < count; i++) {
		(void)testfs_apply_image(w->drawn.fs, w->image[i],
					 w->images[i].bytes);
		look(w, i + 1);
	}
	testfs_free(w->drawn.fs);
}

static void what_is_promised_not_to_change_does_not(void **state)
{
	const char *seeds = getenv("RAFTFS_LIMBO_SEEDS");
	uint64_t last = seeds ? (uint64_t)atoll(seeds) : SEEDS;
	struct world *w = calloc(1, sizeof(*w));

	(void)state;
	assert_non_null(w);
	w->limbo = conflicts_new();
	assert_non_null(w->limbo);
	for (uint64_t seed = 1; seed <= last; seed++) {
		if (seeds)
			print_message("seed %ju\n", (uintmax_t)seed);
		run_seed(w, seed);
	}
	/* And it is not all refused: a tree of a dozen inodes is small. */
	assert_true(w->promised > w->refused);
	conflicts_free(w->limbo);
	free(w);
}

/* ---- by hand ------------------------------------------------------------ */

/* The root holds directory 2 "a" and files 3 "bb" of 100 bytes and 4 "ccc";
 * directory 2 holds file 5 "d". */
struct hand {
	struct testfs *fs;
	struct conflicts *limbo;
};

static int setup(void **state)
{
	struct hand *hand = calloc(1, sizeof(*hand));
	uint8_t data[100] = {1};
	uint64_t ino;

	assert_non_null(hand);
	hand->fs = testfs_new();
	hand->limbo = conflicts_new();
	assert_non_null(hand->limbo);
	assert_int_equal(
		testfs_make(hand->fs, COMMAND_MKDIR, 1, "a", 0755, &ino),
		RFS_ERR_OK);
	assert_int_equal(ino, 2);
	for (uint64_t i = 3; i <= 5; i++)
		assert_int_equal(testfs_make(hand->fs, COMMAND_CREATE,
					     i == 5 ? 2 : 1, drawn_names[i - 2],
					     0644, &ino),
				 RFS_ERR_OK);
	assert_int_equal(ino, 5);
	assert_int_equal(testfs_write(hand->fs, 3, 0, data, sizeof(data)),
			 RFS_ERR_OK);
	*state = hand;
	return 0;
}

static int teardown(void **state)
{
	struct hand *hand = *state;

	conflicts_free(hand->limbo);
	testfs_free(hand->fs);
	free(hand);
	return 0;
}

/* The one command in limbo. */
static void in_limbo(struct hand *hand, struct command command)
{
	uint8_t image[IMAGE_BYTES];
	struct kv kv = testfs_begin_read(hand->fs);
	size_t bytes;

	if (command_has_session(command.op))
		command.session = hand->fs->session;
	if (command_has_seq(command.op))
		command.seq = command.acked_below = 1000;
	assert_int_equal(command_encode(&command, image, sizeof(image), &bytes),
			 RFS_ERR_OK);
	conflicts_begin(hand->limbo, &kv);
	conflicts_add(hand->limbo, &kv, (struct bytes){image, bytes});
	conflicts_end(hand->limbo);
	testfs_end_read(hand->fs);
}

static bool may(struct hand *hand, struct conflicts_query query)
{
	struct kv kv = testfs_begin_read(hand->fs);
	bool answer = conflicts_may_change(hand->limbo, &kv, &query);

	testfs_end_read(hand->fs);
	return answer;
}

static bool may_stat(struct hand *hand, uint64_t ino)
{
	return may(hand, (struct conflicts_query){.look = CONFLICTS_GETATTR,
						  .ino = ino});
}

static bool may_read(struct hand *hand, uint64_t ino, uint64_t offset,
		     uint64_t length)
{
	return may(hand, (struct conflicts_query){.look = CONFLICTS_READ,
						  .ino = ino,
						  .offset = offset,
						  .length = length});
}

static bool may_find(struct hand *hand, uint64_t dir, const char *name)
{
	return may(hand, (struct conflicts_query){.look = CONFLICTS_LOOKUP,
						  .ino = dir,
						  .name = testfs_text(name)});
}

static bool may_list(struct hand *hand, uint64_t dir, bool with_attr)
{
	return may(hand, (struct conflicts_query){.look = CONFLICTS_READDIR,
						  .ino = dir,
						  .with_attr = with_attr,
						  .count = 100});
}

static void a_write_leaves_other_blocks_and_other_files_alone(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand,
		 (struct command){.op = COMMAND_WRITE,
				  .ino = 3,
				  .offset = 40,
				  .data = testfs_text("twenty bytes of it..")});
	assert_true(may_read(hand, 3, 40, 20));
	assert_true(may_read(hand, 3, 0, 41));
	assert_true(may_read(hand, 3, 59, 1));
	assert_false(may_read(hand, 3, 0, 40));
	assert_false(may_read(hand, 3, 60, 1000));
	assert_true(may_stat(hand, 3));
	assert_true(may_find(hand, 1, "bb"));
	assert_false(may_stat(hand, 4));
	assert_false(may_read(hand, 4, 0, 100));
	assert_false(may_find(hand, 1, "ccc"));
	assert_false(may_list(hand, 1, false));
	assert_true(may_list(hand, 1, true));
	assert_false(may_list(hand, 2, true));
}

static void an_append_leaves_what_was_there_alone(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_WRITE,
					.ino = 3,
					.flags = COMMAND_APPEND,
					.data = testfs_text("more")});
	assert_false(may_read(hand, 3, 0, 100));
	assert_true(may_read(hand, 3, 0, 101));
	assert_true(may_read(hand, 3, 100, 1));
}

static void a_write_past_the_end_makes_a_hole_that_reads_as_zeros(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_WRITE,
					.ino = 3,
					.offset = 500,
					.data = testfs_text("far")});
	assert_false(may_read(hand, 3, 0, 100));
	assert_true(may_read(hand, 3, 200, 10));
}

static void a_new_name_leaves_the_others_of_its_directory_alone(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_CREATE,
					.ino = 1,
					.name = testfs_text("d"),
					.mode = 0600});
	assert_true(may_find(hand, 1, "d"));
	assert_true(may_list(hand, 1, false));
	assert_true(may_stat(hand, 1));
	assert_true(may_stat(hand, 6)); /* its number, if it is there */
	assert_true(may_read(hand, 6, 0, 10));
	assert_false(may_find(hand, 1, "a"));
	assert_false(may_find(hand, 1, "bb"));
	assert_false(may_find(hand, 2, "d"));
	assert_false(may_stat(hand, 3));
	assert_false(may_list(hand, 2, true));
}

static void a_name_that_goes_may_take_its_file_along(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_UNLINK,
					.ino = 1,
					.name = testfs_text("bb")});
	assert_true(may_find(hand, 1, "bb"));
	assert_true(may_read(hand, 3, 0, 1));
	assert_true(may_stat(hand, 3));
	assert_false(may_find(hand, 1, "ccc"));
	assert_false(may_read(hand, 4, 0, 1));
}

static void a_put_changes_a_file_and_perhaps_who_may_read_it(void **state)
{
	struct hand *hand = *state;
	struct command put = {.op = COMMAND_PUT,
			      .ino = 1,
			      .name = testfs_text("bb"),
			      .data = testfs_text("new")};
	const struct conflicts_query xattrs = {
		.look = CONFLICTS_GETXATTR, .ino = 3, .name = testfs_text("a")};

	in_limbo(hand, put);
	assert_true(may_read(hand, 3, 0, 1));
	assert_false(may(hand, xattrs));
	assert_false(may_list(hand, 1, false));
	assert_false(may_find(hand, 1, "ccc"));
	put.set_mask = COMMAND_SET_MODE;
	put.mode = 0600;
	in_limbo(hand, put);
	assert_true(may(hand, xattrs));
}

static void only_orphans_go_with_a_session(void **state)
{
	struct hand *hand = *state;

	assert_int_equal(testfs_open(hand->fs, 4), RFS_ERR_OK);
	assert_int_equal(testfs_remove(hand->fs, COMMAND_UNLINK, 1, "ccc"),
			 RFS_ERR_OK);
	in_limbo(hand, (struct command){.op = COMMAND_EXPIRE_SESSIONS});
	assert_true(may_stat(hand, 4));
	assert_true(may_read(hand, 4, 0, 1));
	assert_false(may_stat(hand, 3));
	assert_false(may_find(hand, 1, "bb"));
	in_limbo(hand, (struct command){.op = COMMAND_RELEASE, .ino = 4});
	assert_true(may_stat(hand, 4));
	in_limbo(hand, (struct command){.op = COMMAND_RELEASE, .ino = 3});
	assert_false(may_stat(hand, 3));
	assert_int_equal(testfs_release(hand->fs, 4), RFS_ERR_OK);
}

static void
an_orphan_goes_when_the_last_keeping_session_settles_it(void **state)
{
	struct hand *hand = *state;
	struct command open = {.op = COMMAND_OPEN_KEEPER, .lease_ns = 1};
	struct command settle = {.op = COMMAND_SETTLE};

	assert_int_equal(testfs_apply(hand->fs, &open), RFS_ERR_OK);
	assert_int_equal(testfs_remove(hand->fs, COMMAND_UNLINK, 1, "ccc"),
			 RFS_ERR_OK);
	in_limbo(hand,
		 (struct command){.op = COMMAND_OPEN_SESSION, .lease_ns = 1});
	assert_false(may_stat(hand, 4));
	settle.session = open.session = hand->fs->index - 1;
	settle.target = hand->fs->index;
	in_limbo(hand, settle);
	assert_true(may_stat(hand, 4));
	assert_false(may_stat(hand, 3));
}

/* Each entry takes a few apart, whatever it is made for. */
static void a_settled_orphan_may_go_with_any_entry(void **state)
{
	struct hand *hand = *state;
	struct command open = {.op = COMMAND_OPEN_KEEPER, .lease_ns = 1};
	struct command settle = {.op = COMMAND_SETTLE};
	uint64_t ino = 0;

	assert_int_equal(testfs_apply(hand->fs, &open), RFS_ERR_OK);
	settle.session = hand->fs->index;
	for (uint32_t i = 0; i < ORPHANS_REAP_BUSY + 1; i++) {
		assert_int_equal(testfs_make(hand->fs, COMMAND_CREATE, 1, "d",
					     0600, &ino),
				 RFS_ERR_OK);
		assert_int_equal(
			testfs_remove(hand->fs, COMMAND_UNLINK, 1, "d"),
			RFS_ERR_OK);
	}
	settle.target = hand->fs->index;
	assert_int_equal(testfs_apply(hand->fs, &settle), RFS_ERR_OK);
	in_limbo(hand,
		 (struct command){.op = COMMAND_OPEN_SESSION, .lease_ns = 1});
	assert_true(may_stat(hand, ino));
	assert_false(may_stat(hand, 3));
}

static void what_has_a_size_of_its_own_is_given_up_when_full(void **state)
{
	struct hand *hand = *state;
	struct kv kv = testfs_begin_read(hand->fs);
	struct command command = {.op = COMMAND_SETATTR,
				  .ino = 3,
				  .set_mask = COMMAND_SET_MTIME_NOW,
				  .session = hand->fs->session,
				  .seq = 1000,
				  .acked_below = 1000};
	uint8_t image[IMAGE_BYTES];
	size_t bytes;

	assert_int_equal(command_encode(&command, image, sizeof(image), &bytes),
			 RFS_ERR_OK);
	conflicts_begin(hand->limbo, &kv);
	for (uint32_t i = 0; i < CONFLICTS_TOUCHES_MAX; i++)
		conflicts_add(hand->limbo, &kv, (struct bytes){image, bytes});
	conflicts_end(hand->limbo);
	testfs_end_read(hand->fs);
	assert_false(may_stat(hand, 4));

	kv = testfs_begin_read(hand->fs);
	conflicts_add(hand->limbo, &kv, (struct bytes){image, bytes});
	conflicts_end(hand->limbo);
	testfs_end_read(hand->fs);
	assert_true(may_stat(hand, 4));
}

static void what_cannot_be_read_may_change_anything(void **state)
{
	struct hand *hand = *state;
	struct kv kv = testfs_begin_read(hand->fs);

	conflicts_begin(hand->limbo, &kv);
	conflicts_add(hand->limbo, &kv, testfs_text("not a command"));
	conflicts_end(hand->limbo);
	testfs_end_read(hand->fs);
	assert_true(may_stat(hand, 3));
	assert_true(may_list(hand, 2, false));
	assert_true(may(hand, (struct conflicts_query){
				      .look = CONFLICTS_READLINK, .ino = 5}));
}

static void once_something_is_held_anything_may_change(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_HOLD, .ino = 2});
	assert_true(may_stat(hand, 4));
	assert_true(may_find(hand, 2, "none"));
}

static void a_batch_changes_what_its_parts_change(void **state)
{
	struct hand *hand = *state;
	const struct command command = {.op = COMMAND_UNLINK,
					.session = 1,
					.seq = 1,
					.acked_below = 1,
					.ino = 2,
					.name = testfs_text("d")};
	uint8_t image[100], data[200];
	struct batch_part part = {.ts_ns = 1, .image = {image, 0}};
	struct writer w;

	assert_int_equal(command_encode(&command, image, sizeof(image),
					&part.image.bytes),
			 RFS_ERR_OK);
	writer_init(&w, data, sizeof(data));
	batch_put(&w, &part);
	in_limbo(hand, (struct command){.op = COMMAND_BATCH,
					.target = 1,
					.data = {data, writer_bytes(&w)}});
	assert_true(may_find(hand, 2, "d"));
	assert_true(may_stat(hand, 2));
	assert_true(may_stat(hand, 5));
	assert_false(may_stat(hand, 4));
	assert_false(may_find(hand, 1, "bb"));
}

static void a_clone_changes_its_directories_and_links(void **state)
{
	struct hand *hand = *state;
	uint8_t data[CLONE_LIST_ITEM_MAX_BYTES];
	struct writer w;

	writer_init(&w, data, sizeof(data));
	clone_list_put(&w, &(struct clone_list_item){3, 2, testfs_text("new")});
	in_limbo(hand, (struct command){.op = COMMAND_CLONE,
					.data = {data, writer_bytes(&w)}});
	assert_true(may_find(hand, 2, "new"));
	assert_true(may_stat(hand, 3));
	assert_false(may_stat(hand, 4));
}

static void a_write_of_ranges_changes_each_of_them(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_WRITE_RANGES,
					.ino = 3,
					.ranges = RANGES(20, 2, 50, 2),
					.data = testfs_text("four")});
	assert_true(may_read(hand, 3, 20, 1));
	assert_true(may_read(hand, 3, 71, 1));
	assert_false(may_read(hand, 3, 0, 20));
	assert_false(may_read(hand, 3, 72, 10));
	assert_true(may_stat(hand, 3));
	assert_false(may_stat(hand, 4));
}

static void a_delegated_file_may_change_without_an_entry(void **state)
{
	struct hand *hand = *state;

	in_limbo(hand, (struct command){.op = COMMAND_HOLD_FILE, .ino = 3});
	assert_true(may_read(hand, 3, 0, 1));
	assert_true(may_stat(hand, 3));
	assert_true(may_find(hand, 1, "bb"));
	assert_false(may_stat(hand, 4));
}

int main(void)
{
#define BY_HAND(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_promised_not_to_change_does_not),
		BY_HAND(a_write_leaves_other_blocks_and_other_files_alone),
		BY_HAND(an_append_leaves_what_was_there_alone),
		BY_HAND(a_write_past_the_end_makes_a_hole_that_reads_as_zeros),
		BY_HAND(a_new_name_leaves_the_others_of_its_directory_alone),
		BY_HAND(a_name_that_goes_may_take_its_file_along),
		BY_HAND(a_put_changes_a_file_and_perhaps_who_may_read_it),
		BY_HAND(only_orphans_go_with_a_session),
		BY_HAND(an_orphan_goes_when_the_last_keeping_session_settles_it),
		BY_HAND(a_settled_orphan_may_go_with_any_entry),
		BY_HAND(what_has_a_size_of_its_own_is_given_up_when_full),
		BY_HAND(once_something_is_held_anything_may_change),
		BY_HAND(a_batch_changes_what_its_parts_change),
		BY_HAND(a_clone_changes_its_directories_and_links),
		BY_HAND(what_cannot_be_read_may_change_anything),
		BY_HAND(a_write_of_ranges_changes_each_of_them),
		BY_HAND(a_delegated_file_may_change_without_an_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
