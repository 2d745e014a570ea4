/* Finds a specimen in the catalog, and compares it with what was read. */
#include "storaged/bucket/specimen.h"

#include <string.h>

#include "proto/archive.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/disk/hash.h"

#define LOOKS_MAX 256u /* records at a time */

static bool is_stored_in(const struct catalog_object *object,
			 uint64_t generation)
{
	return object->life == CATALOG_STORED &&
	       object->generation == generation;
}

static bool choose_manifest(struct specimen *specimen, struct kv *kv,
			    uint64_t generation)
{
	struct catalog_object *object = &specimen->object;

	object->id = specimen->failed_checkpoint;
	while (catalog_next_in(kv, CATALOG_SET_CHECKPOINTS, object)) {
		if (!is_stored_in(object, generation))
			continue;
		archive_manifest_name(
			&(struct archive){.generation = generation,
					  .id = object->id,
					  .salt = object->salt},
			specimen->name);
		specimen->offset = 0;
		specimen->bytes = ARCHIVE_MANIFEST_BYTES;
		return true;
	}
	return false;
}

static bool choose_chunk(struct specimen *specimen, struct kv *kv)
{
	const struct catalog_object *object = &specimen->object;
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, object->id, chunks);
	struct catalog_object holder;
	struct catalog_place place;

	for (uint32_t i = 0; i < count; i++) {
		if (chunkmap_chunk(kv, chunks[i], &specimen->chunk) ||
		    catalog_find(kv, chunks[i], &place, &holder) ||
		    place.object != object->id)
			continue;
		object_name_of(specimen->name, object->generation, false,
			       object->id, object->salt);
		specimen->offset = place.offset;
		specimen->bytes = specimen->chunk.bytes;
		return true;
	}
	return false;
}

bool specimen_choose(struct specimen *specimen, struct kv *kv,
		     uint64_t generation)
{
	struct catalog_object *object = &specimen->object;

	if (choose_manifest(specimen, kv, generation))
		return true;
	object->id = specimen->failed_data;
	for (uint32_t i = 0; i < LOOKS_MAX; i++) {
		if (!catalog_next_object(kv, object)) {
			object->id = 0;
			break;
		}
		if (is_stored_in(object, generation) &&
		    choose_chunk(specimen, kv))
			return true;
	}
	specimen->failed_checkpoint = 0;
	specimen->failed_data = object->id;
	return false;
}

bool specimen_judge(struct specimen *specimen, struct bytes got)
{
	const struct catalog_object *object = &specimen->object;
	const bool is_whole = got.bytes == specimen->bytes;
	uint8_t sha256[HASH_BYTES];
	struct archive archive;

	if (object->kind == CATALOG_CHECKPOINT) {
		if (is_whole && archive_decode(got, &archive) == RFS_ERR_OK &&
		    archive.id == object->id && archive.salt == object->salt)
			return true;
		specimen->failed_checkpoint = object->id;
		return false;
	}
	if (is_whole) {
		hash_bytes(got.data, got.bytes, sha256);
		if (memcmp(sha256, specimen->chunk.sha256, HASH_BYTES) == 0)
			return true;
	}
	specimen->failed_checkpoint = 0;
	specimen->failed_data = object->id;
	return false;
}
