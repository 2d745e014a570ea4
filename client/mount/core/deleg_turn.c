/* The lengths of the readers' turns. */
#include "client/mount/core/deleg_turn.h"

#include "common/check.h"

/* Readers that ask within this time and two commits after their turn have
 * probably been interrupted. */
#define INTERRUPTED_NS (50 * NS_PER_MS)

bool deleg_turn_grant(struct deleg_turn *turn, int64_t now_ns,
		      int64_t used_raw_ns, int64_t commit_cost_ns)
{
	const bool was_short = turn->length_ns != 0 &&
			       now_ns - turn->since_raw_ns <
				       INTERRUPTED_NS + 2 * commit_cost_ns;

	CHECK(turn->state == DELEG_TURN_OWN);
	if (now_ns - used_raw_ns >= DELEG_TURN_IDLE_NS ||
	    (was_short && turn->length_ns == DELEG_TURN_LAST_NS))
		return false;
	turn->length_ns = was_short ? 2 * turn->length_ns : DELEG_TURN_FIRST_NS;
	turn->state = DELEG_TURN_SENDING;
	return true;
}

void deleg_turn_pass(struct deleg_turn *turn, int64_t now_ns)
{
	CHECK(turn->state != DELEG_TURN_OWN);
	turn->state = turn->state == DELEG_TURN_SENDING ? DELEG_TURN_SHOWN
							: DELEG_TURN_OWN;
	turn->is_awaited &= turn->state != DELEG_TURN_OWN;
	turn->since_raw_ns = now_ns;
}

int64_t deleg_turn_end_raw_ns(const struct deleg_turn *turn)
{
	CHECK(turn->state == DELEG_TURN_SHOWN);
	return turn->since_raw_ns +
	       (turn->is_awaited ? turn->length_ns : DELEG_TURN_IDLE_NS);
}
