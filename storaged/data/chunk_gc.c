/* Lists freed chunks in log order, and deletes those that a checkpoint covers.
 * A worker deletes the files. */
#include "storaged/data/chunk_gc.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "storaged/core/query.h"
#include "storaged/core/record/meta.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/lmdbkv.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"

struct freed_chunk {
	uint64_t chunk;
	uint64_t index;
	uint32_t bytes; /* at most */
};

struct chunk_gc {
	struct chunk_gc_deps deps;
	struct chunk_gc_list list;
	struct chunk_gc_hold *holds;
	uint64_t waiting_bytes;
	uint64_t durable_index; /* of the last checkpoint */
	uint64_t agreed_index;	/* what was freed after it stays */
	size_t judged;		/* see let_slice_go() */
	size_t kept;
	struct ev_timer letting_go; /* active: slices are left */
	bool must_repeat;	    /* another pass follows this one */
};

/* A batch of large chunks on its way to a worker. */
struct removal {
	struct work work;
	struct chunk_gc *gc;
	uint64_t *chunks;
	size_t count;
};

#define SLICE	 1024
#define TURN_SEC 0.01

static void on_letting_go(struct ev_loop *loop, struct ev_timer *timer,
			  int events);

struct chunk_gc *chunk_gc_new(const struct chunk_gc_deps *deps)
{
	struct chunk_gc *gc = calloc(1, sizeof(*gc));

	if (!gc)
		return NULL;
	gc->deps = *deps;
	gc->agreed_index = UINT64_MAX;
	ev_init(&gc->letting_go, on_letting_go);
	gc->letting_go.repeat = TURN_SEC;
	gc->letting_go.data = gc;
	return gc;
}

uint64_t chunk_gc_waiting(const struct chunk_gc *gc)
{
	return gc->list.count - (gc->judged - gc->kept);
}

uint64_t chunk_gc_waiting_bytes(const struct chunk_gc *gc)
{
	return gc->waiting_bytes;
}

bool chunk_gc_has_room(const struct chunk_gc *gc)
{
	return gc->list.count < CHUNK_GC_MAX / 2;
}

bool chunk_gc_take_overflow(struct chunk_gc *gc)
{
	const bool has_overflowed = gc->list.has_overflowed;

	gc->list.has_overflowed = false;
	return has_overflowed;
}

/* False: there is no room. The chunk is then garbage until the next sweep. */
static bool append(struct chunk_gc_list *list, struct freed_chunk freed)
{
	if (list->count == list->capacity) {
		size_t capacity = list->capacity ? list->capacity * 2 : 256;
		struct freed_chunk *chunks =
			capacity > CHUNK_GC_MAX
				? NULL
				: realloc(list->chunks,
					  capacity * sizeof(*chunks));

		list->has_overflowed |= !chunks;
		if (!chunks)
			return false;
		list->chunks = chunks;
		list->capacity = capacity;
	}
	list->chunks[list->count++] = freed;
	return true;
}

void chunk_gc_freed(struct chunk_gc *gc, uint64_t chunk, uint64_t index)
{
	const uint32_t bytes =
		chunk & MACHINE_CHUNK_INLINE
			? packs_record_bytes(gc->deps.packs, chunk)
			: COMMAND_CHUNK_MAX_BYTES;

	if (append(&gc->list, (struct freed_chunk){chunk, index, bytes}))
		gc->waiting_bytes += bytes;
}

static bool is_unknown(struct kv *kv, uint64_t chunk)
{
	struct query_chunk answer;

	return query_chunk(kv, chunk, &answer) == RFS_ERR_OK &&
	       answer.state == QUERY_CHUNK_UNKNOWN;
}

void chunk_gc_expired(struct chunk_gc *gc, uint64_t first, uint64_t count,
		      uint64_t index)
{
	struct kv kv;

	if (state_begin_read(gc->deps.state, &kv) != RFS_ERR_OK)
		return;
	for (uint64_t i = 0; i < count; i++)
		if (is_unknown(&kv, first + i) &&
		    chunks_has(gc->deps.chunks, first + i))
			chunk_gc_freed(gc, first + i, index);
	state_end_read(gc->deps.state, &kv);
}

