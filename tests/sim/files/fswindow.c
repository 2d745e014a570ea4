/* The simulated disks do not count bytes, so the drill frees them by hand. */
#include "tests/sim/files/fswindow.h"

#include <stdlib.h>

#include "common/check.h"
#include "storaged/core/snapshot/history.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/files/fsdraw.h"
#include "tests/sim/files/fsdrill.h"

#define DAY_NS	    (86400 * NS_PER_SEC)
#define PUT_BYTES   (60 * KIB)
#define KEPT_BYTES  (400 * KIB) /* worth a writer's wait */
#define LACK_BYTES  (100 * KIB) /* of full disks, below their reserve */
#define LIMIT_BYTES (200 * KIB)
/* The reserve of simulated nodes, and so little room that the window matters.
 * That is a little more than a fifth of the smaller disk, and less of the
 * larger one. */
#define RESERVE_BYTES MIB
#define FREE_BYTES    (RESERVE_BYTES + MIB)
#define SMALLER_BYTES (9 * MIB)
#define LARGER_BYTES  (12 * MIB)
#define WATCHED_NS    (4 * NS_PER_SEC)

struct fswindow {
	struct fsdrill drill;
	int64_t next_put_ns;
	bool wants_point;
	bool limits;		    /* among the random faults */
	struct meta_history before; /* when the disks last changed */
};

struct fswindow *fswindow_new(struct fsorder *order)
{
	struct fswindow *window = calloc(1, sizeof(*window));
	struct world *world = fsorder_world(order);

	CHECK(window);
	fsdrill_init(&window->drill, order, "window");
	window->limits = world_chance(world, 0.5);
	window->wants_point = world_chance(world, 0.5);
	return window;
}

struct fs_op fswindow_draw(const struct fswindow *window)
{
	struct world *world = window->drill.world;
	const bool limits =
		window->limits && fsorder_has_risen(window->drill.order);

	return (struct fs_op){.kind = world_chance(world, 0.8)
					      ? FS_DEFAULT_WINDOW
					      : FS_SET_WINDOW,
			      .offset = HISTORY_STEP_MIN_NS,
			      .length = world_chance(world, 0.9) ? DAY_NS : 0,
			      .limit_bytes = limits ? LIMIT_BYTES / 4 : 0};
}

/* --- the drill --- */

struct seen {
	struct meta meta;
	bool has_work;
};

static struct seen look(const struct fswindow *window)
{
	struct seen seen;
	struct kv kv;

	fsorder_begin_read(window->drill.order, &kv);
	CHECK(meta_load(&kv, &seen.meta) == RFS_ERR_OK);
	seen.has_work = history_work_ns(&kv, &seen.meta) != 0;
	fsorder_end_read(window->drill.order);
	return seen;
}

static void set_disks(struct fswindow *window, uint64_t total_bytes,
		      uint64_t free_bytes)
{
	const struct world *world = window->drill.world;

	window->before = look(window).meta.history;
	for (uint32_t i = 0; i < world->node_count; i++) {
		struct volume *volume = &daemon_of(&world->nodes[i])->volume;

		volume->small_bytes = total_bytes;
		volume->free_bytes = free_bytes;
		volume->low_until_ns = 0;
	}
}

static bool has_freed(const struct fswindow *window)
{
	return look(window).meta.history.kept_bytes + LACK_BYTES <
	       window->before.kept_bytes;
}

/* Repeats the operation until it has succeeded. */
static bool has_done(struct fswindow *window, struct fs_op op)
{
	if (!window->drill.has_succeeded &&
	    !fsclient_is_busy(window->drill.client))
		fsdrill_call(&window->drill, &op);
	return window->drill.has_succeeded;
}

static bool is_off(void *ctx)
{
	return has_done(ctx, (struct fs_op){.kind = FS_SET_WINDOW}) &&
	       !look(ctx).has_work;
}

static bool has_removed_snapshots(void *ctx)
{
	struct fswindow *window = ctx;
	const struct fs_tree *tree = fsorder_present(window->drill.order);

	for (uint32_t i = 0; i < FS_SNAPSHOTS; i++) {
		if (!tree->snapshots[i].tree)
			continue;
		window->drill.has_succeeded = false;
		has_done(window,
			 (struct fs_op){.kind = FS_REMOVE_SNAPSHOT, .name = i});
		return false;
	}
	return !fsclient_is_busy(window->drill.client);
}

