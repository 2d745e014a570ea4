/* Pins keep the past states that a running restore or undelete reads
 * (STORAGE.md, V12).
 *
 * A pin belongs to a session, and ends with it. It covers one state, or all
 * from that state up to the time at which the pin was set. These states
 * are not thinned, the window is not shortened beyond them, and they expire
 * later. COMMAND_FORGET ignores pins. A node ends all pins when a writer would
 * otherwise be refused (give_way.h).
 *
 * struct meta has one range that covers all pins, and only that range is asked.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PINS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PINS_H

#include "storaged/core/apply.h"

#define PINS_MAX 256u

/* Applies COMMAND_PIN_WINDOW. A session's new pin replaces its earlier one.
 * Returns LIMIT if PINS_MAX other sessions have a pin, and NOENT if the state
 * is gone. */
enum rfs_err pins_set(struct apply *a);

void pins_end_session(struct apply *a, uint64_t session);
void pins_end_all(struct apply *a);

/* Returns true if the window's state at this log time is pinned. */
static inline bool pins_cover(const struct meta *meta, int64_t ts_ns)
{
	return meta->history.pinned_from_ns <= ts_ns &&
	       ts_ns <= meta->history.pinned_until_ns;
}

#endif
