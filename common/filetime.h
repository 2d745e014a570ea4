/* Computes file time: the clock of atime, mtime and ctime, and of every time
 * that users see. The manuals call it cluster time.
 *
 *	file time = stamp of the log entry + shift
 *
 * A stamp is the time of a log entry. Stamps follow the leader's oscillator and
 * never go back, because leases depend on them. The shift is an offset that
 * keeps file time near the time reference, such as UTC. It is replicated state.
 *
 * From the first filetime_steer() on, the shift follows a piecewise linear
 * function, the "line" (common/shiftline.h). Nodes can publish that function to
 * programs in advance. Before that, the shift slews towards a target, as in
 * logs of earlier releases. See "Cluster time" in CLOCK.md.
 */
#ifndef RAFTFS_COMMON_FILETIME_H
#define RAFTFS_COMMON_FILETIME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/shiftline.h"
#include "common/units.h"

#define FILETIME_SLEW_PPB 500000
/* If file time is behind its target by more than this, it jumps forward instead
 * of slewing (STEPT of RFC 5905). */
#define FILETIME_STEP_NS (125 * NS_PER_MS)
/* File time counts as wrong if it is further than this from the wall clock. */
#define FILETIME_WRONG_NS (30 * NS_PER_SEC)
/* 2100-01-01. A later date for `raftfs clock set` is a typing error. */
#define FILETIME_SET_MAX_NS (INT64_C(4102444800) * NS_PER_SEC)
/* The largest shift (file time minus log stamp): 146 years, so that the
 * difference of two shifts cannot overflow. */
#define FILETIME_SHIFT_MAX_NS (INT64_MAX / 2)

/* File time is the timestamp of a log entry plus an offset, the "shift". This
 * struct holds the present shift, and how it changes. In a zeroed struct the
 * shift is 0. */
struct filetime {
	int64_t shift_ns;
	/* shift_ns slews towards target_ns, as long as line.serial is 0.
	 * Afterwards `line` alone says how the shift changes, and target_ns
	 * equals shift_ns. */
	int64_t target_ns;
	/* If line.serial is not 0: the log timestamp at which the shift has the
	 * value shift_ns. */
	int64_t ts_ns;
	struct shiftline line;
};

enum filetime_move {
	/* Slews file time, after a delay of SHIFTLINE_LEAD_NS. Its offset from
	 * the log's timestamps (the shift) then changes at the rate slew_ppb,
	 * for the duration amount_ns. */
	FILETIME_ANNOUNCE = 1,
	/* Like FILETIME_ANNOUNCE, but the slew begins at once. It is used if
	 * programs get their time from an external reference such as UTC, and
	 * so do not rely on the announced shift. */
	FILETIME_BEND = 2,
	/* The shift (file time minus log stamp) jumps to amount_ns, unless it
	 * is larger already. */
	FILETIME_STEP = 3,
	/* Like FILETIME_STEP, but also if file time then jumps back. */
	FILETIME_STEP_BACK = 4,
	/* Like FILETIME_BEND, but for a large change of the rate. Normally the
	 * shift's rate stays within a range of 1000 ppm (the "band"), and nodes
	 * promise that to programs. This move may leave the band. It breaks
	 * that promise, so it is counted as a step of the clock. */
	FILETIME_TURN = 5,
};

#define FILETIME_ORDER_BYTES 21u

struct filetime_order {
	enum filetime_move move;
	/* The value that filetime.line.serial must have when this order is
	 * applied. Each applied order changes that value, so an outdated order
	 * is refused. */
	uint32_t serial;
	int64_t amount_ns;
	int32_t slew_ppb;
	int32_t cruise_ppb; /* the rate after the slew */
};

/* Returns the state `time` as it is after the log's stamps have advanced by
 * elapsed_ns. File time rises strictly with the stamps. */
struct filetime filetime_advance(struct filetime time, int64_t elapsed_ns);

/* Like filetime_advance(), for the first log entry of a new epoch. From that
 * entry on, the log's timestamps follow another node's clock.
 *
 * If the old timestamps lagged behind the wall clock, the new ones may jump
 * forward. The shift (file time minus timestamp) may already make up for that
 * lag, and file time must not gain it twice. So a positive shift is reduced by
 * the size of the jump, but not below 0. This is done only while
 * time.line.serial is 0.
 */
struct filetime filetime_enter_epoch(struct filetime time, int64_t elapsed_ns);

/* Sets the target towards which the shift (file time minus log timestamp)
 * slews. If the target is more than FILETIME_STEP_NS ahead, or if step_back is
 * set, the shift jumps there instead. File time can go back only with
 * step_back.
 *
 * This function does nothing once filetime_steer() has taken over, that is,
 * once time->line.serial is not 0.
 */
void filetime_aim(struct filetime *time, int64_t target_ns, bool step_back);

/* Applies an order to change the shift (file time minus log timestamp) or its
 * rate. *time is the state at the timestamp ts_ns. Errors:
 * - STALE: order->serial is out of date, because another order came first.
 * - BUSY: an earlier order changes the rate within the next SHIFTLINE_LEAD_NS,
 *   and that change must stay as announced.
 * - INVALID: the order is not a step, but its rates lie outside the range of
 *   1000 ppm that the rate must keep between steps.
 */
RFS_MUST_USE enum rfs_err filetime_steer(struct filetime *time, int64_t ts_ns,
					 const struct filetime_order *order);

void filetime_order_encode(const struct filetime_order *order,
			   uint8_t image[FILETIME_ORDER_BYTES]);
/* Returns INVALID if `image` is not an encoded order, or if a value is out of
 * range. */
RFS_MUST_USE enum rfs_err filetime_order_decode(struct bytes image,
						struct filetime_order *order);

/* Converts ts_ns, the time stamp of a log entry, to file time. File time is the
 * stamp plus a slowly changing offset. `time` describes that offset as it was
 * at the stamp asof_ts_ns. */
int64_t filetime_at(struct filetime time, int64_t asof_ts_ns, int64_t ts_ns);

static inline bool filetime_order_jumps(const struct filetime_order *order)
{
	return order->move == FILETIME_STEP ||
	       order->move == FILETIME_STEP_BACK;
}

static inline bool filetime_order_in_band(const struct filetime_order *order,
					  int64_t band_ppb)
{
	return shiftline_band_ppb(order->slew_ppb) == band_ppb &&
	       shiftline_band_ppb(order->cruise_ppb) == band_ppb;
}

static inline bool filetime_is_shift(int64_t ns)
{
	return ns >= -FILETIME_SHIFT_MAX_NS && ns <= FILETIME_SHIFT_MAX_NS;
}

#endif
