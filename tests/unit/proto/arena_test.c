/* Messages in arenas: whole, apart from one another, and given back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "local.pb-c.h"
#include "proto/arena.h"
#include "proto/block.h"
#include "proto/storage.pb-c.h"

#define ENTRIES 500

static size_t pack_committed(uint8_t **image)
{
	static DistributedFs__LogEntry entry[ENTRIES];
	static DistributedFs__LogEntry *entries[ENTRIES];
	static uint8_t data[ENTRIES];
	DistributedFs__LocalCommitted committed =
		DISTRIBUTED_FS__LOCAL_COMMITTED__INIT;

	for (uint32_t i = 0; i < ENTRIES; i++) {
		distributed_fs__log_entry__init(&entry[i]);
		entry[i].index = i + 1;
		entry[i].data.data = data;
		entry[i].data.len = i;
		data[i] = (uint8_t)i;
		entries[i] = &entry[i];
	}
	committed.n_entries = ENTRIES;
	committed.entries = entries;
	*image = malloc(
		distributed_fs__local_committed__get_packed_size(&committed));
	assert_non_null(*image);
	return distributed_fs__local_committed__pack(&committed, *image);
}

static void assert_whole(const DistributedFs__LocalCommitted *committed)
{
	assert_int_equal(committed->n_entries, ENTRIES);
	for (uint32_t i = 0; i < ENTRIES; i++) {
		const DistributedFs__LogEntry *entry = committed->entries[i];

		assert_int_equal(entry->index, i + 1);
		assert_int_equal(entry->data.len, i);
		for (uint32_t at = 0; at < i; at++)
			assert_int_equal(entry->data.data[at], (uint8_t)at);
	}
}

static void a_message_of_many_pieces_is_whole(void **state)
{
	uint8_t *image;
	size_t bytes = pack_committed(&image);
	DistributedFs__LocalCommitted *first, *second;

	(void)state;
	first = arena_unpack(&distributed_fs__local_committed__descriptor,
			     image, bytes);
	second = arena_unpack(&distributed_fs__local_committed__descriptor,
			      image, bytes);
	memset(image, 0xee, bytes);
	free(image);
	assert_non_null(first);
	assert_non_null(second);
	assert_whole(first);
	assert_whole(second);
	arena_free(first);
	assert_whole(second);
	arena_free(second);
}

/* Pieces that are far larger than what came: none has a byte on the wire. */
static void many_empty_pieces_fit_too(void **state)
{
	uint8_t image[2 * 2000];
	DistributedFs__LocalCommitted *committed;

	(void)state;
	for (size_t i = 0; i < sizeof(image); i += 2) {
		image[i] = 1 << 3 | 2; /* field 1, entries: a message... */
		image[i + 1] = 0;      /* ...of no bytes */
	}
	committed = arena_unpack(&distributed_fs__local_committed__descriptor,
				 image, sizeof(image));
	assert_non_null(committed);
	assert_int_equal(committed->n_entries, sizeof(image) / 2);
	for (size_t i = 0; i < committed->n_entries; i++)
		assert_int_equal(committed->entries[i]->index, 0);
	arena_free(committed);
}

static void what_is_no_message_gives_none(void **state)
{
	const uint8_t nonsense[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
	uint8_t *image;
	size_t bytes = pack_committed(&image);

	(void)state;
	assert_null(arena_unpack(&distributed_fs__local_committed__descriptor,
				 nonsense, sizeof(nonsense)));
	assert_null(arena_unpack(&distributed_fs__local_committed__descriptor,
				 image, bytes - 1));
	free(image);
	arena_free(NULL);
}

/* A ChunkPut of large data and then `tail`, in a block that is given back and
 * used again before the message is looked at. */
static void *unpack_large(const ProtobufCMessageDescriptor *descriptor,
			  const char *tail, size_t tail_bytes)
{
	static uint8_t data[ARENA_IN_PLACE_BYTES];
	DistributedFs__ChunkPut put = DISTRIBUTED_FS__CHUNK_PUT__INIT;
	size_t capacity;
	uint8_t *block = block_take(sizeof(data) + 100, &capacity);

	memset(data, 'd', sizeof(data));
	put.chunk = 77;
	put.data = (ProtobufCBinaryData){sizeof(data), data};
	const size_t bytes = distributed_fs__chunk_put__pack(&put, block);

	memcpy(block + bytes, tail, tail_bytes);
	void *message =
		arena_unpack_in(block, descriptor, block, bytes + tail_bytes);

	block_give(block);
	block = block_take(capacity, &capacity);
	memset(block, 0xee, capacity);
	block_give(block);
	return message;
}

static void large_data_stays_in_its_block(void **state)
{
	DistributedFs__ChunkPut *put = unpack_large(
		&distributed_fs__chunk_put__descriptor, "\x22\x01h", 3);
	const uint8_t *block = arena_held_block(put);

	(void)state;
	assert_non_null(block);
	assert_in_range(put->data.data - block, 1, 100);
	assert_int_equal(put->chunk, 77);
	assert_int_equal(put->head.len, 1);
	assert_int_equal(put->head.data[0], 'h');
	assert_int_equal(put->data.len, ARENA_IN_PLACE_BYTES);
	for (size_t i = 0; i < put->data.len; i++)
		assert_int_equal(put->data.data[i], 'd');
	arena_free(put);
}

static void odd_large_messages_unpack_as_small_ones_do(void **state)
{
	const ProtobufCMessageDescriptor *descriptor =
		&distributed_fs__chunk_put__descriptor;
	/* The field comes again, empty. */
	DistributedFs__ChunkPut *put = unpack_large(descriptor, "\x1a\x00", 2);
	DistributedFs__ChunkGet *get =
		unpack_large(&distributed_fs__chunk_get__descriptor, "", 0);

	(void)state;
	assert_int_equal(put->data.len, 0);
	assert_null(arena_held_block(put));
	arena_free(put);
	assert_int_equal(get->base.n_unknown_fields, 1);
	assert_null(arena_held_block(get));
	arena_free(get);
	/* A field that is cut short; a number where the head's bytes belong. */
	assert_null(unpack_large(descriptor, "\x22\x05h", 3));
	assert_null(unpack_large(descriptor, "\x20\x01", 2));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_message_of_many_pieces_is_whole),
		cmocka_unit_test(many_empty_pieces_fit_too),
		cmocka_unit_test(large_data_stays_in_its_block),
		cmocka_unit_test(odd_large_messages_unpack_as_small_ones_do),
		cmocka_unit_test(what_is_no_message_gives_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
