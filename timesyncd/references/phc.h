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

/* All zero, except fd, at the start. */
struct phc {
	int fd;
	enum phc_method method; /* of the last reading */
	int64_t cost_ns;	/* of one sample, the last time; 0: unknown */
};

/* Takes up to 25 samples within about a millisecond, and gives their mean. Its
 * error is only that of reading. Returns 0, or an errno:
 *
 *	ENOTTY	the file is no PTP clock
 *	ERANGE	the clock is not set
 *	EAGAIN	the wall clock was set during the reading */
int phc_read(struct phc *phc, struct refclock_reading *reading);

/* Returns the name of the ioctl. */
const char *phc_method_name(enum phc_method method);

#endif
