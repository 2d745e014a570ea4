/* Judges whether this node is fit to lead: the RAFT_UNFIT_HOST bits.
 *
 * The node is unfit when its log cannot grow, or when its storaged is away,
 * does not answer, or does not apply committed entries. Every forwarded write
 * would go through that storaged. A process that hangs does not say so, so
 * storaged is asked regularly. Time in which raftd did not run does not count:
 * the whole host was slow.
 *
 * Pure: no I/O, no clock.
 */
#ifndef RAFTFS_RAFTD_CONDITION_H
#define RAFTFS_RAFTD_CONDITION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* The interval at which condition_note() is called. */
#define CONDITION_LOOK_NS     (250 * NS_PER_MS)
/* A node is unfit once storaged has been away for this long. A restart of
 * storaged takes less time. */
#define CONDITION_UNSERVED_NS (1 * NS_PER_SEC)
/* storaged counts as hung once committed entries have waited for this long, and
 * it has applied none of them. */
#define CONDITION_STUCK_NS    (1 * NS_PER_SEC)

struct condition_facts {
	bool disk_full;
	bool served;		/* storaged is attached and not restoring */
	uint64_t commit_index;
	uint64_t applied_index; /* as storaged last reported it */
	/* Raw time at which storaged was sent the last question, while its
	 * answer is outstanding; otherwise 0. */
	int64_t asked_raw_ns;
};

struct condition {
	struct condition_facts facts;
	int64_t looked_raw_ns;
	/* The present durations of three faults of storaged: it is away; it has
	 * not answered a question; it applies no entry although committed
	 * entries wait. */
	int64_t unserved_ns, silent_ns, stuck_ns;
};

/* Starts the judging. storaged counts as away until condition_note() is told
 * otherwise. */
void condition_init(struct condition *condition, int64_t now_raw_ns);

/* Records the present facts. Returns the RAFT_UNFIT_HOST bits that apply
 * now. */
uint32_t condition_note(struct condition *condition,
			const struct condition_facts *facts,
			int64_t now_raw_ns);

#endif
