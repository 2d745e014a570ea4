/* discipline_system_clock: carries out the orders of core/sysclock.h, and sets
 * the kernel's TAI offset. Every change is a call of clock_adjtime(2).
 *
 * Another time daemon is noticed when the kernel's frequency, tick or loop is
 * not as this one left it, or by its steps. Steering goes on meanwhile.
 */
#ifndef RAFTFS_TIMESYNCD_OUTPUT_STEER_H
#define RAFTFS_TIMESYNCD_OUTPUT_STEER_H

#include <stdbool.h>
#include <sys/timex.h>

#include "proto/control.pb-c.h"
#include "timesyncd/core/rival.h"
#include "timesyncd/core/sysclock.h"
#include "timesyncd/net/stamps.h"
#include "timesyncd/store/leaplist.h"

/* All zero: the option is off. */
struct steer {
	bool on;
	const char *refusal; /* static text: why it is not on; or NULL */
	struct sysclock sysclock;
	struct timex kernel; /* as the last call found or left it */
	struct rival rival;
	struct leaplist tai;
	int64_t tai_due_raw_ns;	 /* the list is read again then */
	const char *tai_trouble; /* static text, as last logged; or NULL */
	char fault[384];	 /* for steer_status() */
	/* As clock_adjtime(CLOCK_REALTIME, timex); tests put another here. */
	int (*adjust)(struct timex *kernel);
	/* Called before steer_follow() changes the clock. May be NULL. */
	void (*foresee)(void *ctx, int64_t step_ns);
	void *foresee_ctx;
};

/* Find out whether this process may: if not, one line says so, and nothing is
 * ever done. Sets the rate that aim has learnt. adjust NULL: the kernel's. */
void steer_init(struct steer *steer, const struct aim *aim, struct story story,
		int (*adjust)(struct timex *kernel));

/* Steps the clock forward before it has an aim. False: the kernel refuses. */
bool steer_raise(struct steer *steer, int64_t by_ns);

/* Steps a clock that has no aim, on behalf of the administrator. */
void steer_set(struct steer *steer, int64_t by_ns);

/* After each publication. Tells stamps.h the clock's rate. Returns the step
 * that it has made, or 0. */
int64_t steer_follow(struct steer *steer, const struct sysclock_config *config,
		     const struct aim *aim);

/* Somebody else set the clock: steer_follow() looks at it at once. */
void steer_was_set(struct steer *steer);

/* The clock was stepped by by_ns shortly before `now`, perhaps by a rival. */
void steer_note_step(struct steer *steer, const struct aim *aim,
		     const struct stamps *now, int64_t by_ns);

/* Leave the clock at cluster time's rate. */
void steer_leave(struct steer *steer);

/* Fills the fields about the host's clock. They point into *steer until the
 * next call. */
void steer_status(struct steer *steer, const struct aim *aim, bool wants_utc,
		  DistributedFs__TimesyncStatus *status);

#endif
