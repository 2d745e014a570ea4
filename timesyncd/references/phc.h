/* Reads a PTP hardware clock (/dev/ptpN) against the raw clock. */
#ifndef RAFTFS_TIMESYNCD_REFERENCES_PHC_H
#define RAFTFS_TIMESYNCD_REFERENCES_PHC_H

#include <stdint.h>

#include "timesyncd/core/refclock.h"

/* The ioctls of linux/ptp_clock.h, the most exact one first. */
enum phc_method {
	PHC_PRECISE,
	PHC_EXTENDED,
	PHC_PLAIN,
	PHC_METHODS,
};

/* Set `fd`, and zero the rest. */
struct phc {
	int fd;
	enum phc_method method; /* the method of the last reading */
	/* time for one sample in the last reading; 0 if unknown */
	int64_t cost_ns;
};

/* Takes up to 25 samples within about a millisecond, and gives their mean. The
 * mean's error covers only the reading, and not the clock's own error. Returns
 * 0, or an errno:
 *
 *	ENOTTY	the file is no PTP clock
 *	ERANGE	the clock is not set
 *	EAGAIN	the wall clock was set during the reading
 */
int phc_read(struct phc *phc, struct refclock_reading *reading);

/* Returns the name of the ioctl. */
const char *phc_method_name(enum phc_method method);

#endif
