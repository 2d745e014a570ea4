/* Long random sequences of all commands: none may stop a node, change content
 * that it does not concern, or leave anything behind. RAFTFS_SEED=N plays one
 * seed, RAFTFS_SEEDS=N that many; with both, that many from there on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/pastino.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/record/reservation.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/hold_records.h"
#include "tests/unit/storaged/mixed.h"
#include "tests/unit/storaged/testcatalog.h"

#define SEEDS	    24u
#define SEEDS_MAX   240u
#define STEPS	    1200u
#define CHECK_STEPS 100u
#define IDLE_MAX    2000u /* entries that all deferred work may take */
#define READ_BYTES  16384u
#define SEEN_SLOTS  8191u

/* The state in memory is many times slower under AddressSanitizer. */
#ifdef __SANITIZE_ADDRESS__
#define DEFAULT_SEEDS 2u
#else
#define DEFAULT_SEEDS SEEDS
#endif

/* The content of a file at one version. */
struct seen {
	uint64_t ino;
	uint64_t version;
	uint8_t sha256[COMMAND_HASH_BYTES];
};

static struct seen seen[SEEN_SLOTS];
static uint64_t seed;

/* --- while it runs --- */

/* A version has one content: during a remap and after it, after compaction, and
 * in every moment. */
static void check_content(struct mixed *m, uint64_t ino)
{
	static uint8_t data[READ_BYTES];
	uint8_t sha256[COMMAND_HASH_BYTES];
	struct inode file;

	if (!mixed_load(m, ino, &file) || !inode_is(&file, INODE_TYPE_REGULAR))
		return;
	struct seen *s = &seen[(file.version * 61 + file.ino) % SEEN_SLOTS];

	testfs_sha256(data, rewriter_read(m->r, ino, data, sizeof(data)),
		      sha256);
	if (s->ino == file.ino && s->version == file.version)
		assert_memory_equal(s->sha256, sha256, sizeof(sha256));
	*s = (struct seen){.ino = file.ino, .version = file.version};
	memcpy(s->sha256, sha256, sizeof(sha256));
}

static void check_ledger(struct mixed *m, const struct quota_usage *ledger)
{
	const struct meta meta = rewriter_meta(m->r);
	uint64_t files = 0, bytes = 0;
	struct inode inode = {.ino = 0};

	while (mixed_next_inode(m, &inode)) {
		const struct meta rules = {.bounded = inode.ino <
						      meta.recounted_below};

		if (ledger->kind == QUOTA_USAGE_DIR
			    ? inode.quota != ledger->number
			    : inode.uid != ledger->number ||
				      inode.ino >= ledger->uncounted)
			continue;
		files++;
		bytes += quota_usage_bytes(&rules, &inode);
	}
	assert_int_equal(ledger->files, files);
	assert_int_equal(ledger->bytes, bytes);
	assert_in_range(ledger->leaving_files, 0, files);
	assert_in_range(ledger->leaving_bytes, 0, bytes);
	if (testfs_state(m->fs).trash_count == 0)
		assert_false(quota_usage_is_counting(ledger));
}

static void check_reserved(struct mixed *m, const struct quota_usage *ledger)
{
	struct reservation left = {ledger->kind, ledger->number, 0, 0};
	struct quota_usage_reserved sum = {.hold_count = 0};
	struct kv kv = testfs_begin_read(m->fs);
	uint64_t hold = 0;

	while (reservation_next_hold(&kv, &hold)) {
		sum.hold_count += reservation_load(&kv, hold, &left);
		sum.files += left.files;
		sum.bytes += left.bytes;
	}
	testfs_end_read(m->fs);
	assert_int_equal(ledger->reserved.hold_count, sum.hold_count);
	assert_int_equal(ledger->reserved.files, sum.files);
	assert_int_equal(ledger->reserved.bytes, sum.bytes);
}

