/* The orders of the catalog, also when they come late or twice. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/storaged/testcatalog.h"
#include "tests/unit/storaged/testfs.h"

#define GENERATION 77u
#define FILE_BYTES 10u
#define KEPT	   32u

/* Both check the whole state afterwards. */
#define ORDER(fs, order, ...)                                                  \
	run(fs, (struct command){.op = COMMAND_CATALOG,                        \
				 .flags = CATALOG_OP_##order,                  \
				 .target = catalog_of(fs).generation,          \
				 __VA_ARGS__})
#define OBJECT(fs, order, id)                                                  \
	run(fs, (struct command){.op = COMMAND_OBJECT,                         \
				 .flags = OBJECT_OP_##order,                   \
				 .target = id})
#define OK(call) assert_int_equal(call, RFS_ERR_OK)

static const uint8_t members[] = {1, 0, 0, 0, 2, 0, 0, 0};
#define MEMBERS ((struct bytes){members, sizeof(members)})

static enum rfs_err run(struct testfs *fs, struct command command)
{
	const enum rfs_err err = testfs_apply(fs, &command);

	testfs_check(fs);
	return err;
}

static struct catalog catalog_of(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct catalog catalog;

	OK(catalog_load(&kv, &catalog));
	testfs_end_read(fs);
	return catalog;
}

static struct catalog_object object_of(struct testfs *fs, uint64_t id)
{
	struct kv kv = testfs_begin_read(fs);
	struct catalog_object object;

	OK(catalog_object(&kv, id, &object));
	testfs_end_read(fs);
	return object;
}

static bool may_evict(struct testfs *fs, uint64_t chunk)
{
	struct kv kv = testfs_begin_read(fs);
	const bool may = catalog_may_evict(&kv, chunk);

	testfs_end_read(fs);
	return may;
}

static struct command on_order(struct testfs *fs)
{
	return (struct command){.op = COMMAND_CATALOG,
				.flags = CATALOG_OP_ON,
				.target = GENERATION,
				.length = fs->index};
}

static int setup_on(void **state)
{
	struct testfs *fs = *state = testfs_new();

	OK(run(fs, on_order(fs)));
	return 0;
}

/* Returns its only chunk. */
static uint64_t make_file(struct testfs *fs, const char *name)
{
	uint64_t ino;

	OK(testfs_make(fs, COMMAND_CREATE, INODE_ROOT, name, 0644, &ino));
	OK(testfs_write(fs, ino, 0, "0123456789", FILE_BYTES));
	return fs->effects.stored.chunk;
}

static void remove_file(struct testfs *fs, const char *name)
{
	OK(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, name));
}

static enum rfs_err try_begin(struct testfs *fs, uint64_t generation,
			      uint64_t covers)
{
	return run(fs, (struct command){.op = COMMAND_OBJECT,
					.flags = OBJECT_OP_BEGIN,
					.target = generation,
					.length = covers});
}

static uint64_t begin(struct testfs *fs, uint64_t covers)
{
	OK(try_begin(fs, catalog_of(fs).generation, covers));
	return fs->result.value;
}

/* Chunk 0: none, as for a checkpoint. */
static enum rfs_err store(struct testfs *fs, uint64_t id, uint64_t chunk)
{
	uint8_t entry[CATALOG_ENTRY_BYTES];
	struct writer w;

	writer_init(&w, entry, sizeof(entry));
	writer_u64le(&w, chunk);
	writer_u32le(&w, 0);
	return run(fs, (struct command){
			       .op = COMMAND_OBJECT,
			       .flags = OBJECT_OP_STORE,
			       .target = id,
			       .length = FILE_BYTES,
			       .data = {entry, chunk ? sizeof(entry) : 0}});
}

static uint64_t upload(struct testfs *fs, uint64_t chunk)
{
	const uint64_t id = begin(fs, chunk ? 0 : fs->index);

	OK(store(fs, id, chunk));
	return id;
}

static void add_checkpoints(struct testfs *fs, uint32_t count)
{
	while (count-- > 0)
		upload(fs, 0);
	OK(ORDER(fs, HORIZON, .offset = fs->index));
}

