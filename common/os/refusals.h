/* System calls that the filter of confine.h refuses: each is logged once by
 * name, and reported to the supervisor for `raftfs status`.
 *
 * The filter raises SIGSYS, and the handler lets the call fail with EPERM. The
 * kernel ends a process whose thread blocks SIGSYS at such a call, so threads
 * of a confined process leave that signal unblocked.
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

/* For a helper process that the supervisor does not know. The helper collects
 * its refused calls with refusals_get(), and its parent merges them with
 * refusals_add(). */
struct refusals {
	bool call[REFUSALS_CALLS + 1];
};
void refusals_get(struct refusals *set);
void refusals_add(const struct refusals *set);

#endif
