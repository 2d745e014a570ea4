/* File time: the clock of atime, mtime and ctime, and of all that users read.
 * The manuals call it cluster time.
 *
 *	file time = stamp of the log entry + shift
 *
 * Stamps follow the leader's oscillator and never go back, because leases rest
 * on them. The shift keeps file time near the reference. The shift is
 * replicated state. From the first filetime_steer() on, it follows a line that
 * clock pages can show ahead of time (common/shiftline.h). Before that it moves
 * towards a target, as in logs of earlier releases. See "Cluster time" in
 * CLOCK.md.
 */
#ifndef RAFTFS_COMMON_FILETIME_H
#define RAFTFS_COMMON_FILETIME_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/shiftline.h"
#include "common/units.h"

#define FILETIME_SLEW_PPB 500000
/* File time steps forward if it is further behind (STEPT of RFC 5905). */
#define FILETIME_STEP_NS (125 * NS_PER_MS)
/* File time counts as wrong if it is further than this from the wall clock. */
#define FILETIME_WRONG_NS (30 * NS_PER_SEC)
/* 2100-01-01. A later date for `raftfs clock set` is a typing error. */
#define FILETIME_SET_MAX_NS (INT64_C(4102444800) * NS_PER_SEC)
/* 146 years, so that the difference of two shifts cannot overflow. */
#define FILETIME_SHIFT_MAX_NS (INT64_MAX / 2)

/* In a zeroed struct, file time equals the stamp. */
struct filetime {
	int64_t shift_ns;
	int64_t target_ns;
	/* With a line (its serial is not 0), the target equals the shift. */
	/* with a line: the stamp at which the shift is shift_ns */
	int64_t ts_ns;
	struct shiftline line;
};

enum filetime_move {
	/* Beginning SHIFTLINE_LEAD_NS later, the shift changes at slew_ppb for
	 * the duration amount_ns. */
	FILETIME_ANNOUNCE = 1,
	/* Like ANNOUNCE, but beginning at once. For clusters whose clock pages
	 * show a reference. */
	FILETIME_BEND = 2,
	/* The shift becomes amount_ns, unless it is larger already. */
	FILETIME_STEP = 3,
	FILETIME_STEP_BACK = 4, /* like STEP, even if the shift then falls */
	/* Like BEND, but to rates of any band. It breaks the shift guarantees
	 * that nodes have published, so it counts as a step. */
	FILETIME_TURN = 5,
};

#define FILETIME_ORDER_BYTES 21u

struct filetime_order {
	enum filetime_move move;
	uint32_t serial; /* serial of the line that the order changes */
	int64_t amount_ns;
	int32_t slew_ppb;
	int32_t cruise_ppb; /* the rate after the slew */
};

/* Returns `time` after stamps have risen by elapsed_ns. File time rises
 * strictly with the stamps. */
struct filetime filetime_advance(struct filetime time, int64_t elapsed_ns);

/* As filetime_advance(), to the first stamp of a new epoch. */
struct filetime filetime_enter_epoch(struct filetime time, int64_t elapsed_ns);

/* Set the target, unless there is a line. File time goes back only with
 * step_back. */
void filetime_aim(struct filetime *time, int64_t target_ns, bool step_back);

/* Carries out an order; *time is as of stamp ts_ns. Returns STALE if the order
 * is for another line. Returns BUSY if the line bends within the next
 * SHIFTLINE_LEAD_NS, where it must not change. Returns INVALID if the order
 * leaves the band of rates without a step. */
RFS_MUST_USE enum rfs_err filetime_steer(struct filetime *time, int64_t ts_ns,
					 const struct filetime_order *order);

void filetime_order_encode(const struct filetime_order *order,
			   uint8_t image[FILETIME_ORDER_BYTES]);
/* Returns INVALID if the bytes are no order, or if a value is out of range. */
RFS_MUST_USE enum rfs_err filetime_order_decode(struct bytes image,
						struct filetime_order *order);

/* File time at stamp ts_ns; `time` is as of stamp asof_ts_ns. */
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
