/* The state on disk: batches, restarts, and the rule after a power cut. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <glob.h>
#include <lmdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/units.h"
#include "storaged/core/query.h"
#include "storaged/disk/format.h"
#include "storaged/disk/lmdbcheck.h"
#include "tests/unit/storaged/packload.h"
#include "tests/unit/storaged/statedir.h"

static void a_batch_is_reported_when_it_is_published(void **state)
{
	struct statedir *d = *state;
	struct command a = {.op = COMMAND_MKDIR,
			    .ino = INODE_ROOT,
			    .name = {(const uint8_t *)"a", 1},
			    .mode = 0755};
	struct command b = a;
	uint32_t before = d->results;

	b.name.data = (const uint8_t *)"b";
	assert_int_equal(statedir_apply(d, &a), RFS_ERR_OK);
	assert_int_equal(statedir_apply(d, &b), RFS_ERR_OK);
	assert_int_equal(state_batch_count(d->state), 2);
	assert_int_equal(d->results, before);
	assert_int_equal(state_applied(d->state), d->index - 2);
	state_publish(d->state);
	assert_int_equal(d->results, before + 2);
	assert_true(statedir_has(d, "a"));
	assert_true(statedir_has(d, "b"));
	assert_int_equal(state_applied(d->state), d->index);
	assert_int_equal(state_uncommitted(d->state), 2);
	assert_int_equal(state_commit(d->state), RFS_ERR_OK);
	assert_int_equal(d->results, before + 2);
	assert_int_equal(state_uncommitted(d->state), 0);
}

/* Other nodes may be away when this one starts again. */
static void the_newest_format_in_use_survives_a_restart(void **state)
{
	struct statedir *d = *state;
	struct command quota = {.op = COMMAND_SET_QUOTA,
				.target = 1000,
				.flags = COMMAND_QUOTA_USER,
				.size_bytes = 1 << 20};

	statedir_mkdir(d, "a");
	assert_int_equal(state_format(d->state), 1);
	assert_int_equal(statedir_apply(d, &quota), RFS_ERR_OK);
	state_abort(d->state);
	d->index--;
	assert_int_equal(statedir_do(d, &quota), RFS_ERR_OK);
	statedir_mkdir(d, "b");
	assert_int_equal(state_format(d->state), COMMAND_VERSION_QUOTA);
	statedir_close(d, true);
	statedir_open(d);
	assert_int_equal(state_format(d->state), COMMAND_VERSION_QUOTA);
}

static void set_format(struct lmdbkv *env, uint8_t format)
{
	struct kv kv;

	assert_int_equal(lmdbkv_begin_write(env, &kv), RFS_ERR_OK);
	kv_put(&kv, (struct bytes){(const uint8_t[]){FORMAT_KEY}, 1},
	       (struct bytes){&format, 1});
	assert_int_equal(lmdbkv_commit(env, &kv), RFS_ERR_OK);
}

/* Nothing is discarded: the node continues once it runs that version again. */
static void a_state_of_a_newer_version_is_refused_and_kept(void **state)
{
	struct statedir *d = *state;
	struct lmdbkv *env;
	char path[128];

	statedir_mkdir(d, "a");
	set_format(state_env(d->state), COMMAND_VERSION + 1);
	statedir_close(d, true);
	assert_int_equal(statedir_try_open(d), RFS_ERR_NOTSUP);
	assert_null(d->state);
	statedir_close(d, false);
	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	assert_int_equal(lmdbkv_open(path, 64 * MIB, &env), RFS_ERR_OK);
	set_format(env, COMMAND_VERSION);
	lmdbkv_close(env);
	statedir_open(d);
	assert_true(statedir_has(d, "a"));
	assert_int_equal(state_rebuilds(d->state), 0);
}

/* Bytes 12 to 23 of a meta page. */
static void sign_file(const char *path, long page, const char signature[12])
{
	const int fd = open(path, O_WRONLY | O_CLOEXEC);

	assert_int_equal(
		pwrite(fd, signature, 12, page * sysconf(_SC_PAGESIZE) + 12),
		12);
	close(fd);
}

