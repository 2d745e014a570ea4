/* A list of the chunks that the log has named, with the nodes that have each.
 */
#include "tests/sim/files/fschunks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/pastino.h"
#include "proto/object_name.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/query.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/store/hash.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/objectstore.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/node.h"

#define CHUNKS_MAX (1u << 16)

struct chunk {
	uint64_t id;
	uint64_t freed_index; /* 0: in use */
	uint32_t holders;     /* bits of the nodes that had a valid copy */
	uint32_t listers;     /* and of those that have any copy */
	bool is_new;
	bool is_stored; /* in the object store */
	bool had_sound_object;
	uint8_t sha256[HASH_BYTES];
};

struct ids {
	uint32_t count;
	uint64_t ids[CHUNKS_MAX];
};

struct fschunks {
	struct world *world;
	bool has_new;
	bool was_emptied; /* the object store, since the last inspection */
	uint32_t count;
	/* As they were at the last inspection. */
	int64_t damaged_ns[SIM_NODES_MAX];
	uint32_t incarnations[SIM_NODES_MAX];
	struct chunk list[CHUNKS_MAX];
	struct ids listed, needed; /* of the node that is being checked */
	uint8_t data[COMMAND_CHUNK_MAX_BYTES];
};

struct fschunks *fschunks_new(struct world *world)
{
	struct fschunks *chunks = calloc(1, sizeof(*chunks));

	CHECK(chunks);
	chunks->world = world;
	return chunks;
}

static void add_id(struct ids *ids, uint64_t id)
{
	CHECK(ids->count < CHUNKS_MAX);
	ids->ids[ids->count++] = id;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t left = *(const uint64_t *)a,
		       right = *(const uint64_t *)b;

	return (left > right) - (left < right);
}

static bool has_id(const struct ids *sorted, uint64_t id)
{
	return bsearch(&id, sorted->ids, sorted->count, sizeof(id),
		       compare_ids) != NULL;
}

static void on_listed(void *ctx, uint64_t id, bool packed)
{
	(void)packed;
	add_id(ctx, id);
}

static void list_node(struct fschunks *chunks, uint32_t node)
{
	chunks->listed.count = 0;
	port_node_chunks(chunks->world, node, on_listed, &chunks->listed);
}

/* --- the log --- */

static struct chunk *find(struct fschunks *chunks, uint64_t id)
{
	for (uint32_t i = chunks->count; i-- > 0;)
		if (chunks->list[i].id == id)
			return &chunks->list[i];
	return NULL;
}

static void note_named(struct fschunks *chunks, struct kv *kv, uint64_t id)
{
	struct query_chunk known;

	CHECK(query_chunk(kv, id, &known) == RFS_ERR_OK);
	if (known.state != QUERY_CHUNK_USED || find(chunks, id))
		return;
	CHECK(chunks->count < CHUNKS_MAX);
	struct chunk *chunk = &chunks->list[chunks->count++];

	*chunk = (struct chunk){.id = id, .is_new = true};
	memcpy(chunk->sha256, known.sha256, HASH_BYTES);
	chunks->has_new = true;
	world_trace(chunks->world, 0, "chunk %016" PRIx64 " is named", id);
}

void fschunks_applied(struct fschunks *chunks, struct kv *kv, uint64_t index,
		      const struct command *command,
		      const struct machine_effects *effects)
{
	for (uint32_t i = 0; i < command->piece_count; i++)
		note_named(chunks, kv, command->pieces[i].chunk);
	if (effects->has_stored)
		note_named(chunks, kv, effects->stored.chunk);
	for (size_t i = 0; i < effects->freed_count; i++) {
		struct chunk *chunk = find(chunks, effects->freed[i]);

		world_trace(chunks->world, 0,
			    "entry %" PRIu64 " frees chunk %016" PRIx64, index,
			    effects->freed[i]);
		if (chunk)
			chunk->freed_index = index;
	}
	if (effects->expired_count > 0)
		world_trace(chunks->world, 0,
			    "entry %" PRIu64
			    " ends the chunk ids from %016" PRIx64,
			    index, effects->expired_chunk);
}

