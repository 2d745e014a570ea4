/* The bound of the steered clock, appended to a file at every update, so that
 * somebody outside can check each claim:
 *
 *	UNIX_TIME BOUND_S GROWTH_S_PER_S
 *
 * At UNIX_TIME + t the steered clock is off by at most BOUND + GROWTH * t,
 * until the next line. The steered clock is the host's clock if timesyncd
 * steers it, and otherwise cluster time. "inf" says that there is no bound.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_BOUNDLOG_H
#define RAFTFS_TIMESYNCD_OUTPUT_BOUNDLOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "timesyncd/core/timesync.h"

struct boundlog {
	int fd; /* valid only if `open` is set */
	bool open;
	bool of_wall; /* the log describes the host's clock */
	int64_t wall_rate_ppb; /* that clock's rate against the raw clock */
};

/* Opens the log file. This call is optional: with a zeroed struct,
 * boundlog_add() does nothing. */
RFS_MUST_USE enum rfs_err boundlog_open(struct boundlog *log,
					const char *path);
void boundlog_close(struct boundlog *log);

void boundlog_add(struct boundlog *log, const struct timesync_clock *clock);

/* Formats the line for the instant raw_ns. The host's clock showed wall_ns
 * within half_ns of that instant. */
void boundlog_line(const struct boundlog *log,
		   const struct timesync_clock *clock, int64_t raw_ns,
		   int64_t wall_ns, int64_t half_ns, char *text, size_t size);

#endif
