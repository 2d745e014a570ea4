/* Reads a chunk file on a worker. Small chunks come from the packs, at once if
 * the disk is not needed. */
#include "storaged/data/readchunk.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/work.h"
#include "storaged/core/command.h"
#include "storaged/core/machine.h"
#include "storaged/data/fetch.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/packs.h"

struct reading {
	struct work work; /* first: a work is its reading */
	const struct readchunk_deps *deps;
	readchunk_done *done;
	void *ctx;
	uint64_t chunk;
	const uint8_t *sha256; /* NULL, or it points to: */
	uint8_t expected[HASH_BYTES];
	struct packs_record packed; /* of a small one */
	enum rfs_err err;
	uint8_t *data;
	uint32_t bytes;
};

static void answer(struct reading *reading)
{
	if (reading->err == RFS_ERR_CORRUPT)
		fetch_repair(reading->deps->fetch, reading->chunk);
	reading->done(reading->ctx, reading->err, reading->data,
		      reading->err == RFS_ERR_OK ? reading->bytes : 0);
	free(reading->data);
	free(reading);
}

static void check_record(struct reading *reading)
{
	if (reading->err == RFS_ERR_OK && reading->sha256 != NULL &&
	    !hash_matches(reading->data, reading->bytes, reading->sha256))
		reading->err = RFS_ERR_CORRUPT;
}

static void read_chunk(struct work *work)
{
	struct reading *reading = (struct reading *)work;
	struct chunks *chunks = reading->deps->chunks;
	uint8_t sha256[HASH_BYTES];

	if (reading->chunk & MACHINE_CHUNK_INLINE) {
		reading->err = packs_read(&reading->packed, reading->data);
		check_record(reading);
		return;
	}
	reading->err =
		chunks_stat(chunks, reading->chunk, &reading->bytes, sha256);
	if (chunks_are_out(chunks))
		reading->err = RFS_ERR_CLOSED; /* the copy may be sound */
	if (reading->err != RFS_ERR_OK)
		return;
	reading->data = malloc(reading->bytes);
	reading->err =
		reading->data
			? chunks_read(chunks, reading->chunk, reading->sha256,
				      0, reading->bytes, reading->data)
			: RFS_ERR_NOMEM;
}

static void on_read(struct work *work)
{
	answer((struct reading *)work);
}

/* True: it is all here, or never will be. */
static bool read_packed(struct reading *reading)
{
	struct packs *packs = reading->deps->packs;

	reading->data = malloc(COMMAND_INLINE_MAX_BYTES);
	CHECK(reading->data != NULL);
	reading->err = packs_get(packs, reading->chunk, reading->data,
				 COMMAND_INLINE_MAX_BYTES, &reading->bytes);
	check_record(reading);
	if (reading->err != RFS_ERR_BUSY)
		return true;
	reading->err = packs_find(packs, reading->chunk, &reading->packed);
	reading->bytes = reading->packed.bytes;
	return reading->err != RFS_ERR_OK;
}

void readchunk_start(const struct readchunk_deps *deps, uint64_t chunk,
		     const uint8_t *sha256, readchunk_done *done, void *ctx)
{
	struct reading *reading = calloc(1, sizeof(*reading));

	CHECK(reading != NULL);
	reading->deps = deps;
	reading->chunk = chunk;
	if (sha256 != NULL)
		reading->sha256 = memcpy(reading->expected, sha256, HASH_BYTES);
	reading->done = done;
	reading->ctx = ctx;
	if (chunk & MACHINE_CHUNK_INLINE && read_packed(reading)) {
		answer(reading);
		return;
	}
	reading->work = (struct work){.run = read_chunk, .done = on_read};
	work_submit(deps->pool, &reading->work);
}
