/* Damage in the file of the state is found, and no read serves it. A sound
 * file is never called damaged. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <lmdb.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/units.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/lmdbkv.h"
#include "storaged/disk/lmdbtrial.h"
#include "tests/unit/storaged/scratch.h"

#define KEYS  3000u
#define FLIPS 300u
#define PAGE  4096u
#define WRONG 3 /* exit code of a reader that was given something wrong */
#define OTHER 0 /* right, or refused */

struct fixture {
	char dir[64];
	char path[128];
	struct lmdbkv *env;
	uint64_t random;
	uint32_t version; /* of all values */
};

static uint64_t draw(struct fixture *f, uint64_t below)
{
	f->random = f->random * 6364136223846793005u + 1442695040888963407u;
	return (f->random >> 33) % below;
}

/* Every key that is a multiple of 2; some values have pages of their own. */
static struct bytes key_of(uint32_t number, char text[16])
{
	int length = snprintf(text, 16, "key-%08u", number);

	return (struct bytes){(const uint8_t *)text, (size_t)length};
}

static struct bytes value_of(uint32_t number, uint32_t version, uint8_t *data)
{
	size_t bytes = number % 500 == 0 ? 9000 : 20 + number % 90;

	for (size_t i = 0; i < bytes; i++)
		data[i] = (uint8_t)(number + version * 3 + i * 7);
	return (struct bytes){data, bytes};
}

/* Some of the values once more; round 0: all. */
static void write_round(struct fixture *f, uint32_t round)
{
	static uint8_t data[9000];
	struct kv kv;
	char text[16];

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	for (uint32_t i = 0; i < KEYS; i += 2)
		if (round == 0 || i % 7 == round % 7)
			kv_put(&kv, key_of(i, text),
			       value_of(i, f->version, data));
	assert_int_equal(kv.failed, RFS_ERR_OK);
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
}

static int open_one(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	f->random = 7;
	scratch_make(f->dir);
	snprintf(f->path, sizeof(f->path), "%s/state.mdb", f->dir);
	assert_int_equal(lmdbkv_open(f->path, 64 * MIB, &f->env), RFS_ERR_OK);
	for (uint32_t round = 0; round < 12; round++)
		write_round(f, round);
	*state = f;
	return 0;
}

static int close_one(void **state)
{
	struct fixture *f = *state;

	lmdbkv_close(f->env);
	scratch_remove(f->dir);
	free(f);
	return 0;
}

static uint64_t bytes_of(struct fixture *f)
{
	struct stat st;

	assert_int_equal(stat(f->path, &st), 0);
	return (uint64_t)st.st_size;
}

