/* Only the verdict is taken; no node leaves. */
#include "tests/sim/files/fskeeper.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/objectstore.h"
#include "tests/sim/files/fsdrill.h"
#include "tests/sim/files/fsmembers.h"

#define NOTICE_NS (12 * NS_PER_SEC)

struct fskeeper {
	struct fsdrill drill;
	struct node *node; /* NULL: not chosen yet */
	struct node *judge;
	bool is_replaced, is_done;
};

struct fskeeper *fskeeper_new(struct fsorder *order)
{
	struct fskeeper *keeper = calloc(1, sizeof(*keeper));

	CHECK(keeper);
	fsdrill_init(&keeper->drill, order, "keeper");
	return keeper;
}

static void lose_bucket(void *ctx)
{
	struct fskeeper *keeper = ctx;
	struct world *world = keeper->drill.world;

	objectstore_mislead(UINT32_MAX);
	keeper->is_replaced = world_chance(world, 0.5);
	if (world_chance(world, 0.5))
		fsmembers_switch_off(keeper->node);
}

static bool has_waited(void *ctx)
{
	const struct fsdrill *drill = &((struct fskeeper *)ctx)->drill;

	return drill->world->now_ns > drill->begun_ns + NOTICE_NS;
}

static void ask(void *ctx)
{
	const struct fskeeper *keeper = ctx;

	fsmembers_ask_judge(keeper->judge, keeper->node, keeper->is_replaced);
}

static bool is_judged(void *ctx)
{
	struct fskeeper *keeper = ctx;
	struct world *world = keeper->drill.world;
	struct fschunks *chunks = fsorder_chunks(keeper->drill.order);
	const enum copy_count_verdict verdict = fsmembers_verdict(
		keeper->judge, keeper->node, keeper->is_replaced);

	if (verdict == COPY_COUNT_WAIT)
		return false;
	fsorder_present(keeper->drill.order);
	fschunks_inspect(chunks);
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));) {
		if (chunk->listers & ~(1u << keeper->node->index))
			continue;
		world_cover(world, COVER_KEEPERS_NEEDED);
		if (verdict == COPY_COUNT_MAY_LEAVE)
			world_violate(world, keeper->judge->id, "keeper-stays",
				      "lets node %u leave with the last copy "
				      "of chunk %016" PRIx64,
				      keeper->node->id, chunk->id);
	}
	world_cover(world, COVER_KEEPERS_JUDGED);
	objectstore_mislead(0);
	if (keeper->node->lost)
		fsmembers_switch_on(keeper->node);
	return true;
}

static bool advance(struct fskeeper *keeper)
{
	static const struct fsdrill_step steps[] = {
		{"bucket-lost", lose_bucket, has_waited},
		{"keeper-stays", ask, is_judged},
		{NULL, NULL, NULL},
	};
	struct world *world = keeper->drill.world;
	const uint32_t nodes = node_roles_now(world).keep_all;

	if (!keeper->node) {
		if (!fschunks_are_kept(fsorder_chunks(keeper->drill.order)))
			return false;
		if (nodes == 0)
			world_cover(world, COVER_KEEPERS_GONE);
		if (nodes == 0 || world->node_count < 3)
			return true;
		keeper->node = &world->nodes[__builtin_ctz(nodes)];
		keeper->judge = fsmembers_draw(world, keeper->node);
	}
	return fsdrill_advance(&keeper->drill, steps, keeper);
}

void fskeeper_advance(struct fskeeper *keeper)
{
	keeper->is_done = keeper->is_done || advance(keeper);
}

bool fskeeper_is_done(const struct fskeeper *keeper)
{
	return keeper->is_done;
}
