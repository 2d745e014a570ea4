/* Tells a clock that breaks once from one that breaks again and again. A clock
 * "breaks" when it jumps or leaves the limits of its rate.
 *
 * A clock that breaks once was paused, restored or restarted, and is measured
 * anew at once. A clock that keeps breaking (a "habit") has a bad oscillator,
 * and no measurement of it lasts beyond the next break. Its breaks cause no
 * bursts of requests and no more log lines. It is not believed until it has run
 * steadily for a while. That time doubles with each break, up to a minute and a
 * half. The breaks are forgotten after twice that limit.
 *
 * This mechanism only delays trust; it never grants any.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_RELAPSE_H
#define RAFTFS_TIMESYNCD_CORE_RELAPSE_H

#include <stdbool.h>
#include <stdint.h>

/* The recent breaks of one clock. A break is a jump, or a rate beyond the
 * limits. All zero if the clock never broke. */
struct relapse {
	/* The number of breaks since they were last forgotten. */
	uint32_t breaks;
	int64_t last_ns; /* raw time of the last break */
};

/* Records a jump of the clock (a break). Returns true at the break that marks
 * the clock as unreliable, so that the caller can log that once. */
bool relapse_note(struct relapse *relapse, int64_t raw_ns);

/* Returns true if the clock keeps breaking, and has not yet run steadily for
 * long enough. */
bool relapse_is_habit(const struct relapse *relapse, int64_t raw_ns);

#endif
