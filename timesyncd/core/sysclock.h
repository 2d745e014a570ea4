/* Steering the host's clock (CLOCK_REALTIME) to its aim (aim.h).
 *
 * About once a second the difference is looked at, and the rate set to the
 * aim's own plus a slew that takes away half of the difference in a second, or
 * as much as max_slew allows. More than SYSCLOCK_FAR_NS, at the start or after
 * somebody set the clock, goes in a hurry, by hurry_ppb at most, down to
 * SYSCLOCK_NEAR_NS, with looks five times a second: a kernel that nobody
 * corrects any more goes on at its last rate. What the kernel's clock does at
 * frequency 0 (its tick is rounded) is learnt on the way.
 *
 * One rule holds for both kinds of time, like chrony's makestep and maxchange.
 * A difference beyond step_threshold is stepped in the first step_limit
 * updates, and slewed later. The first UTC and an order (standing.h) begin the
 * count anew. A difference beyond max_change is left alone if the aim has
 * jumped, and stepped if this host's clock has.
 *
 * The rule applies once the aim is certain: UTC while it is measured, and the
 * cluster's time after the aim's wait. Until then, a clock that is
 * SYSCLOCK_WRONG_NS off keeps its rate.
 *
 * The kernel makes an announced leap second at midnight. Cluster time spreads
 * it (leap.h), so the clock keeps its rate until that is over.
 *
 * maxerror is what is certain: the distance to the far end of the interval,
 * until the next look. Without a proof both errors are SYSCLOCK_UNKNOWN_US.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SYSCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_SYSCLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/aim.h"

/* The kernel's limit: 10 % by the tick, and the rest by the frequency. */
#define SYSCLOCK_RATE_MAX_PPB  100500000
#define SYSCLOCK_SLEW_FAST_PPB 50000000
#define SYSCLOCK_FAR_NS	       NS_PER_MS
#define SYSCLOCK_NEAR_NS       (10 * NS_PER_US)
#define SYSCLOCK_WRONG_NS      NS_PER_SEC
/* The kernel's own value for a clock that nothing keeps. */
#define SYSCLOCK_UNKNOWN_US 16000000
/* Answers come in bursts. Those within this time count as one update. */
#define SYSCLOCK_UPDATE_NS (8 * NS_PER_SEC)

struct sysclock_config {
	int64_t max_slew_ppb;
	int64_t step_threshold_ns;
	int64_t step_limit; /* negative: none */
	int64_t hurry_ppb;  /* no slew is faster */
	int64_t max_change_ns; /* 0: no limit */
};

struct sysclock {
	struct sysclock_config config; /* the caller sets it, at any time */
	int64_t rate_ppb; /* as last ordered, on top of base_ppb */
	double base_ppb;  /* of the kernel's clock at frequency 0, learnt */
	int64_t free_ppb; /* the last rate without a slew, while it was near */
	bool looked;
	int64_t raw_ns, wall_ns, away_ns; /* at the last look */
	bool steering; /* what was ordered last had a slew in it */
	bool wrong;    /* the clock is SYSCLOCK_WRONG_NS off */
	int64_t wrong_ns; /* raw: since then */
	bool too_far;  /* and keeps its rate */
	bool told;     /* the log has its remedy */
	bool hurry;    /* looks are wanted five times a second */
	int64_t maxerror_us; /* as last ordered */
	/* The part of the clock's lead that is its own fault, not the aim's. */
	int64_t own_ns;
	int64_t astray_ns; /* raw: all is, until it is measured anew; 0: no */
	uint32_t aim_orders, aim_breaks; /* as last seen */
	struct sysclock_start {
		int64_t updates;
		int64_t updated_ns;  /* raw: measurement of the last update */
		int64_t set_ns;	     /* raw: no older measurement steps it back */
		bool had_utc;
	} start;
	enum timesync_leap leap; /* that the kernel is to make */
	int64_t midnight_raw_ns; /* of that leap second */
	bool leaping;		 /* cluster time spreads it at present */
	struct story story;
};

struct sysclock_orders {
	bool set; /* false: nothing to do */
	int64_t step_ns; /* to add to the clock first; 0: no step */
	enum timesync_leap leap;
	int64_t rate_ppb; /* relative to the kernel's frequency 0 */
	bool synchronised; /* STA_UNSYNC is to be cleared */
	int64_t maxerror_us, esterror_us;
};

/* The first orders set rate_ppb, and withdraw the errors of an earlier run. */
void sysclock_init(struct sysclock *sysclock, int64_t rate_ppb,
		   struct story story, struct sysclock_orders *orders);

/* After each publication, and while in a `hurry` a few times a second; wall_ns
 * was read at raw_ns, to within half_ns. */
void sysclock_follow(struct sysclock *sysclock,
		     const struct aim *aim, int64_t raw_ns,
		     int64_t wall_ns, int64_t half_ns,
		     struct sysclock_orders *orders);

/* Somebody set the host's clock: look at it at once, and learn nothing from
 * what lies between. It may be right after a pause, so a step back needs a new
 * measurement. */
void sysclock_was_set(struct sysclock *sysclock);

/* The machine was suspended, so its clock may be wrong by any amount. */
void sysclock_was_stopped(struct sysclock *sysclock);

/* The machine was restored from a snapshot, or migrated. Steps are allowed as
 * after a start. */
void sysclock_restart(struct sysclock *sysclock);

#define SYSCLOCK_REMEDY_BYTES 200

/* For the user: the fate of a clock that was far from this aim at the last look,
 * and how long that takes. Returns `text`, or a static one. */
const char *sysclock_remedy(const struct sysclock *sysclock,
			    const struct aim *aim,
			    char text[SYSCLOCK_REMEDY_BYTES]);

/* The last orders before nobody gives any: no slew. */
void sysclock_leave(struct sysclock *sysclock, struct sysclock_orders *orders);

/* How fast the host's clock may run against raw, either way, until orders are
 * set again. */
int64_t sysclock_pace_ppb(const struct sysclock *sysclock);

/* A rate as the kernel takes it: ticks of 100 ppm beside 10000, and the rest in
 * 2^-16 ppm. */
void sysclock_kernel_rate(int64_t rate_ppb, int64_t *tick, int64_t *freq);
int64_t sysclock_rate_ppb(int64_t tick, int64_t freq);

#endif