static uint64_t dead_object(struct testfs *fs)
{
	const uint64_t id = upload(fs, make_file(fs, "dead"));

	remove_file(fs, "dead");
	return id;
}

static bool next_to_off(struct testfs *fs, struct command *command)
{
	struct kv kv = testfs_begin_read(fs);
	const bool has_next = testcatalog_next_to_off(&kv, command);

	testfs_end_read(fs);
	return has_next;
}

static void turn_off(struct testfs *fs)
{
	struct command command;

	for (uint32_t steps = 0; next_to_off(fs, &command); steps++) {
		assert_in_range(steps, 0, 1000);
		OK(testfs_apply(fs, &command));
	}
	testfs_check(fs);
}

/* --- uploads --- */

static void only_a_recorded_sound_copy_allows_eviction(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), id = begin(fs, 0);

	assert_false(may_evict(fs, chunk));
	OK(store(fs, id, chunk));
	assert_true(may_evict(fs, chunk));
	OK(OBJECT(fs, DAMAGED, id));
	OK(OBJECT(fs, DAMAGED, id));
	assert_false(may_evict(fs, chunk));
	OK(store(fs, begin(fs, 0), chunk));
	assert_true(may_evict(fs, chunk));
	OK(ORDER(fs, RETURN, .offset = catalog_of(fs).mode_index));
	assert_false(may_evict(fs, chunk));
}

static bool names_lost(struct testfs *fs, struct catalog_loss_search *search,
		       uint32_t count)
{
	const struct catalog catalog = catalog_of(fs);
	struct kv kv = testfs_begin_read(fs);
	const bool does =
		catalog_names_lost_object(&kv, &catalog, search, count);

	testfs_end_read(fs);
	return does;
}

/* A node that has just started, or begun to lead, has a new search. */
static void a_repair_shows_in_the_state_until_a_checkpoint_follows(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), lost = begin(fs, 0);
	struct catalog_loss_search old = {0}, fresh = {0};

	OK(store(fs, lost, chunk));
	OK(OBJECT(fs, STORE, begin(fs, fs->index)));
	OK(OBJECT(fs, ABANDON, begin(fs, 0)));
	assert_false(names_lost(fs, &old, 9));
	OK(OBJECT(fs, DAMAGED, lost));
	const uint64_t too_early = begin(fs, fs->index);

	OK(store(fs, begin(fs, 0), chunk));
	assert_true(names_lost(fs, &old, 1));
	assert_false(names_lost(fs, &fresh, 1));
	assert_true(names_lost(fs, &fresh, 1));
	assert_true(names_lost(fs, &fresh, 1));
	OK(OBJECT(fs, STORE, too_early));
	assert_true(names_lost(fs, &old, 9));
	const uint64_t late = begin(fs, object_of(fs, lost).dead_index);

	assert_true(names_lost(fs, &old, 9));
	OK(OBJECT(fs, STORE, late));
	assert_false(names_lost(fs, &old, 9));
}

static void an_abandoned_upload_is_never_recorded(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), id = begin(fs, 0);

	OK(OBJECT(fs, ABANDON, id));
	assert_int_equal(store(fs, id, chunk), RFS_ERR_STALE);
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	OK(OBJECT(fs, FORGET, id));
	assert_int_equal(store(fs, id, chunk), RFS_ERR_NOENT);
	assert_false(may_evict(fs, chunk));
}

static void late_orders_leave_a_stored_object_alone(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), id = upload(fs, chunk);
	const uint64_t checkpoint = upload(fs, 0);

	OK(store(fs, id, chunk));
	OK(OBJECT(fs, ABANDON, id));
	OK(OBJECT(fs, ABANDON, checkpoint));
	assert_int_equal(object_of(fs, checkpoint).life, CATALOG_STORED);
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_BUSY);
	assert_int_equal(object_of(fs, id).live_bytes, FILE_BYTES);
}

static void a_chunk_that_is_freed_meanwhile_gets_no_place(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), id = begin(fs, 0);

	remove_file(fs, "a");
	OK(store(fs, id, chunk));
	assert_int_equal(object_of(fs, id).life, CATALOG_DEAD);
}

