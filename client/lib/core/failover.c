/* The times of searches, checks and returns. */
#include "client/lib/core/failover.h"

#include <sys/param.h>

/* A node sends a notice twice a second while it owes an answer. */
#define SILENT_NS    (1500 * NS_PER_MS)
#define PAUSE_MIN_NS (50 * NS_PER_MS)
#define PAUSE_MAX_NS NS_PER_SEC
#define HOLD_MIN_NS  (2 * NS_PER_SEC)
#define HOLD_MAX_NS  (32 * NS_PER_SEC)
#define RELAPSE_NS   (10 * NS_PER_SEC)

/* From when on the link is of no use. */
static int64_t useless_ns(const struct inflight *inflight)
{
	if (!inflight->connected)
		return 0;
	if (inflight->silent_ns == 0)
		return INT64_MAX;
	return inflight->silent_ns + (inflight->is_node_sick ? 0 : SILENT_NS);
}

int64_t failover_search_due_ns(const struct failover *failover,
			       const struct inflight *inflight)
{
	const int64_t from_ns = useless_ns(inflight);
	const int64_t due_ns = MAX(from_ns, failover->search_ns);

	if (!failover->has_tried_home)
		return INT64_MAX;
	return inflight->connected ? MAX(due_ns, failover->stay_ns) : due_ns;
}

void failover_search_failed(struct failover *failover, int64_t now_ns)
{
	if (now_ns - failover->search_ns > RELAPSE_NS)
		failover->search_pause_ns = 0;
	failover->search_pause_ns =
		MIN(2 * failover->search_pause_ns + PAUSE_MIN_NS, PAUSE_MAX_NS);
	failover->search_ns = now_ns + failover->search_pause_ns;
}

bool failover_is_check_due(const struct failover *failover, int64_t now_ns)
{
	return failover->is_away && now_ns >= failover->check_ns;
}

bool failover_checked(struct failover *failover,
		      const struct inflight *inflight, bool is_well,
		      int64_t now_ns)
{
	/* A client without calls may take an answer much later. */
	const bool is_fresh =
		now_ns - failover->check_ns <= 2 * FAILOVER_ASK_NS;

	failover->check_ns = now_ns + FAILOVER_ASK_NS;
	if (!is_well || failover->well_ns == 0)
		failover->well_ns = is_well ? now_ns : 0;
	return is_well && is_fresh &&
	       (now_ns - failover->well_ns >= failover->hold_ns ||
		now_ns >= MAX(useless_ns(inflight), failover->stay_ns));
}

void failover_connected(struct failover *failover, bool is_away, int64_t now_ns)
{
	const bool is_relapse =
		failover->moved_ns != 0 &&
		now_ns - MAX(failover->moved_ns, failover->stay_ns) <
			RELAPSE_NS;

	if (!is_away && !failover->is_away)
		return;
	if (is_away)
		failover->hold_ns =
			is_relapse ? MIN(2 * failover->hold_ns, HOLD_MAX_NS)
				   : HOLD_MIN_NS;
	/* The first move, and each move from home, may come at once. */
	failover->stay_ns =
		is_away && is_relapse ? now_ns + failover->hold_ns / 4 : 0;
	failover->moved_ns = now_ns;
	failover->search_pause_ns = 0;
	failover->well_ns = 0;
	failover->is_away = is_away;
}

void failover_ask(DistributedFs__FileRequest *request)
{
	request->id = UINT64_MAX;
	request->op = DISTRIBUTED_FS__FILE_OP__OP_SYNC_POINT;
	request->if_well = true;
}
