/* An offset and a drift from two-sided noise, as a reference clock has it.
 *
 * The corridor (corridor.h) looks for packets without a queue, which says
 * nothing here. Several alpha-beta filters run side by side, each with twice
 * the memory of the one before. The one that has predicted best gives the
 * estimate, so neither the noise nor the wander has to be known.
 *
 * Statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SMOOTHER_H
#define RAFTFS_TIMESYNCD_CORE_SMOOTHER_H

#include <stdint.h>

#define SMOOTHER_LINES 9

/* All zero: no point yet. */
struct smoother {
	uint64_t count;
	int64_t at_ns;	 /* our raw: the newest point */
	int64_t base_ns; /* its offset */
	uint32_t best;
	struct smoother_line {
		double offset_ns; /* from base_ns */
		double drift_ppb;
		double miss_ns2; /* mean square error of its predictions */
	} lines[SMOOTHER_LINES];
};

/* A point that is not later than the last one is ignored. */
void smoother_add(struct smoother *smoother, int64_t at_ns, int64_t offset_ns);

int64_t smoother_offset_at(const struct smoother *smoother, int64_t raw_ns);
double smoother_drift_ppb(const struct smoother *smoother);

#endif
