/* Damage in the file of the state is found by a scan, and no read serves it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "common/units.h"
#include "storaged/store/lmdbkv.h"
#include "storaged/store/lmdbscan.h"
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

static void a_sound_file_passes(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(lmdbscan_file(f->path), RFS_ERR_OK);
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
		enum rfs_err err = lmdbscan_file(f->path);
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
	assert_int_equal(lmdbscan_file(f->path), RFS_ERR_OK);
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
		enum rfs_err err = lmdbscan_file(f->path);
		assert_false(wrong && err == RFS_ERR_OK);
		found += wrong;
		assert_int_equal(pwrite(fd, now, PAGE, page * PAGE), PAGE);
	}
	assert_true(found > 0);
	free(before);
	close(fd);
}

static void only_pages_in_use_must_be_in_the_file(void **state)
{
	struct fixture *f = *state;
	struct lmdbscan_version version;
	const int fd = open(f->path, O_RDWR | O_CLOEXEC);

	assert_int_equal(lmdbscan_find(fd, 0, &version), RFS_ERR_OK);
	version.last_page += 2;
	assert_int_equal(lmdbscan_check(fd, &version, NULL, NULL, NULL),
			 RFS_ERR_OK);
	assert_int_equal(
		ftruncate(fd, (off_t)(version.main.root * version.page_bytes)),
		0);
	assert_int_equal(lmdbscan_check(fd, &version, NULL, NULL, NULL),
			 RFS_ERR_CORRUPT);
	close(fd);
}

int main(void)
{
#define SCAN_TEST(name)                                                        \
	cmocka_unit_test_setup_teardown(name, open_one, close_one)
	const struct CMUnitTest tests[] = {
		SCAN_TEST(a_sound_file_passes),
		SCAN_TEST(any_flipped_bit_that_misleads_a_reader_is_found),
		SCAN_TEST(a_lost_write_is_found),
		SCAN_TEST(only_pages_in_use_must_be_in_the_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
