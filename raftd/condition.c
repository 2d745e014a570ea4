/* From facts to bits, with patience. */
#include "raftd/condition.h"

#include <sys/param.h>

#include "raftd/core/raft.h"

/* A later look means that raftd did not run either. */
#define CONDITION_LATE_NS (3 * CONDITION_LOOK_NS / 2)

void condition_init(struct condition *condition, int64_t now_raw_ns)
{
	*condition = (struct condition){ .looked_raw_ns = now_raw_ns };
}

uint32_t condition_note(struct condition *condition,
			const struct condition_facts *facts,
			int64_t now_raw_ns)
{
	const struct condition_facts was = condition->facts;
	const int64_t passed_ns =
		MIN(now_raw_ns - condition->looked_raw_ns, CONDITION_LATE_NS);
	uint32_t unfit = 0;

	condition->facts = *facts;
	condition->looked_raw_ns = now_raw_ns;
	condition->unserved_ns += passed_ns;
	if (was.served || facts->served)
		condition->unserved_ns = 0;
	if (facts->asked_raw_ns != was.asked_raw_ns)
		condition->silent_ns = 0;
	if (facts->asked_raw_ns != 0)
		condition->silent_ns +=
			MIN(passed_ns, now_raw_ns - facts->asked_raw_ns);
	condition->stuck_ns += passed_ns;
	if (!facts->served || facts->applied_index != was.applied_index ||
	    facts->applied_index >= facts->commit_index)
		condition->stuck_ns = 0;

	if (facts->disk_full)
		unfit |= RAFT_UNFIT_DISK_FULL;
	if (condition->unserved_ns >= CONDITION_UNSERVED_NS)
		unfit |= RAFT_UNFIT_UNSERVED;
	if (facts->served && (condition->silent_ns >= RAFT_HUNG_NS ||
			      condition->stuck_ns >= CONDITION_STUCK_NS))
		unfit |= RAFT_UNFIT_HUNG;
	return unfit;
}
