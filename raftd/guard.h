/* Makes sure that the main loop runs in time on a busy host.
 *
 * Where the scheduler divides the cores among sessions or control groups, a
 * thread that needs 0.1 ms may wait for 200 ms, whatever its own priority. That
 * is long enough for followers to elect another leader. A thread with real-time
 * priority does not wait, so the loop has that priority while it is quiet. A
 * busy loop would preempt the sender of each message, which halves the writes
 * of 64 clients. So a busy loop is an ordinary thread. A second thread sleeps
 * until the loop's next duty is GUARD_LATE_NS overdue, and then lends it
 * real-time priority for one turn.
 *
 *		30 turns within 100 ms,
 *		or a fifth of a core
 *	quiet -------------------------> busy ----> lent
 *	  ^   fewer than 15 in as long,   |  ^-------'
 *	  |   and a twentieth of a core   |  a turn later
 *	  '-------------------------------'
 *
 * This needs RLIMIT_RTPRIO, which a supervisor that runs as root grants.
 * Without it there is no guard, and one line is logged.
 */
#ifndef RAFTFS_RAFTD_GUARD_H
#define RAFTFS_RAFTD_GUARD_H

#include <ev.h>
#include <stdint.h>

#include "common/units.h"

#define GUARD_LATE_NS (4 * NS_PER_MS)

struct guard;

/* Guards the calling thread, which runs the loop `ev`. Returns NULL if
 * real-time priority is not permitted (logged). */
struct guard *guard_new(struct ev_loop *ev);

/* Sets the raw time at which the loop must run next, replacing any earlier such
 * time. If the loop is late, the guard lends it real-time priority. Makes no
 * system call. guard may be NULL. */
void guard_expect(struct guard *guard, int64_t raw_ns);

/* Returns how often the guard has lent real-time priority to the late loop; 0
 * if guard is NULL. */
uint64_t guard_count(const struct guard *guard);

/* Call it on the loop's thread. guard may be NULL. */
void guard_free(struct guard *guard);

#endif
