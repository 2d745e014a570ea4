/* The timeline on a follower, for ordering.h.
 *
 * A follower's main instance of the clock core measures the clock that its
 * sources show, which may be UTC. This second instance measures their timeline.
 * It has the same sources and shares every exchange, as in layers.h.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TIERLINE_H
#define RAFTFS_TIMESYNCD_CORE_TIERLINE_H

#include "timesyncd/core/follower.h"

/* An instance with the settings of `first`, for timesync_free(). NULL: out of
 * memory. */
struct timesync *tierline_new(const struct timesync *first, int64_t raw_ns);

/* As timesync_configure(), with the settings of the main instance. */
void tierline_configure(struct timesync *line,
			const struct timesync_config *config);

/* Call this after the main instance `first` has taken `event`; it adds to that
 * step's effects. `told` is the source's timeline if the event is an exchange,
 * else NULL. */
void tierline_step(struct timesync *line, struct timesync *first,
		   struct follower *follower,
		   const struct timesync_event *event,
		   const struct timesync_clock *told,
		   struct timesync_effects *effects);

#endif
