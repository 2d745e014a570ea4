/* Limits the bytes in flight over one network path, and tells a slow path from
 * a dead one (STORAGE.md E15). It reads no clock: the caller passes the time of
 * one monotonic clock.
 *
 * The limit, or window, is adjusted so that a transfer takes about delay_ns. It
 * begins at min_bytes, and doubles with each round of transfers that are
 * quicker than that. A slower round shrinks it in proportion (Little's law).
 *
 * A transfer has no deadline. The caller gives it up when
 * flow_window_silent_ns() is too long.
 */
#ifndef RAFTFS_COMMON_FLOW_WINDOW_H
#define RAFTFS_COMMON_FLOW_WINDOW_H

#include <stdbool.h>
#include <stdint.h>

struct flow_window_limits {
	/* The smallest window. It should hold two transfers, which keeps a link
	 * busy. */
	uint64_t min_bytes;
	uint64_t max_bytes;
	/* The time that a transfer should take. It must be well above the
	 * latency of the idle path. */
	int64_t delay_ns;
};

/* Callers may only read the fields. */
struct flow_window {
	struct flow_window_limits limits;
	uint64_t limit_bytes;
	uint64_t flight_bytes;
	uint64_t filled_bytes; /* flight_bytes after the last transfer began */
	/* Time of the last progress; 0 before the first. */
	int64_t moved_ns;
	/* The later of two times: when a transfer was last completed, and when
	 * a transfer last began on an idle path. */
	int64_t served_ns;
	/* The latest start time of any completed transfer. */
	int64_t newest_ns;
	/* The path's measured speed: it was busy for pace_ns to carry
	 * pace_bytes. Both sums are halved at each completed transfer, so old
	 * samples fade. */
	int64_t pace_ns;
	uint64_t pace_bytes;
};

void flow_window_init(struct flow_window *window,
		      const struct flow_window_limits *limits);

/* Returns true if one more transfer may begin, whatever its size. */
bool flow_window_has_room(const struct flow_window *window);

/* Reports that a transfer begins. An urgent one may begin even if the window is
 * full. Report its end with flow_window_arrived() or flow_window_dropped(), and
 * the same `bytes`. */
void flow_window_begin(struct flow_window *window, uint64_t bytes,
		       int64_t now_ns);
void flow_window_arrived(struct flow_window *window, uint64_t bytes,
			 int64_t begun_ns, int64_t now_ns);
/* The transfer was refused or given up. limit_bytes does not change. */
void flow_window_dropped(struct flow_window *window, uint64_t bytes);

/* Reports progress: a part of some transfer has crossed the path. */
void flow_window_moved(struct flow_window *window, int64_t now_ns);

/* Returns for how long a transfer that began at begun_ns has seen no progress.
 * The progress of other transfers counts too, because this transfer may be
 * queued behind them. That ends once a much later transfer has overtaken this
 * one. "Much later" means that it began more than delay_ns after this one. */
int64_t flow_window_silent_ns(const struct flow_window *window,
			      int64_t begun_ns, int64_t now_ns);

/* Estimates the time to transfer all bytes in flight, and `bytes` more. A path
 * is assumed to be fast until it is measured, and again after an idle minute.
 */
int64_t flow_window_wait_ns(const struct flow_window *window, uint64_t bytes,
			    int64_t now_ns);

#endif
