/* Fills a batch from the sets of the catalog. */
#include "storaged/objects/upload_batch.h"

#include <string.h>

#include "storaged/core/objects/commands.h"
#include "storaged/core/record/chunkmap.h"

#define OBJECTS_MAX 64u /* that one call looks at */

/* False: it does not fit. A chunk that is free needs no room. */
static bool add(struct upload_batch *batch, struct kv *kv, uint64_t chunk)
{
	struct upload_batch_piece *piece = &batch->pieces[batch->count];
	struct query_chunk record;

	if (chunkmap_chunk(kv, chunk, &record) != RFS_ERR_OK)
		return true;
	batch->is_full = batch->count == CATALOG_CHUNKS_MAX ||
			 record.bytes > batch->room - batch->bytes;
	if (batch->is_full)
		return false;
	*piece = (struct upload_batch_piece){
		.chunk = {.chunk = chunk, .bytes = record.bytes},
		.offset = batch->bytes,
	};
	memcpy(piece->chunk.sha256, record.sha256, COMMAND_HASH_BYTES);
	batch->bytes += record.bytes;
	batch->count++;
	return true;
}

void upload_batch_add_waiting(struct upload_batch *batch, struct kv *kv,
			      uint64_t *cursor, uint64_t end)
{
	uint64_t chunk = *cursor;

	batch->is_rewrite = false;
	while (catalog_next_waiting(kv, &chunk) && chunk < end &&
	       add(batch, kv, chunk))
		*cursor = chunk;
}

static bool add_contents(struct upload_batch *batch, struct kv *kv, uint64_t id)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, id, chunks);
	struct catalog_object object;
	struct catalog_place place;

	for (uint32_t i = 0; i < count; i++)
		if (catalog_find(kv, chunks[i], &place, &object) ==
			    RFS_ERR_OK &&
		    place.object == id && !add(batch, kv, chunks[i]))
			return false;
	return true;
}

void upload_batch_add_objects(struct upload_batch *batch, struct kv *kv,
			      enum catalog_set set, uint64_t *cursor)
{
	struct catalog_object object = {.id = *cursor};
	struct catalog catalog;

	batch->is_rewrite = true;
	if (catalog_load(kv, &catalog) != RFS_ERR_OK)
		return;
	for (uint32_t i = 0; i < OBJECTS_MAX; i++) {
		if (!catalog_next_in(kv, set, &object)) {
			*cursor = 0;
			return;
		}
		if ((set == CATALOG_SET_DAMAGED ||
		     (catalog_owns(&catalog, &object) && !object.is_damaged)) &&
		    !add_contents(batch, kv, object.id))
			return;
		*cursor = object.id;
	}
}

size_t upload_batch_entries(const struct upload_batch *batch, uint8_t *entries)
{
	struct writer w;

	writer_init(&w, entries, (size_t)batch->count * CATALOG_ENTRY_BYTES);
	for (uint32_t i = 0; i < batch->count; i++) {
		if (!batch->pieces[i].is_loaded)
			continue;
		writer_u64le(&w, batch->pieces[i].chunk.chunk);
		writer_u32le(&w, batch->pieces[i].offset);
	}
	return writer_bytes(&w);
}