static void a_rewritten_chunk_outlives_its_first_object(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), first = upload(fs, chunk);

	upload(fs, chunk);
	assert_int_equal(store(fs, first, chunk), RFS_ERR_STALE);
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	OK(OBJECT(fs, FORGET, first));
	assert_true(may_evict(fs, chunk));
}

static void older_chunks_are_queued_in_steps(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino;

	OK(testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "a", 0644, &ino));
	for (uint32_t i = 0; i <= CATALOG_STEP; i++)
		OK(testfs_append(fs, ino, "x", 1));
	OK(run(fs, on_order(fs)));
	OK(ORDER(fs, SCAN, .node = 0));
	assert_int_equal(fs->result.value, 1);
	OK(ORDER(fs, SCAN, .node = 0));
	assert_int_equal(fs->result.value, 0);
	assert_int_equal(catalog_of(fs).scanned_below, UINT64_MAX);
	turn_off(fs);
}

/* --- deletion --- */

static void a_snapshot_and_an_open_file_keep_their_objects(void **state)
{
	struct testfs *fs = *state;
	const uint64_t shown = upload(fs, make_file(fs, "shown"));
	struct inode file;

	OK(run(fs, (struct command){.op = COMMAND_SNAPSHOT,
				    .name = testfs_text("s")}));
	const uint64_t open = upload(fs, make_file(fs, "open"));

	OK(testfs_lookup(fs, INODE_ROOT, "open", &file));
	OK(testfs_open(fs, file.ino));
	remove_file(fs, "shown");
	remove_file(fs, "open");
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	assert_int_equal(object_of(fs, shown).life, CATALOG_STORED);
	assert_int_equal(object_of(fs, open).life, CATALOG_STORED);
}

static void kept_checkpoints_keep_dead_objects(void **state)
{
	struct testfs *fs = *state;
	const uint64_t id = upload(fs, make_file(fs, "a"));

	add_checkpoints(fs, 1);
	remove_file(fs, "a");
	for (uint32_t i = 0; i < CATALOG_CHECKPOINTS; i++) {
		assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_BUSY);
		add_checkpoints(fs, 1);
	}
	OK(OBJECT(fs, FORGET, id));
	assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_NOENT);
}

static void a_checkpoint_under_way_holds_the_horizon(void **state)
{
	struct testfs *fs = *state;
	const uint64_t covers = fs->index, slow = begin(fs, covers);

	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	assert_int_equal(catalog_of(fs).horizon, covers);
	OK(OBJECT(fs, ABANDON, slow));
	add_checkpoints(fs, 0);
	assert_int_equal(try_begin(fs, GENERATION, covers), RFS_ERR_STALE);
}

static void the_horizon_stays_behind_the_look_for_other_clusters(void **state)
{
	struct testfs *fs = *state;
	const uint64_t looked = fs->index, id = dead_object(fs);

	for (uint32_t i = 0; i < CATALOG_CHECKPOINTS; i++)
		upload(fs, 0);
	OK(ORDER(fs, HORIZON, .offset = looked));
	assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_BUSY);
	add_checkpoints(fs, 0);
	OK(ORDER(fs, HORIZON, .offset = looked));
	OK(OBJECT(fs, FORGET, id));
}

static void a_pin_keeps_objects_until_it_ends_or_expires(void **state)
{
	struct testfs *fs = *state;

	for (int expires = 0; expires < 2; expires++) {
		const uint64_t pin = fs->index;

		OK(ORDER(fs, PIN, .node = 2, .offset = pin));
		/* The end of an earlier pin comes late. */
		assert_int_equal(ORDER(fs, PIN, .node = 2, .length = pin),
				 RFS_ERR_STALE);
		const uint64_t id = dead_object(fs);

		add_checkpoints(fs, CATALOG_CHECKPOINTS);
		assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_BUSY);
		if (expires)
			fs->ts_ns += CATALOG_PIN_NS;
		else
			OK(ORDER(fs, PIN, .node = 2, .length = fs->index));
		add_checkpoints(fs, 0);
		OK(OBJECT(fs, FORGET, id));
	}
}

