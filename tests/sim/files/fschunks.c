/* A list of the chunks that the log has named, with the nodes that have each.
 */
#include "tests/sim/files/fschunks.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/clone_list.h"
#include "common/pastino.h"
#include "proto/object_name.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/query.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/disk/chunkfile.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/hashes.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/objectstore.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/node.h"

#define CHUNKS_MAX (1u << 16)
#define SETS_MAX   32
/* Longer than an upload and its submission together. */
#define UPLOAD_NS (30 * NS_PER_SEC)

/* Voters that some node has gone by. */
struct voter_set {
	uint32_t nodes;
	int64_t seen_ns;
	uint32_t witnesses, joining; /* at any time while it was seen */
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
	uint32_t set_count;
	struct voter_set sets[SETS_MAX];
	struct fschunk list[CHUNKS_MAX];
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

struct fschunk *fschunks_find(struct fschunks *chunks, uint64_t id)
{
	for (uint32_t i = chunks->count; i-- > 0;)
		if (chunks->list[i].id == id)
			return &chunks->list[i];
	return NULL;
}

static void note_named(struct fschunks *chunks, struct kv *kv, uint64_t index,
		       uint64_t id)
{
	struct query_chunk known;

	CHECK(query_chunk(kv, id, &known) == RFS_ERR_OK);
	if (known.state != QUERY_CHUNK_USED || fschunks_find(chunks, id))
		return;
	CHECK(chunks->count < CHUNKS_MAX);
	struct fschunk *chunk = &chunks->list[chunks->count++];

	*chunk = (struct fschunk){
		.id = id,
		.named_index = index,
		.bytes = known.bytes,
		.excused = node_roles_at(chunks->world, index).excused,
		.is_new = true};
	memcpy(chunk->sha256, known.sha256, HASH_BYTES);
	if (hashes_correct(chunk->sha256)) {
		chunk->corrected_index = UINT64_MAX;
		world_cover(chunks->world, id & MACHINE_CHUNK_INLINE
						   ? COVER_HASHES_WRONG_SMALL
						   : COVER_HASHES_WRONG_LARGE);
		world_trace(chunks->world, 0,
			    "the next chunk has a wrong hash");
	}
	chunks->has_new = true;
	world_trace(chunks->world, 0, "chunk %016" PRIx64 " is named", id);
}

static bool is_user(const struct fschunk *chunk, uint64_t ino)
{
	for (uint32_t i = 0; i < chunk->user_count; i++)
		if (i == FSCHUNK_USERS_MAX || chunk->users[i] == ino)
			return true;
	return false;
}

static void add_user(struct fschunk *chunk, uint64_t ino)
{
	if (chunk && !is_user(chunk, ino) &&
	    chunk->user_count++ < FSCHUNK_USERS_MAX)
		chunk->users[chunk->user_count - 1] = ino;
}

struct use {
	struct fschunks *chunks;
	uint64_t ino;
};

static bool note_user(void *ctx, const struct query_extent *extent)
{
	const struct use *use = ctx;

	add_user(fschunks_find(use->chunks, extent->chunk), use->ino);
	return true;
}

static void note_users(struct fschunks *chunks, struct kv *kv,
		       const struct command *command,
		       const struct machine_result *result)
{
	struct use use = {chunks,
			  result->has_attr ? result->attr.ino : command->ino};
	uint32_t count = 1;

	if (command->op == COMMAND_CLONE && result->err == RFS_ERR_OK) {
		use.ino = clone_list_unpack(result->value).first_ino;
		count = clone_list_unpack(result->value).count;
	}
	/* Other inodes than regular files have no map. */
	for (; count > 0; count--, use.ino++)
		CHECK(query_map(kv, use.ino, 0, INODE_SIZE_MAX, note_user,
				&use) != RFS_ERR_IO);
}

/* A compaction names no inode. Its copy has the users of its sources. */
static void inherit_users(struct fschunks *chunks, struct bytes sources,
			  struct fschunk *copy)
{
	struct reader r;

