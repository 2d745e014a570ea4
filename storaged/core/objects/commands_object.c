/* Builds and applies COMMAND_OBJECT, which records each step of one object in
 * the object store, from before its upload until after its deletion. */
#include "storaged/core/objects/commands.h"

#include "storaged/core/query.h"
#include "storaged/core/record/chunkmap.h"

/* --- arguments, packed into the general fields of struct command --- */

struct command object_begin_command(const struct object_begin *begin)
{
	return (struct command){.op = COMMAND_OBJECT,
				.flags = OBJECT_OP_BEGIN,
				.target = begin->generation,
				.offset = begin->salt,
				.length = begin->covers};
}

struct object_begin object_begin_of(const struct command *command)
{
	return (struct object_begin){.generation = command->target,
				     .salt = command->offset,
				     .covers = command->length};
}

struct command object_store_command(const struct object_store *store)
{
	return (struct command){.op = COMMAND_OBJECT,
				.flags = OBJECT_OP_STORE,
				.target = store->id,
				.length = store->bytes,
				.data = store->entries};
}

struct object_store object_store_of(const struct command *command)
{
	return (struct object_store){.id = command->target,
				     .bytes = command->length,
				     .entries = command->data};
}

/* --- applying the operations --- */

static enum rfs_err begin(struct apply *a, struct catalog *catalog)
{
	const struct object_begin asked = object_begin_of(a->command);
	const struct catalog_object object = {
		.id = a->index,
		.generation = asked.generation,
		.salt = asked.salt,
		.kind = asked.covers ? CATALOG_CHECKPOINT : CATALOG_DATA,
		.covers = asked.covers,
		.ts_ns = a->ts_ns,
	};

	if (catalog->mode != CATALOG_ON ||
	    object.generation != catalog->generation ||
	    (object.covers != 0 && object.covers < catalog->horizon))
		return RFS_ERR_STALE;
	catalog_change(a->kv, catalog, NULL, &object);
	a->result->value = object.id;
	return RFS_ERR_OK;
}

/* Records the place of one chunk in the new object. Returns the chunk's size,
 * or 0 if the chunk was skipped, as when it is freed. */
static uint32_t place_chunk(struct apply *a, struct catalog *catalog,
			    uint64_t chunk, const struct catalog_place *place)
{
	struct catalog_object before;
	struct catalog_place old;
	struct query_chunk record;

	if (chunkmap_chunk(a->kv, chunk, &record) != RFS_ERR_OK ||
	    (uint64_t)place->offset + record.bytes >
		    object_store_of(a->command).bytes)
		return 0;
	if (catalog_find(a->kv, chunk, &old, &before) == RFS_ERR_OK) {
		if (old.object == place->object)
			return 0;
		catalog_shrink(a, catalog, &before, record.bytes);
	}
	catalog_set_waiting(a->kv, chunk, false);
	catalog_set_place(a->kv, chunk, place);
	return record.bytes;
}

static uint64_t place_chunks(struct apply *a, struct catalog *catalog,
			     uint64_t id)
{
	uint8_t contents[CATALOG_CHUNKS_MAX * sizeof(uint64_t)];
	uint64_t live_bytes = 0;
	struct reader r;
	struct writer w;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	writer_init(&w, contents, sizeof(contents));
	while (reader_left(&r) > 0) {
		const uint64_t chunk = reader_u64le(&r);
		const struct catalog_place place = {id, reader_u32le(&r)};
		const uint32_t bytes = place_chunk(a, catalog, chunk, &place);

		if (bytes > 0)
			writer_u64le(&w, chunk);
		live_bytes += bytes;
	}
	if (live_bytes > 0)
		catalog_save_contents(
			a->kv, id, (struct bytes){contents, writer_bytes(&w)});
	return live_bytes;
}

static enum rfs_err store(struct apply *a, struct catalog *catalog,
			  const struct catalog_object *open)
{
	const struct bytes entries = a->command->data;
	struct catalog_object object = *open;

	if (open->life == CATALOG_STORED)
		return RFS_ERR_OK;
	if (open->life == CATALOG_DEAD || catalog->mode == CATALOG_EMPTYING ||
	    open->generation != catalog->generation)
		return RFS_ERR_STALE;
	if (entries.bytes % CATALOG_ENTRY_BYTES != 0 ||
	    entries.bytes / CATALOG_ENTRY_BYTES > CATALOG_CHUNKS_MAX ||
	    (open->kind != CATALOG_DATA && entries.bytes > 0))
		return RFS_ERR_INVALID;
	object.life = CATALOG_STORED;
	object.bytes = object_store_of(a->command).bytes;
	object.live_bytes = place_chunks(a, catalog, object.id);
	catalog->stored_bytes += object.live_bytes;
	if (object.kind == CATALOG_DATA && object.live_bytes == 0) {
		object.life = CATALOG_DEAD;
		object.dead_index = a->index;
	}
	catalog_change(a->kv, catalog, open, &object);
	return RFS_ERR_OK;
}

static enum rfs_err forget(struct apply *a, struct catalog *catalog,
			   const struct catalog_object *object)
{
	const bool is_left_behind = catalog->mode == CATALOG_EMPTYING &&
				    object->life == CATALOG_DEAD &&
				    !catalog_owns(catalog, object);

	if (!is_left_behind && !catalog_may_delete(catalog, object))
		return RFS_ERR_BUSY;
	catalog_erase_contents(a->kv, object->id);
	catalog_change(a->kv, catalog, object, NULL);
	return RFS_ERR_OK;
}

static enum rfs_err change(struct apply *a, struct catalog *catalog)
{
	const uint32_t order = a->command->flags;
	struct catalog_object old, object;
	enum rfs_err err = catalog_object(a->kv, a->command->target, &old);

	if (err)
		return err;
	object = old;
	switch (order) {
	case OBJECT_OP_STORE:
		return store(a, catalog, &old);
	case OBJECT_OP_FORGET:
		return forget(a, catalog, &old);
	case OBJECT_OP_ABANDON:
		if (old.life == CATALOG_OPEN)
			catalog_shrink(a, catalog, &old, 0);
		return RFS_ERR_OK;
	case OBJECT_OP_DAMAGED:
		object.is_damaged = true;
		if (old.life == CATALOG_STORED && old.kind == CATALOG_DATA)
			catalog_change(a->kv, catalog, &old, &object);
		return RFS_ERR_OK;
	default:
		return RFS_ERR_INVALID;
	}
}

enum rfs_err commands_object(struct apply *a)
{
	struct catalog catalog;
	enum rfs_err err = catalog_load(a->kv, &catalog);

	if (!err && a->command->flags == OBJECT_OP_SCRUBBED)
		return catalog.mode == CATALOG_ON &&
				       catalog.generation == a->command->target
			       ? catalog_save_pass(a->kv, a->command->data)
			       : RFS_ERR_STALE;
	if (!err)
		err = a->command->flags == OBJECT_OP_BEGIN
			      ? begin(a, &catalog)
			      : change(a, &catalog);
	if (!err)
		catalog_save(a->kv, &catalog);
	return err;
}
