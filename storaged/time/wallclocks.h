/* Keeps file time near the wall clocks: the leader asks all voters for their
 * time, and proposes what storaged/core/time/wallsteer.h decides. Every node
 * tells its timesyncd what it knows of the shift (shm/shiftpage.h). */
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
	struct shiftpage *const *shift; /* *shift may be NULL */
	const bool *restoring;
};

/* Returns NULL if out of memory. Free the result after the modules cluster and
 * submit, which call back. */
struct wallclocks *wallclocks_new(const struct wallclocks_deps *deps);
void wallclocks_free(struct wallclocks *clocks); /* may be NULL */

/* Call at least once a second. */
void wallclocks_tick(struct wallclocks *clocks);

/* Call it when the entry at `index` has changed the shift, or begun an epoch.
 * clocks may be NULL. */
void wallclocks_shifted(struct wallclocks *clocks, uint64_t index);

/* Returns UTC by this node's clock page. The interval is empty if there is no
 * reference, or no bound. */
struct interval wallclocks_reference(const struct runtime *rt);

/* `raftfs clock set`, on any node: step file time by by_ns from the time that
 * clock pages show in this epoch. After OK, done is called. Errors: STALE if
 * this node does not show that epoch; EXIST if the node has UTC from a
 * reference; RANGE if wallsteer_set() refuses the step. */
RFS_MUST_USE enum rfs_err wallclocks_set_date(struct wallclocks *clocks,
					      uint64_t epoch, int64_t by_ns,
					      submit_done *done, void *ctx);

/* Fill in this node's vote and, on the leader, file time. The vote is valid
 * until the next call. */
void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status);

#endif
