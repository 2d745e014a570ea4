/* The checks count raw keys, so they also find records that nothing names. */
#include "tests/unit/storaged/testcatalog.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/keys.h"

static const uint8_t only_member[] = {1, 0, 0, 0};

static struct catalog catalog_of(struct kv *kv)
{
	struct catalog catalog;

	assert_int_equal(catalog_load(kv, &catalog), RFS_ERR_OK);
	return catalog;
}

static struct meta meta_of(struct kv *kv)
{
	struct meta meta;

	assert_int_equal(meta_load(kv, &meta), RFS_ERR_OK);
	return meta;
}

static bool next_chunk(struct kv *kv, uint64_t *chunk)
{
	struct bytes found, value;
	struct key key;

	return !kv_seek(kv, key_number(&key, KEY_CHUNK, *chunk + 1), &found,
			&value) &&
	       key_is_number(found, KEY_CHUNK, chunk);
}

static bool has_key(struct kv *kv, struct bytes key)
{
	struct bytes value;

	return kv_get(kv, key, &value) == RFS_ERR_OK;
}

static uint64_t count_keys(struct kv *kv, enum key_kind kind)
{
	struct bytes found, value;
	struct key key;
	uint64_t count = 0;

	for (enum rfs_err err =
		     kv_seek(kv, key_alone(&key, kind), &found, &value);
	     !err && found.data[0] == kind; err = kv_next(kv, &found, &value))
		count++;
	return count;
}

/* --- invariants --- */

static void check_chunks(struct kv *kv, const struct catalog *catalog)
{
	const bool is_in_use = catalog->mode == CATALOG_ON ||
			       catalog->mode == CATALOG_RETURNING;
	uint64_t chunk = 0, waiting = 0;

	while (next_chunk(kv, &chunk)) {
		struct catalog_object object;
		struct catalog_place place;
		struct key key;
		const bool waits =
			has_key(kv, key_number(&key, KEY_WAITING, chunk));
		const bool has_place =
			!catalog_find(kv, chunk, &place, &object);

		waiting += waits;
		assert_false(waits && has_place);
		if (is_in_use && has_place)
			assert_int_equal(object.life, CATALOG_STORED);
		if (is_in_use && chunk < catalog->scanned_below)
			assert_true(waits || has_place);
		assert_int_equal(catalog_may_evict(kv, chunk),
				 catalog->mode == CATALOG_ON && has_place &&
					 !object.is_damaged);
	}
	assert_int_equal(count_keys(kv, KEY_WAITING), waiting);
	if (catalog->mode == CATALOG_OFF)
		assert_int_equal(waiting, 0);
}

struct sums {
	uint64_t objects, bytes, live_bytes;
	uint64_t places, lists, dead, damaged, in_sets;
};

static void check_contents(struct kv *kv, const struct catalog *catalog,
			   const struct catalog_object *object,
			   struct sums *sums)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX], live_bytes = 0;
	const uint32_t count = catalog_contents(kv, object->id, chunks);

	sums->lists += count > 0;
	for (uint32_t i = 0; i < count; i++) {
		struct catalog_object holder;
		struct catalog_place place;
		struct query_chunk record;

		if (catalog_find(kv, chunks[i], &place, &holder) ||
		    holder.id != object->id)
			continue;
		sums->places++;
		if (chunkmap_chunk(kv, chunks[i], &record))
			continue;
		assert_true(place.offset + record.bytes <= object->bytes);
		live_bytes += record.bytes;
	}
	if (catalog->mode != CATALOG_EMPTYING)
		assert_int_equal(object->live_bytes, live_bytes);
}

static void check_sets(struct kv *kv, const struct catalog_object *object,
		       struct sums *sums)
{
	const bool is_dead = object->life == CATALOG_DEAD;
	const bool is_in[] = {
		[CATALOG_SET_OPEN] = object->life == CATALOG_OPEN,
		[CATALOG_SET_SPARSE] = object->live_bytes > 0 &&
				       2 * object->live_bytes < object->bytes,
		[CATALOG_SET_DAMAGED] = !is_dead && object->is_damaged,
		[CATALOG_SET_CHECKPOINTS] =
			!is_dead && object->kind == CATALOG_CHECKPOINT,
	};
	struct key key;

