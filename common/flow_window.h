/* Paces the transfers over one path, and tells a slow path from a dead one
 * (STORAGE.md E15). Pure: the caller passes the time of one monotonic clock.
 *
 * The window limits the bytes in flight, so that a transfer takes about
 * delay_ns. It begins at min_bytes and doubles with each round of transfers
 * that are quicker. A slower round shrinks it in proportion (Little's law).
 *
 * A transfer has no deadline. Its owner gives it up when
 * flow_window_silent_ns() is too long.
 */
#ifndef RAFTFS_COMMON_FLOW_WINDOW_H
#define RAFTFS_COMMON_FLOW_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

struct flow_window_limits {
	/* enough for two transfers, which keep a link busy */
	uint64_t min_bytes;
	uint64_t max_bytes;
	int64_t delay_ns; /* well above the latency of the idle path */
};

/* Callers may only read the fields. */
struct flow_window {
	struct flow_window_limits limits;
	uint64_t limit_bytes;
	uint64_t flight_bytes;
	uint64_t filled_bytes; /* flight_bytes after the last transfer began */
	/* Time of the last progress; 0 before the first. */
	int64_t moved_ns;
	int64_t served_ns; /* the last arrival, or the end of an idle time */
	int64_t newest_ns; /* When the newest of the arrived transfers began. */
	/* Decaying sums: the path was busy for pace_ns to carry pace_bytes. */
	int64_t pace_ns;
	uint64_t pace_bytes;
};

void flow_window_init(struct flow_window *window,
		      const struct flow_window_limits *limits);

/* One more transfer may begin, of any size. */
bool flow_window_has_room(const struct flow_window *window);

/* A transfer begins; an urgent one may do so without room. It ends with one of
 * the next two calls, with the same bytes. */
void flow_window_begin(struct flow_window *window, uint64_t bytes,
		       int64_t now_ns);
void flow_window_arrived(struct flow_window *window, uint64_t bytes,
			 int64_t begun_ns, int64_t now_ns);
/* The transfer was refused or given up. limit_bytes does not change. */
void flow_window_dropped(struct flow_window *window, uint64_t bytes);

/* A part of some transfer has crossed the path. */
void flow_window_moved(struct flow_window *window, int64_t now_ns);

/* Returns the time without progress for a transfer that is in flight since
 * begun_ns. Progress of other transfers counts, because this one may wait
 * behind them. It no longer counts once a transfer has arrived that began more
 * than delay_ns after this one. */
int64_t flow_window_silent_ns(const struct flow_window *window,
			      int64_t begun_ns, int64_t now_ns);

/* An estimate of the time for all bytes in flight and `bytes` more. A path
 * counts as fast until it is measured, and again after an idle minute. */
int64_t flow_window_wait_ns(const struct flow_window *window, uint64_t bytes,
			    int64_t now_ns);

#endif