static void check_place(struct fschunks *chunks, struct kv *kv, uint64_t chunk)
{
	struct world *world = chunks->world;
	char name[OBJECT_NAME_BYTES];
	uint8_t sha256[HASH_BYTES] = {0};
	struct catalog_object object;
	struct catalog_place place;
	struct query_chunk record;

	CHECK(!chunkmap_chunk(kv, chunk, &record) &&
	      !catalog_find(kv, chunk, &place, &object));
	object_name_of(name, object.generation, false, object.id, object.salt);
	const struct bytes content = objectstore_find(name);

	if ((uint64_t)place.offset + record.bytes <= content.bytes)
		hash_bytes(content.data + place.offset, record.bytes, sha256);
	if (memcmp(sha256, record.sha256, HASH_BYTES) != 0)
		world_violate(world, 0, "object-kept",
			      "%s does not have chunk %016" PRIx64, name,
			      chunk);
	world_cover(world, COVER_OBJECT_CHUNKS);
	struct chunk *stored = find(chunks, chunk);

	stored->is_stored = true;
	stored->had_sound_object |= objectstore_is_sound(name);
}

void fschunks_note_uploads(struct fschunks *all, struct kv *kv,
			   const struct command *command,
			   const struct machine_result *result)
{
	struct world *world = all->world;
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	struct catalog_object object;

	if (command->op == COMMAND_CATALOG &&
	    command->flags == CATALOG_OP_EMPTY && result->err == RFS_ERR_OK)
		all->was_emptied = true;
	if (command->op != COMMAND_OBJECT || result->err != RFS_ERR_OK)
		return;
	if (command->flags == OBJECT_OP_ABANDON)
		world_cover(world, COVER_OBJECTS_ABANDONED);
	if (command->flags != OBJECT_OP_STORE ||
	    catalog_object(kv, command->target, &object) != RFS_ERR_OK)
		return;
	const uint32_t count = catalog_contents(kv, object.id, chunks);

	for (uint32_t i = 0; i < count; i++)
		if (chunkmap_chunk(kv, chunks[i],
				   &(struct query_chunk){.refs = 0}) ==
		    RFS_ERR_OK)
			check_place(all, kv, chunks[i]);
}

/* --- the disks --- */

static bool has_valid_copy(struct fschunks *chunks, uint32_t node,
			   const struct chunk *chunk)
{
	uint8_t sha256[HASH_BYTES];
	uint32_t bytes;

	if (port_node_read_chunk(chunks->world, node, chunk->id, chunks->data,
				 sizeof(chunks->data), &bytes) != RFS_ERR_OK)
		return false;
	hash_bytes(chunks->data, bytes, sha256);
	return memcmp(sha256, chunk->sha256, HASH_BYTES) == 0;
}

/* The log has the data of a packed chunk, so F1 is about the others. */
static bool needs_majority(const struct chunk *chunk)
{
	return !chunk->freed_index && !chunk->is_stored &&
	       !(chunk->id & MACHINE_CHUNK_INLINE);
}

static void check_majority(struct fschunks *chunks, const struct chunk *chunk)
{
	struct world *world = chunks->world;
	uint32_t count = 0;

	/* A damaged disk may have had it: an entry can be committed at any time
	 * after its upload. */
	for (uint32_t node = 0; node < world->node_count; node++)
		count += chunk->holders >> node & 1 ||
			 port_node_damaged_ns(world, node) > 0;
	if (chunk->holders == 0 || 2 * count <= world->node_count)
		world_violate(world, 0, "chunk-majority",
			      "chunk %016" PRIx64 " is in use, and only the "
			      "nodes %x have a valid copy",
			      chunk->id, chunk->holders);
}

void fschunks_check_new(struct fschunks *chunks)
{
	for (uint32_t i = 0; chunks->has_new && i < chunks->count; i++) {
		struct chunk *chunk = &chunks->list[i];
		const bool checks = chunk->is_new && needs_majority(chunk);

		chunk->is_new = false;
		if (!checks)
			continue;
		for (uint32_t node = 0; node < chunks->world->node_count;
		     node++)
			if (has_valid_copy(chunks, node, chunk))
				chunk->holders |= 1u << node;
		world_cover(chunks->world, COVER_CHUNKS_UPLOADED);
		check_majority(chunks, chunk);
	}
	chunks->has_new = false;
}

static void check_deletion(struct world *world, uint32_t node,
			   const struct chunk *chunk)
{
	const uint64_t checkpoint = port_node_checkpoint(world, node);

	if (chunk->is_stored) {
		world_cover(world, COVER_CHUNKS_EVICTED);
		if (!chunk->freed_index && !chunk->had_sound_object)
			world_violate(world, node + 1, "object-evidence",
				      "chunk %016" PRIx64
				      " is evicted, and its object has decayed",
				      chunk->id);
		return;
	}
	world_cover(world, COVER_CHUNKS_DELETED);
	world_trace(world, node + 1, "chunk %016" PRIx64 " is gone", chunk->id);
	if (chunk->freed_index == 0 || chunk->freed_index > checkpoint)
		world_violate(world, node + 1, "chunk-kept",
			      "chunk %016" PRIx64 " is gone; entry %" PRIu64
			      " frees it, and the checkpoint is at %" PRIu64,
			      chunk->id, chunk->freed_index, checkpoint);
}

