/* The clocks of one simulated node: an oscillator that no program sees, the raw
 * clock on top of it, and a wall clock that may be wrong by seconds.
 *
 * The oscillator's rate error stays within rho, the limit that the product
 * assumes, and it never jumps. The raw clock is the oscillator plus a constant
 * that a reboot, suspend or jump changes. The node knows how long it was
 * suspended (slept_ns).
 *
 * The true cluster time follows the oscillator of the leader that began it,
 * even after that node has stopped. Published error bounds are compared with
 * this time.
 */
#ifndef RAFTFS_TESTS_SIM_CLOCKS_H
#define RAFTFS_TESTS_SIM_CLOCKS_H

#include <stdbool.h>
#include <stdint.h>

/* The largest rate error of an oscillator, and the fastest slew: 10 %. */
#define CLOCKS_ODD_PPB 100000000

struct world;

struct sim_clock {
	int64_t true_ns;       /* The true time of the last change of rate. */
	int64_t oscillator_ns; /* the oscillator's reading at true_ns */
	int64_t rate_ppb;      /* rate error against true time */
	/* The rate around which rate_ppb wanders; 0 for an ordinary
	 * oscillator. */
	int64_t centre_ppb;
	int64_t limit_ppb; /* the limit of |rate_ppb - centre_ppb| */
	/* The rate of the kernel's slewed clocks, such as CLOCK_MONOTONIC,
	 * against the raw clock. */
	int64_t slew_ppb;
	int64_t raw_ahead_ns;  /* raw - oscillator */
	int64_t wall_ahead_ns; /* wall - true */
	int64_t slept_ns;      /* time in suspend since the boot */
};

/* Draws the oscillator's rate error (within the assumed limit), its first
 * reading, and the error of the wall clock. */
void clocks_init(struct world *world, struct sim_clock *clock);

int64_t clocks_oscillator(const struct sim_clock *clock, int64_t true_ns);
int64_t clocks_raw(const struct sim_clock *clock, int64_t true_ns);
int64_t clocks_wall(const struct sim_clock *clock, int64_t true_ns);

/* Returns CLOCK_MONOTONIC at the instant when the raw clock shows raw_ns. */
int64_t clocks_slewed(const struct sim_clock *clock, int64_t raw_ns);

/* Returns the raw time that passes during a kernel timer of timeout_ns. */
int64_t clocks_timer_ns(const struct sim_clock *clock, int64_t timeout_ns);

/* Returns the first true time, not before now_ns, at which the raw clock shows
 * raw_ns or more, if its rate stays as it is. */
int64_t clocks_true_at(const struct sim_clock *clock, int64_t now_ns,
		       int64_t raw_ns);

/* Changes the oscillator's rate by one step of a random walk, within limit_ppb.
 */
void clocks_wander(struct world *world, struct sim_clock *clock);
void clocks_set_rate(struct sim_clock *clock, int64_t now_ns, int64_t rate_ppb);

/* Ends a suspend. The raw clock goes on from raw_ns, its reading when the
 * suspend began. */
void clocks_wake(struct world *world, struct sim_clock *clock, int64_t raw_ns);

/* The raw clock starts at a new, arbitrary reading. */
void clocks_reboot(struct world *world, struct sim_clock *clock);

#endif