static void a_fork_deletes_nothing_older_until_it_adopts(void **state)
{
	struct testfs *fs = *state;
	const uint64_t id = dead_object(fs), open = begin(fs, 0);
	const struct command late_adopt = {.op = COMMAND_CATALOG,
					   .flags = CATALOG_OP_ADOPT,
					   .target = GENERATION};

	OK(run(fs, late_adopt));
	OK(ORDER(fs, FORK, .length = GENERATION + 1));
	assert_int_equal(run(fs, late_adopt), RFS_ERR_STALE);
	assert_int_equal(try_begin(fs, GENERATION, 0), RFS_ERR_STALE);
	assert_int_equal(store(fs, open, make_file(fs, "a")), RFS_ERR_STALE);
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	assert_int_equal(OBJECT(fs, FORGET, id), RFS_ERR_BUSY);
	OK(ORDER(fs, ADOPT, .node = 0));
	OK(OBJECT(fs, FORGET, id));
}

static void only_the_first_home_of_a_node_counts(void **state)
{
	struct testfs *fs = *state;

	OK(ORDER(fs, HOME, .node = 1, .offset = 5, .data = MEMBERS));
	OK(ORDER(fs, HOME, .node = 1, .offset = 6, .data = MEMBERS));
	for (uint32_t gone = 3; gone < 3 * CATALOG_NODES_MAX; gone++)
		OK(ORDER(fs, HOME, .node = gone, .offset = 7, .data = MEMBERS));
	const struct catalog catalog = catalog_of(fs);

	assert_int_equal(catalog_node(&catalog, 1)->home, 5);
}

/* --- a full bucket --- */

static enum rfs_err make_room(struct testfs *fs, enum catalog_op op,
			      uint64_t newest_id)
{
	return run(fs, catalog_horizon_command(&(struct catalog_horizon){
			       .op = op,
			       .generation = GENERATION,
			       .look_index = fs->index,
			       .newest_id = newest_id}));
}

static bool is_needed(struct testfs *fs, uint64_t id)
{
	const struct catalog_object object = object_of(fs, id);
	struct kv kv = testfs_begin_read(fs);
	const bool is = catalog_is_needed(&kv, &object);

	testfs_end_read(fs);
	return is;
}

static void a_full_bucket_gives_up_one_promise_at_a_time(void **state)
{
	struct testfs *fs = *state;
	const uint64_t late = upload(fs, make_file(fs, "late"));
	const uint64_t older = upload(fs, 0), early = dead_object(fs);
	const uint64_t newest = upload(fs, 0);

	remove_file(fs, "late");
	assert_int_equal(make_room(fs, CATALOG_OP_THIN, older), RFS_ERR_STALE);
	OK(make_room(fs, CATALOG_OP_THIN, newest));
	OK(make_room(fs, CATALOG_OP_THIN, newest));
	OK(OBJECT(fs, FORGET, older));
	OK(OBJECT(fs, FORGET, early));
	assert_int_equal(OBJECT(fs, FORGET, late), RFS_ERR_BUSY);
	OK(make_room(fs, CATALOG_OP_RELEASE, newest));
	assert_false(is_needed(fs, late));
	OK(OBJECT(fs, FORGET, late));
	assert_int_equal(object_of(fs, newest).life, CATALOG_STORED);
}

static void a_full_bucket_keeps_what_unchanged_files_need(void **state)
{
	struct testfs *fs = *state;
	const uint64_t chunk = make_file(fs, "a"), first = upload(fs, chunk);
	const uint64_t newest = upload(fs, 0);

	upload(fs, chunk);
	OK(make_room(fs, CATALOG_OP_RELEASE, newest));
	assert_true(is_needed(fs, first));
	add_checkpoints(fs, CATALOG_CHECKPOINTS);
	assert_false(is_needed(fs, first));
}