/* A power cut may take packed chunks: the node gets them from its log again. */
static void inspect_node(struct fschunks *chunks, uint32_t node)
{
	struct world *world = chunks->world;
	const uint32_t incarnation =
		world->nodes[node].procs[PROC_STORAGED].incarnation;
	const int64_t damaged_ns = port_node_damaged_ns(world, node);
	const bool was_damaged = damaged_ns != chunks->damaged_ns[node];
	const bool has_stopped = incarnation != chunks->incarnations[node] ||
				 !port_node_is_up(world, node);
	const uint32_t bit = 1u << node;

	chunks->damaged_ns[node] = damaged_ns;
	chunks->incarnations[node] = incarnation;
	list_node(chunks, node);
	for (uint32_t i = 0; i < chunks->count; i++) {
		struct chunk *chunk = &chunks->list[i];
		const bool is_listed = has_id(&chunks->listed, chunk->id);

		chunk->listers = is_listed ? chunk->listers | bit
					   : chunk->listers & ~bit;
		if (was_damaged ||
		    (has_stopped && chunk->id & MACHINE_CHUNK_INLINE))
			chunk->holders &= ~bit;
		if (!is_listed && chunk->holders & bit) {
			chunk->holders &= ~bit;
			/* A damaged record is dropped when it is found. */
			if (!damaged_ns || !(chunk->id & MACHINE_CHUNK_INLINE))
				check_deletion(world, node, chunk);
		} else if (is_listed && !(chunk->holders & bit) &&
			   has_valid_copy(chunks, node, chunk)) {
			chunk->holders |= bit;
		}
	}
}

void fschunks_inspect(struct fschunks *chunks)
{
	uint32_t kept = 0;

	for (uint32_t node = 0; node < chunks->world->node_count; node++)
		inspect_node(chunks, node);
	for (uint32_t i = 0; i < chunks->count; i++) {
		struct chunk *chunk = &chunks->list[i];

		if (chunks->was_emptied && !chunk->freed_index)
			chunk->is_stored = false;
		if (needs_majority(chunk))
			check_majority(chunks, chunk);
		if (!chunk->freed_index || chunk->holders)
			chunks->list[kept++] = *chunk;
	}
	chunks->count = kept;
	chunks->was_emptied = false;
}

/* The unlucky node may lose its disk at any time, so its copy does not count.
 */
static bool has_safe_copy_beside(struct fschunks *chunks, uint32_t victim,
				 const struct chunk *chunk)
{
	const struct world *world = chunks->world;

	for (uint32_t node = 0; node < world->node_count; node++)
		if (node != victim &&
		    &world->nodes[node] != world->daemons->unlucky &&
		    has_valid_copy(chunks, node, chunk))
			return true;
	return false;
}

void fschunks_decay(struct fschunks *chunks)
{
	struct world *world = chunks->world;
	const uint32_t node =
		(uint32_t)world_between(world, 0, world->node_count - 1);
	const struct chunk *chosen = NULL;
	uint32_t seen = 0;

	for (uint32_t i = 0; i < chunks->count; i++)
		if (needs_majority(&chunks->list[i]) &&
		    world_between(world, 0, seen++) == 0)
			chosen = &chunks->list[i];
	if (!chosen || !has_valid_copy(chunks, node, chosen) ||
	    !has_safe_copy_beside(chunks, node, chosen))
		return;
	volume_damage_copy(&world->daemons->nodes[node].volume, world,
			   chosen->id);
	world_cover(world, COVER_COPIES_DECAYED);
	world_trace(world, node + 1, "chunk %016" PRIx64 " decays", chosen->id);
}

/* --- the end --- */

bool fschunks_are_everywhere(struct fschunks *chunks, bool is_due)
{
	const uint32_t all = (1u << chunks->world->node_count) - 1;

	for (uint32_t i = 0; i < chunks->count; i++) {
		const struct chunk *chunk = &chunks->list[i];

		if (chunk->freed_index || chunk->listers == all)
			continue;
		if (is_due)
			world_violate(chunks->world, 0, "chunk-missing",
				      "the nodes %x have not fetched chunk "
				      "%016" PRIx64,
				      all & ~chunk->listers, chunk->id);
		return is_due;
	}
	return true;
}

