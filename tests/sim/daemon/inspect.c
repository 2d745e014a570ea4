/* The port_node_...() functions of port.h. They run outside of any task, so
 * they meet no fault of the disk and draw no chance. */
#include <stdlib.h>

#include "common/check.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/checkpoint.h"
#include "storaged/storaged.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/replay.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/versions.h"

struct ids {
	uint64_t *list;
	size_t count, capacity;
};

static struct storaged *storaged_at(const struct world *world, uint32_t node)
{
	return world->daemons->nodes[node].storaged;
}

uint32_t port_members(const struct world *world)
{
	const struct raft_membership now = changes_committed(world);
	uint32_t nodes = 0;

	for (uint32_t i = 0; i < now.count; i++)
		nodes |= 1u << (now.members[i].id - 1);
	return nodes;
}

bool port_node_is_up(const struct world *world, uint32_t node)
{
	return storaged_at(world, node) != NULL;
}

bool port_node_is_caught_up(const struct world *world, uint32_t node)
{
	return port_node_is_up(world, node) &&
	       state_applied(storaged_at(world, node)->state) ==
		       world->facts->committed_last;
}

bool port_node_begin_read(struct world *world, uint32_t node, struct kv *kv)
{
	return port_node_is_up(world, node) &&
	       state_begin_read(storaged_at(world, node)->state, kv) ==
		       RFS_ERR_OK;
}

void port_node_end_read(struct world *world, uint32_t node, struct kv *kv)
{
	state_end_read(storaged_at(world, node)->state, kv);
}

void port_node_on_apply(struct world *world,
			void (*call)(void *ctx,
				     const struct machine_entry *entry),
			void *ctx)
{
	world->daemons->applied = call;
	world->daemons->applied_ctx = ctx;
}

REPLACE(checkpoint_tick, note_blocked);
ORIGINAL(checkpoint_tick, tick_only);

void note_blocked(struct checkpoint *checkpoint, bool disk_full)
{
	struct daemon *daemon = daemon_of(task_current()->node);
	const struct storaged *s = daemon->storaged;

	if (disk_full &&
	    (packs_block_checkpoints(s->packs) ||
	     deltas_have_gap(state_deltas(s->state))) &&
	    state_applied(s->state) > daemon->volume.blocked_index)
		daemon->volume.blocked_index = state_applied(s->state);
	tick_only(checkpoint, disk_full);
}

REPLACE(chunk_gc_delete_now, note_polled);
ORIGINAL(chunk_gc_delete_now, delete_only);

/* A committed entry must still have freed them (D18). */
void note_polled(struct chunk_gc *gc, uint64_t *chunks, size_t count)
{
	const struct task *task = task_current();

	if (count > 0)
		daemon_of(task->node)->volume.blocked_index =
			task->world->facts->committed_last;
	delete_only(gc, chunks, count);
}

uint64_t port_node_blocked_index(const struct world *world, uint32_t node)
{
	return world->daemons->nodes[node].volume.blocked_index;
}

REPLACE(state_apply, apply_and_tell);
ORIGINAL(state_apply, apply_only);

enum rfs_err apply_and_tell(struct state *state,
			    const struct machine_entry *entry)
{
	const struct daemons *daemons = task_current()->world->daemons;
	const enum rfs_err err = apply_only(state, entry);

	versions_applied(task_current()->node, entry);
	if (daemons->applied)
		daemons->applied(daemons->applied_ctx, entry);
	return err;
}

/* A node that is down has its chunks opened for the moment. That removes only
 * the leftovers that its next start would remove. */
uint64_t port_node_checkpoint(struct world *world, uint32_t node)
{
	const struct storaged *s = storaged_at(world, node);
	struct task *before = task_enter(NULL);
	struct snapshots *snapshots = s ? s->snapshots : NULL;
	uint64_t index = 0;
	char path[CONFIG_PATH_MAX];

	snprintf(path, sizeof(path), "%s/storaged/snapshots",
		 world->daemons->nodes[node].volume.path);
	if (s || snapshots_open(path, &snapshots) == RFS_ERR_OK)
		index = replay_newest_index(snapshots);
	if (!s)
		snapshots_close(snapshots);
	task_enter(before);
	return index;
}

