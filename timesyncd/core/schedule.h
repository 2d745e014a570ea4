/* Decides when one peer is asked: often while that helps, and otherwise once in
 * each sync_interval. There are four modes:
 *
 *	burst     SCHEDULE_BURST exchanges, SCHEDULE_GAP_NS apart: at the start,
 *	          in a new epoch, and after a contradiction or a disruption
 *	steady    rounds, whose interval doubles up to the longest one that
 *	          target_bound allows
 *	fast      for the time master, where a tight bound is wanted (pace.h)
 *	missing   after a timeout: a quick retry, then less and less often; a
 *	          burst once the peer answers again
 *
 * A round is one exchange, or a short burst. The fastest of several exchanges
 * tells more than a single one, at the same cost per minute.
 *
 * At most one request to a peer is under way at any time.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SCHEDULE_H
#define RAFTFS_TIMESYNCD_CORE_SCHEDULE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "common/units.h"

#define SCHEDULE_BURST	      8
#define SCHEDULE_GAP_NS	      (10 * NS_PER_MS)
#define SCHEDULE_FASTEST_NS   (100 * NS_PER_MS)
#define SCHEDULE_RETRY_MAX_NS (4 * NS_PER_SEC)

struct schedule {
	int64_t next_ns;     /* Raw time at which the next request is due. */
	/* The present interval between rounds of requests. It doubles with each
	 * round, up to the interval that target_bound needs. */
	int64_t interval_ns;
	/* How long the peer's last answer stays usable: 3 s plus four polling
	 * intervals. A burst of requests does not shorten this time. */
	int64_t patience_ns;
	int64_t sent_ns;
	bool outstanding;
	/* True if the request at next_ns is a regular poll, and not part of a
	 * burst or a retry. */
	bool between_rounds;
	uint32_t burst_left;
	/* The number of exchanges in each regular poll (a round); 0 means 1. */
	uint32_t round;
	uint32_t missed;	 /* timeouts in a row */
	/* RFC 5905's reach register: a bit for each answered poll, the newest
	 * in bit 0. */
	uint8_t reach;
	uint64_t asked, answered, timeouts;
};

/* The first request is due at once, and begins a burst. */
void schedule_init(struct schedule *schedule, int64_t raw_ns);

/* Begins a burst now. */
void schedule_hurry(struct schedule *schedule, int64_t raw_ns);

void schedule_sent(struct schedule *schedule, int64_t raw_ns);

/* Records an answer. steady_ns is the interval that target_bound needs, from
 * schedule_steady_ns(). `wanting` means that the leader's answer gave no usable
 * time, so the next request follows soon. */
void schedule_answered(struct schedule *schedule, int64_t raw_ns,
		       int64_t steady_ns, bool wanting, struct prng *prng);

/* Moves the next regular poll to interval_ns after the last request. Does
 * nothing during a burst or a retry. */
void schedule_move(struct schedule *schedule, int64_t interval_ns);

/* Records a timeout. Returns false if no request was under way, which means
 * that the timeout came late or twice. */
bool schedule_timed_out(struct schedule *schedule, int64_t raw_ns,
			struct prng *prng);

/* Returns true if one of the last three polls was answered. */
bool schedule_is_reachable(const struct schedule *schedule);

/* Returns the longest polling interval that keeps the error bound within
 * target_bound_ns. After an answer, the bound begins at fixed_ns (from round
 * trip and precision), and grows by growth_ppb. The interval always allows a
 * growth of a quarter of fixed_ns, even if the bound then exceeds the target.
 * The result is at least SCHEDULE_FASTEST_NS, but never more than
 * sync_interval_ns. */
int64_t schedule_steady_ns(int64_t fixed_ns, int64_t growth_ppb,
			   int64_t target_bound_ns, int64_t sync_interval_ns);

/* Returns a polling interval like schedule_steady_ns(), but for fast polling of
 * the one peer that determines this node's error bound. The result is at least
 * SCHEDULE_GAP_NS, and has no upper limit. */
int64_t schedule_fast_ns(int64_t fixed_ns, int64_t growth_ppb,
			 int64_t target_bound_ns);

#endif