struct audit {
	struct fschunks *chunks;
	uint32_t node;
	uint64_t ino;
	struct bytes content; /* by the model */
	uint64_t end;	      /* of the extents so far */
};

static bool audit_extent(void *ctx, const struct query_extent *extent)
{
	struct audit *audit = ctx;
	struct fschunks *chunks = audit->chunks;
	const uint8_t *data = chunks->data + extent->chunk_offset;
	enum rfs_err err = RFS_ERR_OK;
	uint32_t bytes;

	audit->end = extent->offset + extent->length;
	if (audit->end > audit->content.bytes)
		return false;
	if (extent->chunk == 0) {
		memset(chunks->data, 0, extent->chunk_offset + extent->length);
	} else {
		add_id(&chunks->needed, extent->chunk);
		err = port_node_read_chunk(chunks->world, audit->node,
					   extent->chunk, chunks->data,
					   sizeof(chunks->data), &bytes);
	}
	/* Only a read from the disk finds a record that was damaged on purpose,
	 * and the last reads may have come from the cache of the packs. */
	if (err == RFS_ERR_CORRUPT && extent->chunk & MACHINE_CHUNK_INLINE &&
	    port_node_damaged_ns(chunks->world, audit->node) > 0)
		return true;
	if (err != RFS_ERR_OK || memcmp(audit->content.data + extent->offset,
					data, extent->length) != 0)
		world_violate(chunks->world, audit->node + 1, "chunk-missing",
			      "inode %" PRIx64 " at %" PRIu64
			      ", chunk %016" PRIx64 ": %s",
			      audit->ino, extent->offset, extent->chunk,
			      err ? rfs_err_name(err) : "other bytes");
	return true;
}

static void audit_tree(struct fschunks *chunks, uint32_t node,
		       struct kv *present, const struct fs_tree *tree,
		       uint64_t moment_bits)
{
	for (uint32_t i = 0; i < tree->count; i++) {
		const struct fs_inode *file = &tree->inodes[i];
		struct audit audit = {chunks, node, file->ino | moment_bits,
				      file->content, 0};
		struct past past;
		struct kv *kv;

		if (file->is_dir || file->nlink == 0)
			continue;
		enum rfs_err err = past_open(&past, present, audit.ino, &kv);

		if (err == RFS_ERR_OK)
			err = query_map(kv, file->ino, 0, INODE_SIZE_MAX,
					audit_extent, &audit);
		if (err != RFS_ERR_OK || audit.end != file->content.bytes)
			world_violate(chunks->world, node + 1, "chunk-missing",
				      "inode %" PRIx64 ": %s, %" PRIu64
				      " bytes instead of %zu",
				      audit.ino, rfs_err_name(err), audit.end,
				      file->content.bytes);
	}
}

static void check_nothing_left(struct fschunks *chunks, uint32_t node,
			       struct kv *kv)
{
	qsort(chunks->needed.ids, chunks->needed.count, sizeof(uint64_t),
	      compare_ids);
	for (uint32_t i = 0; i < chunks->listed.count; i++) {
		const uint64_t id = chunks->listed.ids[i];
		struct query_chunk known;

		CHECK(query_chunk(kv, id, &known) == RFS_ERR_OK);
		if (!has_id(&chunks->needed, id) &&
		    known.state != QUERY_CHUNK_GRANTED)
			world_violate(chunks->world, node + 1, "chunk-left",
				      "no file needs chunk %016" PRIx64
				      ", which has %s record",
				      id,
				      known.state == QUERY_CHUNK_USED ? "a"
								      : "no");
	}
}

void fschunks_finish(struct fschunks *chunks, const struct fs_tree *tree)
{
	struct world *world = chunks->world;

	for (uint32_t node = 0; node < world->node_count; node++) {
		struct kv kv;

		chunks->needed.count = 0;
		list_node(chunks, node);
		CHECK(port_node_begin_read(world, node, &kv));
		audit_tree(chunks, node, &kv, tree, 0);
		for (uint32_t i = 0; i < FS_SNAPSHOTS; i++)
			if (tree->snapshots[i].tree)
				audit_tree(chunks, node, &kv,
					   tree->snapshots[i].tree,
					   pastino_make(tree->snapshots[i].tag,
							0));
		check_nothing_left(chunks, node, &kv);
		port_node_end_read(world, node, &kv);
	}
}
