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

/* NULL: out of memory. Free it after the cluster and submit, which call back.
 */
struct wallclocks *wallclocks_new(const struct wallclocks_deps *deps);
void wallclocks_free(struct wallclocks *clocks); /* may be NULL */

/* Call at least once a second. */
void wallclocks_tick(struct wallclocks *clocks);

/* The entry of this index has changed the shift, or begun an epoch. clocks may
 * be NULL. */
void wallclocks_shifted(struct wallclocks *clocks, uint64_t index);

/* UTC by this node's clock page. Empty: there is no reference, or no bound. */
struct interval wallclocks_reference(const struct runtime *rt);

/* `raftfs clock set`, on any node: step file time by by_ns from the time that
 * clock pages show in this epoch. After OK, done is called. STALE: this node
 * does not show that epoch. EXIST: it has UTC. RANGE: see wallsteer_set(). */
RFS_MUST_USE enum rfs_err wallclocks_set_date(struct wallclocks *clocks,
					      uint64_t epoch, int64_t by_ns,
					      submit_done *done, void *ctx);

/* Fill in this node's vote and, on the leader, file time. The vote is valid
 * until the next call. */
void wallclocks_report(struct wallclocks *clocks,
		       const struct query_state *state,
		       DistributedFs__StorageStatus *status);

#endif
