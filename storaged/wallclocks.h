/* Keeps file time near the wall clocks: the leader asks all voters for their
 * time, and proposes what storaged/core/wallvote.h decides. */
#ifndef RAFTFS_STORAGED_WALLCLOCKS_H
#define RAFTFS_STORAGED_WALLCLOCKS_H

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

/* Fill in this node's wall clock and, on the leader, file time. */
void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status);

#endif
