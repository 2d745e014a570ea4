/* May this node answer a read by itself, right now (rules G3, G4, L4)?
 *
 * Looks at the consensus page, then at the clock page, before any state is
 * read; the read linearizes at this look. CONSENSUS.md, shm/conspage.h.
 */
#ifndef RAFTFS_SHM_LEASE_H
#define RAFTFS_SHM_LEASE_H

#include <stdbool.h>
#include <stdint.h>

#include "shm/clockpage.h"
#include "shm/conspage.h"

/* The rule itself, on what was read: true when a state that has applied
 * conspage_read_index(cons) may answer without a message. slept: the machine was
 * suspended since the lease was computed. */
bool lease_holds(const struct cons_sample *cons,
		 const struct clock_sample *clock, int64_t raw_now_ns,
		 bool slept);

/* The reads that a lease allows at the moment of the look. */
struct lease_point {
	uint64_t read_index; /* the state must have applied it, or no command
			      * after the state's last one up to this one may
			      * change the answer */
	uint64_t term;	     /* which those commands belong to */
	int64_t left_ns;      /* of the lease, */
	int64_t whole_ns;     /* which lasts so long from its entry on */
};

/* Read both pages, in order, then the clocks, and judge. Either page may be
 * NULL (none was handed out yet): false. *point is written on true. */
bool lease_check(const struct conspage *cons, const struct clockpage *clock,
		 struct lease_point *point);

#endif