static void flip(struct fixture *f, uint64_t bit)
{
	int fd = open(f->path, O_RDWR | O_CLOEXEC);
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
	byte ^= (uint8_t)(1u << bit % 8);
	assert_int_equal(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
	close(fd);
}

/* Read everything, present and absent, by key and in order. */
static int read_all(struct fixture *f)
{
	static uint8_t data[9000];
	struct bytes key;
	struct bytes value;
	struct kv kv;
	char text[16];
	uint32_t number = 0;

	if (lmdbkv_begin_read(f->env, &kv) != RFS_ERR_OK)
		return OTHER;
	for (uint32_t i = 0; i < KEYS; i++) {
		enum rfs_err err = kv_get(&kv, key_of(i, text), &value);
		struct bytes want = value_of(i, f->version, data);

		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			return OTHER;
		if ((err == RFS_ERR_NOENT) != (i % 2 == 1) ||
		    (err == RFS_ERR_OK &&
		     (value.bytes != want.bytes ||
		      memcmp(value.data, want.data, want.bytes) != 0)))
			return WRONG;
	}
	enum rfs_err err = kv_seek(&kv, key_of(0, text), &key, &value);
	for (; err == RFS_ERR_OK; err = kv_next(&kv, &key, &value)) {
		struct bytes want = key_of(number, text);

		if (key.bytes != want.bytes ||
		    memcmp(key.data, want.data, want.bytes) != 0)
			return WRONG;
		number += 2;
	}
	lmdbkv_end_read(f->env, &kv);
	return err != RFS_ERR_NOENT || number == KEYS ? OTHER : WRONG;
}

/* In a process of its own: LMDB may crash on what it maps. */
static bool reader_is_misled(struct fixture *f)
{
	int status;
	pid_t child = fork();

	if (child == 0) {
		fclose(stderr);
		alarm(20);
		_exit(read_all(f));
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	return WIFEXITED(status) && WEXITSTATUS(status) == WRONG;
}

static enum rfs_err try_it(struct fixture *f)
{
	return lmdbtrial_file(f->path, NULL);
}

static void a_sound_file_passes(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(try_it(f), RFS_ERR_OK);
	assert_false(reader_is_misled(f));
}

/* Or it is where nothing is read: in free pages and between records. */
static void any_flipped_bit_that_misleads_a_reader_is_found(void **state)
{
	struct fixture *f = *state;
	uint32_t found = 0;
	uint32_t misled = 0;

	for (uint32_t i = 0; i < FLIPS; i++) {
		uint64_t bit = draw(f, bytes_of(f) * 8);

		flip(f, bit);
		enum rfs_err err = try_it(f);
		bool wrong = reader_is_misled(f);
		if (wrong && err == RFS_ERR_OK)
			fail_msg("bit %lu of page %lu misleads a reader",
				 bit % (PAGE * 8), bit / (PAGE * 8));
		found += err != RFS_ERR_OK;
		misled += wrong;
		flip(f, bit);
	}
	assert_true(found > FLIPS / 10);
	/* Nearly every read is verified by itself; a scan finds the rest. */
	assert_true(misled <= FLIPS / 100);
	assert_int_equal(try_it(f), RFS_ERR_OK);
}

static const uint8_t *first_key(const uint8_t *page)
{
	return page + (page[16] | page[17] << 8) + 8;
}

/* Do both hold the same keys at the same places? */
static bool same_keys(const uint8_t *a, const uint8_t *b)
{
	const uint8_t leaf[2] = {2, 0};

	return memcmp(a + 10, leaf, 2) == 0 && memcmp(a + 10, b + 10, 6) == 0 &&
	       memcmp(first_key(a), first_key(b), 12) == 0;
}

/* A page is an older version of itself, all its checksums right, as after a
 * write that the disk lost. */
static void a_lost_write_is_found(void **state)
{
	struct fixture *f = *state;
	uint64_t pages = bytes_of(f) / PAGE;
	uint8_t *before = malloc(pages * PAGE);
	uint32_t found = 0;
	int fd = open(f->path, O_RDWR | O_CLOEXEC);

	assert_int_equal(pread(fd, before, pages * PAGE, 0), pages * PAGE);
	f->version++;
	write_round(f, 0);
	for (uint64_t i = 0; i < pages * pages; i++) {
		uint64_t page = i / pages;
		uint8_t now[PAGE];
		uint8_t *old = before + i % pages * PAGE;

		assert_int_equal(pread(fd, now, PAGE, page * PAGE), PAGE);
		if (page < 2 || !same_keys(now, old))
			continue;
		memcpy(old, now, 8); /* the number of the page */
		assert_int_equal(pwrite(fd, old, PAGE, page * PAGE), PAGE);
		bool wrong = reader_is_misled(f);
		enum rfs_err err = lmdbcheck_file(f->path, NULL);
		assert_false(wrong && err == RFS_ERR_OK);
		found += wrong;
		assert_int_equal(pwrite(fd, now, PAGE, page * PAGE), PAGE);
	}
	assert_true(found > 0);
	free(before);
	close(fd);
}

/* The process would get a SIGBUS. */
static void a_file_that_is_cut_short_is_damaged(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(truncate(f->path, 3 * PAGE), 0);
	assert_int_equal(try_it(f), RFS_ERR_CORRUPT);
}

/* --- damage to single pages --- */

static void read_at(struct fixture *f, void *data, size_t bytes, uint64_t at)
{
	const int fd = open(f->path, O_RDONLY | O_CLOEXEC);

	assert_int_equal(pread(fd, data, bytes, (off_t)at), bytes);
	close(fd);
}

static void write_at(struct fixture *f, const void *data, size_t bytes,
		     uint64_t at)
{
	const int fd = open(f->path, O_WRONLY | O_CLOEXEC);

	assert_int_equal(pwrite(fd, data, bytes, (off_t)at), bytes);
	close(fd);
}

#define FREE_LIST UINT32_MAX

/* The offset in the file of that key's value, or of the newest record of free
 * pages. Each page begins with its number. */
static uint64_t offset_of(struct fixture *f, uint32_t number)
{
	char text[16];
	MDB_val key = {key_of(number, text).bytes, text}, value;
	MDB_cursor *cursor;
	MDB_txn *txn;
	MDB_env *env;
	MDB_dbi dbi;
	uint64_t page;

	assert_int_equal(mdb_env_create(&env), 0);
	assert_int_equal(mdb_env_open(env, f->path,
				      MDB_RDONLY | MDB_NOSUBDIR | MDB_NOLOCK,
				      0),
			 0);
	assert_int_equal(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn), 0);
	assert_int_equal(mdb_dbi_open(txn, NULL, 0, &dbi), 0);
	assert_int_equal(
		mdb_cursor_open(txn, number == FREE_LIST ? 0 : dbi, &cursor),
		0);
	assert_int_equal(
		mdb_cursor_get(cursor, &key, &value,
			       number == FREE_LIST ? MDB_LAST : MDB_SET),
		0);
	const size_t in_page = (uintptr_t)value.mv_data % PAGE;

	memcpy(&page, (uint8_t *)value.mv_data - in_page, sizeof(page));
	mdb_cursor_close(cursor);
	mdb_txn_abort(txn);
	mdb_env_close(env);
	return page * PAGE + in_page;
}

/* The tree has two levels. Damages the second branch of each page of branches,
 * old ones too. */
static void damage_branches(struct fixture *f,
			    void (*damage)(uint8_t *branch, uint32_t page))
{
	uint8_t image[PAGE];

	for (uint32_t page = 2; page < bytes_of(f) / PAGE; page++) {
		read_at(f, image, PAGE, (uint64_t)page * PAGE);
		if (memcmp(image, &page, 4) != 0 || image[10] != 1)
			continue;
		damage(image + (image[18] | image[19] << 8), page);
		write_at(f, image, PAGE, (uint64_t)page * PAGE);
	}
}

static void raise_key(uint8_t *branch, uint32_t page)
{
	(void)page;
	branch[8 + 11]++;
}

static void a_damaged_key_of_a_branch_is_found(void **state)
{
	struct fixture *f = *state;

	damage_branches(f, raise_key);
	assert_int_equal(lmdbcheck_file(f->path, NULL), RFS_ERR_CORRUPT);
	assert_false(reader_is_misled(f));
}

static void lead_to_itself(uint8_t *branch, uint32_t page)
{
	memcpy(branch, &page, sizeof(page));
}

/* An assertion of LMDB fails on it. */
static void a_branch_that_leads_to_itself_is_found(void **state)
{
	struct fixture *f = *state;

	damage_branches(f, lead_to_itself);
	assert_int_equal(try_it(f), RFS_ERR_CORRUPT);
}

/* Only a trial sees this damage before a write has lost records by it. */
static void assert_hidden_damage(struct fixture *f, uint64_t page, uint64_t at)
{
	uint64_t sound;

	read_at(f, &sound, sizeof(sound), at);
	write_at(f, &page, sizeof(page), at);
	assert_int_equal(lmdbcheck_file(f->path, NULL), RFS_ERR_OK);
	assert_int_equal(try_it(f), RFS_ERR_CORRUPT);
	write_at(f, &sound, sizeof(sound), at);
}

/* The record has a count, and then the pages. */
static void a_page_in_use_that_is_listed_as_free_is_found(void **state)
{
	struct fixture *f = *state;

	for (uint32_t number = 2; number < KEYS; number += 250)
		assert_hidden_damage(f, offset_of(f, number) / PAGE,
				     offset_of(f, FREE_LIST) + 8);
	assert_int_equal(try_it(f), RFS_ERR_OK);
}

/* A write to the page would free the other one. */
static void a_page_with_the_number_of_another_is_found(void **state)
{
	struct fixture *f = *state;

	for (uint32_t number = 2; number < KEYS; number += 250)
		assert_hidden_damage(f, offset_of(f, number) / PAGE,
				     offset_of(f, (number + 700) % KEYS) /
					     PAGE * PAGE);
	assert_int_equal(try_it(f), RFS_ERR_OK);
}

enum how { BY_WRITER, BY_KEY, BY_SEEK, BY_NEXT };

/* In a new environment, which knows of no damage yet. */
static enum rfs_err ask_for(struct fixture *f, uint32_t number, enum how how)
{
	struct bytes key, value;
	char text[16], before[16];
	const struct bytes want = key_of(number, text);
	struct kv kv;
	enum rfs_err err;

	lmdbkv_close(f->env);
	assert_int_equal(lmdbkv_open(f->path, 64 * MIB, &f->env), RFS_ERR_OK);
	if (how == BY_WRITER) {
		assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
		err = kv_get(&kv, want, &value);
		lmdbkv_abort(f->env, &kv);
		return err;
	}
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_OK);
	if (how == BY_KEY)
		err = kv_get(&kv, want, &value);
	else
		err = kv_seek(
			&kv, how == BY_SEEK ? want : key_of(number - 2, before),
			&key, &value);
	if (how == BY_NEXT && err == RFS_ERR_OK)
		err = kv_next(&kv, &key, &value);
	lmdbkv_end_read(f->env, &kv);
	return err;
}

