/* Computes what one request and its answer say about the peer's clock. The
 * request leaves at T1 and arrives at T2; the answer leaves at T3 and arrives
 * at T4.
 *
 * The formulas are those of RFC 5905, section 8. The rates of the two raw
 * clocks differ by at most rho:
 *
 *   delay  = (T4 - T1) - (T3 - T2)
 *   offset = ((T2 - T1) + (T3 - T4)) / 2
 *
 * That offset is only an estimate. An interval for it can be proven, because
 * the request and the answer each arrived after they left. So at T4:
 *
 *   T3 - T4  <=  peer's raw - ours  <=  T2 - T1 + rho * (T4 - T1)
 */
#ifndef RAFTFS_TIMESYNCD_CORE_EXCHANGE_H
#define RAFTFS_TIMESYNCD_CORE_EXCHANGE_H

#include <stdint.h>

#include "common/err.h"
#include "common/interval.h"
#include "timesyncd/core/rate.h"

/* The limit for a stamp, 36 years. No raw clock runs that long, and a sum of a
 * few stamps cannot overflow. */
#define EXCHANGE_RAW_MAX_NS (INT64_C(1) << 60)

struct exchange_sample {
	/* Our raw time at which the answer arrived (T4). If the peer asked and
	 * we answered, the time at which our answer left (T3). */
	int64_t at_ns;
	/* Our raw time in the middle of the exchange; offset_ns holds for that
	 * time. */
	int64_t middle_ns;
	/* The estimate of the peer's raw clock minus ours. */
	int64_t offset_ns;
	/* The round trip, without the time that the answering side took. */
	int64_t delay_ns;
	/* Certainly contains the peer's raw clock minus ours, at at_ns. */
	struct interval proven;
};

/* The core's assumptions about clocks and paths, the same for every
 * exchange. */
struct exchange_limits {
	int64_t rho_ppb;      /* two raw clocks' rates differ by at most this */
	int64_t precision_ns; /* The precision of one stamp. */
	int64_t max_rtt_ns;
	/* If true, max_rtt_ns does not apply while the core measures UTC. Only
	 * peer.c reads this, because it knows which time is measured. */
	bool utc_at_any_rtt;
};

/* Computes the sample of an exchange that we began. Returns RFS_ERR_INVALID for
 * impossible stamps: out of order, out of range, or with a negative delay.
 * Returns RFS_ERR_TIMEDOUT if the exchange was slower than max_rtt_ns. */
RFS_MUST_USE enum rfs_err
exchange_measure(const struct exchange_limits *limits, int64_t t1_ns,
		 int64_t t2_ns, int64_t t3_ns, int64_t t4_ns,
		 struct exchange_sample *sample);

/* Like exchange_measure(), for an exchange that the peer began. T1 and T4 are
 * on the peer's clock, and T2 and T3 on ours. The sample holds for T3. */
RFS_MUST_USE enum rfs_err
exchange_measure_served(const struct exchange_limits *limits, int64_t t1_ns,
			int64_t t2_ns, int64_t t3_ns, int64_t t4_ns,
			struct exchange_sample *sample);

/* Returns the interval sample->proven as it stands at the later raw time
 * raw_ns: moved and widened by the range of possible rates `rate`. */
struct interval exchange_proven_at(const struct exchange_sample *sample,
				   int64_t raw_ns, struct rate_range rate);

/* Returns the limit to use in calculations for rho_ppb, the configured largest
 * difference between two clocks' rates. The ratio of two such rates can differ
 * from 1 by rho plus a second-order term, which is added here. */
int64_t exchange_effective_rho_ppb(int64_t rho_ppb);

#endif
