/* The schedule of a scrub: when a pass begins, and how fast it reads. The disks
 * and the object store share these rules (STORAGE.md E1).
 *
 *	idle --half an interval after the last end--> background --> idle
 *	  '---------------pass_hurry()--------------> hurried -----> idle
 *
 * A background pass reads at the configured rate, and at a quarter of it while
 * clients are served. It reads faster if it would otherwise end more than one
 * interval after the previous pass. A hurried pass has no limit.
 *
 * A pass outlives the process, so its dates are wall time. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_PASS_H
#define RAFTFS_STORAGED_CORE_COPIES_PASS_H

#include <stdbool.h>
#include <stdint.h>

/* These numbers are stored, so they must not change. */
enum pass_state { PASS_IDLE = 0, PASS_BACKGROUND = 1, PASS_HURRIED = 2 };

struct pass_limits {
	int64_t interval_ns; /* 0 turns background passes off */
	uint64_t bytes_per_sec;
};

/* A zeroed struct means that no pass has run. */
struct pass {
	enum pass_state state;
	/* number of the running pass, or else of the last one */
	uint64_t number;
	uint64_t cursor; /* the caller's position; 0 when a pass begins */
	uint64_t done_bytes;
	uint64_t total_bytes; /* an estimate, which the caller may update */
	uint64_t bad_count;   /* bad items found; the caller counts them */
	int64_t began_wall_ns;

	/* These fields describe the last pass that ended. Until has_ended is
	 * set, ended_wall_ns is the time of the first pass_tick(). */
	bool has_ended;
	int64_t ended_wall_ns;
	bool last_was_hurried;
	int64_t last_took_ns;
	uint64_t last_bytes;
	uint64_t last_bad_count;

	/* The earliest time for the next read. It is not kept over a
	 * restart. */
	int64_t next_raw_ns;
};

/* Begins a background pass if one is due. Returns true if it began one. */
bool pass_tick(struct pass *pass, const struct pass_limits *limits,
	       int64_t wall_ns);

/* Begins a pass without a rate limit ("hurried") from the start of the data,
 * unless such a pass is running. Returns true if it began one. */
bool pass_hurry(struct pass *pass, int64_t wall_ns);

/* Restarts the pass at the start of the data, because its findings so far are
 * invalid. A pass without a rate limit (PASS_HURRIED) stays in that state. */
void pass_begin_again(struct pass *pass, int64_t wall_ns);

/* Returns how long the next read must wait, or 0 if it may begin now. */
int64_t pass_wait_ns(const struct pass *pass, int64_t raw_ns);

/* Counts a read of `bytes` that begins now, and schedules the next read. */
void pass_spend(struct pass *pass, const struct pass_limits *limits,
		uint64_t bytes, bool serves_clients, int64_t wall_ns,
		int64_t raw_ns);

void pass_end(struct pass *pass, const struct pass_limits *limits,
	      int64_t wall_ns);

/* Returns the time since the last pass ended. If none has ended yet, returns
 * the time since the first pass_tick(). */
int64_t pass_age_ns(const struct pass *pass, int64_t wall_ns);
bool pass_is_overdue(const struct pass *pass, const struct pass_limits *limits,
		     int64_t wall_ns);

#endif