/* So it is after LMDB has reused a page that was not free. All checksums are
 * right, and the records of the lost page seem absent. */
static void a_page_in_the_place_of_another_misleads_no_read(void **state)
{
	struct fixture *f = *state;
	const uint64_t lost = offset_of(f, KEYS / 2 + 250) / PAGE;
	uint8_t sound[PAGE], other[PAGE];
	uint32_t first = KEYS / 2 + 250;

	while (offset_of(f, first - 2) / PAGE == lost)
		first -= 2;
	const uint64_t place = lost * PAGE;

	read_at(f, sound, PAGE, place);
	for (uint32_t number = 2; number < KEYS; number += 20) {
		const uint64_t from = offset_of(f, number) / PAGE * PAGE;

		if (from == place)
			continue;
		read_at(f, other, PAGE, from);
		write_at(f, other, PAGE, place);
		for (enum how how = BY_WRITER; how <= BY_NEXT; how++)
			assert_int_equal(ask_for(f, first, how),
					 RFS_ERR_CORRUPT);
		assert_int_equal(lmdbcheck_file(f->path, NULL),
				 RFS_ERR_CORRUPT);
		write_at(f, sound, PAGE, place);
	}
}

/* A base would otherwise be sound, but of an earlier entry than its name says.
 */
static void a_lost_commit_gets_no_pin(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv_pin pin;
	uint8_t head[2 * PAGE];

	read_at(f, head, sizeof(head), 0);
	write_round(f, 1);
	write_at(f, head, sizeof(head), 0);
	assert_int_equal(lmdbkv_pin(f->env, &pin), RFS_ERR_CORRUPT);
}

