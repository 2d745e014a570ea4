/* Keeps file time near the wall clocks: the leader asks all voters for their
 * time, and proposes what storaged/core/time/wallsteer.h decides. Every node
 * tells its timesyncd what it knows of the shift (shm/shiftpage.h). */
#ifndef RAFTFS_STORAGED_TIME_WALLCLOCKS_H
#define RAFTFS_STORAGED_TIME_WALLCLOCKS_H

#include "proto/control.pb-c.h"
#include "storaged/core/query.h"
#include "storaged/storaged.h"

struct wallclocks;

/* NULL: out of memory. Free it after the cluster and submit, which call back.
 */
struct wallclocks *wallclocks_new(struct storaged *s);
void wallclocks_free(struct wallclocks *clocks); /* may be NULL */

/* Call at least once a second. */
void wallclocks_tick(struct wallclocks *clocks);

/* The entry of this index has changed the shift, or begun an epoch. clocks may
 * be NULL. */
void wallclocks_shifted(struct wallclocks *clocks, uint64_t index);

/* UTC by this node's clock page. Empty: there is no reference, or no bound. */
struct interval wallclocks_reference(const struct storaged *s);

/* Fill in this node's wall clock and, on the leader, file time. */
void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status);

#endif
