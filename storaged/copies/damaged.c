/* Walks the tree depth first, and keeps the paths of damaged files. */
#include "storaged/copies/damaged.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/os/clock.h"
#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/query.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/disk/state.h"

#define SLICE_NS       (2 * NS_PER_MS)
#define PAUSE_SEC      0.01
#define REST_NS	       (10 * NS_PER_SEC) /* at least, between two walks */
#define STEP_EXTENTS   64u
#define STEP_PASSES    1024u	   /* of records of other times: past.h */
#define LIST_BYTES_MAX (32u << 20) /* further files are only counted */
#define REPLY_BYTES    (32u << 10)
#define SHOWN_MAX      3u

struct level {
	uint64_t ino;
	uint64_t next; /* a directory's cookie, or a file's offset */
	size_t path_bytes;
	bool is_dir;
};

struct damaged {
	const struct runtime *rt;
	struct state *state;
	struct damaged_rule rule;
	struct ev_timer next_slice; /* active during a walk */
	uint64_t walk;		    /* its number */
	uint64_t cause_count;	    /* when a status last asked */
	int64_t began_raw_ns;
	int64_t rests_until_raw_ns;

	int64_t snapshot_ts_ns; /* 0: the walk is in the present */
	uint64_t snapshot_tag;
	struct level *levels;
	size_t depth, depth_max;
	char path[PATH_MAX]; /* a longer one is cut */

	uint64_t file_count;
	char **paths;
	size_t path_count, list_bytes;

	/* For the status: the last walk, until the present one knows more. */
	uint64_t shown_file_count;
	char shown[SHOWN_MAX][PATH_MAX];
	char *shown_list[SHOWN_MAX];
	size_t shown_count;
	DistributedFs__DamagedFiles page;
};

static bool any_object_is_damaged(void *ctx, struct kv *kv)
{
	struct catalog catalog;

	(void)ctx;
	return catalog_load(kv, &catalog) == RFS_ERR_OK &&
	       catalog.damaged_count > 0;
}

static bool is_in_damaged_object(void *ctx, struct kv *kv, uint64_t chunk,
				 bool in_snapshot)
{
	struct catalog_object object;
	struct catalog_place place;
	struct query_chunk record;

	(void)ctx;
	if (catalog_find(kv, chunk, &place, &object) != RFS_ERR_OK ||
	    !object.is_damaged)
		return false;
	return !in_snapshot || (query_chunk(kv, chunk, &record) == RFS_ERR_OK &&
				record.refs == 0);
}

const struct damaged_rule damaged_in_objects = {
	.has_any = any_object_is_damaged, .counts = is_in_damaged_object};

/* --- results --- */

static void forget_paths(struct damaged *d)
{
	while (d->path_count > 0)
		free(d->paths[--d->path_count]);
	free(d->paths);
	d->paths = NULL;
	d->file_count = d->list_bytes = 0;
}

static void add_path(struct damaged *d, size_t bytes)
{
	d->file_count++;
	if (d->list_bytes > LIST_BYTES_MAX)
		return;
	char **paths =
		reallocarray(d->paths, d->path_count + 1, sizeof(char *));

	if (paths == NULL)
		return;
	d->paths = paths;
	paths[d->path_count] = strndup(d->path, bytes);
	d->path_count += paths[d->path_count] != NULL;
	d->list_bytes += bytes + 4 * sizeof(char *);
}

static void show_paths(struct damaged *d)
{
	d->shown_file_count = d->file_count;
	d->shown_count = MIN(d->path_count, SHOWN_MAX);
	for (size_t i = 0; i < d->shown_count; i++) {
		snprintf(d->shown[i], PATH_MAX, "%s", d->paths[i]);
		d->shown_list[i] = d->shown[i];
	}
}

/* --- one step --- */

static void descend(struct damaged *d, struct level level)
{
	if (d->depth == d->depth_max) {
		struct level *levels = reallocarray(
			d->levels, 2 * d->depth + 16, sizeof(*levels));

		if (levels == NULL)
			return;
		d->levels = levels;
		d->depth_max = 2 * d->depth + 16;
	}
	d->levels[d->depth++] = level;
}