static void a_damaged_head_is_no_lack_of_memory(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv_pin pin;
	uint8_t head[2 * PAGE];
	struct kv kv;

	memset(head, 0x11, sizeof(head));
	write_at(f, head, sizeof(head), 0);
	assert_int_equal(lmdbkv_make_room(f->env, 64 * MIB), RFS_ERR_CORRUPT);
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_CORRUPT);
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_CORRUPT);
	assert_int_equal(lmdbkv_pin(f->env, &pin), RFS_ERR_CORRUPT);
	assert_true(lmdbkv_is_damaged(f->env));
}

/* --- sound files --- */

static bool write_more(void *ctx)
{
	struct fixture *f = ctx;

	for (int i = 0; i < 4; i++) {
		f->version++;
		write_round(f, 0);
	}
	return true;
}

static void a_check_keeps_its_version_while_commits_go_on(void **state)
{
	static const uint8_t large[600 * KIB];
	struct fixture *f = *state;
	struct lmdbcheck *check;
	struct lmdbkv_pin pin;
	char text[16];
	struct kv kv;

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, key_of(1, text), (struct bytes){large, sizeof(large)});
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(lmdbkv_pin(f->env, &pin), RFS_ERR_OK);
	assert_int_equal(lmdbcheck_open(f->path, &check), RFS_ERR_OK);
	assert_int_equal(lmdbcheck_run(check, write_more, f), RFS_ERR_OK);
	assert_true(f->version > 0);
	lmdbcheck_close(check);
	lmdbkv_unpin(&pin);
}

