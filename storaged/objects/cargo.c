/* Fills a cargo from the sets of the catalog. */
#include "storaged/objects/cargo.h"

#include <string.h>

#include "storaged/core/objects/orders.h"
#include "storaged/core/record/chunkmap.h"

#define OBJECTS_MAX 64u /* that one call looks at */

/* False: it does not fit. A chunk that is free needs no room. */
static bool add(struct cargo *cargo, struct kv *kv, uint64_t chunk)
{
	struct cargo_piece *piece = &cargo->pieces[cargo->count];
	struct query_chunk record;

	if (chunkmap_chunk(kv, chunk, &record) != RFS_ERR_OK)
		return true;
	cargo->is_full = cargo->count == CATALOG_CHUNKS_MAX ||
			 record.bytes > cargo->room - cargo->bytes;
	if (cargo->is_full)
		return false;
	*piece = (struct cargo_piece){
		.chunk = {.chunk = chunk, .bytes = record.bytes},
		.offset = cargo->bytes,
	};
	memcpy(piece->chunk.sha256, record.sha256, COMMAND_HASH_BYTES);
	cargo->bytes += record.bytes;
	cargo->count++;
	return true;
}

void cargo_add_waiting(struct cargo *cargo, struct kv *kv, uint64_t *cursor,
		       uint64_t end)
{
	uint64_t chunk = *cursor;

	while (catalog_next_waiting(kv, &chunk) && chunk < end &&
	       add(cargo, kv, chunk))
		*cursor = chunk;
}

static bool add_contents(struct cargo *cargo, struct kv *kv, uint64_t id)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, id, chunks);
	struct catalog_object object;
	struct catalog_place place;

	for (uint32_t i = 0; i < count; i++)
		if (catalog_find(kv, chunks[i], &place, &object) ==
			    RFS_ERR_OK &&
		    place.object == id && !add(cargo, kv, chunks[i]))
			return false;
	return true;
}

void cargo_add_objects(struct cargo *cargo, struct kv *kv, enum catalog_set set,
		       uint64_t *cursor)
{
	struct catalog_object object = {.id = *cursor};
	struct catalog catalog;

	if (catalog_load(kv, &catalog) != RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < OBJECTS_MAX; i++) {
		if (!catalog_next_in(kv, set, &object)) {
			*cursor = 0;
			return;
		}
		if ((set == CATALOG_SET_DAMAGED ||
		     (catalog_owns(&catalog, &object) && !object.is_damaged)) &&
		    !add_contents(cargo, kv, object.id))
			return;
		*cursor = object.id;
	}
}

size_t cargo_entries(const struct cargo *cargo, uint8_t *entries)
{
	struct writer w;

	writer_init(&w, entries, (size_t)cargo->count * ORDERS_ENTRY_BYTES);
	for (uint32_t i = 0; i < cargo->count; i++) {
		if (!cargo->pieces[i].is_loaded)
			continue;
		writer_u64le(&w, cargo->pieces[i].chunk.chunk);
		writer_u32le(&w, cargo->pieces[i].offset);
	}
	return writer_bytes(&w);
}
