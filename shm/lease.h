/* Decides whether this node has a lease, and so may answer a read now without
 * asking other nodes (CONSENSUS.md G3, G4, L4).
 *
 * The check reads raftd's state from shared memory (shm/conspage.h), and then
 * timesyncd's clock. It must come before any file state is read. The read
 * linearizes at this check.
 */
#ifndef RAFTFS_SHM_LEASE_H
#define RAFTFS_SHM_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "shm/clockpage.h"
#include "shm/conspage.h"

/* Returns true if the lease in `cons` is valid at raw_now_ns. A node that has
 * applied the log up to conspage_read_index(cons) may then answer reads without
 * asking other nodes. The samples were read by the caller. `slept` says that
 * the machine was suspended since the lease was computed. */
bool lease_holds(const struct cons_sample *cons,
		 const struct clock_sample *clock, int64_t raw_now_ns,
		 bool slept);

/* The result of lease_check(): which reads the lease allows at the time of the
 * check. */
struct lease_point {
	/* The node may answer a read if it has applied this log entry, or if no
	 * unapplied command up to this entry can change the answer. */
	uint64_t read_index;
	uint64_t term;	     /* the Raft term for which read_index holds */
	int64_t left_ns;      /* time until the lease ends */
	/* the lease's full duration, counted from the log entry that grants it
	 */
	int64_t whole_ns;
};

/* Returns true if this node's lease is valid now, and only then writes *point.
 * It reads `cons`, then `clock`, then the system's clocks. Returns false if
 * either page is NULL, because the supervisor has not sent it yet. */
bool lease_check(const struct conspage *cons, const struct clockpage *clock,
		 struct lease_point *point);

#endif
