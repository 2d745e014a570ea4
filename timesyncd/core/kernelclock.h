/* Interprets the result of adjtimex(2), for a host whose clock another daemon
 * keeps.
 *
 * STA_UNSYNC alone does not decide. While that flag is clear, Linux also writes
 * the hardware clock, so chronyd clears the flag only with its directive
 * rtcsync. chronyd states maxerror in either case, and sets it to 16 s when it
 * has no time. The kernel also sets maxerror to 16 s, at boot and when the
 * clock is set.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_KERNELCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_KERNELCLOCK_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/timex.h>

#include "common/units.h"
#include "timesyncd/core/timesync.h"

/* The error that is assumed if the daemon states none: half the round trip to a
 * server on another continent, plus that server's own error. */
#define KERNELCLOCK_ASSUMED_NS (200 * NS_PER_MS)

struct kernelclock {
	/* Static text that says why the clock is not usable; NULL if it is
	 * usable. */
	const char *fault;
	/* The largest error of CLOCK_REALTIME against UTC. */
	int64_t error_ns;
	/* True if the host's time daemon states no error, so that error_ns is a
	 * guess and not proven. */
	bool assumed;
	enum timesync_leap leap;
};

/* state is the result of adjtimex(2), and kernel is what it filled in. */
struct kernelclock kernelclock_judge(int state, const struct timex *kernel);

#endif
