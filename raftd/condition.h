/* Judges whether this node is fit to lead: the RAFT_UNFIT_HOST bits.
 *
 * It is unfit when its log cannot grow, or when its storaged is away, does not
 * answer, or does not apply committed entries: every forwarded write would go through
 * it. A process that hangs does not say so, so storaged is asked regularly.
 * Time in which raftd did not run does not count: the whole host was slow.
 *
 * Pure: no I/O, no clock.
 */
#ifndef RAFTFS_RAFTD_CONDITION_H
#define RAFTFS_RAFTD_CONDITION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define CONDITION_LOOK_NS     (250 * NS_PER_MS) /* between condition_note()s */
#define CONDITION_UNSERVED_NS (1 * NS_PER_SEC)	/* a restart is quicker */
#define CONDITION_STUCK_NS    (1 * NS_PER_SEC)	/* nothing applied */

struct condition_facts {
	bool disk_full;
	bool served;		/* storaged is attached and not restoring */
	uint64_t commit_index;
	uint64_t applied_index; /* as storaged said */
	int64_t asked_raw_ns;	/* the question it owes an answer to; 0: none */
};

struct condition {
	struct condition_facts facts;
	int64_t looked_raw_ns;
	/* For so long storaged has been away, has owed an answer, and has
	 * applied none of the entries that wait. */
	int64_t unserved_ns, silent_ns, stuck_ns;
};

/* At first storaged does not serve. */
void condition_init(struct condition *condition, int64_t now_raw_ns);

/* Note the present facts. Returns the bits. */
uint32_t condition_note(struct condition *condition,
			const struct condition_facts *facts,
			int64_t now_raw_ns);

#endif
