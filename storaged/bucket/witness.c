/* Finds a witness in the catalog, and compares it with what was read. */
#include "storaged/bucket/witness.h"

#include <string.h>

#include "proto/archive.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/store/hash.h"

#define LOOKS_MAX 256u /* records at a time */

static bool is_stored_in(const struct catalog_object *object,
			 uint64_t generation)
{
	return object->life == CATALOG_STORED &&
	       object->generation == generation;
}

static bool choose_manifest(struct witness *witness, struct kv *kv,
			    uint64_t generation)
{
	struct catalog_object *object = &witness->object;

	object->id = witness->failed_checkpoint;
	while (catalog_next_in(kv, CATALOG_SET_CHECKPOINTS, object)) {
		if (!is_stored_in(object, generation))
			continue;
		archive_manifest_name(
			&(struct archive){.generation = generation,
					  .id = object->id,
					  .salt = object->salt},
			witness->name);
		witness->offset = 0;
		witness->bytes = ARCHIVE_MANIFEST_BYTES;
		return true;
	}
	return false;
}

static bool choose_chunk(struct witness *witness, struct kv *kv)
{
	const struct catalog_object *object = &witness->object;
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, object->id, chunks);
	struct catalog_object holder;
	struct catalog_place place;

	for (uint32_t i = 0; i < count; i++) {
		if (chunkmap_chunk(kv, chunks[i], &witness->chunk) ||
		    catalog_find(kv, chunks[i], &place, &holder) ||
		    place.object != object->id)
			continue;
		object_name_of(witness->name, object->generation, false,
			       object->id, object->salt);
		witness->offset = place.offset;
		witness->bytes = witness->chunk.bytes;
		return true;
	}
	return false;
}

bool witness_choose(struct witness *witness, struct kv *kv, uint64_t generation)
{
	struct catalog_object *object = &witness->object;

	if (choose_manifest(witness, kv, generation))
		return true;
	object->id = witness->failed_data;
	for (uint32_t i = 0; i < LOOKS_MAX; i++) {
		if (!catalog_next_object(kv, object)) {
			object->id = 0;
			break;
		}
		if (is_stored_in(object, generation) &&
		    choose_chunk(witness, kv))
			return true;
	}
	witness->failed_checkpoint = 0;
	witness->failed_data = object->id;
	return false;
}

bool witness_judge(struct witness *witness, struct bytes got)
{
	const struct catalog_object *object = &witness->object;
	const bool is_whole = got.bytes == witness->bytes;
	uint8_t sha256[HASH_BYTES];
	struct archive archive;

	if (object->kind == CATALOG_CHECKPOINT) {
		if (is_whole && archive_decode(got, &archive) == RFS_ERR_OK &&
		    archive.id == object->id && archive.salt == object->salt)
			return true;
		witness->failed_checkpoint = object->id;
		return false;
	}
	if (is_whole) {
		hash_bytes(got.data, got.bytes, sha256);
		if (memcmp(sha256, witness->chunk.sha256, HASH_BYTES) == 0)
			return true;
	}
	witness->failed_checkpoint = 0;
	witness->failed_data = object->id;
	return false;
}
