/* The clock filter of one peer. It keeps the last time exchanges (samples), and
 * derives two things from them.
 *
 * The interval: each sample proves an interval for the peer's raw clock minus
 * ours. As time passes, that interval moves at the measured rate, and widens by
 * rho, the allowed error of a rate (rate.h). All these intervals are true, so
 * the truth lies in their intersection. An empty intersection proves that one
 * of the two clocks jumped or changed its rate.
 *
 * The estimate: a line that is fitted between the fastest packets of the two
 * directions (corridor.h).
 *
 * A burst of exchanges counts as one sample for both. The sample has the
 * intersection of the burst's intervals, and the fastest packet of each
 * direction.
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
	/* The most samples to keep; 1 to FILTER_HISTORY_MAX. */
	uint32_t capacity;
	uint32_t count;
	uint32_t next_index;
	/* The number of consecutive samples that fit one rate. A burst counts
	 * as one. */
	uint64_t in_a_row;
	struct rate_gauge gauge;
	struct corridor corridor;
	/* A second estimator, which refines the estimate of `corridor` if
	 * queueing delays are long. */
	struct tracker tracker;
	/* The estimator that is used instead of `corridor` and `tracker` if
	 * two_sided is set. */
	struct smoother smoother;
	/* True if the peer's noise is symmetric, not a queueing delay. The
	 * caller sets it. */
	bool two_sided;
	/* This peer's share of the joint estimate from all NTP servers. It is
	 * used instead of `corridor` and `tracker` while member.fitted is set.
	 */
	struct ensemble_member member;
	/* True if the peer is an NTP server. Its samples then also go into the
	 * joint estimate from all servers (`member`). The caller sets this
	 * field. */
	bool of_server;
	/* True once the drift is measured to about 1 ppm, and not just guessed.
	 */
	bool drift_known;
	/* Set when an exchange was so far from the predicted offset that the
	 * estimate started again. Whoever reads this flag clears it. */
	bool surprised;
};

/* `capacity` is the number of samples to keep, the option history_size. It is
 * clipped to 1..FILTER_HISTORY_MAX. It also sets how many exchanges the
 * estimator keeps: 3 for a capacity of 1, 48 for 10, and 102 for 64. */
void filter_init(struct filter *filter, uint32_t capacity,
		 double prior_drift_ppb);

/* Forgets all samples. The estimated drift stays, as the first guess for new
 * ones. */
void filter_clear(struct filter *filter);

/* Drops all samples but the newest, so that the limits of the peer's offset and
 * rate are derived anew. */
void filter_keep_newest(struct filter *filter);

/* Restarts the estimate of offset and drift, but keeps the samples' proven
 * intervals. Call it when packets begin to take another network path. */
void filter_estimate_anew(struct filter *filter);

/* Restarts the estimate from a drift that was measured over another path. */
void filter_expect_drift(struct filter *filter, double drift_ppb);

/* Adds a sample, which must not be older than the last one. If `steers` is
 * false, the sample only narrows the proven interval for the offset; it affects
 * the estimate only if there is none yet. Returns false if the sample
 * contradicts the earlier samples; those are then dropped, and the new one
 * stays. *held gets the offset interval of the earlier samples, and *met that
 * of the new one. */
bool filter_add(struct filter *filter, const struct exchange_sample *sample,
		int64_t rho_ppb, bool steers, struct interval *held,
		struct interval *met);

/* Returns a range that certainly contains the mean rate of the peer's raw clock
 * against ours. */
struct rate_range filter_mean_rate(const struct filter *filter);

/* Returns the range for the present rate of the peer's raw clock against ours.
 * As time passes, each sample's interval moves and widens by this range. */
struct rate_range filter_rate(const struct filter *filter, int64_t rho_ppb);

/* Returns an interval that certainly contains the peer's raw clock minus ours
 * at raw_ns: the intersection of all samples' intervals. It is empty only if
 * there are no samples. */
struct interval filter_interval_at(const struct filter *filter, int64_t raw_ns,
				   int64_t rho_ppb);

/* Returns true if the estimate comes from the estimator for symmetric noise
 * (smoother.h). */
bool filter_is_smoothed(const struct filter *filter);

/* Returns the estimate of the peer's raw clock minus ours at raw_ns; 0 if there
 * are no samples. */
int64_t filter_offset_at(const struct filter *filter, int64_t raw_ns);

/* Returns the estimated rate at which the peer's raw clock gains on ours. 1 ppb
 * is a nanosecond per second. */
double filter_drift_ppb(const struct filter *filter);

/* The likely errors of filter_offset_at() and filter_drift_ppb(). */
double filter_sigma_at_ns(const struct filter *filter, int64_t raw_ns);
double filter_drift_sigma_ppb(const struct filter *filter);

/* filter_newest() returns the newest sample, and filter_best() the sample with
 * the least delay. Both return NULL if there are no samples. */
const struct exchange_sample *filter_newest(const struct filter *filter);
const struct exchange_sample *filter_best(const struct filter *filter);

#endif