static void give_room(void *ctx)
{
	set_disks(ctx, 0, 0);
}

static bool is_on(void *ctx)
{
	return has_done(ctx, (struct fs_op){.kind = FS_DEFAULT_WINDOW,
					    .offset = HISTORY_STEP_MIN_NS,
					    .length = DAY_NS});
}

/* Each put has a step of its own. */
static bool keeps_much(void *ctx)
{
	struct fswindow *window = ctx;
	struct fsdrill *drill = &window->drill;

	if (fsclient_is_busy(drill->client) ||
	    drill->world->now_ns < window->next_put_ns)
		return false;
	if (look(window).meta.history.kept_bytes >= KEPT_BYTES)
		return true;
	const struct fs_op put = fsdraw_put(
		drill->world, fsorder_present(drill->order), PUT_BYTES);

	window->next_put_ns = drill->world->now_ns + 2 * HISTORY_STEP_MIN_NS;
	fsdrill_call(drill, &put);
	return false;
}

/* A writer waits for an undo point in any case, so only some runs have one. */
static bool has_point(void *ctx)
{
	const struct fswindow *window = ctx;

	return !window->wants_point ||
	       has_done(ctx, (struct fs_op){.kind = FS_UNDO_POINT,
					    .length = 10 * NS_PER_SEC});
}

static void leave_a_fifth(void *ctx)
{
	set_disks(ctx, SMALLER_BYTES, FREE_BYTES);
}

static bool has_kept_all(void *ctx)
{
	const struct fswindow *window = ctx;
	struct world *world = window->drill.world;
	const struct meta_history now = look(window).meta.history;

	if (now.since_ns != window->before.since_ns ||
	    now.moment_count < window->before.moment_count)
		world_violate(world, 0, "window-keeps",
			      "a tree has left, although a fifth is free");
	return world->now_ns - window->drill.begun_ns > WATCHED_NS;
}

static void leave_less(void *ctx)
{
	set_disks(ctx, LARGER_BYTES, FREE_BYTES);
}

static bool has_left_room(void *ctx)
{
	return has_freed(ctx);
}

static void fill_disks(void *ctx)
{
	set_disks(ctx, LARGER_BYTES, RESERVE_BYTES - LACK_BYTES);
}

/* The write needs the window's room: the disks are full until that is free. */
static bool has_given_way(void *ctx)
{
	struct fswindow *window = ctx;
	struct fsdrill *drill = &window->drill;

	if (has_freed(window))
		give_room(window);
	if (fsclient_error(drill->client) == RFS_ERR_NOSPC)
		world_violate(drill->world, 0, "window-gives-way",
			      "a write got ENOSPC");
	return fsdrill_has_written(drill);
}

static bool is_limited(void *ctx)
{
	return has_done(ctx, (struct fs_op){.kind = FS_DEFAULT_WINDOW,
					    .offset = HISTORY_STEP_MIN_NS,
					    .length = DAY_NS,
					    .limit_bytes = LIMIT_BYTES}) &&
	       look(ctx).meta.history.kept_bytes <= LIMIT_BYTES;
}

bool fswindow_advance(struct fswindow *window)
{
	static const struct fsdrill_step steps[] = {
		{"window-off", give_room, has_removed_snapshots},
		{"window-off", NULL, is_off},
		{"window-keeps", NULL, is_on},
		{"window-keeps", NULL, keeps_much},
		{"window-keeps", leave_a_fifth, has_kept_all},
		{"window-margin", leave_less, has_left_room},
		{"window-keeps", give_room, keeps_much},
		{"window-keeps", NULL, has_point},
		{"window-gives-way", fill_disks, has_given_way},
		{"window-keeps", give_room, keeps_much},
		{"window-limit", NULL, is_limited},
		{"window-off", give_room, is_off},
		{NULL, NULL, NULL},
	};

	return fsdrill_advance(&window->drill, steps, window);
}
