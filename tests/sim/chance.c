/* The random draws of world.h. They have an object of their own, so that the
 * clock simulator links them without the rest of this simulator. */
#include <math.h>

#include "common/check.h"
#include "tests/sim/world.h"

bool world_chance(struct world *world, double probability)
{
	return probability > 0 && prng_unit(&world->prng) < probability;
}

int64_t world_between(struct world *world, int64_t low, int64_t high)
{
	CHECK(low <= high);
	return low +
	       (int64_t)prng_below(&world->prng, (uint64_t)(high - low) + 1);
}

int64_t world_exponential(struct world *world, int64_t mean)
{
	return (int64_t)(-log(1.0 - prng_unit(&world->prng)) * (double)mean);
}
