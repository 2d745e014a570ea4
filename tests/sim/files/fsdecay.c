/* Each strike first looks at the disks to see what it may damage. */
#include "tests/sim/files/fsdecay.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/packs.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/hashes.h"
#include "tests/sim/files/fsclient.h"
#include "tests/sim/files/fsdraw.h"

#define STRIKE_GAP_NS (500 * NS_PER_MS)
#define WRITE_GAP_NS  (700 * NS_PER_MS)
#define LAST_STRIKES  12
#define LAST_COPIES   4
#define BLOCKS_MAX    5

struct fsdecay {
	struct world *world;
	struct fsorder *order;
	struct fsclient *writer;
	uint32_t leaving;
	bool destroys, spoils;
	bool has_ended;
};

static bool is_packed(const struct fschunk *chunk)
{
	return chunk->id & MACHINE_CHUNK_INLINE;
}

static struct volume *volume_of(const struct fsdecay *decay, uint32_t node)
{
	return &decay->world->daemons->nodes[node].volume;
}

static uint32_t sound_blocks(struct fsdecay *decay, const struct fschunk *chunk,
			     uint32_t nodes)
{
	return fschunks_sound_blocks(fsorder_chunks(decay->order), chunk,
				     nodes);
}

static bool is_whole_on(struct fsdecay *decay, const struct fschunk *chunk,
			uint32_t node)
{
	return sound_blocks(decay, chunk, 1u << node) ==
	       fschunks_all_blocks(chunk);
}

/* --- what may be damaged --- */

static bool has_durable_record(struct fsdecay *decay,
			       const struct fschunk *chunk, uint32_t node)
{
	struct packs_record record;

	if (!is_whole_on(decay, chunk, node))
		return false;
	CHECK(port_node_find_record(decay->world, node, chunk->id, &record));
	const bool is_durable = volume_is_durable(
		volume_of(decay, node), record.fd,
		record.offset + packrecord_bytes(record.bytes));

	close(record.fd);
	return is_durable;
}

/* A witness cannot know of damage that follows the answers to its question. */
static uint32_t keeping(const struct fschunk *chunk, uint32_t nodes)
{
	return nodes & ~(chunk->asking | chunk->dropping);
}

/* Do these nodes have each block, also after a power cut? */
static bool is_safe_on(struct fsdecay *decay, const struct fschunk *chunk,
		       uint32_t nodes)
{
	nodes = keeping(chunk, nodes);
	if (!is_packed(chunk))
		return sound_blocks(decay, chunk, nodes) ==
		       fschunks_all_blocks(chunk);
	for (uint32_t node = 0; node < decay->world->node_count; node++)
		if (nodes >> node & 1 && has_durable_record(decay, chunk, node))
			return true;
	return false;
}

static uint32_t staying(const struct fsdecay *decay)
{
	return port_members(decay->world) & ~decay->leaving;
}

static bool may_strike(const struct fschunk *chunk)
{
	return chunk->data && !chunk->is_lost;
}

/* NULL: there is none. */
static struct fschunk *draw_chunk(struct fsdecay *decay, uint32_t blocks_min)
{
	struct fschunks *chunks = fsorder_chunks(decay->order);
	struct fschunk *chosen = NULL;
	uint32_t seen = 0;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (may_strike(chunk) &&
		    fschunks_all_blocks(chunk) >> (blocks_min - 1) &&
		    world_between(decay->world, 0, seen++) == 0)
			chosen = chunk;
	return chosen;
}

/* --- damage to one copy --- */

static void note_damage(struct fsdecay *decay, struct fschunk *chunk,
			uint32_t node, const char *what)
{
	chunk->holders &= ~(1u << node);
	chunk->decayed |= 1u << node;
	chunk->decayed_ns = decay->world->now_ns;
	world_trace(decay->world, node + 1, "chunk %016" PRIx64 " %s",
		    chunk->id, what);
}

static void damage_record(struct fsdecay *decay, struct fschunk *chunk,
			  uint32_t node)
{
	struct world *world = decay->world;
	struct packs_record record;

	if (!port_node_find_record(world, node, chunk->id, &record))
		return;
	volume_damage_byte(record.fd,
			   record.offset + (uint64_t)world_between(
						   world, 0,
						   PACKRECORD_HEAD_BYTES +
							   record.bytes - 1));
	close(record.fd);
	/* storaged may restart, to take the record from its log again. */
	volume_of(decay, node)->had_errors = true;
	world_cover(world, COVER_RECORDS_DECAYED);
	note_damage(decay, chunk, node, "decays in its pack");
}