/* Around the sizes at which a value gets one more page of its own. */
static size_t draw_size(struct fixture *f)
{
	if (draw(f, 2) == 0)
		return draw(f, 100);
	return draw(f, 2) ? draw(f, 5 * PAGE)
			  : (1 + draw(f, 8)) * PAGE / 2 - 60 + draw(f, 70);
}

/* With a flush in between, LMDB sees a record change twice in one transaction,
 * and then keeps the larger pages. */
static void change_at_random(struct fixture *f, struct kv *kv)
{
	static const uint8_t data[5 * PAGE];
	const uint32_t span = draw(f, 2) ? 8 : KEYS;
	const uint32_t first = (uint32_t)draw(f, KEYS - span + 1);
	const bool deletes = draw(f, 3) == 0;
	struct bytes value;
	char text[16];

	for (uint64_t i = draw(f, deletes ? 2000 : 60); i > 0; i--) {
		const struct bytes key =
			key_of(first + (uint32_t)draw(f, span), text);

		if (!deletes)
			kv_put(kv, key, (struct bytes){data, draw_size(f)});
		else if (kv_get(kv, key, &value) == RFS_ERR_OK)
			kv_del(kv, key);
		if (draw(f, 3) == 0)
			assert_int_equal(lmdbkv_flush(f->env, kv), RFS_ERR_OK);
	}
}

static void no_sound_history_is_called_damage(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv_pin pin;
	bool is_pinned = false;
	struct kv kv;

	for (uint32_t round = 0; round < 400; round++) {
		assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
		for (uint64_t i = draw(f, 4); i > 0; i--)
			change_at_random(f, &kv);
		if (draw(f, 10) == 0)
			lmdbkv_abort(f->env, &kv);
		else
			assert_int_equal(lmdbkv_commit(f->env, &kv),
					 RFS_ERR_OK);
		assert_int_equal(lmdbcheck_file(f->path, NULL), RFS_ERR_OK);
		if (round % 20 != 0)
			continue;
		assert_int_equal(try_it(f), RFS_ERR_OK);
		if (is_pinned)
			lmdbkv_unpin(&pin);
		else
			assert_int_equal(lmdbkv_pin(f->env, &pin), RFS_ERR_OK);
		is_pinned = !is_pinned;
	}
	assert_false(is_pinned);
	assert_false(lmdbkv_is_damaged(f->env));
}

int main(void)
{
#define SCAN_TEST(name)                                                        \
	cmocka_unit_test_setup_teardown(name, open_one, close_one)
	const struct CMUnitTest tests[] = {
		SCAN_TEST(a_sound_file_passes),
		SCAN_TEST(any_flipped_bit_that_misleads_a_reader_is_found),
		SCAN_TEST(a_lost_write_is_found),
		SCAN_TEST(a_file_that_is_cut_short_is_damaged),
		SCAN_TEST(a_damaged_key_of_a_branch_is_found),
		SCAN_TEST(a_branch_that_leads_to_itself_is_found),
		SCAN_TEST(a_page_in_use_that_is_listed_as_free_is_found),
		SCAN_TEST(a_page_with_the_number_of_another_is_found),
		SCAN_TEST(a_page_in_the_place_of_another_misleads_no_read),
		SCAN_TEST(a_lost_commit_gets_no_pin),
		SCAN_TEST(a_damaged_head_is_no_lack_of_memory),
		SCAN_TEST(a_check_keeps_its_version_while_commits_go_on),
		SCAN_TEST(no_sound_history_is_called_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
