/* Explains in sentences, for `raftfs status`, why the election timeout, the
 * heartbeat interval and the leases have their present values. */
#ifndef RAFTFS_RAFTD_EXPLAIN_H
#define RAFTFS_RAFTD_EXPLAIN_H

#include <stdint.h>

#include "common/config/config.h"
#include "raftd/core/raft.h"

#define EXPLAIN_BYTES 200

struct explain {
	/* What determines the election timeout, followed by all inputs and
	 * limits. */
	char timeout[EXPLAIN_BYTES];
	char heartbeat[EXPLAIN_BYTES];
	/* What determines the heartbeat interval, in one word; a static string.
	 */
	const char *heartbeat_reason;
	char slots[EXPLAIN_BYTES];
	char lease[EXPLAIN_BYTES];
	char setting[EXPLAIN_BYTES]; /* how long leases last, and why */
	char handed_over[EXPLAIN_BYTES];
};

/* One sentence each for `raftfs status raft`; handed_over is "" when this node
 * never handed over by itself.
 *
 *   handed_over_to  the name of the node that the last hand-over went to
 *   now_raw_ns      the present: instants are given as distances from it
 *
 * Pure, never fails; what does not fit is cut. */
void explain(const struct raft_view *view, const struct config *config,
	     const char *handed_over_to, int64_t now_raw_ns,
	     struct explain *explain);

/* Fills in only explain->setting. */
void explain_setting(const struct raft_view *view, struct explain *explain);

#endif
