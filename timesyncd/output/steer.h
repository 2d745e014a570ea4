/* Steers the host's clock, for the option discipline_system_clock. Applies the
 * rates and steps that core/sysclock.h computes, and sets the kernel's TAI
 * offset. Every change is a call of clock_adjtime(2).
 *
 * Another time daemon is noticed when the kernel's frequency, tick or loop is
 * not as this daemon left it, or by its steps. Steering goes on meanwhile.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_STEER_H
#define RAFTFS_TIMESYNCD_OUTPUT_STEER_H

#include <stdbool.h>
#include <sys/timex.h>

#include "proto/control.pb-c.h"
#include "timesyncd/core/rival.h"
#include "timesyncd/core/sysclock.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/disk/leaplist.h"

/* A zeroed struct means that the host's clock is not steered. */
struct steer {
	bool on;
	const char *refusal; /* why steering is off, as static text; or NULL */
	struct sysclock sysclock;
	/* the kernel's clock state after the last adjust() */
	struct timex kernel;
	struct rival rival;
	struct leaplist tai;
	int64_t tai_due_raw_ns; /* when the list `tai` is read again */
	/* The problem with the TAI offset that was last logged, as static text;
	 * or NULL. */
	const char *tai_trouble;
	char fault[384]; /* for steer_status() */
	/* Works like clock_adjtime(CLOCK_REALTIME, timex). Tests replace it. */
	int (*adjust)(struct timex *kernel);
	/* Called before steer_follow() changes the clock. May be NULL. */
	void (*foresee)(void *ctx, int64_t step_ns);
	void *foresee_ctx;
};

/* Checks whether this process may steer the clock. If not, it logs one line,
 * and the clock is never changed. Otherwise it sets the rate that `aim` has
 * learnt. If `adjust` is NULL, the kernel's call is used. */
void steer_init(struct steer *steer, const struct aim *aim, struct story story,
		int (*adjust)(struct timex *kernel));

/* Steps the clock forward by by_ns, to reach the date that an earlier boot has
 * saved. It is used before any time source is known. Returns false if the
 * kernel refuses. */
bool steer_raise(struct steer *steer, int64_t by_ns);

/* Steps the host's clock by by_ns, because the administrator has set the
 * cluster's date. It is used only while the clock has no time source to follow
 * (core/aim.h). */
void steer_set(struct steer *steer, int64_t by_ns);

/* Call it after each publication of the time. It steers the host's clock
 * towards `aim`, and reports the new rate to stamps_note_rate(). Returns the
 * step that it has made in ns, or 0. */
int64_t steer_follow(struct steer *steer, const struct sysclock_config *config,
		     const struct aim *aim);

/* Reports that somebody else has set the clock, so that the next steer_follow()
 * checks the clock at once. */
void steer_was_set(struct steer *steer);

/* Reports that the clock was stepped by by_ns shortly before `now`, perhaps by
 * another time daemon. */
void steer_note_step(struct steer *steer, const struct aim *aim,
		     const struct stamps *now, int64_t by_ns);

/* Ends the steering: removes the slew, so that the host's clock keeps the rate
 * of the time that it followed. */
void steer_leave(struct steer *steer);

/* Fills the fields about the host's clock. They point into *steer until the
 * next call. */
void steer_status(struct steer *steer, const struct aim *aim, bool wants_utc,
		  DistributedFs__TimesyncStatus *status);

#endif
