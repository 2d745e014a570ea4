/* Remembers the signs of another time daemon. */
#include "timesyncd/core/rival.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"

/* Time daemons adjust the clock at least every 2048 s, so a longer gap than
 * GAP_MAX_NS is no polling interval. Another daemon counts as gone when it has
 * not acted for TURNS of its intervals. */
#define GAP_MAX_NS	(2400 * NS_PER_SEC)
#define TURNS		3
#define MEMORY_LEAST_NS (180 * NS_PER_SEC)

bool rival_is_active(const struct rival *rival, int64_t raw_ns)
{
	return raw_ns < rival->until_ns;
}

/* Returns the time since another time daemon acted at last_ns; 0 if it never
 * did, or too long ago. */
static int64_t turn_ns(int64_t last_ns, int64_t raw_ns)
{
	return last_ns != 0 && raw_ns - last_ns <= GAP_MAX_NS ? raw_ns - last_ns
							      : 0;
}

static bool note_sign(struct rival *rival, int64_t raw_ns, int64_t gap_ns)
{
	const bool is_new = !rival_is_active(rival, raw_ns);

	rival->seen_ns = raw_ns;
	rival->until_ns = MAX(rival->until_ns,
			      raw_ns + MAX(TURNS * gap_ns, MEMORY_LEAST_NS));
	return is_new;
}

bool rival_steered(struct rival *rival, int64_t raw_ns)
{
	const bool is_new =
		note_sign(rival, raw_ns, turn_ns(rival->seen_ns, raw_ns));

	rival->steered_until_ns = rival->until_ns;
	return is_new;
}

bool rival_stepped(struct rival *rival, int64_t raw_ns, int64_t by_ns,
		   int64_t ahead_ns)
{
	const int64_t gap_ns = turn_ns(rival->stepped_ns, raw_ns);

	if (llabs(ahead_ns) <= llabs(ahead_ns - by_ns))
		return false;
	rival->stepped_ns = raw_ns;
	return gap_ns != 0 && note_sign(rival, raw_ns, gap_ns);
}

void rival_forget_steps(struct rival *rival)
{
	rival->stepped_ns = 0;
	rival->until_ns = rival->steered_until_ns;
}