static void a_full_bucket_respects_pins_and_open_checkpoints(void **state)
{
	struct testfs *fs = *state;
	const uint64_t pin = fs->index;

	OK(ORDER(fs, PIN, .node = 2, .offset = pin));
	const uint64_t covers = fs->index;

	begin(fs, covers);
	OK(make_room(fs, CATALOG_OP_RELEASE, 0));
	assert_int_equal(catalog_of(fs).horizon, pin);
	OK(ORDER(fs, PIN, .node = 2, .length = fs->index));
	OK(make_room(fs, CATALOG_OP_RELEASE, 0));
	assert_int_equal(catalog_of(fs).horizon, covers);
}

static void only_the_orders_for_a_full_bucket_need_the_new_format(void **state)
{
	struct command command = {.op = COMMAND_CATALOG};

	(void)state;
	for (command.flags = CATALOG_OP_ON; command.flags <= CATALOG_OP_RELEASE;
	     command.flags++)
		assert_int_equal(command_version(&command),
				 command.flags < CATALOG_OP_THIN
					 ? COMMAND_VERSION_OBJECTS
					 : COMMAND_VERSION_COPIES);
}

/* --- turning it off --- */

static void emptying_waits_for_each_member_of_this_return(void **state)
{
	struct testfs *fs = *state;

	OK(ORDER(fs, RETURN, .offset = catalog_of(fs).mode_index));
	const uint64_t first = fs->index;

	OK(ORDER(fs, RETURNED, .node = 2, .offset = first));
	OK(run(fs, on_order(fs)));
	OK(ORDER(fs, RETURN, .offset = catalog_of(fs).mode_index));
	const uint64_t second = fs->index;

	OK(ORDER(fs, RETURNED, .node = 1, .offset = second));
	assert_int_equal(ORDER(fs, RETURNED, .node = 2, .offset = first),
			 RFS_ERR_STALE);
	assert_int_equal(ORDER(fs, EMPTY, .offset = second, .data = MEMBERS),
			 RFS_ERR_BUSY);
	OK(ORDER(fs, RETURNED, .node = 2, .offset = second));
	assert_int_equal(ORDER(fs, EMPTY, .offset = first, .data = MEMBERS),
			 RFS_ERR_STALE);
	OK(ORDER(fs, EMPTY, .offset = second, .data = MEMBERS));
	assert_int_equal(run(fs, on_order(fs)), RFS_ERR_BUSY);
}

static void a_late_order_does_not_undo_a_newer_one(void **state)
{
	struct testfs *fs = *state;
	const struct command on = on_order(fs);

	OK(run(fs, on));
	const uint64_t on_index = fs->index;

	OK(ORDER(fs, RETURN, .offset = on_index));
	assert_int_equal(run(fs, on), RFS_ERR_STALE);
	OK(run(fs, on_order(fs)));
	assert_int_equal(ORDER(fs, RETURN, .offset = on_index), RFS_ERR_STALE);
	turn_off(fs);
	assert_int_equal(run(fs, on), RFS_ERR_STALE);
}

/* --- at random --- */

struct late {
	struct command command;
	uint8_t data[TESTCATALOG_DATA_BYTES];
};

static void change_a_file(struct testfs *fs, struct prng *prng)
{
	const char name[] = {(char)('a' + prng_below(prng, 8)), '\0'};

	if (testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, name))
		make_file(fs, name);
}

static void play(uint64_t seed, uint32_t done[2][16])
{
	struct testfs *fs = testfs_new();
	struct late kept[KEPT] = {{.command.op = COMMAND_NOOP}};
	struct prng prng;

	prng_seed(&prng, seed);
	for (uint32_t step = 0; step < 1000; step++) {
		struct late *late = &kept[prng_below(&prng, KEPT)];
		struct command *command = &late->command;

		if (prng_below(&prng, 4) == 0)
			change_a_file(fs, &prng);
		if (command->op == COMMAND_NOOP || prng_below(&prng, 4) != 0) {
			struct kv kv = testfs_begin_read(fs);

			command->op = prng_below(&prng, 4) ? COMMAND_OBJECT
							   : COMMAND_CATALOG;
			testcatalog_draw(&kv, &prng, command, late->data);
			testfs_end_read(fs);
		}
		if (testfs_apply(fs, command) == RFS_ERR_OK)
			done[command->op == COMMAND_OBJECT][command->flags]++;
		struct kv kv = testfs_begin_read(fs);

		testcatalog_check(&kv);
		testfs_end_read(fs);
	}
	turn_off(fs);
	testfs_free(fs);
}

