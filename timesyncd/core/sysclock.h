/* Steers the host's clock (CLOCK_REALTIME) to the time that it should show, the
 * aim (aim.h).
 *
 * About once a second, the daemon "looks" at the difference between clock and
 * aim. It sets the clock's rate to the aim's rate plus a slew. The slew removes
 * half of the difference in a second, but is at most max_slew. The rate that
 * the kernel's clock has at frequency 0 is learnt meanwhile, because the kernel
 * rounds its tick.
 *
 * A difference above SYSCLOCK_FAR_NS, as at the start or after somebody set the
 * clock, begins a "hurry". The slew may then reach hurry_ppb, until the
 * difference is down to SYSCLOCK_NEAR_NS. In a hurry there are five looks a
 * second, because the kernel keeps its last rate until it gets a new one.
 *
 * One rule holds for UTC and for the cluster's time, like chrony's makestep and
 * maxchange. A difference beyond step_threshold is stepped in the first
 * step_limit updates, and slewed later. The count of updates begins anew at the
 * first UTC, and at a jump that all hosts must follow (standing.h). A
 * difference beyond max_change is left alone if the aim has jumped, and stepped
 * if this host's clock has jumped.
 *
 * Two additions make a clock right within seconds. Both count only the part of
 * the difference that the aim's interval proves.
 *
 *  - A clock that is over SYSCLOCK_WRONG_NS behind is stepped at any time
 *    (steps_forward). No program sees time go back by that.
 *  - A clock is "unsettled" from a start or a noticed pause until it has been
 *    within SYSCLOCK_RIGHT_NS. Meanwhile unsettled_ns is the threshold for
 *    both kinds of step.
 *
 * The rule applies only once the aim is certain: UTC while it is measured, and
 * the cluster's time after aim->wait. Until then, a clock that is over
 * SYSCLOCK_WRONG_NS off keeps its rate.
 *
 * The kernel makes an announced leap second at midnight. Cluster time spreads
 * that second over a longer time (leap.h), so the clock keeps its rate until
 * that is over.
 *
 * maxerror is proven. It covers the distance to the far end of the interval,
 * until the next look. Without a proof, maxerror and esterror are
 * SYSCLOCK_UNKNOWN_US.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_SYSCLOCK_H
#define RAFTFS_TIMESYNCD_CORE_SYSCLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/aim.h"

/* The largest change of rate that the kernel allows: 10 % by the tick, and the
 * rest by the frequency. */
#define SYSCLOCK_RATE_MAX_PPB  100500000
#define SYSCLOCK_SLEW_FAST_PPB 50000000
#define SYSCLOCK_FAR_NS	       NS_PER_MS
#define SYSCLOCK_NEAR_NS       (10 * NS_PER_US)
#define SYSCLOCK_RIGHT_NS      (100 * NS_PER_MS)
#define SYSCLOCK_WRONG_NS      NS_PER_SEC
/* The kernel's own maxerror for a clock that no daemon keeps. */
#define SYSCLOCK_UNKNOWN_US 16000000
/* Answers of time sources come in bursts. For step_limit, the answers within
 * this time count as one update. */
#define SYSCLOCK_UPDATE_NS (8 * NS_PER_SEC)

struct sysclock_config {
	int64_t max_slew_ppb;
	int64_t step_threshold_ns;
	/* The clock may be stepped only during the first step_limit updates;
	 * negative for no limit. */
	int64_t step_limit;
	int64_t hurry_ppb;  /* the fastest slew */
	int64_t max_change_ns; /* 0 for no limit */
	/* True if step_limit does not apply to a clock that is behind. */
	bool steps_forward;
	/* The threshold for a step while the clock is unsettled; 0 for none but
	 * step_threshold_ns. */
	int64_t unsettled_ns;
};