static bool take_name(void *ctx, const struct query_name *name)
{
	struct damaged *d = ctx;
	struct level *dir = &d->levels[d->depth - 1];
	const size_t at = dir->path_bytes;

	dir->next = name->cookie;
	if (!S_ISDIR(name->mode) && !S_ISREG(name->mode))
		return false;
	snprintf(d->path + at, sizeof(d->path) - at, "/%.*s",
		 (int)name->name.bytes, (const char *)name->name.data);
	descend(d, (struct level){.ino = pastino_own(name->ino),
				  .path_bytes = at + strlen(d->path + at),
				  .is_dir = S_ISDIR(name->mode)});
	return false;
}

static void step_in_dir(struct damaged *d, struct kv *kv, struct past *past)
{
	const size_t at = d->depth - 1;
	const uint64_t cookie = d->levels[at].next;
	bool end;

	if (query_readdir(kv, d->levels[at].ino, cookie, take_name, d, &end) ==
		    RFS_ERR_OK &&
	    d->levels[at].next != cookie)
		return;
	if (past->resume_cookie > cookie)
		d->levels[at].next = past->resume_cookie;
	else
		d->depth = at;
}

/* The catalog cannot be read from inside a walk of the map. */
struct batch {
	uint64_t chunks[STEP_EXTENTS];
	uint32_t count;
	uint64_t end;
};

static bool take_extent(void *ctx, const struct query_extent *extent)
{
	struct batch *batch = ctx;

	if (extent->chunk == 0)
		return true;
	batch->chunks[batch->count++] = extent->chunk;
	batch->end = extent->offset + extent->length;
	return batch->count < STEP_EXTENTS;
}

static void step_in_file(struct damaged *d, struct kv *present, struct kv *kv,
			 const struct past *past)
{
	struct level *file = &d->levels[d->depth - 1];
	struct batch batch = {.count = 0};
	const enum rfs_err err =
		query_map(kv, file->ino, file->next,
			  INODE_SIZE_MAX - file->next, take_extent, &batch);

	for (uint32_t i = 0; i < batch.count; i++) {
		if (!d->rule.counts(d->rule.ctx, present, batch.chunks[i],
				    d->snapshot_ts_ns != 0))
			continue;
		add_path(d, file->path_bytes);
		d->depth--;
		return;
	}
	if (err == RFS_ERR_OK && batch.count == STEP_EXTENTS)
		file->next = batch.end;
	else if (err == RFS_ERR_OK && past->stop_offset > file->next)
		file->next = past->stop_offset;
	else
		d->depth--;
}

static bool enter_next_snapshot(struct damaged *d, struct kv *kv)
{
	struct moment moment;

	d->snapshot_ts_ns = moment_after(kv, KEY_NAMED, d->snapshot_ts_ns);
	if (d->snapshot_ts_ns == 0 ||
	    moment_load(kv, d->snapshot_ts_ns, &moment) != RFS_ERR_OK)
		return false;
	d->snapshot_tag = moment.tag;
	snprintf(d->path, sizeof(d->path), "/" PASTINO_TOP_NAME "/snapshots/%s",
		 moment.name);
	descend(d, (struct level){.ino = INODE_ROOT,
				  .path_bytes = strlen(d->path),
				  .is_dir = true});
	return true;
}

/* False: the walk has ended. */
static bool step(struct damaged *d, struct kv *present)
{
	struct past past;
	struct kv *kv;

	if (d->depth == 0)
		return enter_next_snapshot(d, present);
	const struct level *level = &d->levels[d->depth - 1];

	if (past_open(&past, present,
		      d->snapshot_ts_ns == 0
			      ? level->ino
			      : pastino_make(d->snapshot_tag, level->ino),
		      &kv) != RFS_ERR_OK) {
		d->depth = 0; /* the snapshot was removed */
		return true;
	}
	past.passes_left = past.extent_passes_left = STEP_PASSES;
	if (level->is_dir)
		step_in_dir(d, kv, &past);
	else
		step_in_file(d, present, kv, &past);
	return true;
}