static void check_ledgers(struct mixed *m, enum quota_usage_kind kind)
{
	struct quota_usage ledger = {.number = 0};

	for (;;) {
		struct kv kv = testfs_begin_read(m->fs);
		enum rfs_err err =
			quota_usage_seek(&kv, kind, ledger.number + 1, &ledger);

		testfs_end_read(m->fs);
		if (err)
			return;
		check_ledger(m, &ledger);
		check_reserved(m, &ledger);
	}
}

static void check_all(struct mixed *m)
{
	struct inode inode = {.ino = 0};

	testfs_check(m->fs);
	check_ledgers(m, QUOTA_USAGE_DIR);
	check_ledgers(m, QUOTA_USAGE_USER);
	while (mixed_next_inode(m, &inode)) {
		check_content(m, inode.ino);
		check_content(m, mixed_past(m, inode.ino));
	}
}

/* --- afterwards --- */

#define RUN(m, ...) testfs_apply((m)->fs, &(struct command){__VA_ARGS__})

/* The first number after this one that a key of the kind has; 0: none. */
static uint64_t next_number(struct mixed *m, enum key_kind kind, uint64_t after)
{
	struct kv kv = testfs_begin_read(m->fs);
	struct bytes found, value;
	struct key key;
	uint64_t number = 0;

	if (!kv_seek(&kv, key_number(&key, kind, after + 1), &found, &value) &&
	    found.data[0] == kind)
		number = key_first_number(found.data);
	testfs_end_read(m->fs);
	return number;
}

static void remove_names(struct mixed *m, uint64_t dir)
{
	for (size_t i = 0; i < DRAWN_NAMES; i++) {
		struct inode inode;

		if (testfs_lookup(m->fs, dir, drawn_names[i], &inode))
			continue;
		const bool is_dir = inode_is(&inode, INODE_TYPE_DIR);

		if (is_dir)
			remove_names(m, inode.ino);
		const enum command_op op =
			is_dir ? COMMAND_RMDIR : COMMAND_UNLINK;
		enum rfs_err err =
			testfs_remove(m->fs, op, dir, drawn_names[i]);

		/* A delegation can outlive its session. It breaks when it
		 * stays silent after this recall. */
		if (err == RFS_ERR_HELD) {
			m->fs->ts_ns += DELEGATIONS_SILENCE_NS + 1;
			err = testfs_remove(m->fs, op, dir, drawn_names[i]);
		}
		assert_int_equal(err, RFS_ERR_OK);
	}
}

static bool has_work(struct mixed *m)
{
	const struct meta meta = rewriter_meta(m->r);
	struct kv kv = testfs_begin_read(m->fs);
	const bool has_locks = locks_need_reaping(&kv);

	testfs_end_read(m->fs);
	return has_locks || meta.hold_count || meta.history.moment_count ||
	       testfs_state(m->fs).trash_count;
}

static void turn_store_off(struct mixed *m)
{
	for (uint32_t steps = 0;; steps++) {
		struct kv kv = testfs_begin_read(m->fs);
		struct command order;
		const bool is_on = testcatalog_next_to_off(&kv, &order);

		testfs_end_read(m->fs);
		if (!is_on)
			return;
		assert_in_range(steps, 0, IDLE_MAX);
		assert_int_equal(testfs_apply(m->fs, &order), RFS_ERR_OK);
	}
}

static void remove_all(struct mixed *m)
{
	uint64_t n;

	while ((n = next_number(m, KEY_SESSION, 0)) ||
	       (n = next_number(m, KEY_EXPIRED, 0)))
		RUN(m, .op = COMMAND_END_SESSION, .session = n);
	RUN(m, .op = COMMAND_LEASE_BREAK, .offset = m->fs->index);
	m->fs->ts_ns += DELEGATIONS_SILENCE_NS; /* for fenced sessions */
	RUN(m, .op = COMMAND_OPEN_SESSION, .lease_ns = INT64_MAX);
	m->fs->session = m->fs->result.value;
	remove_names(m, INODE_ROOT);
	for (size_t i = 0; i < DRAWN_NAMES; i++)
		RUN(m, .op = COMMAND_REMOVE_SNAPSHOT,
		    .name = testfs_text(drawn_names[i]));
	RUN(m, .op = COMMAND_SET_WINDOW);
	RUN(m, .op = COMMAND_REVOKE, .name = testfs_text("client"),
	    .target = m->fs->index);
	RUN(m, .op = COMMAND_END_SESSION);
	for (n = 1; next_number(m, KEY_GRANT, 0); n++)
		RUN(m, .op = COMMAND_EXPIRE_GRANT, .target = n);
	/* A waiting writer without a session ends only by its silence, and a
	 * lapsed delegation by its age. */
	m->fs->ts_ns += HOLD_WRITER_SILENCE_NS + LAPSED_KEPT_NS;
	for (n = 0; has_work(m); n++) {
		assert_in_range(n, 0, IDLE_MAX);
		RUN(m, .op = COMMAND_NOOP);
	}
}

