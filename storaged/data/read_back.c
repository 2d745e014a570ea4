/* Asks the data nodes one after the other. They read on a worker. */
#include "storaged/data/read_back.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/core/machine.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/log/checkpoint.h"
#include "storaged/disk/rawcopy.h"
#include "storaged/disk/state.h"

#define ITEM_BYTES	 16u
#define READ_MAX_BYTES	 (32 * MIB) /* for one question */
#define EVIDENCE_LIFE_NS (30 * NS_PER_SEC)
/* One wrong bit in memory must not turn a refusal, 0, into this answer. */
#define CONFIRMED 0xa5u

static uint64_t tag_of(const struct query_chunk *record)
{
	struct reader r;

	reader_init(&r, record->sha256, HASH_BYTES);
	return reader_u64le(&r);
}

/* --- the witness --- */

bool read_back_is_possible(const struct read_back *read_back)
{
	const struct members *members = read_back->members;
	const uint32_t nodes = members_data_voters(members);

	return __builtin_popcount(nodes) >= 2 &&
	       (nodes & ~cluster_connected(read_back->cluster)) == 0;
}

bool read_back_add(struct read_back *read_back, uint64_t chunk,
		   const struct query_chunk *record)
{
	CHECK(!read_back->is_open && read_back->count < READ_BACK_CHUNKS_MAX);
	read_back->items[read_back->count++] =
		(struct read_back_item){chunk, tag_of(record), true};
	read_back->bytes += record->bytes;
	return read_back->count < READ_BACK_CHUNKS_MAX &&
	       read_back->bytes < READ_MAX_BYTES;
}

static void confirm_none(struct read_back *read_back)
{
	for (uint32_t i = 0; i < read_back->count; i++)
		read_back->items[i].is_confirmed = false;
}

static uint32_t take_next_node(struct read_back *read_back)
{
	const struct members *members = read_back->members;
	const uint32_t first = read_back->unasked &
			       members_bit(members, read_back->first_node);
	const int place =
		__builtin_ctz(first != 0 ? first : read_back->unasked);

	read_back->unasked &= ~(1u << place);
	return members->list[place].node.id;
}

static void on_answer(void *ctx, enum rfs_err err, const void *data,
		      size_t bytes);

static void ask_next(struct read_back *read_back)
{
	uint8_t question[READ_BACK_CHUNKS_MAX * ITEM_BYTES];
	struct writer w;

	writer_init(&w, question, sizeof(question));
	for (uint32_t i = 0; i < read_back->count; i++) {
		if (!read_back->items[i].is_confirmed)
			continue;
		writer_u64le(&w, read_back->items[i].chunk);
		writer_u64le(&w, read_back->items[i].tag);
	}
	read_back->is_open = false;
	if (writer_bytes(&w) == 0 || read_back->unasked == 0)
		return;
	read_back->node = take_next_node(read_back);
	read_back->is_open = cluster_get_read_back(
				     read_back->cluster, read_back->node,
				     (struct bytes){question, writer_bytes(&w)},
				     on_answer, read_back) == RFS_ERR_OK;
	if (!read_back->is_open)
		confirm_none(read_back);
}

static void on_answer(void *ctx, enum rfs_err err, const void *data,
		      size_t bytes)
{
	struct read_back *read_back = ctx;
	const uint8_t *confirms = data;
	size_t asked_count = 0, refused_count = 0;

	for (uint32_t i = 0; i < read_back->count; i++) {
		struct read_back_item *item = &read_back->items[i];

		if (!item->is_confirmed)
			continue;
		item->is_confirmed = err == RFS_ERR_OK && asked_count < bytes &&
				     confirms[asked_count] == CONFIRMED;
		asked_count++;
		refused_count += !item->is_confirmed;
	}
	if (2 * refused_count > asked_count)
		read_back->first_node = read_back->node;
	if (read_back->members_index != read_back->members->index)
		confirm_none(read_back);
	ask_next(read_back);
}

void read_back_ask(struct read_back *read_back)
{
	CHECK(!read_back->is_open);
	read_back->members_index = read_back->members->index;
	read_back->asked_raw_ns = clock_raw_ns();
	read_back->unasked = members_data_voters(read_back->members);
	if (!read_back_is_possible(read_back))
		confirm_none(read_back);
	ask_next(read_back);
}

uint32_t read_back_take(struct read_back *read_back)
{
	const uint32_t count = read_back->count;

	CHECK(!read_back->is_open);
	if (read_back->members_index != read_back->members->index ||
	    clock_raw_ns() - read_back->asked_raw_ns > EVIDENCE_LIFE_NS)
		confirm_none(read_back);
	read_back->bytes = read_back->count = 0;
	return count;
}

/* --- a data node --- */

