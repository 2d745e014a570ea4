/* Reads and writes the catalog: the records of which chunks are in which
 * objects of the object store. Also keeps the catalog's indexes and totals up
 * to date. */
#include "storaged/core/objects/catalog.h"

#include <string.h>

#include "storaged/core/record/keys.h"

#define NODE_BYTES    (4u + 3u * 8u + 1u)
#define CATALOG_BYTES (1u + 11u * 8u + CATALOG_NODES_MAX * NODE_BYTES)
#define OBJECT_BYTES  (3u + 7u * 8u)
#define PLACE_BYTES   12u

/* --- the catalog itself --- */

enum rfs_err catalog_load(struct kv *kv, struct catalog *catalog)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err = kv_get(kv, key_alone(&key, KEY_CATALOG), &value);

	memset(catalog, 0, sizeof(*catalog));
	if (err)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	if (value.bytes != CATALOG_BYTES || value.data[0] > CATALOG_EMPTYING)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	catalog->mode = (enum catalog_mode)reader_u8(&r);
	catalog->mode_index = reader_u64le(&r);
	catalog->generation = reader_u64le(&r);
	catalog->lineage = reader_u64le(&r);
	catalog->adopted_below = reader_u64le(&r);
	catalog->forked_index = reader_u64le(&r);
	catalog->scanned_below = reader_u64le(&r);
	catalog->horizon = reader_u64le(&r);
	catalog->stored_bytes = reader_u64le(&r);
	catalog->object_bytes = reader_u64le(&r);
	catalog->object_count = reader_u64le(&r);
	catalog->damaged_count = reader_u64le(&r);
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++) {
		struct catalog_node *node = &catalog->nodes[i];

		node->id = reader_u32le(&r);
		node->home = reader_u64le(&r);
		node->pin_index = reader_u64le(&r);
		node->pin_until_ns = (int64_t)reader_u64le(&r);
		node->has_returned = reader_u8(&r) != 0;
	}
	return RFS_ERR_OK;
}

void catalog_save(struct kv *kv, const struct catalog *catalog)
{
	uint8_t image[CATALOG_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u8(&w, (uint8_t)catalog->mode);
	writer_u64le(&w, catalog->mode_index);
	writer_u64le(&w, catalog->generation);
	writer_u64le(&w, catalog->lineage);
	writer_u64le(&w, catalog->adopted_below);
	writer_u64le(&w, catalog->forked_index);
	writer_u64le(&w, catalog->scanned_below);
	writer_u64le(&w, catalog->horizon);
	writer_u64le(&w, catalog->stored_bytes);
	writer_u64le(&w, catalog->object_bytes);
	writer_u64le(&w, catalog->object_count);
	writer_u64le(&w, catalog->damaged_count);
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++) {
		const struct catalog_node *node = &catalog->nodes[i];

		writer_u32le(&w, node->id);
		writer_u64le(&w, node->home);
		writer_u64le(&w, node->pin_index);
		writer_u64le(&w, (uint64_t)node->pin_until_ns);
		writer_u8(&w, node->has_returned);
	}
	kv_put(kv, key_alone(&key, KEY_CATALOG),
	       (struct bytes){image, sizeof(image)});
}

const struct catalog_node *catalog_node(const struct catalog *catalog,
					uint32_t id)
{
	for (uint32_t i = 0; i < CATALOG_NODES_MAX; i++)
		if (catalog->nodes[i].id == id)
			return &catalog->nodes[i];
	return NULL;
}

bool catalog_owns(const struct catalog *catalog,
		  const struct catalog_object *object)
{
	return object->generation == catalog->generation ||
	       object->id < catalog->adopted_below;
}

bool catalog_may_delete(const struct catalog *catalog,
			const struct catalog_object *object)
{
	return object->life == CATALOG_DEAD && catalog_owns(catalog, object) &&
	       object->dead_index <= catalog->horizon;
}

/* --- objects --- */

enum rfs_err catalog_object(struct kv *kv, uint64_t id,
			    struct catalog_object *object)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err = kv_get(kv, key_number(&key, KEY_OBJECT, id), &value);

	if (err)
		return err;
	if (value.bytes != OBJECT_BYTES || value.data[0] > CATALOG_CHECKPOINT ||
	    value.data[1] > CATALOG_DEAD)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	object->id = id;
	object->kind = (enum catalog_kind)reader_u8(&r);
	object->life = (enum catalog_life)reader_u8(&r);
	object->is_damaged = reader_u8(&r) != 0;
	object->generation = reader_u64le(&r);
	object->salt = reader_u64le(&r);
	object->bytes = reader_u64le(&r);
	object->live_bytes = reader_u64le(&r);
	object->covers = reader_u64le(&r);
	object->dead_index = reader_u64le(&r);
	object->ts_ns = (int64_t)reader_u64le(&r);
	return RFS_ERR_OK;
}

