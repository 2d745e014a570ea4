/* The schedule of a scrub: when a pass begins, and how fast it reads. The disks
 * and the object store share these rules (STORAGE.md E1).
 *
 *	idle --half an interval after the last end--> background --> idle
 *	  '---------------pass_hurry()--------------> hurried -----> idle
 *
 * A background pass reads at the configured rate, and at a quarter of it while
 * clients are served. It reads faster if it would otherwise end later than one
 * interval after the last. A hurried pass has no limit.
 *
 * A pass outlives the process, so its dates are wall time. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_PASS_H
#define RAFTFS_STORAGED_CORE_COPIES_PASS_H

#include <stdbool.h>
#include <stdint.h>

/* Values are for ever. */
enum pass_state { PASS_IDLE = 0, PASS_BACKGROUND = 1, PASS_HURRIED = 2 };

struct pass_limits {
	int64_t interval_ns; /* 0: only hurried passes */
	uint64_t bytes_per_sec;
};

/* All zero: nothing is known. */
struct pass {
	enum pass_state state;
	uint64_t number; /* of the present pass, or else the last one */
	uint64_t cursor; /* the owner's; 0 at the beginning */
	uint64_t done_bytes;
	uint64_t total_bytes; /* an estimate; the owner may update it */
	uint64_t bad_count;   /* the owner counts its findings here */
	int64_t began_wall_ns;

	/* The last pass that ended. Before it, ended_wall_ns is when
	 * pass_tick() was first called. */
	bool has_ended;
	int64_t ended_wall_ns;
	bool last_was_hurried;
	int64_t last_took_ns;
	uint64_t last_bytes;
	uint64_t last_bad_count;

	int64_t next_raw_ns; /* no read begins earlier; not kept over a restart
			      */
};

/* Begin a background pass if one is due. True: it has begun. */
bool pass_tick(struct pass *pass, const struct pass_limits *limits,
	       int64_t wall_ns);

/* Begin a hurried pass from the start, unless one is under way. True: it has
 * begun. */
bool pass_hurry(struct pass *pass, int64_t wall_ns);

/* Begin from the start, because earlier findings no longer count. A hurried
 * pass stays hurried. */
void pass_begin_again(struct pass *pass, int64_t wall_ns);

/* How long the next read must wait; 0: it may begin. */
int64_t pass_wait_ns(const struct pass *pass, int64_t raw_ns);

/* Count a read of so many bytes that begins now. */
void pass_spend(struct pass *pass, const struct pass_limits *limits,
		uint64_t bytes, bool serves_clients, int64_t wall_ns,
		int64_t raw_ns);

void pass_end(struct pass *pass, const struct pass_limits *limits,
	      int64_t wall_ns);

/* Since the last pass ended, or since the first was due. */
int64_t pass_age_ns(const struct pass *pass, int64_t wall_ns);
bool pass_is_overdue(const struct pass *pass, const struct pass_limits *limits,
		     int64_t wall_ns);

#endif