	for (uint64_t set = 1; set <= CATALOG_SET_CHECKPOINTS; set++) {
		assert_int_equal(has_key(kv, key_pair(&key, KEY_OBJECT_SET, set,
						      object->id)),
				 is_in[set]);
		sums->in_sets += is_in[set];
	}
	assert_int_equal(has_key(kv, key_pair(&key, KEY_OBJECT_DEAD,
					      object->dead_index, object->id)),
			 is_dead);
	sums->dead += is_dead;
	sums->damaged += is_in[CATALOG_SET_DAMAGED];
}

void testcatalog_check(struct kv *kv)
{
	const struct catalog catalog = catalog_of(kv);
	struct catalog_object object = {.id = 0};
	struct sums sums = {.objects = 0};
	uint32_t passed = 0;

	assert_int_equal(meta_of(kv).has_catalog, catalog.mode != CATALOG_OFF);
	check_chunks(kv, &catalog);
	while (catalog_next_object(kv, &object)) {
		assert_int_not_equal(catalog.mode, CATALOG_OFF);
		assert_int_equal(object.live_bytes > 0,
				 object.kind == CATALOG_DATA &&
					 object.life == CATALOG_STORED);
		if (object.covers != 0 && object.life != CATALOG_DEAD &&
		    catalog.mode != CATALOG_EMPTYING &&
		    catalog.horizon > object.covers) {
			/* CATALOG_OP_RELEASE passes the newest stored one. */
			assert_int_equal(object.life, CATALOG_STORED);
			passed++;
		}
		check_contents(kv, &catalog, &object, &sums);
		check_sets(kv, &object, &sums);
		sums.objects++;
		sums.bytes += object.bytes;
		sums.live_bytes += object.live_bytes;
	}
	assert_in_range(passed, 0, 1);
	assert_int_equal(catalog.object_count, sums.objects);
	assert_int_equal(catalog.object_bytes, sums.bytes);
	assert_int_equal(catalog.stored_bytes, sums.live_bytes);
	assert_int_equal(catalog.damaged_count, sums.damaged);
	assert_int_equal(count_keys(kv, KEY_PLACE), sums.places);
	assert_int_equal(count_keys(kv, KEY_CONTENTS), sums.lists);
	assert_int_equal(count_keys(kv, KEY_OBJECT_DEAD), sums.dead);
	assert_int_equal(count_keys(kv, KEY_OBJECT_SET), sums.in_sets);
	assert_int_equal(kv->failed, RFS_ERR_OK);
}

/* --- orders --- */

/* Mostly one with that life. */
static uint64_t some_object(struct kv *kv, struct prng *prng,
			    enum catalog_life life, bool *is_checkpoint)
{
	const bool takes_any = prng_below(prng, 8) == 0;
	struct catalog_object object = {.id = 0};
	uint64_t id = 1, count = 0;

	while (catalog_next_object(kv, &object))
		if ((takes_any || object.life == life) &&
		    prng_below(prng, ++count) == 0) {
			id = object.id;
			*is_checkpoint = object.kind == CATALOG_CHECKPOINT;
		}
	return id;
}

/* Also chunks that have a place, one twice, and one beyond the end. */
static void draw_entries(struct kv *kv, struct prng *prng, struct command *c,
			 uint8_t *data)
{
	struct query_chunk record;
	struct writer w;
	uint64_t chunk = 0;

	writer_init(&w, data, TESTCATALOG_DATA_BYTES);
	while (next_chunk(kv, &chunk) &&
	       writer_bytes(&w) + CATALOG_ENTRY_BYTES <=
		       TESTCATALOG_DATA_BYTES) {
		if (prng_below(prng, 3) != 0 ||
		    chunkmap_chunk(kv, chunk, &record))
			continue;
		writer_u64le(&w, chunk);
		writer_u32le(&w, (uint32_t)c->length);
		c->length += record.bytes;
		chunk -= prng_below(prng, 8) == 0;
	}
	c->length -= c->length > 0 && prng_below(prng, 8) == 0;
	c->data = (struct bytes){data, writer_bytes(&w)};
}

