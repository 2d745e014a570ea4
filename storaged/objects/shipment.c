/* Each step ends in the next one, or in finish(). */
#include "storaged/objects/shipment.h"

#include <sodium.h>
#include <string.h>

#include "proto/object_name.h"
#include "storaged/core/objects/orders.h"
#include "storaged/counters.h"
#include "storaged/data/fetch.h"
#include "storaged/log/submit.h"
#include "storaged/store/hash.h"

static void finish(struct shipment *shipment, bool is_stored)
{
	/* objectd may still read the body of a request that has failed. */
	if (!is_stored)
		bucket_body_free(&shipment->body);
	shipment->is_under_way = shipment->awaits_id = false;
	shipment->id = 0;
	shipment->done(shipment, is_stored && shipment->loaded_count ==
						      shipment->cargo.count);
}

static void on_stored(void *ctx, enum rfs_err err,
		      const struct machine_result *result)
{
	finish(ctx, err == RFS_ERR_OK && result->err == RFS_ERR_OK);
}

static void on_put(void *ctx, enum rfs_err err, struct loan got)
{
	struct shipment *shipment = ctx;
	const struct objects_deps *deps = shipment->deps;
	uint8_t entries[CATALOG_CHUNKS_MAX * ORDERS_ENTRY_BYTES];
	const struct command store = {
		.op = COMMAND_OBJECT,
		.flags = ORDERS_STORE,
		.target = shipment->id,
		.length = shipment->cargo.bytes,
		.data = {entries, cargo_entries(&shipment->cargo, entries)},
	};

	(void)got;
	if (err != RFS_ERR_OK)
		reach_refused(deps->reach);
	if (err != RFS_ERR_OK || *shipment->has_stopped) {
		finish(shipment, false);
		return;
	}
	reach_accepted(deps->reach);
	if (!reach_is_same_store(deps->reach)) {
		finish(shipment, false);
		return;
	}
	deps->counters->uploaded_bytes += shipment->cargo.bytes;
	submit_command(deps->submit, &store, on_stored, shipment);
}

static void on_begun(void *ctx, enum rfs_err err,
		     const struct machine_result *result)
{
	struct shipment *shipment = ctx;
	char name[OBJECT_NAME_BYTES];

	if (err != RFS_ERR_OK || result->err || *shipment->has_stopped) {
		finish(shipment, false);
		return;
	}
	shipment->awaits_id = false;
	shipment->id = result->value;
	object_name_of(name, shipment->generation, false, shipment->id,
		       shipment->salt);
	bucket_put(shipment->deps->bucket, name, &shipment->body,
		   shipment->cargo.bytes, on_put, shipment);
}

/* The nodes will give up their copies, so compare with the hash of the state. A
 * piece that is left out must not carry the bytes of an earlier object. */
static void check_run(struct work *work)
{
	struct shipment *shipment = (struct shipment *)work;
	uint8_t sha256[HASH_BYTES];

	shipment->loaded_count = 0;
	for (uint32_t i = 0; i < shipment->cargo.count; i++) {
		struct cargo_piece *piece = &shipment->cargo.pieces[i];
		uint8_t *data = shipment->body.data + piece->offset;

		if (piece->is_loaded) {
			hash_bytes(data, piece->chunk.bytes, sha256);
			piece->is_loaded = memcmp(sha256, piece->chunk.sha256,
						  HASH_BYTES) == 0;
			piece->is_wrong = !piece->is_loaded;
		}
		if (!piece->is_loaded)
			memset(data, 0, piece->chunk.bytes);
		shipment->loaded_count += piece->is_loaded;
	}
}

static void check_done(struct work *work)
{
	struct shipment *shipment = (struct shipment *)work;
	struct command begin = {.op = COMMAND_OBJECT,
				.flags = ORDERS_BEGIN,
				.target = shipment->generation};

	for (uint32_t i = 0;
	     !*shipment->has_stopped && i < shipment->cargo.count; i++)
		if (shipment->cargo.pieces[i].is_wrong)
			fetch_repair(shipment->readchunk->fetch,
				     shipment->cargo.pieces[i].chunk.chunk);
	if (*shipment->has_stopped || shipment->loaded_count == 0) {
		finish(shipment, false);
		return;
	}
	randombytes_buf(&shipment->salt, sizeof(shipment->salt));
	begin.offset = shipment->salt;
	shipment->awaits_id = true;
	submit_command(shipment->deps->submit, &begin, on_begun, shipment);
}

/* --- reading --- */

static void read_more(struct shipment *shipment);

static void on_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	struct shipment_read *read = ctx;
	struct cargo_piece *piece = read->piece;

	piece->is_loaded = err == RFS_ERR_OK && bytes == piece->chunk.bytes;
	if (piece->is_loaded)
		memcpy(read->shipment->body.data + piece->offset, data, bytes);
	read->piece = NULL;
	if (!read->shipment->is_reading)
		read_more(read->shipment);
}

static void on_read(void *ctx, enum rfs_err err, const uint8_t *data,
		    uint32_t bytes)
{
	struct shipment_read *read = ctx;
	const struct command_piece *chunk = &read->piece->chunk;

	if ((err == RFS_ERR_OK && bytes == chunk->bytes) ||
	    *read->shipment->has_stopped)
		on_fetched(read, err, data, bytes);
	else
		fetch_chunk(read->shipment->readchunk->fetch, chunk->chunk,
			    chunk->sha256, chunk->bytes, on_fetched, read);
}

static void read_more(struct shipment *shipment)
{
	bool is_busy = false;

	shipment->is_reading = true;
	for (uint32_t i = 0; i < SHIPMENT_READS; i++) {
		struct shipment_read *read = &shipment->reads[i];

		while (read->piece == NULL && !*shipment->has_stopped &&
		       shipment->next_piece < shipment->cargo.count) {
			read->shipment = shipment;
			read->piece =
				&shipment->cargo.pieces[shipment->next_piece++];
			readchunk_start(shipment->readchunk,
					read->piece->chunk.chunk, on_read,
					read);
		}
		is_busy |= read->piece != NULL;
	}
	shipment->is_reading = false;
	if (is_busy)
		return;
	shipment->work = (struct work){.run = check_run, .done = check_done};
	work_submit(shipment->deps->pool, &shipment->work);
}

bool shipment_start(struct shipment *shipment)
{
	if (shipment->body.data == NULL &&
	    !bucket_body_new(&shipment->body, shipment->cargo.room))
		return false;
	shipment->is_under_way = true;
	shipment->next_piece = 0;
	read_more(shipment);
	return true;
}