static void sign(struct statedir *d, long page, const char signature[12])
{
	char path[128];

	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	sign_file(path, page, signature);
}

#define OURS	      "\0\0\0\0\xde\xc0\xef\xbe\1\0\0\0"
#define OTHER_VERSION "\0\0\0\0\xde\xc0\xef\xbe\3\0\0\0"
#define OF_32_BITS    "\xde\xc0\xef\xbe\1\0\0\0\0\0\0\0"
#define OTHER_ORDER   "\0\0\0\0\xbe\xef\xc0\xde\0\0\0\1"

/* Its name gets the new hash, as if that LMDB had written it. */
static void sign_base(struct statedir *d, const char signature[12])
{
	uint8_t sha256[HASH_BYTES];
	char path[320];
	uint64_t bytes;
	glob_t found;

	snprintf(path, sizeof(path), "%s/snapshots/*.snap", d->dir);
	assert_int_equal(glob(path, 0, NULL, &found), 0);
	snprintf(path, sizeof(path), "%s", found.gl_pathv[0]);
	sign_file(path, 0, signature);
	sign_file(path, 1, signature);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *at = path + strlen(path) - strlen(".snap") - 2 * HASH_BYTES;

	assert_int_equal(hash_file(fd, &bytes, sha256), RFS_ERR_OK);
	close(fd);
	for (size_t i = 0; i < HASH_BYTES; i++)
		at += sprintf(at, "%02x", sha256[i]);
	*at = '.';
	assert_int_equal(rename(found.gl_pathv[0], path), 0);
	globfree(&found);
}

static void files_of_an_unknown_lmdb_are_refused_and_lose_nothing(void **state)
{
	static const char *const others[] = {OTHER_VERSION, OF_32_BITS,
					     OTHER_ORDER};
	struct statedir *d = *state;
	struct snapshot_meta meta;

	statedir_mkdir(d, "a");
	statedir_base(d, &meta);
	statedir_mkdir(d, "b");
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++) {
		statedir_close(d, true);
		sign(d, 0, others[i]);
		sign(d, 1, others[i]);
		sign_base(d, others[i]);
		assert_int_equal(statedir_try_open(d), RFS_ERR_NOTSUP);
		statedir_close(d, false);
		sign_base(d, OURS);
		statedir_open(d);
		assert_true(statedir_has(d, "a") && statedir_has(d, "b"));
	}
}

static void another_version_in_one_meta_page_is_damage(void **state)
{
	struct statedir *d = *state;

	for (long page = 0; page < 2; page++) {
		statedir_close(d, true);
		sign(d, page, OTHER_VERSION);
		statedir_open(d);
		assert_int_equal(state_rebuilds(d->state), page + 1);
	}
}

/* Publish a directory and lose the transaction by `lose`: the same entry comes
 * again, as raftd would send it. */
static void publish_and_lose(struct statedir *d,
			     void (*lose)(struct statedir *))
{
	struct command a = {.op = COMMAND_MKDIR,
			    .ino = INODE_ROOT,
			    .name = {(const uint8_t *)"a", 1},
			    .mode = 0755};

	statedir_checkpoint(d);
	assert_int_equal(statedir_apply(d, &a), RFS_ERR_OK);
	state_publish(d->state);
	assert_true(statedir_has(d, "a"));
	lose(d);
	assert_false(statedir_has(d, "a"));
	assert_int_equal(state_applied(d->state), d->index - 1);
	d->index--;
	d->seq--;
	assert_int_equal(statedir_do(d, &a), RFS_ERR_OK);
	assert_true(statedir_has(d, "a"));
}

static void lose_by_abort(struct statedir *d)
{
	state_abort(d->state);
	assert_int_equal(d->undone, 1);
}

static void lose_by_death(struct statedir *d)
{
	statedir_close(d, false);
	statedir_open(d);
}

static void published_entries_can_be_applied_again_after_an_abort(void **state)
{
	publish_and_lose(*state, lose_by_abort);
}