struct reading {
	struct work work; /* first: a work is its reading */
	const struct read_back_server *server;
	cluster_get_done *done;
	void *ctx;
	size_t count;
	uint8_t confirms[READ_BACK_CHUNKS_MAX];
	struct own_copy {
		uint64_t chunk;
		struct query_chunk record;
		struct pack_place place;
		enum rfs_err err; /* OK: it is to be read, or was sound */
		size_t position;  /* in the question */
	} copies[];
};

static int by_place(const void *left, const void *right)
{
	const struct own_copy *a = left, *b = right;

	if (a->place.pack != b->place.pack)
		return a->place.pack < b->place.pack ? -1 : 1;
	if (a->place.offset != b->place.offset)
		return a->place.offset < b->place.offset ? -1 : 1;
	return (a->chunk > b->chunk) - (a->chunk < b->chunk);
}

static void read_copies(struct work *work)
{
	struct reading *reading = (struct reading *)work;
	struct chunks *chunks = reading->server->chunks;
	struct rawcopy_reader reader = {.chunks = chunks,
					.packs = reading->server->packs};
	uint64_t files[READ_BACK_CHUNKS_MAX];
	size_t file_count = 0;

	/* One read of a pack also covers the records that follow. */
	qsort(reading->copies, reading->count, sizeof(*reading->copies),
	      by_place);
	for (size_t n = 0; n < reading->count; n++) {
		struct own_copy *copy = &reading->copies[n];
		const size_t i = copy->position;

		if (copy->err == RFS_ERR_OK)
			copy->err = rawcopy_verify(
				&reader, copy->chunk, &copy->place,
				copy->record.bytes, copy->record.sha256);
		reading->confirms[i] = copy->err == RFS_ERR_OK ? CONFIRMED : 0;
		if (reading->confirms[i] &&
		    !(copy->chunk & MACHINE_CHUNK_INLINE))
			files[file_count++] = copy->chunk;
	}
	rawcopy_reader_fini(&reader);
	if (chunks_sync_names(chunks, files, file_count) != RFS_ERR_OK)
		memset(reading->confirms, 0, reading->count);
}

/* The repair of a chunk that was freed meanwhile ends at once. */
static void on_read(struct work *work)
{
	struct reading *reading = (struct reading *)work;
	const struct read_back_server *server = reading->server;

	for (size_t i = 0; i < reading->count; i++)
		if (reading->copies[i].err == RFS_ERR_CORRUPT)
			bad_chunks_note(server->bad_chunks,
					reading->copies[i].chunk);
	reading->done(reading->ctx, RFS_ERR_OK, reading->confirms,
		      reading->count);
	free(reading);
}

/* NOENT: the state does not name this content, or the copy is known as bad.
 * BUSY: the record is not synced yet. */
static enum rfs_err find_copy(const struct read_back_server *server,
			      struct kv *kv, uint64_t tag,
			      struct own_copy *copy)
{
	if (query_chunk(kv, copy->chunk, &copy->record) != RFS_ERR_OK ||
	    copy->record.state != QUERY_CHUNK_USED ||
	    tag_of(&copy->record) != tag ||
	    bad_chunks_has(server->bad_chunks, copy->chunk))
		return RFS_ERR_NOENT;
	if (!(copy->chunk & MACHINE_CHUNK_INLINE))
		return RFS_ERR_OK;
	copy->place = packs_locate(server->packs, copy->chunk);
	if (copy->place.bytes == 0)
		return RFS_ERR_NOENT;
	return packs_is_durable(server->packs, copy->chunk) ? RFS_ERR_OK
							    : RFS_ERR_BUSY;
}

void read_back_serve(const struct read_back_server *server,
		     struct bytes question, cluster_get_done *done, void *ctx)
{
	const size_t count = question.bytes / ITEM_BYTES;
	bool wants_sync = false;
	struct reader r;
	struct kv kv;

	if (count > READ_BACK_CHUNKS_MAX ||
	    state_begin_read(server->state, &kv) != RFS_ERR_OK) {
		done(ctx, RFS_ERR_INVALID, NULL, 0);
		return;
	}
	struct reading *reading =
		calloc(1, sizeof(*reading) + count * sizeof(struct own_copy));

	CHECK(reading != NULL);
	reading->work = (struct work){.run = read_copies, .done = on_read};
	reading->server = server;
	reading->done = done;
	reading->ctx = ctx;
	reading->count = count;
	reader_init(&r, question.data, question.bytes);
	for (size_t i = 0; i < count; i++) {
		struct own_copy *copy = &reading->copies[i];

		copy->position = i;
		copy->chunk = reader_u64le(&r);
		copy->err = find_copy(server, &kv, reader_u64le(&r), copy);
		wants_sync |= copy->err == RFS_ERR_BUSY;
	}
	state_end_read(server->state, &kv);
	if (wants_sync)
		checkpoint_sync_packs(server->checkpoint);
	work_submit(server->pool, &reading->work);
}
