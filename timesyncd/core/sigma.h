/* Arithmetic of standard deviations. */
#ifndef RAFTFS_TIMESYNCD_CORE_SIGMA_H
#define RAFTFS_TIMESYNCD_CORE_SIGMA_H

#include <math.h>

/* The standard deviation of the sum of two independent errors. hypot(3) would
 * tie the programs to glibc 2.35, and squares of nanoseconds cannot overflow.
 */
static inline double sigma_sum_ns(double a_ns, double b_ns)
{
	return sqrt(a_ns * a_ns + b_ns * b_ns);
}

#endif
