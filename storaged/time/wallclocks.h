/* Keeps file time, the cluster's time as users see it, near the hosts' wall
 * clocks.
 *
 * File time is the cluster's internal time plus an offset, the "shift". The
 * leader asks all voters for their time, and proposes the change of the shift
 * that storaged/core/time/wallsteer.h decides. Every node tells its timesyncd
 * what it knows of the shift (shm/shiftpage.h).
 */
#ifndef RAFTFS_STORAGED_TIME_WALLCLOCKS_H
#define RAFTFS_STORAGED_TIME_WALLCLOCKS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/control.pb-c.h"
#include "storaged/core/query.h"
#include "storaged/log/submit.h"
#include "storaged/runtime.h"

struct wallclocks;

struct wallclocks_deps {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct raftd_link *raftd_link;
	struct cluster *cluster;
	struct submit *submit;
	/* Points to the caller's pointer to a shared-memory page; that pointer
	 * may be NULL. The page tells timesyncd the offset from the cluster's
	 * internal time to the time that users see. */
	struct shiftpage *const *shift;
	const bool *restoring;
};

/* Returns NULL if out of memory. Call wallclocks_free() only after the modules
 * cluster and submit are freed, because they call back into this one. */
struct wallclocks *wallclocks_new(const struct wallclocks_deps *deps);
void wallclocks_free(struct wallclocks *clocks); /* may be NULL */

/* Call at least once a second. */
void wallclocks_tick(struct wallclocks *clocks);

/* Call it when the log entry at `index` has changed the offset (shift) from the
 * cluster's internal time to the time that users see. Also call it when the
 * entry has begun a new clock epoch, which means that a new leader's clock
 * defines the internal time. `clocks` may be NULL. */
void wallclocks_shifted(struct wallclocks *clocks, uint64_t index);

/* Returns an interval that contains the present UTC, from timesyncd's shared
 * page. The interval is empty if this node has no reference clock, or no bound
 * on its error. */
struct interval wallclocks_reference(const struct runtime *rt);

/* Carries out `raftfs clock set`, on any node: steps the time that users see by
 * by_ns. `epoch` identifies the leader's time scale against which the caller
 * has computed by_ns. After OK, done() is called. Errors: STALE if this node's
 * clock is in another epoch; EXIST if the node has UTC from a reference clock;
 * RANGE if wallsteer_set() refuses the step. */
RFS_MUST_USE enum rfs_err wallclocks_set_date(struct wallclocks *clocks,
					      uint64_t epoch, int64_t by_ns,
					      submit_done *done, void *ctx);

/* Writes this node's wall-clock reading into *status. The leader compares these
 * readings to steer file time, the time that users see. On the leader, the call
 * also writes the state of file time. The reading in *status is valid until the
 * next call. */
void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status);

#endif
