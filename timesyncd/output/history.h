/* The history of the clock since this process started, for `raftfs clock plot`:
 * a bounded list of points, equally spaced.
 *
 * When the list is full, every other point is dropped and the spacing doubles.
 * So the list always reaches back to the start, in 240 points or more, whatever
 * the age.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_HISTORY_H
#define RAFTFS_TIMESYNCD_OUTPUT_HISTORY_H

#include <stdint.h>

#include "timesyncd/core/timesync.h"

#define HISTORY_POINTS_MAX 480u
#define HISTORY_EVERY_NS   INT64_C(1000000000) /* the initial spacing */

struct history_peer {
	uint32_t node;
	int32_t drift_ppb;
	int64_t offset_ns; /* the peer's time minus this node's; 0 if unknown */
	int64_t delay_ns;
	bool truechimer;
};

struct history_point {
	int64_t raw_ns;
	int64_t to_wall_ns; /* cluster minus wall clock */
	int64_t bound_ns;   /* -1 without a bound; to_wall_ns is then invalid */
	int32_t drift_ppb;
	enum timesync_quality quality;
	uint32_t peer_count;
	struct history_peer peers[TIMESYNC_PEERS_MAX];
};

/* A zeroed struct is an empty history. */
struct history {
	struct history_point points[HISTORY_POINTS_MAX]; /* oldest first */
	uint32_t count;
	int64_t every_ns; /* the spacing; 0 means HISTORY_EVERY_NS */
};

/* Records the clock as a new point, if the last point is old enough. With
 * lacks_utc, the clock stands in for UTC, and the point gets no bound. */
void history_add(struct history *history, int64_t raw_ns, int64_t wall_ns,
		 const struct timesync *timesync,
		 const struct timesync_clock *clock, bool lacks_utc);

/* Appends a finished point, if a point is due. */
void history_put(struct history *history, const struct history_point *point);

#endif