static void published_entries_can_be_applied_again_after_a_death(void **state)
{
	publish_and_lose(*state, lose_by_death);
}

static void a_gap_in_the_log_is_refused(void **state)
{
	struct statedir *d = *state;
	struct command a = {.op = COMMAND_NOOP};

	d->index++;
	assert_int_equal(statedir_apply(d, &a), RFS_ERR_INVALID);
}

static void small_data_is_kept_in_the_packs_before_it_is_seen(void **state)
{
	struct statedir *d = *state;
	uint8_t back[16];
	uint32_t bytes;

	statedir_put(d, "f", "hello", 5);
	uint64_t chunk = MACHINE_CHUNK_INLINE | d->index << 8;
	assert_int_equal(
		packs_load(d->packs, chunk, back, sizeof(back), &bytes),
		RFS_ERR_OK);
	assert_memory_equal(back, "hello", 5);
	assert_false(packs_block_checkpoints(d->packs));
	statedir_put(d, "f", "again", 5);
	assert_int_equal(d->freed_count, 1);
	assert_int_equal(d->freed[0], chunk);
}

/* It may be the hash that is wrong. The ledger keeps readers away from it. */
static void
data_that_is_not_what_its_hash_says_blocks_no_checkpoint(void **state)
{
	struct statedir *d = *state;
	struct command put = {.op = COMMAND_PUT,
			      .ino = INODE_ROOT,
			      .name = {(const uint8_t *)"f", 1},
			      .data = {(const uint8_t *)"hello", 5}};

	assert_int_equal(statedir_do(d, &put), RFS_ERR_OK);
	assert_false(packs_block_checkpoints(d->packs));
	assert_true(packs_has(d->packs, MACHINE_CHUNK_INLINE | d->index << 8));
}

/* The disk may have gone away and returned, without a reboot. */
static void a_killed_process_leaves_only_its_checkpoint(void **state)
{
	struct statedir *d = *state;

	statedir_mkdir(d, "synced");
	statedir_checkpoint(d);
	statedir_mkdir(d, "later");
	statedir_close(d, false);
	statedir_open(d);
	assert_true(statedir_has(d, "synced"));
	assert_false(statedir_has(d, "later"));
}

/* Earlier releases begin it with a boot id. */
static void set_mark(struct statedir *d, const char *mark)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/mark", d->dir);
	FILE *file = fopen(path, "w");
	fputs(mark, file);
	fclose(file);
}

static void take_snapshot(struct statedir *d, struct snapshot_meta *meta)
{
	statedir_base(d, meta);
}

static void after_a_power_cut_the_last_snapshot_is_the_state(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta meta;

	statedir_mkdir(d, "before");
	take_snapshot(d, &meta);
	statedir_mkdir(d, "after");
	statedir_close(d, false);
	set_mark(d, "11111111-2222-3333-4444-555555555555 running 0\n");
	statedir_open(d);
	assert_int_equal(state_applied(d->state), meta.index);
	assert_true(statedir_has(d, "before"));
	assert_false(statedir_has(d, "after"));
}

static void
after_a_power_cut_without_a_snapshot_the_state_is_empty(void **state)
{
	struct statedir *d = *state;

	statedir_mkdir(d, "a");
	statedir_close(d, false);
	set_mark(d, "11111111-2222-3333-4444-555555555555 running 0\n");
	statedir_open(d);
	assert_int_equal(state_applied(d->state), 0);
}

static void a_clean_stop_survives_a_reboot(void **state)
{
	struct statedir *d = *state;
	char path[128];
	char mark[128];
	char word[16];

	statedir_mkdir(d, "a");
	statedir_close(d, true);
	snprintf(path, sizeof(path), "%s/mark", d->dir);
	FILE *file = fopen(path, "r");
	assert_int_equal(fscanf(file, "%127s %15s", mark, word), 2);
	fclose(file);
	assert_string_equal(word, "clean");
	set_mark(d, "11111111-2222-3333-4444-555555555555 clean 0\n");
	statedir_open(d);
	assert_int_equal(state_applied(d->state), d->index);
}