static void no_sequence_of_orders_breaks_the_catalog(void **state)
{
	uint32_t done[2][16] = {{0}};

	(void)state;
	for (uint64_t seed = 1; seed <= 8; seed++)
		play(seed, done);
	for (uint32_t order = CATALOG_OP_ON; order <= CATALOG_OP_HORIZON;
	     order++)
		assert_true(done[0][order] > 0);
	for (uint32_t order = OBJECT_OP_BEGIN; order <= OBJECT_OP_FORGET;
	     order++)
		assert_true(done[1][order] > 0);
}

static enum rfs_err tell_pass(struct testfs *fs, struct pass pass)
{
	uint8_t image[CATALOG_PASS_BYTES];

	return run(fs,
		   (struct command){.op = COMMAND_OBJECT,
				    .flags = OBJECT_OP_SCRUBBED,
				    .target = GENERATION,
				    .data = catalog_encode_pass(&pass, image)});
}

static void a_late_report_does_not_set_the_scrub_back(void **state)
{
	struct testfs *fs = *state;
	const struct pass early = {PASS_BACKGROUND, .number = 2, .cursor = 5};
	const struct pass late = {PASS_BACKGROUND, .number = 2, .cursor = 9};
	struct pass ended = late, kept = {.number = 0};

	pass_end(&ended, &(struct pass_limits){0}, 1234);
	OK(tell_pass(fs, late));
	assert_int_equal(tell_pass(fs, early), RFS_ERR_STALE);
	OK(tell_pass(fs, ended));
	assert_int_equal(tell_pass(fs, late), RFS_ERR_STALE);
	struct kv kv = testfs_begin_read(fs);

	catalog_load_pass(&kv, &kept);
	testfs_end_read(fs);
	assert_true(kept.has_ended && kept.state == PASS_IDLE);
	assert_int_equal(kept.ended_wall_ns, 1234);
	OK(tell_pass(fs, (struct pass){PASS_HURRIED, .number = 3}));
}

#define WHEN_ON(test)                                                          \
	cmocka_unit_test_setup_teardown(test, setup_on, testfs_teardown)
#define WHEN_OFF(test)                                                         \
	cmocka_unit_test_setup_teardown(test, testfs_setup, testfs_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WHEN_ON(only_a_recorded_sound_copy_allows_eviction),
		WHEN_ON(a_repair_shows_in_the_state_until_a_checkpoint_follows),
		WHEN_ON(an_abandoned_upload_is_never_recorded),
		WHEN_ON(late_orders_leave_a_stored_object_alone),
		WHEN_ON(a_chunk_that_is_freed_meanwhile_gets_no_place),
		WHEN_ON(a_rewritten_chunk_outlives_its_first_object),
		WHEN_OFF(older_chunks_are_queued_in_steps),
		WHEN_ON(a_snapshot_and_an_open_file_keep_their_objects),
		WHEN_ON(kept_checkpoints_keep_dead_objects),
		WHEN_ON(a_checkpoint_under_way_holds_the_horizon),
		WHEN_ON(the_horizon_stays_behind_the_look_for_other_clusters),
		WHEN_ON(a_pin_keeps_objects_until_it_ends_or_expires),
		WHEN_ON(a_fork_deletes_nothing_older_until_it_adopts),
		WHEN_ON(only_the_first_home_of_a_node_counts),
		WHEN_ON(a_full_bucket_gives_up_one_promise_at_a_time),
		WHEN_ON(a_full_bucket_keeps_what_unchanged_files_need),
		WHEN_ON(a_full_bucket_respects_pins_and_open_checkpoints),
		cmocka_unit_test(
			only_the_orders_for_a_full_bucket_need_the_new_format),
		WHEN_ON(emptying_waits_for_each_member_of_this_return),
		WHEN_ON(a_late_report_does_not_set_the_scrub_back),
		WHEN_OFF(a_late_order_does_not_undo_a_newer_one),
		cmocka_unit_test(no_sequence_of_orders_breaks_the_catalog),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