static void save_object(struct kv *kv, const struct catalog_object *object)
{
	uint8_t image[OBJECT_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u8(&w, (uint8_t)object->kind);
	writer_u8(&w, (uint8_t)object->life);
	writer_u8(&w, object->is_damaged);
	writer_u64le(&w, object->generation);
	writer_u64le(&w, object->salt);
	writer_u64le(&w, object->bytes);
	writer_u64le(&w, object->live_bytes);
	writer_u64le(&w, object->covers);
	writer_u64le(&w, object->dead_index);
	writer_u64le(&w, (uint64_t)object->ts_ns);
	kv_put(kv, key_number(&key, KEY_OBJECT, object->id),
	       (struct bytes){image, sizeof(image)});
}

static bool is_in(const struct catalog_object *object, enum catalog_set set)
{
	if (object == NULL || object->life == CATALOG_DEAD)
		return false;
	switch (set) {
	case CATALOG_SET_OPEN:
		return object->life == CATALOG_OPEN;
	case CATALOG_SET_SPARSE:
		return object->kind == CATALOG_DATA &&
		       object->live_bytes * 2 < object->bytes;
	case CATALOG_SET_DAMAGED:
		return object->is_damaged;
	default:
		return object->kind == CATALOG_CHECKPOINT;
	}
}

static void mark(struct kv *kv, struct bytes key, bool was_there, bool is_there)
{
	if (is_there && !was_there)
		kv_put(kv, key, (struct bytes){0});
	if (was_there && !is_there)
		kv_del(kv, key);
}

void catalog_change(struct kv *kv, struct catalog *catalog,
		    const struct catalog_object *old,
		    const struct catalog_object *object)
{
	const struct catalog_object *any = object ? object : old;
	struct key key;

	for (int set = CATALOG_SET_OPEN; set <= CATALOG_SET_CHECKPOINTS; set++)
		mark(kv, key_pair(&key, KEY_OBJECT_SET, (uint64_t)set, any->id),
		     is_in(old, (enum catalog_set)set),
		     is_in(object, (enum catalog_set)set));
	mark(kv, key_pair(&key, KEY_OBJECT_DEAD, any->dead_index, any->id),
	     old && old->life == CATALOG_DEAD,
	     object && object->life == CATALOG_DEAD);
	catalog->damaged_count += is_in(object, CATALOG_SET_DAMAGED);
	catalog->damaged_count -= is_in(old, CATALOG_SET_DAMAGED);
	catalog->object_count += object != NULL;
	catalog->object_count -= old != NULL;
	catalog->object_bytes += object ? object->bytes : 0;
	catalog->object_bytes -= old ? old->bytes : 0;
	if (object != NULL)
		save_object(kv, object);
	else
		kv_del(kv, key_number(&key, KEY_OBJECT, any->id));
}

void catalog_shrink(struct apply *a, struct catalog *catalog,
		    const struct catalog_object *object, uint64_t bytes)
{
	struct catalog_object smaller = *object;

	if (bytes > object->live_bytes || object->life == CATALOG_DEAD) {
		kv_corrupt(a->kv);
		return;
	}
	smaller.live_bytes -= bytes;
	catalog->stored_bytes -= bytes;
	if (smaller.live_bytes == 0) {
		smaller.life = CATALOG_DEAD;
		smaller.dead_index = a->index;
	}
	catalog_change(a->kv, catalog, object, &smaller);
}

/* --- the scrub --- */

struct bytes catalog_encode_pass(const struct pass *pass,
				 uint8_t image[CATALOG_PASS_BYTES])
{
	struct writer w;

	writer_init(&w, image, CATALOG_PASS_BYTES);
	writer_u8(&w, (uint8_t)pass->state);
	writer_u8(&w, pass->has_ended);
	writer_u64le(&w, pass->number);
	writer_u64le(&w, pass->cursor);
	writer_u64le(&w, pass->done_bytes);
	writer_u64le(&w, pass->total_bytes);
	writer_u64le(&w, pass->bad_count);
	writer_u64le(&w, (uint64_t)pass->began_wall_ns);
	writer_u64le(&w, (uint64_t)pass->ended_wall_ns);
	writer_u64le(&w, (uint64_t)pass->last_took_ns);
	writer_u64le(&w, pass->last_bytes);
	writer_u64le(&w, pass->last_bad_count);
	return (struct bytes){image, CATALOG_PASS_BYTES};
}

static bool decode_pass(struct bytes image, struct pass *pass)
{
	struct reader r;

	if (image.bytes != CATALOG_PASS_BYTES || image.data[0] > PASS_HURRIED)
		return false;
	reader_init(&r, image.data, image.bytes);
	pass->state = (enum pass_state)reader_u8(&r);
	pass->has_ended = reader_u8(&r) != 0;
	pass->number = reader_u64le(&r);
	pass->cursor = reader_u64le(&r);
	pass->done_bytes = reader_u64le(&r);
	pass->total_bytes = reader_u64le(&r);
	pass->bad_count = reader_u64le(&r);
	pass->began_wall_ns = (int64_t)reader_u64le(&r);
	pass->ended_wall_ns = (int64_t)reader_u64le(&r);
	pass->last_took_ns = (int64_t)reader_u64le(&r);
	pass->last_bytes = reader_u64le(&r);
	pass->last_bad_count = reader_u64le(&r);
	return true;
}

void catalog_load_pass(struct kv *kv, struct pass *pass)
{
	struct bytes value;
	struct key key;

	if (!kv_get(kv, key_alone(&key, KEY_OBJECT_PASS), &value) &&
	    !decode_pass(value, pass))
		kv_corrupt(kv);
}

enum rfs_err catalog_save_pass(struct kv *kv, struct bytes image)
{
	struct pass old = {.number = 0}, pass;
	struct key key;

	if (!decode_pass(image, &pass))
		return RFS_ERR_INVALID;
	catalog_load_pass(kv, &old);
	if (pass.number < old.number ||
	    (pass.number == old.number &&
	     (old.state == PASS_IDLE || pass.cursor < old.cursor)))
		return RFS_ERR_STALE;
	kv_put(kv, key_alone(&key, KEY_OBJECT_PASS), image);
	return RFS_ERR_OK;
}

void catalog_erase_pass(struct kv *kv)
{
	struct bytes value;
	struct key key;

	if (!kv_get(kv, key_alone(&key, KEY_OBJECT_PASS), &value))
		kv_del(kv, key_alone(&key, KEY_OBJECT_PASS));
}

/* --- walks --- */

static bool next_number(struct kv *kv, enum key_kind kind, uint64_t *number)
{
	struct bytes found, value;
	struct key key;

	return *number != UINT64_MAX &&
	       !kv_seek(kv, key_number(&key, kind, *number + 1), &found,
			&value) &&
	       key_is_number(found, kind, number);
}

static bool load_listed(struct kv *kv, uint64_t id,
			struct catalog_object *object)
{
	if (catalog_object(kv, id, object) != RFS_ERR_OK)
		kv_corrupt(kv);
	return !kv->failed;
}

bool catalog_next_waiting(struct kv *kv, uint64_t *chunk)
{
	return next_number(kv, KEY_WAITING, chunk);
}

bool catalog_next_object(struct kv *kv, struct catalog_object *object)
{
	uint64_t id = object->id;

	return next_number(kv, KEY_OBJECT, &id) && load_listed(kv, id, object);
}

bool catalog_next_in(struct kv *kv, enum catalog_set set,
		     struct catalog_object *object)
{
	struct bytes found, value;
	struct key key;
	uint64_t id;

	return !kv_seek(kv, key_pair(&key, KEY_OBJECT_SET, set, object->id + 1),
			&found, &value) &&
	       key_is_pair(found, KEY_OBJECT_SET, set, &id) &&
	       load_listed(kv, id, object);
}

bool catalog_next_dead(struct kv *kv, struct catalog_object *object)
{
	struct bytes found, value;
	struct key key;
	uint64_t index, id;

	return !kv_seek(kv,
			key_pair(&key, KEY_OBJECT_DEAD, object->dead_index,
				 object->id + 1),
			&found, &value) &&
	       key_is_any_pair(found, KEY_OBJECT_DEAD, &index, &id) &&
	       load_listed(kv, id, object);
}

struct catalog_checkpoints catalog_checkpoints(struct kv *kv,
					       const struct catalog *catalog)
{
	struct catalog_checkpoints stored = {.count = 0};
	struct catalog_object each = {.id = 0};

	while (catalog_next_in(kv, CATALOG_SET_CHECKPOINTS, &each)) {
		if (each.life != CATALOG_STORED ||
		    each.generation != catalog->generation)
			continue;
		if (stored.count++ == 0)
			stored.oldest = each;
		stored.newest = each;
	}
	return stored;
}

bool catalog_names_lost_object(struct kv *kv, const struct catalog *catalog,
			       struct catalog_loss_search *search,
			       uint32_t count)
{
	const struct catalog_object newest =
		catalog_checkpoints(kv, catalog).newest;

	if (search->checkpoint_id != newest.id)
		*search = (struct catalog_loss_search){
			.checkpoint_id = newest.id,
			.last.dead_index = newest.covers + 1,
		};
	while (newest.id != 0 && !search->last.is_damaged && count-- > 0 &&
	       catalog_next_dead(kv, &search->last))
		continue;
	return search->last.is_damaged;
}

/* --- chunks --- */

static enum rfs_err load_place(struct kv *kv, uint64_t chunk,
			       struct catalog_place *place)
{
	struct key key;
	struct bytes value;
	struct reader r;
	enum rfs_err err =
		kv_get(kv, key_number(&key, KEY_PLACE, chunk), &value);

	if (err)
		return err;
	if (value.bytes != PLACE_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	place->object = reader_u64le(&r);
	place->offset = reader_u32le(&r);
	return RFS_ERR_OK;
}

enum rfs_err catalog_find(struct kv *kv, uint64_t chunk,
			  struct catalog_place *place,
			  struct catalog_object *object)
{
	enum rfs_err err = load_place(kv, chunk, place);

	if (err)
		return err;
	return catalog_object(kv, place->object, object) ? kv_corrupt(kv)
							 : RFS_ERR_OK;
}

bool catalog_may_evict(struct kv *kv, uint64_t chunk)
{
	struct catalog_object object;
	struct catalog_place place;
	struct catalog catalog;

	return !catalog_find(kv, chunk, &place, &object) &&
	       !object.is_damaged && !catalog_load(kv, &catalog) &&
	       catalog.mode == CATALOG_ON;
}

void catalog_set_place(struct kv *kv, uint64_t chunk,
		       const struct catalog_place *place)
{
	uint8_t image[PLACE_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, place->object);
	writer_u32le(&w, place->offset);
	kv_put(kv, key_number(&key, KEY_PLACE, chunk),
	       (struct bytes){image, sizeof(image)});
}

bool catalog_is_waiting(struct kv *kv, uint64_t chunk)
{
	struct bytes value;
	struct key key;

	return kv_get(kv, key_number(&key, KEY_WAITING, chunk), &value) ==
	       RFS_ERR_OK;
}

void catalog_set_waiting(struct kv *kv, uint64_t chunk, bool waits)
{
	struct key key;

	mark(kv, key_number(&key, KEY_WAITING, chunk),
	     catalog_is_waiting(kv, chunk), waits);
}

uint32_t catalog_contents(struct kv *kv, uint64_t id,
			  uint64_t chunks[CATALOG_CHUNKS_MAX])
{
	struct key key;
	struct bytes value;
	struct reader r;
	uint32_t count = 0;

	if (kv_get(kv, key_number(&key, KEY_CONTENTS, id), &value))
		return 0;
	reader_init(&r, value.data, value.bytes);
	while (count < CATALOG_CHUNKS_MAX && reader_left(&r) >= 8)
		chunks[count++] = reader_u64le(&r);
	return count;
}

bool catalog_is_needed(struct kv *kv, const struct catalog_object *dead)
{
	struct catalog_object each = {.id = dead->id};
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	bool is_named = false;
	struct bytes value;
	struct key key;

	while (!is_named && catalog_next_in(kv, CATALOG_SET_CHECKPOINTS, &each))
		is_named = each.covers < dead->dead_index;
	const uint32_t count =
		is_named ? catalog_contents(kv, dead->id, chunks) : 0;

	for (uint32_t i = 0; i < count; i++)
		if (!kv_get(kv, key_number(&key, KEY_CHUNK, chunks[i]), &value))
			return true;
	return false;
}

void catalog_save_contents(struct kv *kv, uint64_t id, struct bytes contents)
{
	struct key key;

	kv_put(kv, key_number(&key, KEY_CONTENTS, id), contents);
}

void catalog_erase_contents(struct kv *kv, uint64_t id)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, id, chunks);
	struct catalog_place place;
	struct key key;

	for (uint32_t i = 0; i < count; i++)
		if (!load_place(kv, chunks[i], &place) && place.object == id)
			kv_del(kv, key_number(&key, KEY_PLACE, chunks[i]));
	if (count > 0)
		kv_del(kv, key_number(&key, KEY_CONTENTS, id));
}

void catalog_chunk_made(struct apply *a, uint64_t chunk)
{
	struct catalog catalog;

	if (!catalog_load(a->kv, &catalog) && catalog.mode != CATALOG_EMPTYING)
		catalog_set_waiting(a->kv, chunk, true);
}

void catalog_chunk_freed(struct apply *a, uint64_t chunk, uint32_t bytes)
{
	struct catalog catalog;
	struct catalog_object object;
	struct catalog_place place;

	catalog_set_waiting(a->kv, chunk, false);
	if (catalog_find(a->kv, chunk, &place, &object) ||
	    catalog_load(a->kv, &catalog) || catalog.mode == CATALOG_EMPTYING)
		return;
	catalog_shrink(a, &catalog, &object, bytes);
	catalog_save(a->kv, &catalog);
}