struct chunks_view {
	struct chunks *chunks; /* NULL: the disk is empty */
	bool is_borrowed, was_out;
};

/* A disk that is out still has its chunks. */
static struct chunks_view open_chunks(const struct world *world, uint32_t node)
{
	struct daemon *daemon = &world->daemons->nodes[node];
	struct chunks_view view = {.is_borrowed = daemon->storaged &&
						  daemon->second_disk.is_open};

	if (view.is_borrowed) {
		view.chunks = daemon->storaged->chunks;
		view.was_out = chunks_are_out(view.chunks);
		chunks_set_out(view.chunks, false);
	} else {
		view.chunks = volume_open_chunks(&daemon->volume);
	}
	return view;
}

static void close_chunks(struct chunks_view view)
{
	if (view.is_borrowed)
		chunks_set_out(view.chunks, view.was_out);
	else
		chunks_close(view.chunks);
}

static void add_id(void *ctx, uint64_t id)
{
	struct ids *ids = ctx;

	if (ids->count == ids->capacity) {
		ids->capacity = ids->capacity * 2 + 256;
		ids->list = realloc(ids->list, ids->capacity * sizeof(id));
		CHECK(ids->list);
	}
	ids->list[ids->count++] = id;
}

static int by_id(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

void port_node_chunks(struct world *world, uint32_t node,
		      void (*call)(void *ctx, uint64_t id, bool packed),
		      void *ctx)
{
	const struct storaged *s = storaged_at(world, node);
	struct task *before = task_enter(NULL);
	const struct chunks_view view = open_chunks(world, node);
	struct chunks *chunks = view.chunks;
	struct ids ids = {.count = 0};

	if (chunks)
		chunk_cache_each(&world->daemons->nodes[node].volume.chunks,
				 chunks, add_id, &ids);
	close_chunks(view);
	for (uint32_t pack = 0;
	     s && (pack = packs_walk(s->packs, pack, add_id, &ids)) != 0;)
		continue;
	task_enter(before);
	if (ids.count > 0)
		qsort(ids.list, ids.count, sizeof(*ids.list), by_id);
	for (size_t i = 0; i < ids.count; i++)
		call(ctx, ids.list[i], ids.list[i] & MACHINE_CHUNK_INLINE);
	free(ids.list);
}

static enum rfs_err read_file(const struct world *world, uint32_t node,
			      uint64_t id, void *data, uint32_t size,
			      uint32_t *bytes)
{
	const struct chunks_view view = open_chunks(world, node);
	struct chunks *chunks = view.chunks;
	uint8_t sha256[HASH_BYTES];
	enum rfs_err err =
		chunks ? chunks_stat(chunks, id, bytes, sha256) : RFS_ERR_NOENT;

	if (err == RFS_ERR_OK)
		err = *bytes > size
			      ? RFS_ERR_CORRUPT
			      : chunks_read(chunks, id, NULL, 0, *bytes, data);
	close_chunks(view);
	return err;
}

bool port_node_find_record(struct world *world, uint32_t node, uint64_t id,
			   struct packs_record *record)
{
	const struct storaged *s = storaged_at(world, node);
	struct task *before = task_enter(NULL);
	const bool is_found =
		s && packs_find(s->packs, id, record) == RFS_ERR_OK;

	task_enter(before);
	return is_found;
}

/* packs_get() would use the cache of the packs, and fill it. */
enum rfs_err port_node_read_chunk(struct world *world, uint32_t node,
				  uint64_t id, void *data, uint32_t size,
				  uint32_t *bytes)
{
	struct task *before = task_enter(NULL);
	enum rfs_err err = RFS_ERR_NOENT;
	struct packs_record record;

	if (!(id & MACHINE_CHUNK_INLINE)) {
		err = read_file(world, node, id, data, size, bytes);
	} else if (port_node_find_record(world, node, id, &record)) {
		CHECK(record.bytes <= size);
		*bytes = record.bytes;
		err = packs_read(&record, data);
	}
	task_enter(before);
	return err;
}

int64_t port_node_damaged_ns(const struct world *world, uint32_t node)
{
	return world->daemons->nodes[node].volume.damaged_ns;
}
