/* Most simulated chunks have a few KiB. They go along cascades and in slices
 * all the same, so that each fault meets those. The scenario `thin` has real
 * sizes.
 */
#include "storaged/core/copies/cascade.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

#define SMALL_SLICE_BYTES 700u

REPLACE(cascade_is_worthwhile, draw_worthwhile);
ORIGINAL(cascade_is_worthwhile, real_worthwhile);
REPLACE(cascade_slice_bytes, draw_slice_bytes);
ORIGINAL(cascade_slice_bytes, real_slice_bytes);
REPLACE(cascade_set_aside, count_aside);
ORIGINAL(cascade_set_aside, real_set_aside);

static bool scales_down(void)
{
	struct world *world = task_current()->world;

	return world->options.scenario != SCENARIO_THIN &&
	       world_chance(world, 0.6);
}

bool draw_worthwhile(uint64_t bytes, uint64_t direct_bytes)
{
	return scales_down() || real_worthwhile(bytes, direct_bytes);
}

uint64_t draw_slice_bytes(const struct cascade *cascade)
{
	return scales_down() ? SMALL_SLICE_BYTES : real_slice_bytes(cascade);
}

void count_aside(struct cascade_peer *peer, int64_t now_ns)
{
	world_cover(task_current()->world, COVER_PEERS_ASIDE);
	real_set_aside(peer, now_ns);
}