/* Turn a bit over in the first record that holds this text. */
static void damage(struct statedir *d, const char *holds)
{
	static uint8_t file[4 << 20];
	char path[128];

	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	ssize_t bytes = read(fd, file, sizeof(file));
	assert_true(bytes > 0);
	const uint8_t *at = memmem(file, (size_t)bytes, holds, strlen(holds));
	while (at) {
		size_t offset = (size_t)(at - file);
		uint8_t byte = *at ^ 4;

		assert_int_equal(pwrite(fd, &byte, 1, (off_t)offset), 1);
		at = memmem(at + 1, (size_t)bytes - offset - 1, holds,
			    strlen(holds));
	}
	close(fd);
}

static void damage_while_it_was_stopped_is_found_at_the_start(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta meta;

	statedir_mkdir(d, "some-directory");
	take_snapshot(d, &meta);
	uint32_t before = state_rebuilds(d->state);
	statedir_close(d, true);
	damage(d, "some-directory");
	statedir_open(d);
	assert_int_equal(state_applied(d->state), meta.index);
	assert_int_equal(state_rebuilds(d->state), before + 1);
	assert_true(statedir_has(d, "some-directory"));
}

static void cut_power_with_bad_checkpoint(struct statedir *d)
{
	char path[128];

	statedir_mkdir(d, "some-directory");
	statedir_checkpoint(d);
	statedir_close(d, false);
	set_mark(d, "another-boot running 0\n");
	snprintf(path, sizeof(path), "%s/snapshots/%016d.changes", d->dir, 0);
	scratch_flip(path, 8300);
}

static void a_sound_state_stands_in_for_a_damaged_checkpoint(void **state)
{
	struct statedir *d = *state;

	cut_power_with_bad_checkpoint(d);
	statedir_open(d);
	assert_true(statedir_has(d, "some-directory"));
	assert_true(state_has_bad_checkpoint(d->state));
}

static void a_damaged_state_is_kept_while_nothing_replaces_it(void **state)
{
	struct statedir *d = *state;
	struct stat old, kept;
	char path[128];

	cut_power_with_bad_checkpoint(d);
	damage(d, "some-directory");
	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	assert_int_equal(stat(path, &old), 0);
	statedir_open(d);
	statedir_close(d, false);
	statedir_open(d);
	assert_int_equal(state_applied(d->state), 0);
	snprintf(path, sizeof(path), "%s/state.mdb.old", d->dir);
	assert_int_equal(stat(path, &kept), 0);
	assert_int_equal(kept.st_ino, old.st_ino);
}

/* Without a checkpoint to turn to, a crash would end each start. */
static void a_state_that_crashes_lmdb_does_not_stop_the_start(void **state)
{
	struct statedir *d = *state;
	char path[128];

	cut_power_with_bad_checkpoint(d);
	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	assert_int_equal(truncate(path, 2 * sysconf(_SC_PAGESIZE)), 0);
	statedir_open(d);
	assert_int_equal(state_applied(d->state), 0);
	strcat(path, ".old");
	assert_int_equal(access(path, F_OK), 0);
}

static void a_wrong_flag_in_a_meta_page_is_damage(void **state)
{
	const uint8_t flags = MDB_DUPSORT;
	struct statedir *d = *state;
	char path[128];

	statedir_close(d, true);
	snprintf(path, sizeof(path), "%s/state.mdb", d->dir);
	const int fd = open(path, O_RDWR | O_CLOEXEC);

	/* LMDB uses only the newer of the two. */
	for (long page = 0; page < 2; page++)
		assert_int_equal(
			pwrite(fd, &flags, 1, page * getpagesize() + 92), 1);
	close(fd);
	assert_int_equal(lmdbcheck_file(path, NULL), RFS_ERR_CORRUPT);
	statedir_open(d);
	assert_int_equal(state_applied(d->state), d->index);
}

static void a_damaged_state_becomes_no_snapshot(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta meta;

	statedir_mkdir(d, "some-directory");
	damage(d, "some-directory");
	assert_int_equal(statedir_copy(d, &meta), RFS_ERR_CORRUPT);
	assert_int_equal(snapshots_newest(d->snapshots, &meta), RFS_ERR_NOENT);
}

