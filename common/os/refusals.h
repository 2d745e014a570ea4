/* Reports the system calls that a daemon's seccomp filter (confine.h) refuses.
 * Each is logged once by name, and reported to the supervisor for `raftfs
 * status`.
 *
 * The filter raises SIGSYS, and the handler lets the call fail with EPERM. The
 * kernel kills the process if the calling thread blocks SIGSYS, so threads of a
 * sandboxed process leave that signal unblocked.
 */
#ifndef RAFTFS_COMMON_OS_REFUSALS_H
#define RAFTFS_COMMON_OS_REFUSALS_H

#include <stdbool.h>

#define REFUSALS_CALLS 512 /* calls are numbered below this */

/* Installs the handler. After a failure it logs an error and returns false; the
 * filter must then not raise SIGSYS. */
bool refusals_catch(void);

/* If calls were refused, send their names to the supervisor as "X_REFUSED=a b".
 * Call it with each heartbeat, because a message may be lost. */
void refusals_tell(void);

/* A set of refused system calls, by number. It serves a daemon's helper
 * process, which cannot report to the supervisor. The helper collects its
 * refused calls with refusals_get(), and its parent merges them with
 * refusals_add(). */
struct refusals {
	bool call[REFUSALS_CALLS + 1];
};
void refusals_get(struct refusals *set);
void refusals_add(const struct refusals *set);

#endif
