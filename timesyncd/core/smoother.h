/* Estimates an offset and a drift from symmetric noise, such as that of a
 * reference clock.
 *
 * The corridor (corridor.h) looks for packets that met no queue, which is
 * useless for such noise. Several alpha-beta filters run side by side, each
 * with twice the memory of the one before. The filter that has predicted best
 * gives the estimate, so neither the noise nor the wander has to be known.
 *
 * Statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SMOOTHER_H
#define RAFTFS_TIMESYNCD_CORE_SMOOTHER_H

#include <stdint.h>

#define SMOOTHER_LINES 9

/* All zero before the first point. */
struct smoother {
	uint64_t count;
	int64_t at_ns;	 /* our raw time of the newest point */
	int64_t base_ns; /* the offset of the newest point */
	uint32_t best;
	struct smoother_line {
		double offset_ns; /* relative to base_ns */
		double drift_ppb;
		double miss_ns2; /* mean square error of its predictions */
	} lines[SMOOTHER_LINES];
};

/* Adds an offset that was measured at the raw time at_ns. A point that is not
 * later than the previous one is ignored. */
void smoother_add(struct smoother *smoother, int64_t at_ns, int64_t offset_ns);

int64_t smoother_offset_at(const struct smoother *smoother, int64_t raw_ns);
double smoother_drift_ppb(const struct smoother *smoother);

#endif