	reader_init(&r, sources.data, sources.bytes);
	for (size_t n = sources.bytes / COMMAND_SOURCE_BYTES; copy && n > 0;
	     n--) {
		const struct fschunk *source =
			fschunks_find(chunks, command_source_read(&r).chunk);

		if (source && source->user_count > FSCHUNK_USERS_MAX)
			copy->user_count = source->user_count;
		else
			for (uint32_t i = 0; source && i < source->user_count;
			     i++)
				add_user(copy, source->users[i]);
	}
}

static void note_corrections(struct fschunks *chunks, struct kv *kv,
			     uint64_t index)
{
	struct query_chunk known;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (chunk->corrected_index == UINT64_MAX &&
		    chunkmap_chunk(kv, chunk->id, &known) == RFS_ERR_OK &&
		    memcmp(known.sha256, chunk->sha256, HASH_BYTES) == 0) {
			chunk->corrected_index = index;
			world_cover(chunks->world, COVER_HASHES_CORRECTED);
		}
}

void fschunks_applied(struct fschunks *chunks, struct kv *kv, uint64_t index,
		      const struct command *command,
		      const struct machine_result *result,
		      const struct machine_effects *effects)
{
	for (uint32_t i = 0; i < command->piece_count; i++)
		note_named(chunks, kv, index, command->pieces[i].chunk);
	if (effects->has_stored)
		note_named(chunks, kv, index, effects->stored.chunk);
	for (size_t i = 1; effects->has_stored &&
			   i < command->slice_hashes.bytes / COMMAND_HASH_BYTES;
	     i++)
		note_named(chunks, kv, index, effects->stored.chunk + i);
	if (command->op == COMMAND_COMPACT || command->op == COMMAND_RELOCATE)
		inherit_users(
			chunks, command->sources,
			fschunks_find(chunks, command->piece_count > 0
						      ? command->pieces[0].chunk
						      : effects->stored.chunk));
	if (chunks->world->options.scenario == SCENARIO_COPIES)
		note_users(chunks, kv, command, result);
	note_corrections(chunks, kv, index);
	for (size_t i = 0; i < effects->freed_count; i++) {
		struct fschunk *chunk =
			fschunks_find(chunks, effects->freed[i]);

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
	struct fschunk *stored = fschunks_find(chunks, chunk);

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

struct fschunk *fschunks_next(struct fschunks *chunks, struct fschunk *after)
{
	struct fschunk *chunk = after ? after + 1 : chunks->list;

	for (; chunk < chunks->list + chunks->count; chunk++)
		if (!chunk->freed_index)
			return chunk;
	return NULL;
}

static bool has_valid_copy(struct fschunks *chunks, uint32_t node,
			   const struct fschunk *chunk)
{
	uint8_t sha256[HASH_BYTES];
	uint32_t bytes;

	if (port_node_read_chunk(chunks->world, node, chunk->id, chunks->data,
				 sizeof(chunks->data), &bytes) != RFS_ERR_OK)
		return false;
	hash_bytes(chunks->data, bytes, sha256);
	return memcmp(sha256, chunk->sha256, HASH_BYTES) == 0;
}

static void look_for_copy(struct fschunks *chunks, uint32_t node,
			  struct fschunk *chunk)
{
	if (!has_valid_copy(chunks, node, chunk))
		return;
	chunk->holders |= 1u << node;
	if (chunk->data)
		return;
	chunk->data = malloc(chunk->bytes);
	CHECK(chunk->data);
	memcpy(chunk->data, chunks->data, chunk->bytes);
}

uint32_t fschunks_all_blocks(const struct fschunk *chunk)
{
	if (chunk->id & MACHINE_CHUNK_INLINE)
		return 1;
	return (1u << howmany(chunk->bytes, CHUNKFILE_BLOCK_BYTES)) - 1;
}

/* A copy that was garbled on its way has the head of other data. */
static bool has_sound_head(int fd, const struct fschunk *chunk)
{
	uint8_t head[CHUNKFILE_HEAD_BYTES];
	struct chunkfile file;

	if (pread(fd, head, sizeof(head),
		  (off_t)volume_slot(fd, chunk->id).offset) != sizeof(head) ||
	    chunkfile_decode(head, chunk->id, &file) != RFS_ERR_OK)
		return false;
	hashes_correct(file.sha256);
	return memcmp(file.sha256, chunk->sha256, HASH_BYTES) == 0;
}

static uint32_t sound_blocks_on(struct fschunks *chunks, uint32_t node,
				const struct fschunk *chunk)
{
	uint32_t blocks = 0;

	if (chunk->id & MACHINE_CHUNK_INLINE)
		return has_valid_copy(chunks, node, chunk);
	const int fd = volume_open_copy(
		&chunks->world->daemons->nodes[node].volume, chunk->id);

	if (fd < 0)
		return 0;
	const ssize_t bytes =
		chunk->data && has_sound_head(fd, chunk)
			? pread(fd, chunks->data, chunk->bytes,
				(off_t)volume_slot(fd, chunk->id).offset +
					CHUNKFILE_HEAD_BYTES)
			: 0;

	close(fd);
	for (uint32_t at = 0; at < bytes; at += CHUNKFILE_BLOCK_BYTES) {
		const uint32_t end =
			MIN(at + CHUNKFILE_BLOCK_BYTES, chunk->bytes);

		if (end <= bytes &&
		    memcmp(chunks->data + at, chunk->data + at, end - at) == 0)
			blocks |= 1u << at / CHUNKFILE_BLOCK_BYTES;
	}
	return blocks;
}

uint32_t fschunks_sound_blocks(struct fschunks *chunks,
			       const struct fschunk *chunk, uint32_t nodes)
{
	uint32_t blocks = 0;

	for (uint32_t node = 0; node < chunks->world->node_count; node++)
		if (nodes >> node & 1)
			blocks |= sound_blocks_on(chunks, node, chunk);
	return blocks;
}

bool fschunks_may_fail(const struct fschunks *chunks, uint64_t ino,
		       uint64_t index)
{
	for (uint32_t i = 0; i < chunks->count; i++) {
		const struct fschunk *chunk = &chunks->list[i];

		if ((chunk->is_lost || chunk->corrected_index > index) &&
		    is_user(chunk, pastino_is(ino) ? pastino_own(ino) : ino))
			return true;
	}
	return false;
}

/* The log has the data of a packed chunk, so F1 is about the others. */
static bool needs_majority(const struct fschunk *chunk)
{
	return !chunk->freed_index && !chunk->is_stored &&
	       !(chunk->id & MACHINE_CHUNK_INLINE);
}

static void note_voters(struct fschunks *chunks, struct raft_membership now)
{
	uint32_t nodes = 0, witnesses = 0, joining = 0, at = 0;

	for (uint32_t i = 0; i < now.count; i++) {
		const struct raft_member *member = &now.members[i];
		const uint32_t bit = 1u << (member->id - 1);

		nodes |= member->voter ? bit : 0;
		if (node_roles_describe(chunks->world, member).role ==
		    ROLE_WITNESS)
			witnesses |= bit;
		else if (member->promote && !member->voter)
			joining |= bit;
	}
	while (at < chunks->set_count && chunks->sets[at].nodes != nodes)
		at++;
	CHECK(at < SETS_MAX);
	if (at < chunks->set_count &&
	    chunks->sets[at].seen_ns + UPLOAD_NS > chunks->world->now_ns) {
		witnesses |= chunks->sets[at].witnesses;
		joining |= chunks->sets[at].joining;
	}
	chunks->set_count = MAX(chunks->set_count, at + 1);
	chunks->sets[at] = (struct voter_set){.nodes = nodes,
					      .seen_ns = chunks->world->now_ns,
					      .witnesses = witnesses,
					      .joining = joining};
}

static void note_all_voters(struct fschunks *chunks)
{
	const struct world *world = chunks->world;

	note_voters(chunks, changes_committed(world));
	for (uint32_t i = 0; i < world->node_count; i++)
		if (!world->nodes[i].lost)
			note_voters(chunks,
				    changes_held(world, &world->nodes[i]));
}

static bool is_majority(uint32_t nodes, uint32_t voters)
{
	return 2 * __builtin_popcount(nodes & voters) >
	       __builtin_popcount(voters);
}

/* N9: each joining node among `nodes` counts for one witness that is not. */
static uint32_t stood_in_for(const struct voter_set *set, uint32_t nodes)
{
	uint32_t lacking = set->witnesses & set->nodes & ~nodes, counted = 0;

	for (int n = __builtin_popcount(nodes & set->joining); n > 0; n--) {
		counted |= lacking & -lacking;
		lacking &= ~counted;
	}
	return counted;
}

static void check_majority(struct fschunks *chunks, struct fschunk *chunk)
{
	struct world *world = chunks->world;
	uint32_t nodes = chunk->holders | chunk->decayed | chunk->excused |
			 chunk->dropped;

	/* A damaged disk may have had it: an entry can be committed at any time
	 * after its upload. */
	for (uint32_t node = 0; node < world->node_count; node++)
		if (port_node_damaged_ns(world, node) > 0)
			nodes |= 1u << node;
	for (uint32_t i = chunks->set_count; !chunk->voters && i-- > 0;)
		if (chunks->sets[i].seen_ns + UPLOAD_NS > world->now_ns &&
		    is_majority(nodes, chunks->sets[i].nodes))
			chunk->voters = chunks->sets[i].nodes;
	for (uint32_t i = chunks->set_count; !chunk->voters && i-- > 0;) {
		const struct voter_set *set = &chunks->sets[i];
		const uint32_t counted = stood_in_for(set, nodes);

		if (set->seen_ns + UPLOAD_NS > world->now_ns &&
		    is_majority(nodes | counted, set->nodes)) {
			chunk->voters = set->nodes;
			chunk->excused |= counted;
			nodes |= counted;
		}
	}
	if (!is_majority(nodes, chunk->voters))
		world_violate(world, 0, "chunk-majority",
			      "chunk %016" PRIx64 " is in use, and only the "
			      "nodes %x have a valid copy",
			      chunk->id, chunk->holders);
}

static void check_blocks(struct fschunks *chunks, const struct fschunk *chunk,
			 uint32_t members)
{
	if (chunk->is_lost || chunk->holders & members)
		return;
	const uint32_t lacking = fschunks_all_blocks(chunk) &
				 ~fschunks_sound_blocks(chunks, chunk, members);

	if (lacking)
		world_violate(chunks->world, 0, "block-kept",
			      "chunk %016" PRIx64 " is in use, and none of the "
			      "members %x has its blocks %x",
			      chunk->id, members, lacking);
}

static void cover_roles(struct world *world, const struct fschunk *chunk)
{
	const uint32_t witnesses =
		node_roles_at(world, chunk->named_index).witnesses;

	if (is_majority(chunk->holders & ~witnesses, chunk->voters)) {
		if (witnesses && !(chunk->holders & witnesses))
			world_cover(world, COVER_WITNESS_BYPASSED);
	} else if (is_majority(chunk->holders, chunk->voters)) {
		world_cover(world, COVER_WITNESS_NEEDED);
	} else if (chunk->excused) {
		world_cover(world, COVER_CHUNKS_EXCUSED);
	}
}

void fschunks_check_new(struct fschunks *chunks)
{
	if (chunks->has_new)
		note_all_voters(chunks);
	for (uint32_t i = 0; chunks->has_new && i < chunks->count; i++) {
		struct fschunk *chunk = &chunks->list[i];
		const bool checks = chunk->is_new && needs_majority(chunk);

		chunk->is_new = false;
		if (!checks)
			continue;
		for (uint32_t node = 0; node < chunks->world->node_count;
		     node++)
			look_for_copy(chunks, node, chunk);
		world_cover(chunks->world, COVER_CHUNKS_UPLOADED);
		check_majority(chunks, chunk);
		check_blocks(chunks, chunk, UINT32_MAX);
		cover_roles(chunks->world, chunk);
	}
	chunks->has_new = false;
}

static void check_deletion(struct world *world, uint32_t node,
			   const struct fschunk *chunk)
{
	const uint64_t checkpoint = port_node_checkpoint(world, node);

	if (chunk->is_stored) {
		world_cover(world, COVER_CHUNKS_EVICTED);
		if (!chunk->freed_index &&
		    world->daemons->nodes[node].had_roles ==
			    1u << ROLE_KEEP_ALL)
			world_violate(world, node + 1, "keeps-all",
				      "chunk %016" PRIx64 " is evicted",
				      chunk->id);
		if (!chunk->freed_index && !chunk->had_sound_object)
			world_violate(world, node + 1, "object-evidence",
				      "chunk %016" PRIx64
				      " is evicted, and its object has decayed",
				      chunk->id);
		return;
	}
	world_cover(world, COVER_CHUNKS_DELETED);
	world_trace(world, node + 1, "chunk %016" PRIx64 " is gone", chunk->id);
	if (chunk->freed_index == 0 ||
	    (chunk->freed_index > checkpoint &&
	     chunk->freed_index > port_node_blocked_index(world, node)))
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
	const bool is_asking = node_roles_awaits_answers(&world->nodes[node]);
	const uint32_t bit = 1u << node;

	chunks->damaged_ns[node] = damaged_ns;
	chunks->incarnations[node] = incarnation;
	list_node(chunks, node);
	for (uint32_t i = 0; i < chunks->count; i++) {
		struct fschunk *chunk = &chunks->list[i];
		const bool is_listed = has_id(&chunks->listed, chunk->id);
		const bool is_packed = chunk->id & MACHINE_CHUNK_INLINE;
		const uint32_t keepers =
			chunk->holders |
			(is_packed ? 0 : chunk->decayed & chunk->listers);

		chunk->listers = is_listed ? chunk->listers | bit
					   : chunk->listers & ~bit;
		if (was_damaged || (has_stopped && is_packed)) {
			chunk->holders &= ~bit;
		} else if (!is_listed && keepers & bit) {
			chunk->holders &= ~bit;
			/* A damaged record is dropped when it is found. */
			if ((!damaged_ns || !is_packed) &&
			    !(chunk->dropping & bit))
				check_deletion(world, node, chunk);
		}
		if (!is_listed)
			chunk->dropping &= ~bit;
		if (!is_asking)
			chunk->asking &= ~bit;
		if (is_listed && !(chunk->holders & bit))
			look_for_copy(chunks, node, chunk);
	}
}

void fschunks_inspect(struct fschunks *chunks)
{
	const uint32_t members = port_members(chunks->world);
	uint32_t kept = 0;

	note_all_voters(chunks);
	for (uint32_t node = 0; node < chunks->world->node_count; node++)
		inspect_node(chunks, node);
	for (uint32_t i = 0; i < chunks->count; i++) {
		struct fschunk *chunk = &chunks->list[i];

		if (chunks->was_emptied && !chunk->freed_index)
			chunk->is_stored = false;
		if (needs_majority(chunk)) {
			check_majority(chunks, chunk);
			check_blocks(chunks, chunk, members);
		}
		/* A read that fails may be older than the end of its chunk. */
		if (!chunk->freed_index || chunk->holders || chunk->is_lost ||
		    chunk->corrected_index)
			chunks->list[kept++] = *chunk;
		else
			free(chunk->data);
	}
	chunks->count = kept;
	chunks->was_emptied = false;
}

/* --- the end --- */

bool fschunks_are_everywhere(struct fschunks *chunks, bool is_due)
{
	struct world *world = chunks->world;
	const uint32_t members = node_roles_now(world).data;
	const bool scrubs = world->options.scenario == SCENARIO_COPIES;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		const uint32_t lacking =
			members & ~(scrubs ? chunk->holders : chunk->listers);
		const bool is_wrong = chunk->corrected_index == UINT64_MAX;

		if (chunk->is_lost || (!lacking && !is_wrong))
			continue;
		if (is_due && is_wrong)
			world_violate(world, 0, "hash-corrected",
				      "chunk %016" PRIx64
				      " still has a wrong hash",
				      chunk->id);
		else if (is_due)
			world_violate(world, 0, "chunk-missing",
				      "the nodes %x have not fetched chunk "
				      "%016" PRIx64,
				      lacking, chunk->id);
		return is_due;
	}
	return true;
}

bool fschunks_are_kept(struct fschunks *chunks)
{
	const uint32_t nodes = node_roles_now(chunks->world).keep_all;

	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		if (nodes & ~chunk->listers)
			return false;
		if (nodes && chunk->is_stored)
			world_cover(chunks->world, COVER_CHUNKS_KEPT);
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
		if (fschunks_find(chunks, extent->chunk)->is_lost ||
		    node_roles_now(chunks->world).witnesses >> audit->node & 1)
			return true;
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

		if (!(port_members(world) >> node & 1))
			continue;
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
