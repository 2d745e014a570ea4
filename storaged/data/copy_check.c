/* Keeps one batch, and its results until the next one. */
#include "storaged/data/copy_check.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/core/machine.h"
#include "storaged/disk/rawcopy.h"

#define BATCH_BYTES (8 * MIB) /* of records */

struct item {
	uint64_t chunk;
	uint8_t sha256[HASH_BYTES];
	struct pack_place place;
	bool matches;
	bool had_no_file;
	bool has_sound_head;
};

struct copy_check {
	struct work work; /* first: a work is its check */
	struct copy_check_deps deps;
	bool is_under_way;
	uint32_t count;
	uint32_t asked; /* the item of the last result */
	uint64_t bytes;
	struct item items[COPY_CHECK_BATCH_MAX];
};

static bool file_matches(struct chunks *chunks, struct item *item)
{
	uint8_t sha256[HASH_BYTES];
	uint32_t bytes;
	const enum rfs_err err =
		chunks_stat(chunks, item->chunk, &bytes, sha256);

	item->had_no_file = err == RFS_ERR_NOENT;
	item->has_sound_head = err == RFS_ERR_OK;
	return err == RFS_ERR_OK &&
	       memcmp(sha256, item->sha256, HASH_BYTES) == 0;
}

static bool record_matches(struct rawcopy_reader *reader,
			   const struct item *item)
{
	const uint32_t bytes = item->place.bytes;
	struct bytes image;

	return !rawcopy_read(reader, item->chunk, &item->place, &image) &&
	       rawcopy_is_intact(item->chunk, bytes, item->sha256, image) &&
	       hash_matches(rawcopy_data(item->chunk, image).data, bytes,
			    item->sha256);
}

static void read_batch(struct work *work)
{
	struct copy_check *check = (struct copy_check *)work;
	struct rawcopy_reader reader = {.chunks = check->deps.chunks,
					.packs = check->deps.packs};

	for (uint32_t i = 0; i < check->count; i++) {
		struct item *item = &check->items[i];

		item->matches = item->chunk & MACHINE_CHUNK_INLINE
					? record_matches(&reader, item)
					: file_matches(reader.chunks, item);
	}
	rawcopy_reader_fini(&reader);
}

static void on_read(struct work *work)
{
	struct copy_check *check = (struct copy_check *)work;

	check->is_under_way = false;
	check->deps.done(check->deps.ctx);
}

/* Compaction or a repair may have moved the record meanwhile, and a fetch may
 * have made the file. */
static enum copy_check_result result_of(const struct copy_check *check,
					const struct item *item)
{
	if (item->matches)
		return COPY_CHECK_MATCHES;
	if (item->had_no_file && chunks_has(check->deps.chunks, item->chunk))
		return COPY_CHECK_UNKNOWN;
	const struct pack_place place =
		packs_locate(check->deps.packs, item->chunk);

	return place.pack == item->place.pack &&
			       place.offset == item->place.offset
		       ? COPY_CHECK_WRONG
		       : COPY_CHECK_UNKNOWN;
}

enum copy_check_result copy_check_find(struct copy_check *check, uint64_t chunk,
				       const uint8_t sha256[HASH_BYTES])
{
	if (chunks_was_put(check->deps.chunks, chunk, sha256) ||
	    packs_is_unwritten(check->deps.packs, chunk))
		return COPY_CHECK_MATCHES;
	if (check->is_under_way)
		return COPY_CHECK_UNKNOWN;
	for (; check->asked < check->count; check->asked++) {
		const struct item *item = &check->items[check->asked];

		if (item->chunk == chunk &&
		    memcmp(item->sha256, sha256, HASH_BYTES) == 0)
			return result_of(check, item);
	}
	return COPY_CHECK_UNKNOWN;
}

bool copy_check_was_foreign(const struct copy_check *check)
{
	CHECK(check->asked < check->count);
	return check->items[check->asked].has_sound_head;
}

bool copy_check_reset(struct copy_check *check)
{
	if (check->is_under_way)
		return false;
	check->bytes = check->count = check->asked = 0;
	return true;
}

bool copy_check_add(struct copy_check *check, uint64_t chunk,
		    const uint8_t sha256[HASH_BYTES])
{
	CHECK(!check->is_under_way);
	CHECK(check->count < COPY_CHECK_BATCH_MAX);
	if (chunks_was_put(check->deps.chunks, chunk, sha256))
		return true;
	struct item *item = &check->items[check->count++];

	*item = (struct item){.chunk = chunk};
	memcpy(item->sha256, sha256, HASH_BYTES);
	item->place = packs_locate(check->deps.packs, chunk);
	check->bytes += item->place.bytes;
	return check->count < COPY_CHECK_BATCH_MAX &&
	       check->bytes < BATCH_BYTES;
}

void copy_check_start(struct copy_check *check)
{
	CHECK(!check->is_under_way);
	check->is_under_way = true;
	check->work = (struct work){.run = read_batch, .done = on_read};
	work_submit(check->deps.pool, &check->work);
}

struct copy_check *copy_check_new(const struct copy_check_deps *deps)
{
	struct copy_check *check = calloc(1, sizeof(*check));

	if (check != NULL)
		check->deps = *deps;
	return check;
}

void copy_check_free(struct copy_check *check)
{
	free(check);
}