static void check_nothing_is_left(struct mixed *m)
{
	const struct meta meta = rewriter_meta(m->r);
	struct kv kv = testfs_begin_read(m->fs);
	struct bytes key, value;
	enum rfs_err err = kv_seek(&kv, testfs_text("\1"), &key, &value);

	for (; !err; err = kv_next(&kv, &key, &value)) {
		const uint8_t kind = key.data[0];

		/* A fence stays for ever. */
		if (kind == KEY_PROFILE && value.data[0] != 0)
			continue;
		if (kind == KEY_INODE || kind == KEY_XATTR ||
		    kind == KEY_OWNER || kind == KEY_CLAIM)
			assert_int_equal(key_first_number(key.data),
					 INODE_ROOT);
		else if (kind != KEY_META && kind != KEY_SECRET &&
			 kind != KEY_QUOTA && kind != KEY_INVITATION &&
			 kind != KEY_CATALOG)
			fail_msg("a record of kind %c is left", kind);
	}
	testfs_end_read(m->fs);
	assert_int_equal(meta.history.kept_bytes, 0);
	assert_int_equal(meta.history.record_bytes, 0);
	assert_int_equal(m->fs->chunk_count, 0);
	check_all(m);
}

static void play(struct mixed_counts *counts)
{
	struct mixed *m = mixed_new(seed, counts);

	memset(seen, 0, sizeof(seen));
	for (uint32_t i = 1; i <= STEPS; i++) {
		mixed_step(m);
		check_content(m, m->file);
		if (i % 8 == 0)
			check_content(m, mixed_past(m, m->file));
		if (i % CHECK_STEPS == 0)
			check_all(m);
	}
	remove_all(m);
	turn_store_off(m);
	check_nothing_is_left(m);
	mixed_free(m);
}

static void no_sequence_stops_a_node_or_leaks(void **state)
{
	const char *one = getenv("RAFTFS_SEED"), *many = getenv("RAFTFS_SEEDS");
	const uint64_t first = one ? strtoull(one, NULL, 10) : 1;
	const uint64_t count = many  ? strtoull(many, NULL, 10)
			       : one ? 1
				     : DEFAULT_SEEDS;
	struct mixed_counts counts = {.remap_waits = 0};

	(void)state;
	for (seed = first; seed < first + count; seed++)
		play(&counts);
	const bool is_whole = !one && count >= SEEDS;

	/* These waits are rare, and each new op changes all sequences. */
	for (; is_whole && seed <= SEEDS_MAX &&
	       (counts.remap_waits == 0 || counts.room_waits == 0);
	     seed++)
		play(&counts);
	seed = 0;
	if (!is_whole)
		return;
	for (uint32_t op = 0; op < MIXED_OPS; op++) {
		const struct command command = mixed_command((uint8_t)op);
		const char *name = command_name(&command);

		if (strcmp(name, "unknown") != 0 && counts.done[op] == 0)
			fail_msg("%s never succeeded: see mixed.c", name);
	}
	assert_true(counts.remap_waits > 0 && counts.room_waits > 0);
	assert_true(counts.parts > 0 && counts.compacted_bytes > 0);
}

static int name_seed(void **state)
{
	(void)state;
	if (seed)
		print_error("again: RAFTFS_SEED=%" PRIu64 "\n", seed);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(no_sequence_stops_a_node_or_leaks,
					  name_seed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
