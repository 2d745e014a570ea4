/* The answer of adjtimex(2) for a host's clock that another daemon keeps.
 *
 * STA_UNSYNC alone does not decide. While it is clear, Linux also writes the
 * hardware clock, so chronyd clears it only with its directive rtcsync. chronyd
 * states maxerror in either case, and sets it to 16 s when it has no time. So
 * does the kernel at boot and when the clock is set.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_KERNELCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_KERNELCLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/timex.h>

#include "common/units.h"
#include "timesyncd/core/timesync.h"

/* Half the round trip to a server on another continent, and its own error. */
#define KERNELCLOCK_ASSUMED_NS (200 * NS_PER_MS)

struct kernelclock {
	const char *fault; /* static text: the clock is not usable; else NULL */
	int64_t error_ns;  /* of CLOCK_REALTIME against UTC, at most */
	bool assumed;	   /* the daemon states no error: this is no proof */
	enum timesync_leap leap;
};

/* state is the result of adjtimex(2), and kernel is what it filled in. */
struct kernelclock kernelclock_judge(int state, const struct timex *kernel);

#endif
