/* Measures the timeline on a follower, which ordering.h needs.
 *
 * A follower's main instance of the clock core measures the clock that its
 * sources show, which may be UTC. This second instance measures their timeline.
 * It has the same sources and shares every exchange, as in layers.h.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TIERLINE_H
#define RAFTFS_TIMESYNCD_CORE_TIERLINE_H

#include "timesyncd/core/follower.h"

/* Returns a new instance with the settings of `first`; NULL if memory runs out.
 * Free it with timesync_free(). */
struct timesync *tierline_new(const struct timesync *first, int64_t raw_ns);

/* Gives the instance `line` new settings. `config` is that of the main
 * instance. */
void tierline_configure(struct timesync *line,
			const struct timesync_config *config);

/* Call after the main instance `first` has taken `event`; this adds to that
 * step's effects. If the event is an exchange, `told` is the timeline that the
 * source sent. Otherwise it is NULL. */
void tierline_step(struct timesync *line, struct timesync *first,
		   struct follower *follower,
		   const struct timesync_event *event,
		   const struct timesync_clock *told,
		   struct timesync_effects *effects);

#endif
