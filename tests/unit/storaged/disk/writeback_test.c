/* The memory in front of LMDB against a plain ordered table. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/prng.h"
#include "storaged/disk/writeback.h"
#include "tests/unit/storaged/memkv.h"

#define STEPS 60000
#define NAMES 400
#define SMALL (16u * 1024)

/* `plain` gets each operation at once, `below` through the memory. */
struct pair {
	struct memkv *plain_memkv;
	struct memkv *below_memkv;
	struct kv plain;
	struct kv below;
	struct kv front;
	struct kv reader;
	struct writeback *memory;
	struct prng prng;
};

static struct bytes text(const char *s)
{
	return (struct bytes){.data = (const uint8_t *)s, .bytes = strlen(s)};
}

static void begin(struct pair *p)
{
	memkv_begin(p->plain_memkv, &p->plain);
	memkv_begin(p->below_memkv, &p->below);
	p->front = (struct kv){.ops = &writeback_ops, .txn = p->memory};
	p->reader = (struct kv){.ops = &writeback_read_ops, .txn = p->memory};
}

static int open_pair(void **state)
{
	static struct pair pair;

	pair = (struct pair){.plain_memkv = memkv_new(),
			     .below_memkv = memkv_new()};
	prng_seed(&pair.prng, 11);
	memkv_begin(pair.below_memkv, &pair.below);
	assert_int_equal(writeback_new(pair.below.ops, pair.below.txn, SMALL,
				       &pair.memory),
			 RFS_ERR_OK);
	memkv_abort(pair.below_memkv);
	begin(&pair);
	*state = &pair;
	return 0;
}

static int close_pair(void **state)
{
	struct pair *p = *state;

	writeback_free(p->memory);
	memkv_free(p->plain_memkv);
	memkv_free(p->below_memkv);
	return 0;
}

static void assert_same(struct bytes a, struct bytes b)
{
	assert_int_equal(a.bytes, b.bytes);
	if (a.bytes > 0)
		assert_memory_equal(a.data, b.data, a.bytes);
}

/* Some keys begin with others. */
static struct bytes draw_key(struct pair *p, char out[32])
{
	uint64_t number = prng_below(&p->prng, NAMES);
	int bytes = snprintf(out, 32, "%c%03d%s", 'a' + (int)(number % 3),
			     (int)number, number % 5 ? "" : "tail");

	if (number % 7 == 0)
		bytes = 2;
	return (struct bytes){(const uint8_t *)out, (size_t)bytes};
}

static void check_walk(struct pair *p, struct kv *kv, struct bytes from,
		       uint64_t steps)
{
	struct bytes key[2], value[2];
	enum rfs_err err = kv_seek(&p->plain, from, &key[0], &value[0]);

	assert_int_equal(kv_seek(kv, from, &key[1], &value[1]), err);
	while (err == RFS_ERR_OK) {
		assert_same(key[1], key[0]);
		assert_same(value[1], value[0]);
		if (steps-- == 0)
			return;
		err = kv_next(&p->plain, &key[0], &value[0]);
		assert_int_equal(kv_next(kv, &key[1], &value[1]), err);
	}
}

static void check_get(struct pair *p, struct kv *kv, struct bytes key)
{
	struct bytes value[2];
	enum rfs_err err = kv_get(&p->plain, key, &value[0]);

	assert_int_equal(kv_get(kv, key, &value[1]), err);
	if (err == RFS_ERR_OK)
		assert_same(value[1], value[0]);
}

static void change(struct pair *p, struct bytes key)
{
	uint8_t data[64];
	struct bytes value = {data, prng_below(&p->prng, sizeof(data))};
	struct bytes there;

	if (kv_get(&p->plain, key, &there) == RFS_ERR_OK &&
	    prng_below(&p->prng, 2) == 0) {
		kv_del(&p->plain, key);
		kv_del(&p->front, key);
		return;
	}
	memset(data, (int)prng_below(&p->prng, 256), sizeof(data));
	kv_put(&p->plain, key, value);
	kv_put(&p->front, key, value);
}

static void end(struct pair *p)
{
	if (prng_below(&p->prng, 4) == 0) {
		writeback_forget(p->memory);
		memkv_abort(p->plain_memkv);
		memkv_abort(p->below_memkv);
	} else {
		assert_int_equal(writeback_flush(p->memory), RFS_ERR_OK);
		check_walk(p, &p->below, text("a"), UINT64_MAX);
		assert_int_equal(memkv_count(p->below_memkv),
				 memkv_count(p->plain_memkv));
		memkv_commit(p->plain_memkv);
		memkv_commit(p->below_memkv);
	}
	begin(p);
}