/* A state that went back does not know later ids yet, and must not judge them.
 */
static bool was_issued(struct kv *kv, uint64_t chunk)
{
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK)
		return false;
	return chunk & MACHINE_CHUNK_INLINE ? (chunk & ~MACHINE_CHUNK_INLINE) >>
						      8 <= meta.applied_index
					    : chunk < meta.next_chunk;
}

bool chunk_gc_is_freed(struct kv *kv, uint64_t chunk)
{
	return is_unknown(kv, chunk) && was_issued(kv, chunk);
}

void chunk_gc_stored(struct chunk_gc *gc, uint64_t chunk)
{
	struct kv kv;

	if (state_begin_read(gc->deps.state, &kv) != RFS_ERR_OK)
		return;
	if (chunk_gc_is_freed(&kv, chunk))
		chunk_gc_freed(gc, chunk, state_applied(gc->deps.state));
	state_end_read(gc->deps.state, &kv);
}

static void removal_run(struct work *work)
{
	struct removal *removal = (struct removal *)work;
	struct chunks *chunks = removal->gc->deps.chunks;

	for (size_t i = 0; i < removal->count; i++)
		chunks_delete(chunks, removal->chunks[i]);
}

static void removal_done(struct work *work)
{
	struct removal *removal = (struct removal *)work;

	free(removal->chunks);
	free(removal);
}

static void remove_files(struct chunk_gc *gc, const uint64_t *chunks,
			 size_t count)
{
	struct removal *removal = calloc(1, sizeof(*removal));

	if (!removal || count == 0) {
		free(removal);
		return;
	}
	removal->chunks = malloc(count * sizeof(*chunks));
	if (!removal->chunks) {
		free(removal);
		return;
	}
	memcpy(removal->chunks, chunks, count * sizeof(*chunks));
	removal->count = count;
	removal->gc = gc;
	removal->work = (struct work){.run = removal_run, .done = removal_done};
	work_submit(gc->deps.pool, &removal->work);
}

void chunk_gc_delete_now(struct chunk_gc *gc, uint64_t *chunks, size_t count)
{
	size_t file_count = 0;

	if (chunk_gc_is_held(gc))
		return;
	for (size_t i = 0; i < count; i++) {
		if (chunks[i] & MACHINE_CHUNK_INLINE)
			packs_delete(gc->deps.packs, chunks[i]);
		else
			chunks[file_count++] = chunks[i];
	}
	remove_files(gc, chunks, file_count);
}

/* A state that cannot be read may name any chunk. */
static bool may_name(struct lmdbkv *env, uint64_t chunk)
{
	struct query_chunk answer;
	struct kv kv;

	if (lmdbkv_begin_read(env, &kv) != RFS_ERR_OK)
		return true;
	const enum rfs_err err = query_chunk(&kv, chunk, &answer);

	lmdbkv_end_read(env, &kv);
	return err != RFS_ERR_OK || answer.state == QUERY_CHUNK_USED;
}

/* True: a hold has taken the chunk, so later checkpoints skip it. */
static bool give_to_hold(struct chunk_gc *gc, const struct freed_chunk *freed)
{
	struct chunk_gc_hold *hold;

	DL_FOREACH (gc->holds, hold) {
		if (freed->index > hold->index &&
		    may_name(hold->env, freed->chunk)) {
			append(&hold->kept, *freed);
			return true;
		}
	}
	return false;
}

/* Asked once more before it is final: the state that is durable now must not
 * know the chunk. False: it stays on the list. */