static void a_replay_over_an_older_state_comes_to_the_same(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta meta;

	statedir_mkdir(d, "before");
	take_snapshot(d, &meta);
	statedir_put(d, "f", "hello", 5);
	uint64_t index = d->index;
	assert_int_equal(state_stage(d->state, index), RFS_ERR_NOENT);
	assert_int_equal(state_stage(d->state, meta.index), RFS_ERR_OK);
	assert_int_equal(state_restore(d->state), RFS_ERR_OK);
	assert_int_equal(state_applied(d->state), meta.index);
	d->index = meta.index;
	d->seq = 1; /* as recorded in the entry that comes again */
	statedir_put(d, "f", "hello", 5);
	assert_int_equal(d->index, index);
	assert_true(statedir_has(d, "f"));
	assert_false(packs_block_checkpoints(d->packs));
}

/* The heartbeat to the supervisor depends on it. */
static void one_entry_that_takes_long_reports_that_it_goes_on(void **state)
{
	struct statedir *d = *state;
	struct command end = {.op = COMMAND_CLOSE_SESSION};
	char name[16];

	for (int i = 0; i < 10000; i++) {
		struct command create = {.op = COMMAND_CREATE,
					 .ino = INODE_ROOT,
					 .mode = 0644,
					 .flags = COMMAND_PIN,
					 .acked_below = d->seq + 1};

		snprintf(name, sizeof(name), "f%d", i);
		create.name.data = (const uint8_t *)name;
		create.name.bytes = strlen(name);
		assert_int_equal(statedir_apply(d, &create), RFS_ERR_OK);
	}
	assert_int_equal(state_commit(d->state), RFS_ERR_OK);
	assert_int_equal(d->result.err, RFS_ERR_OK);
	d->busy = 0;
	assert_int_equal(statedir_do(d, &end), RFS_ERR_OK);
	assert_int_not_equal(d->busy, 0);
}

int main(void)
{
#define STATE_TEST(name)                                                       \
	cmocka_unit_test_setup_teardown(name, statedir_setup, statedir_teardown)
	const struct CMUnitTest tests[] = {
		STATE_TEST(a_batch_is_reported_when_it_is_published),
		STATE_TEST(
			published_entries_can_be_applied_again_after_an_abort),
		STATE_TEST(
			published_entries_can_be_applied_again_after_a_death),
		STATE_TEST(a_gap_in_the_log_is_refused),
		STATE_TEST(small_data_is_kept_in_the_packs_before_it_is_seen),
		STATE_TEST(
			data_that_is_not_what_its_hash_says_blocks_no_checkpoint),
		STATE_TEST(a_killed_process_leaves_only_its_checkpoint),
		STATE_TEST(after_a_power_cut_the_last_snapshot_is_the_state),
		STATE_TEST(
			after_a_power_cut_without_a_snapshot_the_state_is_empty),
		STATE_TEST(a_clean_stop_survives_a_reboot),
		STATE_TEST(damage_while_it_was_stopped_is_found_at_the_start),
		STATE_TEST(a_sound_state_stands_in_for_a_damaged_checkpoint),
		STATE_TEST(a_damaged_state_is_kept_while_nothing_replaces_it),
		STATE_TEST(a_state_that_crashes_lmdb_does_not_stop_the_start),
		STATE_TEST(a_wrong_flag_in_a_meta_page_is_damage),
		STATE_TEST(a_damaged_state_becomes_no_snapshot),
		STATE_TEST(a_replay_over_an_older_state_comes_to_the_same),
		STATE_TEST(one_entry_that_takes_long_reports_that_it_goes_on),
		STATE_TEST(the_newest_format_in_use_survives_a_restart),
		STATE_TEST(a_state_of_a_newer_version_is_refused_and_kept),
		STATE_TEST(
			files_of_an_unknown_lmdb_are_refused_and_lose_nothing),
		STATE_TEST(another_version_in_one_meta_page_is_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