static void draw_object(struct kv *kv, struct prng *prng, struct command *c,
			uint8_t *data)
{
	static const uint8_t orders[] = {OBJECT_OP_BEGIN,  OBJECT_OP_BEGIN,
					 OBJECT_OP_BEGIN,  OBJECT_OP_STORE,
					 OBJECT_OP_STORE,  OBJECT_OP_STORE,
					 OBJECT_OP_STORE,  OBJECT_OP_ABANDON,
					 OBJECT_OP_STORE,  OBJECT_OP_DAMAGED,
					 OBJECT_OP_FORGET, OBJECT_OP_FORGET,
					 OBJECT_OP_FORGET, 0};
	bool is_checkpoint = false;

	c->flags = orders[prng_below(prng, sizeof(orders))];
	if (c->flags == OBJECT_OP_BEGIN) {
		c->target = catalog_of(kv).generation;
		c->offset = prng_next(prng);
		c->length = prng_below(prng, 2) * meta_of(kv).applied_index;
		c->length /= 1 + (c->offset % 8 == 0);
		return;
	}
	c->target =
		some_object(kv, prng,
			    c->flags == OBJECT_OP_FORGET    ? CATALOG_DEAD
			    : c->flags <= OBJECT_OP_ABANDON ? CATALOG_OPEN
							    : CATALOG_STORED,
			    &is_checkpoint);
	if (c->flags == OBJECT_OP_STORE && is_checkpoint)
		c->length = 1000;
	else if (c->flags == OBJECT_OP_STORE)
		draw_entries(kv, prng, c, data);
}

static struct command order_of(struct kv *kv, uint32_t order)
{
	const struct catalog catalog = catalog_of(kv);
	const uint64_t index = meta_of(kv).applied_index;
	struct command c = {.op = COMMAND_CATALOG,
			    .flags = order,
			    .target = catalog.generation,
			    .offset = catalog.mode_index,
			    .length = index};

	if (order == CATALOG_OP_ON && catalog.mode == CATALOG_OFF)
		c.target = index;
	if (order == CATALOG_OP_HORIZON || order == CATALOG_OP_PIN)
		c.offset = index;
	if (order == CATALOG_OP_RETURNED || order == CATALOG_OP_HOME ||
	    order == CATALOG_OP_PIN)
		c.node = 1;
	if (order == CATALOG_OP_EMPTY || order == CATALOG_OP_HOME)
		c.data = (struct bytes){only_member, sizeof(only_member)};
	return c;
}

void testcatalog_draw(struct kv *kv, struct prng *prng, struct command *command,
		      uint8_t data[TESTCATALOG_DATA_BYTES])
{
	static const uint8_t often[] = {CATALOG_OP_ON, CATALOG_OP_SCAN,
					CATALOG_OP_HORIZON};
	const enum catalog_mode mode = catalog_of(kv).mode;

	if (mode > CATALOG_ON && prng_below(prng, 4) != 0) {
		(void)testcatalog_next_to_off(kv, command);
	} else if (mode != CATALOG_OFF && command->op == COMMAND_OBJECT) {
		*command = (struct command){.op = COMMAND_OBJECT};
		draw_object(kv, prng, command, data);
	} else if (prng_below(prng, 2) == 0) {
		*command = order_of(kv, often[prng_below(prng, sizeof(often))]);
	} else {
		*command = order_of(
			kv, (uint32_t)prng_below(prng, CATALOG_OP_HORIZON + 2));
		if (command->flags == CATALOG_OP_PIN &&
		    prng_below(prng, 3) != 0)
			command->offset = 0;
	}
}

static struct command next_to_empty(struct kv *kv,
				    const struct catalog *catalog)
{
	const struct catalog_node *node = catalog_node(catalog, 1);
	struct catalog_object object = {.id = 0};
	struct command c = order_of(kv, CATALOG_OP_PIN);

	c.offset = 0;
	if (node != NULL && node->pin_index != 0)
		return c;
	if (!catalog_next_dead(kv, &object))
		return order_of(kv, CATALOG_OP_SCAN);
	if (object.dead_index > catalog->horizon)
		return order_of(kv, CATALOG_OP_HORIZON);
	return (struct command){.op = COMMAND_OBJECT,
				.flags = OBJECT_OP_FORGET,
				.target = object.id};
}

bool testcatalog_next_to_off(struct kv *kv, struct command *command)
{
	const struct catalog catalog = catalog_of(kv);
	const struct catalog_node *node = catalog_node(&catalog, 1);

	if (catalog.mode == CATALOG_ON)
		*command = order_of(kv, CATALOG_OP_RETURN);
	else if (catalog.mode == CATALOG_RETURNING)
		*command = order_of(kv, node && node->has_returned
						? CATALOG_OP_EMPTY
						: CATALOG_OP_RETURNED);
	else if (catalog.mode == CATALOG_EMPTYING)
		*command = next_to_empty(kv, &catalog);
	return catalog.mode != CATALOG_OFF;
}