static void damage_block(struct fsdecay *decay, struct fschunk *chunk,
			 uint32_t node, uint32_t block)
{
	const uint32_t at = block * CHUNKFILE_BLOCK_BYTES;
	const uint32_t end = MIN(at + CHUNKFILE_BLOCK_BYTES, chunk->bytes);

	if (is_packed(chunk)) {
		damage_record(decay, chunk, node);
		return;
	}
	const int fd = volume_open_copy(volume_of(decay, node), chunk->id);

	if (fd < 0)
		return;
	volume_damage_byte(
		fd, volume_slot(fd, chunk->id).offset + CHUNKFILE_HEAD_BYTES +
			    (uint64_t)world_between(decay->world, at, end - 1));
	close(fd);
	note_damage(decay, chunk, node, "loses a block");
}

static void damage_copy(struct fsdecay *decay, struct fschunk *chunk,
			uint32_t node)
{
	struct world *world = decay->world;

	if (!sound_blocks(decay, chunk, 1u << node))
		return;
	if (is_packed(chunk)) {
		damage_record(decay, chunk, node);
	} else if (world_chance(world, 0.25)) {
		volume_delete_copy(volume_of(decay, node), chunk->id);
		chunk->listers &= ~(1u << node);
		world_cover(world, COVER_COPIES_DELETED);
		note_damage(decay, chunk, node, "vanishes");
	} else {
		volume_damage_copy(volume_of(decay, node), world, chunk->id);
		world_cover(world, COVER_COPIES_DECAYED);
		note_damage(decay, chunk, node, "decays");
	}
}

/* --- copies of another history --- */

/* It differs on each node, because equal copies would correct the hash. */
static uint8_t *foreign_data(const struct fschunk *chunk, uint32_t node)
{
	uint8_t *data = malloc(chunk->bytes);

	CHECK(data);
	for (uint32_t i = 0; i < chunk->bytes; i++)
		data[i] = (uint8_t)(chunk->data[i] + node + 1);
	return data;
}

static void plant_record(struct fsdecay *decay, struct fschunk *chunk,
			 uint32_t node)
{
	const size_t bytes = packrecord_bytes(chunk->bytes);
	uint8_t *data = foreign_data(chunk, node), *image = calloc(1, bytes);
	struct packs_record record;
	char path[32];

	CHECK(image);
	CHECK(port_node_find_record(decay->world, node, chunk->id, &record));
	packrecord_make(image, chunk->id, data, chunk->bytes);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", record.fd);
	const int fd = open(path, O_WRONLY | O_CLOEXEC);

	CHECK(fd >= 0);
	CHECK(pwrite(fd, image, bytes, (off_t)record.offset) == (ssize_t)bytes);
	close(fd);
	close(record.fd);
	free(image);
	free(data);
	world_cover(decay->world, COVER_COPIES_FOREIGN);
	note_damage(decay, chunk, node, "gets a foreign record");
}

/* The put fails if the node has a sound file. */
static void plant_file(struct fsdecay *decay, const struct fschunk *chunk,
		       uint32_t node)
{
	struct volume *volume = volume_of(decay, node);
	uint8_t *data = foreign_data(chunk, node);
	struct chunk_put put = {
		.id = chunk->id, .data = data, .bytes = chunk->bytes};
	struct chunks *chunks = access(volume->chunks_path, F_OK) == 0
					? volume_open_chunks(volume)
					: NULL;

	if (chunks) {
		chunk_cache_plant(&volume->chunks, chunks, &put);
		chunks_close(chunks);
		world_cover(decay->world, COVER_COPIES_FOREIGN);
	}
	free(data);
}

static void plant_foreign(struct fsdecay *decay)
{
	struct world *world = decay->world;
	struct fschunks *chunks = fsorder_chunks(decay->order);
	const uint32_t node =
		(uint32_t)world_between(world, 0, world->node_count - 1);
	const uint32_t bit = 1u << node;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		if (!may_strike(chunk) || chunk->decayed & bit)
			continue;
		if (!is_packed(chunk) && !port_node_is_up(world, node) &&
		    !((chunk->listers | chunk->holders) & bit))
			plant_file(decay, chunk, node);
		else if (is_packed(chunk) && world_chance(world, 0.1) &&
			 is_whole_on(decay, chunk, node) &&
			 is_safe_on(decay, chunk, staying(decay) & ~bit))
			plant_record(decay, chunk, node);
	}
}

/* --- strikes --- */

static void decay_one(struct fsdecay *decay)
{
	struct world *world = decay->world;
	struct fschunk *chunk = draw_chunk(decay, 1);
	const uint32_t node =
		(uint32_t)world_between(world, 0, world->node_count - 1);

	if (chunk && is_safe_on(decay, chunk, staying(decay) & ~(1u << node)))
		damage_copy(decay, chunk, node);
}

