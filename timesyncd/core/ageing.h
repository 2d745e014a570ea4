/* Keeps `rate` of struct timesync: the range of rates that the cluster's time
 * may have against our raw clock. A measurement proves an interval that
 * contains the time. Afterwards that interval "ages": it moves and widens by
 * this range of rates. This applies to the peers' intervals and to our own last
 * one.
 *
 * The range is known in two ways, and the narrower result is used:
 *
 * - It is measured between this node's own proven intervals. That result stays
 *   valid when sources are lost, and does not widen with each hop from the
 *   origin of the time.
 * - It is derived from the rates of the sources' clocks. These stay valid after
 *   a change of leader, and are soon known even if a source has a wide error
 *   bound.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_AGEING_H
#define RAFTFS_TIMESYNCD_CORE_AGEING_H

#include "timesyncd/core/rate.h"

struct timesync;

/* How well the rate of cluster time against our raw clock is known. If our
 * clock pauses between two answers of a source, that looks like a different
 * rate. Only a third answer tells a pause from a rate. */
enum ageing_stage {
	AGEING_UNKNOWN,
	/* The references gave a rate, but too few answers confirm it. So the
	 * range of rates is widened to cover an ordinary oscillator too. */
	AGEING_TENTATIVE,
	/* Most references have answered three times in a row, or we get UTC
	 * from another node that has references. */
	AGEING_CONFIRMED,
};

struct ageing {
	enum ageing_stage stage;
	struct rate_gauge gauge;
	struct rate_range derived;
	/* The likely rate of the external references' time against our raw
	 * clock. Their answers give a range of possible rates, and this is the
	 * value in it that is nearest to zero. */
	int64_t likely_ppb;
};

/* Forgets all that is known about the rate. Call it at the start, when a new
 * leader begins a new time scale (an epoch), and when our error bound has
 * proved wrong. */
void ageing_forget(struct timesync *t);

/* Call it when an external reference's answer contradicts its earlier answers,
 * although it lies within our error bound. The measured rate of the references
 * is then dropped, if too few answers have confirmed it (AGEING_TENTATIVE). */
void ageing_doubt(struct timesync *t);

/* Derives the range of rates from the sources' rates. Call it after source
 * selection has marked the truechimers. `leader` is the index in t->peers of
 * the node whose raw clock defines the time, or -1 if that node is not heard.
 */
void ageing_derive(struct timesync *t, int64_t raw_ns, int leader);

/* Adds t->truth, our newest proven interval for the time, to the measurement of
 * the rate. Call it after a majority of the sources has confirmed that
 * interval. */
void ageing_measure(struct timesync *t);

#endif
