/* Arithmetic of standard deviations. */
#ifndef RAFTFS_TIMESYNCD_CORE_SIGMA_H
#define RAFTFS_TIMESYNCD_CORE_SIGMA_H

#include <math.h>

/* Returns the standard deviation of the sum of two independent errors. hypot(3)
 * is avoided, because the programs would then need glibc 2.35. Its protection
 * is not needed: these squares cannot overflow a double. */
static inline double sigma_sum_ns(double a_ns, double b_ns)
{
	return sqrt(a_ns * a_ns + b_ns * b_ns);
}

#endif
