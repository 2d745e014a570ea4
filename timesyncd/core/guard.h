/* Guards against an attacker who delays packets. They decide which exchanges
 * may move ("steer") the estimate, and how far it may move in an hour.
 *
 * A delay in one direction moves an estimate by half of that delay, and shows
 * as a longer round trip. An exchange does not steer if it is slower than three
 * times the shortest recent round trip plus 200 us. It still proves its
 * interval, which contains the whole delay. So an attacker can move an estimate
 * only by the shortest round trip plus 100 us, or must wait until the slow path
 * has become the usual one.
 *
 * TCP's round trips to the same node, as the kernel sees them, reveal an
 * attacker who waits or was there from the start. TCP and time packets take the
 * same path. If time packets take much longer, somebody delays them
 * selectively, or they have a queue of their own. Half of the difference is the
 * "doubt", which is added to the sigma of the estimate from those packets.
 * TCP's round trip can only add doubt, and a long one proves nothing.
 *
 * Any correction that passes these guards is slewed. The sum of all slews in
 * any hour is limited by a budget, and what is not corrected stays in the
 * bound. Following the measured drift does not count as a slew; max_rate limits
 * that.
 *
 * This is statistics only. No bound rests on anything here.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_GUARD_H
#define RAFTFS_TIMESYNCD_CORE_GUARD_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A path's shortest round trip is tracked in consecutive windows. A window ends
 * once it has reached both this time and this number of exchanges. If a path is
 * slow for a whole window, that delay counts as normal. */
#define GUARD_WINDOW_NS	   (300 * NS_PER_SEC)
#define GUARD_WINDOW_COUNT 16u

#define GUARD_TIMES    3
#define GUARD_SLACK_NS (200 * NS_PER_US)

struct guard_path {
	int64_t before_ns; /* The least round trip of the previous window. */
	/* The least round trip of the current window; INT64_MAX if it has none
	 * yet. */
	int64_t now_ns;
	int64_t since_ns; /* Our raw time at which the current window began. */
	uint32_t count;
};

void guard_path_init(struct guard_path *path);

/* Returns the least round trip of the last two windows; INT64_MAX if there is
 * none yet. */
int64_t guard_path_floor_ns(const struct guard_path *path);

/* Returns true if an exchange with the round trip delay_ns >= 0 may move the
 * estimate. */
bool guard_path_allows(const struct guard_path *path, int64_t delay_ns);

/* Records a round trip at raw_ns, and then returns guard_path_allows() for
 * it. */
bool guard_path_admits(struct guard_path *path, int64_t delay_ns,
		       int64_t raw_ns);

/* A round trip that TCP measured is ignored after this time, because the
 * network path may have changed. */
#define GUARD_TCP_AGE_MAX_NS (60 * NS_PER_SEC)

/* Returns by how much an attacker may have moved an estimate by delaying only
 * the time packets. delay_ns is the round trip of those packets. tcp_rtt_ns is
 * TCP's least round trip to the same node, or 0 if that is unknown. The result
 * is 0 unless delay_ns is far longer than tcp_rtt_ns. */
int64_t guard_doubt_ns(int64_t delay_ns, int64_t tcp_rtt_ns);

/* A delay attack on a path is suspected ("doubt") after this many time
 * exchanges in a row whose round trip is far longer than TCP's. The suspicion
 * ends after as many normal ones. A single slow packet means nothing. */
#define GUARD_DOUBT_COUNT 4u

/* `on` is true while time packets on a path are suspiciously slower than TCP. A
 * zeroed struct means no suspicion. */
struct guard_doubt {
	bool on;
	/* The number of exchanges in a row whose round trip says that `on`
	 * should have the opposite value. */
	uint32_t otherwise;
};

/* Compares an exchange's round trip with TCP's; call it after each exchange.
 * Returns true if doubt->on, the suspicion of a delay attack, changes with this
 * exchange. */
bool guard_doubt_watch(struct guard_doubt *doubt, int64_t delay_ns,
		       int64_t tcp_rtt_ns);

/* The clock corrections of the last hour are summed in slots of five minutes.
 * There is one slot more than an hour has, so the slots always cover the whole
 * last hour. */
#define GUARD_SLOT_NS (300 * NS_PER_SEC)
#define GUARD_SLOTS   13u

/* By how much the clock was slewed in each slot of the last hour. All zero if
 * nothing was slewed. */
struct guard_budget {
	int64_t spent_ns[GUARD_SLOTS];
	/* The number of the newest slot: raw time / GUARD_SLOT_NS. */
	int64_t slot;
};

/* Returns the sum of the slews in the hour before raw_ns. raw_ns must not be
 * before that of the last call. */
int64_t guard_budget_spent_ns(struct guard_budget *budget, int64_t raw_ns);

void guard_budget_spend(struct guard_budget *budget, int64_t raw_ns,
			int64_t slewed_ns);

#endif