/* --- walks --- */

/* A long walk is followed by a rest of the same length. */
static void end_walk(struct damaged *d)
{
	const int64_t now_ns = clock_raw_ns();

	ev_timer_stop(d->rt->loop, &d->next_slice);
	d->rests_until_raw_ns = now_ns + MAX(REST_NS, now_ns - d->began_raw_ns);
	show_paths(d);
}

static void walk_slice(struct damaged *d)
{
	const int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct kv kv;

	if (state_begin_read(d->state, &kv) != RFS_ERR_OK)
		return;
	bool goes_on = d->rule.has_any(d->rule.ctx, &kv);

	while (goes_on && clock_raw_ns() < until_raw_ns)
		goes_on = step(d, &kv);
	if (!goes_on && !kv.failed)
		end_walk(d);
	state_end_read(d->state, &kv);
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	walk_slice(timer->data);
}

static void begin_walk(struct damaged *d)
{
	if (ev_is_active(&d->next_slice))
		return;
	forget_paths(d);
	d->walk++;
	d->began_raw_ns = clock_raw_ns();
	d->snapshot_ts_ns = 0;
	d->depth = 0;
	descend(d, (struct level){.ino = INODE_ROOT, .is_dir = true});
	ev_timer_again(d->rt->loop, &d->next_slice);
}

void damaged_forget(struct damaged *d)
{
	ev_timer_stop(d->rt->loop, &d->next_slice);
	d->walk++;
}

struct damaged_summary damaged_report(struct damaged *d, uint64_t cause_count)
{
	if (cause_count == 0) {
		d->cause_count = d->shown_count = d->shown_file_count = 0;
		return (struct damaged_summary){.file_count = 0};
	}
	if (!ev_is_active(&d->next_slice) &&
	    (cause_count != d->cause_count ||
	     clock_raw_ns() > d->rests_until_raw_ns)) {
		d->cause_count = cause_count;
		begin_walk(d);
		walk_slice(d);
	}
	if (d->file_count > d->shown_file_count)
		show_paths(d);
	return (struct damaged_summary){d->shown_file_count, d->shown_list,
					d->shown_count};
}

enum rfs_err damaged_answer(struct damaged *d,
			    const DistributedFs__ControlRequest *request,
			    DistributedFs__ControlReply *reply)
{
	const uint64_t from = request->damaged_from;
	DistributedFs__DamagedFiles *page = &d->page;

	if (request->damaged_walk == 0)
		begin_walk(d);
	else if (request->damaged_walk != d->walk)
		return RFS_ERR_STALE;
	if (from > d->path_count)
		return RFS_ERR_INVALID;
	distributed_fs__damaged_files__init(page);
	page->walk = d->walk;
	page->count = d->file_count;
	for (size_t bytes = 0;
	     from + page->n_paths < d->path_count && bytes < REPLY_BYTES;) {
		page->paths = d->paths + from;
		bytes += strlen(page->paths[page->n_paths++]) + 1;
	}
	page->end = !ev_is_active(&d->next_slice) &&
		    from + page->n_paths == d->path_count;
	/* The list must stay while the command reads it. */
	d->rests_until_raw_ns =
		MAX(d->rests_until_raw_ns, clock_raw_ns() + REST_NS);
	reply->damaged = page;
	return RFS_ERR_OK;
}

struct damaged *damaged_new(const struct runtime *rt, struct state *state,
			    const struct damaged_rule *rule)
{
	struct damaged *d = calloc(1, sizeof(*d));

	if (d == NULL)
		return NULL;
	d->rt = rt;
	d->state = state;
	d->rule = *rule;
	ev_timer_init(&d->next_slice, on_slice, 0., PAUSE_SEC);
	d->next_slice.data = d;
	return d;
}

void damaged_free(struct damaged *d)
{
	if (d == NULL)
		return;
	ev_timer_stop(d->rt->loop, &d->next_slice);
	forget_paths(d);
	free(d->levels);
	free(d);
}