struct sysclock {
	struct sysclock_config config; /* the caller sets it, at any time */
	/* The rate that was last given to the kernel. It adds to base_ppb. */
	int64_t rate_ppb;
	/* The learnt rate of the kernel's clock against raw time, at frequency
	 * 0. */
	double base_ppb;
	/* The rate that keeps the clock running with its target time, without a
	 * slew. It is used alone while the clock is not being corrected. */
	int64_t free_ppb;
	bool looked;
	/* Raw time, the wall clock, and the target time minus the wall clock,
	 * all at the last check. */
	int64_t raw_ns, wall_ns, away_ns;
	/* The part of away_ns that is proven: the distance to the nearer end of
	 * the target time's interval, or 0 if the clock is within it. */
	int64_t proven_ns;
	/* True if the rate that was last given to the kernel was chosen to
	 * follow a target time. That rate may then include a temporary
	 * correction (slew). */
	bool steering;
	/* True while the clock is over SYSCLOCK_WRONG_NS from its target time.
	 */
	bool wrong;
	int64_t wrong_ns; /* Raw time since which the clock is `wrong`. */
	/* True if the clock is `wrong`, but is not corrected: the target time
	 * is uncertain, or has jumped by more than max_change. */
	bool too_far;
	/* True once a log message has said how the wrong clock will be
	 * corrected. */
	bool told;
	/* True during a fast slew of a large difference. The clock must then be
	 * checked five times a second. */
	bool hurry;
	int64_t maxerror_us; /* the value last given to the kernel */
	/* The part of the clock's error that comes from jumps of the host's
	 * clock, as opposed to jumps of its target time. Positive if the clock
	 * is ahead. */
	int64_t own_ns;
	/* A raw time, or 0. It is set after a suspend, and after a deliberate
	 * move of the cluster's date. While it is set, any error is blamed on
	 * the host's clock (own_ns), not on the target time. It returns to 0
	 * once the target time has been measured at or after this raw time. */
	int64_t astray_ns;
	/* The counters aim->orders and aim->breaks at the last check, to detect
	 * a new jump of the cluster's date or of our raw clock. */
	uint32_t aim_orders, aim_breaks;
	struct sysclock_start {
		int64_t updates;
		/* The time (aim->measured_ns) of the last measurement that was
		 * counted in `updates`. */
		int64_t updated_ns;
		/* Raw time at which somebody else set the host's clock. The
		 * clock is not stepped back until the target time has been
		 * measured again. */
		int64_t set_ns;
		bool had_utc;
		/* True once the clock has been within SYSCLOCK_RIGHT_NS of a
		 * target time that was measured after the last pause. */
		bool settled;
	} start;
	/* The leap second that the kernel must make. */
	enum timesync_leap leap;
	int64_t midnight_raw_ns; /* Raw time of that leap second's midnight. */
	/* True while cluster time spreads a leap second over a longer time. */
	bool leaping;
	struct story story;
};

struct sysclock_orders {
	bool set; /* If false, there is nothing to do. */
	int64_t step_ns; /* A step to add to the clock first; 0 for no step. */
	enum timesync_leap leap;
	int64_t rate_ppb; /* relative to the kernel's frequency 0 */
	bool synchronised; /* STA_UNSYNC is to be cleared */
	int64_t maxerror_us, esterror_us;
};

/* Initializes *sysclock, and fills *orders with the first settings for the
 * kernel. These set the clock's rate to rate_ppb. They also withdraw the error
 * estimates that an earlier run of the daemon gave to the kernel. */
void sysclock_init(struct sysclock *sysclock, int64_t rate_ppb,
		   struct story story, struct sysclock_orders *orders);

/* Computes in *orders how the kernel must adjust the host's clock to follow the
 * time `aim`. Call it after each publication, and a few times a second while
 * sysclock->hurry is set. wall_ns was read within half_ns of the raw time
 * raw_ns. */
void sysclock_follow(struct sysclock *sysclock,
		     const struct aim *aim, int64_t raw_ns,
		     int64_t wall_ns, int64_t half_ns,
		     struct sysclock_orders *orders);

/* Call when somebody else has set the host's clock. The next sysclock_follow()
 * then checks the clock at once. It does not measure the clock's rate across
 * the jump.
 *
 * The new time may be right, for example if the machine was paused. So the
 * clock is not stepped back until the target time has been measured again.
 */
void sysclock_was_set(struct sysclock *sysclock);

/* Call when the machine was suspended or paused. Its clock may then be wrong by any
 * amount. */
void sysclock_was_stopped(struct sysclock *sysclock);

/* Call when the machine was restored from a snapshot, or migrated. Steps are
 * then allowed as after a start. */
void sysclock_restart(struct sysclock *sysclock);

#define SYSCLOCK_REMEDY_BYTES 200

/* Returns a text for the user: how a host's clock that was far from `aim` at
 * the last check will be corrected, and how long that takes. The result is
 * `text` or a static string. */
const char *sysclock_remedy(const struct sysclock *sysclock,
			    const struct aim *aim,
			    char text[SYSCLOCK_REMEDY_BYTES]);

/* Fills *orders with the last settings for the kernel before this daemon stops
 * steering. They remove the slew. */
void sysclock_leave(struct sysclock *sysclock, struct sysclock_orders *orders);

/* Returns how fast the host's clock may run against raw time, either way, until
 * the next orders. */
int64_t sysclock_pace_ppb(const struct sysclock *sysclock);

/* Convert between a rate and the fields of adjtimex(2). `tick` is normally
 * 10000, and each unit adds 100 ppm. `freq` has the rest, in 2^-16 ppm. */
void sysclock_kernel_rate(int64_t rate_ppb, int64_t *tick, int64_t *freq);
int64_t sysclock_rate_ppb(int64_t tick, int64_t freq);

#endif
