/* Measures the cluster's internal time (the timeline) on a follower, a host
 * that is no node. ordering.h needs that time.
 *
 * A follower's main instance of the clock core measures the clock that its
 * sources give to users, which may be UTC. This second instance measures their
 * timeline. It has the same sources and shares every exchange, as in layers.h.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TIERLINE_H
#define RAFTFS_TIMESYNCD_CORE_TIERLINE_H

#include "timesyncd/core/follower.h"

/* Returns a second instance of the clock core, with the settings of the main
 * instance `first`; NULL if memory runs out. Free it with timesync_free(). */
struct timesync *tierline_new(const struct timesync *first, int64_t raw_ns);

/* Gives the instance `line` new settings. `config` is that of the main
 * instance. */
void tierline_configure(struct timesync *line,
			const struct timesync_config *config);

/* Passes `event` to the second instance `line`, after the main instance `first`
 * has taken it. Adds to the *effects of that step. If the event is an exchange,
 * `told` is the cluster's internal time that the source sent. Otherwise it is
 * NULL. */
void tierline_step(struct timesync *line, struct timesync *first,
		   struct follower *follower,
		   const struct timesync_event *event,
		   const struct timesync_clock *told,
		   struct timesync_effects *effects);

#endif
