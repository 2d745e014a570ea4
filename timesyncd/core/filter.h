/* The clock filter of one peer. It keeps the last exchanges, and derives two
 * things from them.
 *
 * The interval: each sample proves an interval for the peer's raw clock minus
 * ours. The interval ages by the measured rate, plus or minus rho (rate.h). All
 * these intervals are true, so the truth lies in their intersection. An empty
 * intersection proves that one of the two clocks jumped or changed its rate.
 *
 * The estimate: a line between the fastest packets of each direction, the
 * corridor (corridor.h).
 *
 * A burst counts as one sample for both. The sample has the intersection of the
 * burst's intervals, and the fastest packet of each direction.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FILTER_H
#define RAFTFS_TIMESYNCD_CORE_FILTER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/corridor.h"
#include "timesyncd/core/ensemble.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/smoother.h"
#include "timesyncd/core/tracker.h"

#define FILTER_HISTORY_MAX 64
/* A sample that follows the previous one within this time belongs to the same
 * burst. */
#define FILTER_BURST_NS	   (50 * INT64_C(1000000))

struct filter {
	struct exchange_sample ring[FILTER_HISTORY_MAX];
	uint32_t capacity; /* 1..FILTER_HISTORY_MAX */
	uint32_t count;
	uint32_t next_index;
	/* The number of consecutive samples that fit one rate. A burst counts
	 * as one. */
	uint64_t in_a_row;
	struct rate_gauge gauge;
	struct corridor corridor;
	/* Refines the corridor's estimate if queues are long. */
	struct tracker tracker;
	/* Replaces corridor and tracker if two_sided is set. */
	struct smoother smoother;
	/* The noise is symmetric, and not caused by queues. The caller sets
	 * it. */
	bool two_sided;
	/* Replaces corridor and tracker while it is fitted. */
	struct ensemble_member member;
	/* The peer is an NTP server, so `member` gets the samples too. The
	 * caller sets it. */
	bool of_server;
	/* The drift is measured to about 1 ppm, and no longer a guess. */
	bool drift_known;
	/* An exchange did not fit the corridor. Whoever reads this flag clears
	 * it. */
	bool surprised;
};

/* `capacity` is the option history_size, and is clipped to
 * 1..FILTER_HISTORY_MAX. It also sets the corridor's number of points: 3 for a
 * capacity of 1, 48 for 10, and 102 for 64. */
void filter_init(struct filter *filter, uint32_t capacity,
		 double prior_drift_ppb);

/* Forget all samples; the drift stays as the prior. */
void filter_clear(struct filter *filter);

/* Drops all samples but the newest, so that interval and rate are proven
 * anew. */
void filter_keep_newest(struct filter *filter);

/* Restarts the estimate, but keeps the proven intervals. Call it when packets
 * begin to take another path. */
void filter_estimate_anew(struct filter *filter);

/* Restarts the estimate from a drift that was measured over another path. */
void filter_expect_drift(struct filter *filter, double drift_ppb);

/* Adds a sample, which must not be older than the last one. If `steers` is
 * false, the sample only narrows the interval, unless there is no estimate yet.
 * Returns false if the sample contradicts the earlier samples; those are then
 * dropped, and the new one stays. *held gets the interval of the earlier
 * samples, and *met that of the new one. */
bool filter_add(struct filter *filter, const struct exchange_sample *sample,
		int64_t rho_ppb, bool steers, struct interval *held,
		struct interval *met);

/* The proven mean rate of the peer's raw clock against ours. */
struct rate_range filter_mean_rate(const struct filter *filter);

/* Returns the range for the present rate of the peer's raw clock against ours.
 * Samples age by this range. */
struct rate_range filter_rate(const struct filter *filter, int64_t rho_ppb);

/* Returns the intersection of all samples, aged to raw_ns. It is empty only if
 * there are no samples. */
struct interval filter_interval_at(const struct filter *filter, int64_t raw_ns,
				   int64_t rho_ppb);

/* Returns true if the estimate comes from the smoother. */
bool filter_is_smoothed(const struct filter *filter);

/* Returns the estimate of the peer's raw clock minus ours at raw_ns; 0 if there
 * are no samples. */
int64_t filter_offset_at(const struct filter *filter, int64_t raw_ns);

/* Returns the estimated drift of that offset. 1 ppb is a nanosecond per
 * second. */
double filter_drift_ppb(const struct filter *filter);

/* The likely errors of filter_offset_at() and filter_drift_ppb(). */
double filter_sigma_at_ns(const struct filter *filter, int64_t raw_ns);
double filter_drift_sigma_ppb(const struct filter *filter);

/* Return the newest sample or burst, and the sample with the least delay. Both
 * return NULL if there are no samples. */
const struct exchange_sample *filter_newest(const struct filter *filter);
const struct exchange_sample *filter_best(const struct filter *filter);

#endif