static bool let_go(struct chunk_gc *gc, struct kv *kv,
		   const struct freed_chunk *freed, uint64_t *files,
		   size_t *file_count)
{
	if (freed->index > gc->durable_index)
		return false;
	if (freed->index > gc->agreed_index)
		return false;
	gc->waiting_bytes -= freed->bytes;
	if (give_to_hold(gc, freed))
		return true;
	if (!is_unknown(kv, freed->chunk))
		log_warn("chunk %016" PRIx64
			 " was freed but still has a record",
			 freed->chunk);
	else if (freed->chunk & MACHINE_CHUNK_INLINE)
		packs_delete(gc->deps.packs, freed->chunk);
	else
		files[(*file_count)++] = freed->chunk;
	return true;
}

/* A slice of the list: what is before `kept` stays, what is from `judged` on
 * has not been looked at. True once all was. */
static bool let_slice_go(struct chunk_gc *gc)
{
	uint64_t files[SLICE];
	size_t file_count = 0;
	struct kv kv;

	if (state_begin_read(gc->deps.state, &kv) != RFS_ERR_OK)
		return false;
	for (int i = 0; i < SLICE && gc->judged < gc->list.count; i++) {
		const struct freed_chunk freed = gc->list.chunks[gc->judged++];

		if (!let_go(gc, &kv, &freed, files, &file_count))
			gc->list.chunks[gc->kept++] = freed;
	}
	state_end_read(gc->deps.state, &kv);
	remove_files(gc, files, file_count);
	if (gc->judged < gc->list.count)
		return false;
	gc->list.count = gc->kept;
	gc->judged = 0;
	gc->kept = 0;
	return true;
}

static void on_letting_go(struct ev_loop *loop, struct ev_timer *timer,
			  int events)
{
	struct chunk_gc *gc = timer->data;

	(void)events;
	if (!let_slice_go(gc))
		return;
	if (!gc->must_repeat)
		ev_timer_stop(loop, timer);
	gc->must_repeat = false;
}

void chunk_gc_hold(struct chunk_gc *gc, struct chunk_gc_hold *hold)
{
	CHECK(hold->prev == NULL);
	DL_APPEND(gc->holds, hold);
}

void chunk_gc_release(struct chunk_gc *gc, struct chunk_gc_hold *hold)
{
	if (!hold->prev)
		return;
	DL_DELETE(gc->holds, hold);
	for (size_t i = 0; i < hold->kept.count; i++)
		if (append(&gc->list, hold->kept.chunks[i]))
			gc->waiting_bytes += hold->kept.chunks[i].bytes;
	gc->list.has_overflowed |= hold->kept.has_overflowed;
	free(hold->kept.chunks);
	*hold = (struct chunk_gc_hold){.index = 0};
}

uint64_t chunk_gc_held_index(const struct chunk_gc *gc)
{
	const struct chunk_gc_hold *hold;
	uint64_t index = UINT64_MAX;

	DL_FOREACH (gc->holds, hold)
		if (hold->is_view && hold->index < index)
			index = hold->index;
	return index;
}

bool chunk_gc_is_held(const struct chunk_gc *gc)
{
	return gc->holds != NULL;
}

/* Further ones while a list is being judged count for the rest of it; the next
 * checkpoint looks at those that stayed. */
void chunk_gc_checkpoint(struct chunk_gc *gc, uint64_t index)
{
	gc->durable_index = index;
	if (ev_is_active(&gc->letting_go))
		return;
	if (!let_slice_go(gc))
		ev_timer_again(gc->deps.rt->loop, &gc->letting_go);
}

void chunk_gc_agreed(struct chunk_gc *gc, uint64_t index)
{
	const bool frees_more = gc->agreed_index < gc->durable_index &&
				gc->agreed_index < index;

	gc->agreed_index = index;
	if (!frees_more)
		return;
	/* A pass that is under way has kept chunks that may go now. */
	gc->must_repeat = ev_is_active(&gc->letting_go);
	chunk_gc_checkpoint(gc, gc->durable_index);
}

void chunk_gc_free(struct chunk_gc *gc)
{
	if (!gc)
		return;
	ev_timer_stop(gc->deps.rt->loop, &gc->letting_go);
	free(gc->list.chunks);
	free(gc);
}