static void scatter(struct fsdecay *decay)
{
	struct world *world = decay->world;
	struct fschunk *chunk = draw_chunk(decay, 2);
	bool has_whole = false;

	for (uint32_t node = 0; chunk && node < world->node_count; node++) {
		const uint32_t count =
			howmany(chunk->bytes, CHUNKFILE_BLOCK_BYTES);
		const uint32_t block = (chunk->id + node) % count;

		if (sound_blocks(decay, chunk,
				 keeping(chunk, staying(decay)) &
					 ~(1u << node)) >>
			    block &
		    1)
			damage_block(decay, chunk, node, block);
		has_whole |= is_whole_on(decay, chunk, node);
	}
	if (chunk && !has_whole)
		world_cover(world, COVER_CHUNKS_SCATTERED);
}

static void destroy(struct fsdecay *decay)
{
	struct fschunk *chunk = draw_chunk(decay, 1);

	if (!chunk)
		return;
	for (uint32_t node = 0; node < decay->world->node_count; node++)
		damage_block(decay, chunk, node, 0);
	chunk->is_lost = true;
	world_cover(decay->world, COVER_CHUNKS_LOST);
}

static void strike_once(struct fsdecay *decay)
{
	const int64_t drawn = world_between(decay->world, 0, 99);

	if (drawn < 8 && decay->destroys)
		destroy(decay);
	else if (drawn < 30)
		scatter(decay);
	else
		decay_one(decay);
}

static void strike(void *ctx)
{
	struct fsdecay *decay = ctx;
	struct world *world = decay->world;

	if (world->faults_on) {
		plant_foreign(decay);
		strike_once(decay);
		task_post_outside(world,
				  world_exponential(world, STRIKE_GAP_NS),
				  strike, decay);
		return;
	}
	for (uint32_t i = 0; i < LAST_STRIKES; i++)
		strike_once(decay);
	decay->has_ended = true;
}

static void write_file(void *ctx)
{
	struct fsdecay *decay = ctx;
	struct world *world = decay->world;

	if (!world->faults_on)
		return;
	port_after(fsclient_port(decay->writer),
		   world_exponential(world, WRITE_GAP_NS), write_file, decay);
	if (fsclient_is_busy(decay->writer))
		return;
	const bool spoils = decay->spoils && world_chance(world, 0.4);
	const int64_t bytes =
		spoils && world_chance(world, 0.5)
			? world_between(world, 2 * HASHES_MARK_BYTES,
					4 * HASHES_MARK_BYTES)
			: world_between(world, CHUNKFILE_BLOCK_BYTES + 1,
					BLOCKS_MAX * CHUNKFILE_BLOCK_BYTES);
	const struct fs_op op =
		fsdraw_put(world, fsorder_present(decay->order), (size_t)bytes);
	const struct fsclient_plan plan = {
		.node = (uint32_t)world_between(world, 0,
						world->node_count - 1)};

	if (spoils)
		hashes_mark((uint8_t *)op.data.data);
	fsclient_call(decay->writer, &op, &plan);
}

struct fsdecay *fsdecay_new(struct world *world, struct fsorder *order)
{
	const struct port_options options = {.name = "writer", .spared = true};
	struct fsdecay *decay = calloc(1, sizeof(*decay));

	CHECK(decay);
	decay->world = world;
	decay->order = order;
	decay->writer = fsclient_new(world, order, &options);
	decay->destroys = world->options.seed % 3 == 0;
	decay->spoils = world->options.seed % 2 == 0;
	port_after(fsclient_port(decay->writer), NS_PER_SEC, write_file, decay);
	task_post_outside(world, NS_PER_SEC, strike, decay);
	return decay;
}

bool fsdecay_is_busy(const struct fsdecay *decay)
{
	return !decay->has_ended || fsclient_is_busy(decay->writer);
}

/* --- nodes that leave --- */

void fsdecay_set_leaving(struct fsdecay *decay, uint32_t nodes)
{
	decay->leaving = nodes;
}

bool fsdecay_can_spare(struct fsdecay *decay, const struct node *node,
		       const struct fschunk *chunk)
{
	const uint32_t others =
		port_members(decay->world) & ~(1u << node->index);

	/* The logs have a record that no disk has synced. */
	if (is_packed(chunk) && !chunk->decayed)
		return sound_blocks(decay, chunk, others) != 0;
	return chunk->is_lost || is_safe_on(decay, chunk, others);
}

void fsdecay_leave_last_copies(struct fsdecay *decay, const struct node *node)
{
	for (uint32_t i = 0; i < LAST_COPIES; i++) {
		struct fschunk *chunk = draw_chunk(decay, 1);

		if (!chunk || !is_safe_on(decay, chunk, 1u << node->index))
			continue;
		for (uint32_t other = 0; other < decay->world->node_count;
		     other++)
			if (other != node->index)
				damage_copy(decay, chunk, other);
		world_cover(decay->world, COVER_LAST_COPIES);
	}
}
