/* Decides whether this node may answer a read now without a message, because it
 * has a lease (CONSENSUS.md G3, G4, L4).
 *
 * The check reads the consensus page and then the clock page, before any state
 * is read. The read linearizes at this check. See also shm/conspage.h.
 */
#ifndef RAFTFS_SHM_LEASE_H
#define RAFTFS_SHM_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "shm/clockpage.h"
#include "shm/conspage.h"

/* Applies the lease rule to samples that were already read. Returns true if a
 * state that has applied conspage_read_index(cons) may answer without a
 * message. `slept` says that the machine was suspended since the lease was
 * computed. */
bool lease_holds(const struct cons_sample *cons,
		 const struct clock_sample *clock, int64_t raw_now_ns,
		 bool slept);

/* The reads that a lease allows at the moment of lease_check(). */
struct lease_point {
	/* The state may answer if it has applied this entry, or if no unapplied
	 * command up to this entry can change the answer. */
	uint64_t read_index;
	uint64_t term;	     /* the term of the log with those commands */
	int64_t left_ns;      /* time until the lease ends */
	int64_t whole_ns;     /* the lease's full duration, from its entry on */
};

/* Reads both pages in order, then the clocks, and returns true if the lease
 * holds. *point is written only in that case. Returns false if either page is
 * NULL because it was not handed out yet. */
bool lease_check(const struct conspage *cons, const struct clockpage *clock,
		 struct lease_point *point);

#endif