static void it_is_the_store_that_it_stands_before(void **state)
{
	struct pair *p = *state;
	char name[32];

	for (int i = 0; i < STEPS; i++) {
		struct bytes key = draw_key(p, name);
		struct kv *kv =
			prng_below(&p->prng, 2) ? &p->front : &p->reader;

		switch (prng_below(&p->prng, 8)) {
		case 0:
		case 1:
			check_get(p, kv, key);
			break;
		case 2:
			check_walk(p, kv, key, prng_below(&p->prng, 6));
			break;
		case 3:
			if (prng_below(&p->prng, 100) == 0)
				end(p);
			break;
		default:
			change(p, key);
		}
	}
	assert_int_equal(p->front.failed, RFS_ERR_OK);
	check_walk(p, &p->front, text("a"), UINT64_MAX);
	check_walk(p, &p->reader, text("a"), UINT64_MAX);
}

static void a_record_that_came_and_went_is_never_written(void **state)
{
	struct pair *p = *state;
	struct bytes found, value;
	char name[32];

	assert_int_equal(kv_seek(&p->front, text("k"), &found, &value),
			 RFS_ERR_NOENT);
	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "k%d", i);
		kv_put(&p->front, text(name), text("value"));
		kv_del(&p->front, text(name));
	}
	for (int i = 0; i < 100; i++)
		kv_put(&p->front, text("same"), text("value"));
	assert_int_equal(writeback_flush(p->memory), RFS_ERR_OK);
	assert_int_equal(memkv_writes(p->below_memkv), 1);
}

static void what_is_known_is_not_looked_up_again(void **state)
{
	struct pair *p = *state;
	struct bytes found, value;
	char name[32];

	kv_put(&p->front, text("a"), text("1"));
	kv_put(&p->front, text("z"), text("2"));
	assert_int_equal(writeback_flush(p->memory), RFS_ERR_OK);
	assert_int_equal(kv_seek(&p->front, text("b"), &found, &value),
			 RFS_ERR_OK);
	size_t operations = memkv_operations(p->below_memkv);

	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "k%d", i);
		assert_int_equal(kv_get(&p->front, text(name), &value),
				 RFS_ERR_NOENT);
		kv_put(&p->front, text(name), text("value"));
		assert_int_equal(kv_seek(&p->front, text("b"), &found, &value),
				 RFS_ERR_OK);
	}
	assert_int_equal(memkv_operations(p->below_memkv), operations);
}

/* If the misses stayed, they would fill the memory, and cause a flush. */
static void seeks_in_one_gap_leave_few_records(void **state)
{
	struct pair *p = *state;
	struct bytes found, value;
	char name[32];

	kv_put(&p->front, text("z"), text("1"));
	for (int i = 9999; i >= 1000; i--) {
		snprintf(name, sizeof(name), "k%d", i);
		assert_int_equal(kv_seek(&p->front, text(name), &found, &value),
				 RFS_ERR_OK);
		assert_same(found, text("z"));
	}
	const size_t operations = memkv_operations(p->below_memkv);

	kv_put(&p->front, text("z"), text("2"));
	assert_int_equal(memkv_operations(p->below_memkv), operations);
}

static void a_store_that_fails_ends_the_transaction(void **state)
{
	struct pair *p = *state;
	struct bytes value;

	kv_put(&p->front, text("a"), text("1"));
	memkv_fail_after(p->below_memkv, 0);
	assert_int_equal(writeback_flush(p->memory), RFS_ERR_IO);
	writeback_forget(p->memory);
	assert_int_equal(kv_get(&p->front, text("a"), &value), RFS_ERR_IO);
}

int main(void)
{
#define PAIR_TEST(name)                                                        \
	cmocka_unit_test_setup_teardown(name, open_pair, close_pair)
	const struct CMUnitTest tests[] = {
		PAIR_TEST(it_is_the_store_that_it_stands_before),
		PAIR_TEST(a_record_that_came_and_went_is_never_written),
		PAIR_TEST(what_is_known_is_not_looked_up_again),
		PAIR_TEST(seeks_in_one_gap_leave_few_records),
		PAIR_TEST(a_store_that_fails_ends_the_transaction),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
