/* The simulated disks do not count bytes, so the drill frees them by hand. */
#include "tests/sim/files/fswindow.h"

#include <stdlib.h>

#include "common/check.h"
#include "storaged/core/snapshot/history.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/files/fsdraw.h"
#include "tests/sim/files/fsdrill.h"

#define DAY_NS		 (86400 * NS_PER_SEC)
#define PUT_BYTES	 (60 * KIB)
#define KEPT_BYTES	 (400 * KIB) /* worth a writer's wait */
#define SMALL_DISK_BYTES MIB

struct fswindow {
	struct fsdrill drill;
	int64_t next_put_ns;
	bool wants_point;
};

static void set_disks(struct world *world, uint64_t small_bytes, bool are_low)
{
	for (uint32_t i = 0; i < world->node_count; i++) {
		struct volume *volume = &daemon_of(&world->nodes[i])->volume;

		volume->small_bytes = small_bytes;
		volume->low_until_ns = are_low ? INT64_MAX : 0;
	}
}

struct fswindow *fswindow_new(struct fsorder *order)
{
	struct fswindow *window = calloc(1, sizeof(*window));
	struct world *world = fsorder_world(order);

	CHECK(window);
	fsdrill_init(&window->drill, order, "window");
	if (world_chance(world, 0.5))
		set_disks(world, SMALL_DISK_BYTES / 4, false);
	window->wants_point = world_chance(world, 0.5);
	return window;
}

struct fs_op fswindow_draw(struct world *world)
{
	return (struct fs_op){.kind = world_chance(world, 0.8)
					      ? FS_DEFAULT_WINDOW
					      : FS_SET_WINDOW,
			      .offset = HISTORY_STEP_MIN_NS,
			      .length = world_chance(world, 0.9) ? DAY_NS : 0};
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
	set_disks(((struct fswindow *)ctx)->drill.world, 0, false);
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

static void fill_disks(void *ctx)
{
	set_disks(((struct fswindow *)ctx)->drill.world, 0, true);
}

/* The write needs the window's room: the disks are full until that is free. */
static bool has_given_way(void *ctx)
{
	struct fswindow *window = ctx;
	struct fsdrill *drill = &window->drill;

	if (look(window).meta.history.kept_bytes < KEPT_BYTES / 2)
		give_room(window);
	if (fsclient_error(drill->client) == RFS_ERR_NOSPC)
		world_violate(drill->world, 0, "window-gives-way",
			      "a write got ENOSPC");
	return fsdrill_has_written(drill);
}

static void shrink_disks(void *ctx)
{
	set_disks(((struct fswindow *)ctx)->drill.world, SMALL_DISK_BYTES,
		  false);
}

static bool is_small(void *ctx)
{
	return look(ctx).meta.history.kept_bytes <= SMALL_DISK_BYTES / 5;
}

bool fswindow_advance(struct fswindow *window)
{
	static const struct fsdrill_step steps[] = {
		{"window-off", give_room, has_removed_snapshots},
		{"window-off", NULL, is_off},
		{"window-keeps", NULL, is_on},
		{"window-keeps", NULL, keeps_much},
		{"window-keeps", NULL, has_point},
		{"window-gives-way", fill_disks, has_given_way},
		{"window-keeps", give_room, keeps_much},
		{"window-limit", shrink_disks, is_small},
		{"window-off", give_room, is_off},
		{NULL, NULL, NULL},
	};

	return fsdrill_advance(&window->drill, steps, window);
}
