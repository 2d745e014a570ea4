/* The state machine that supervises one child process. It starts the child,
 * restarts it after a crash with growing delays, gives up after too many
 * crashes, and stops it. Pure.
 *
 * The caller passes in events, each with the local monotonic time at which it
 * was seen. The result is a set of actions (effects) that the caller must carry
 * out.
 */
#ifndef RAFTFS_SUPERVISOR_CORE_SUPERVISE_H
#define RAFTFS_SUPERVISOR_CORE_SUPERVISE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "common/units.h"

#define SUPERVISE_RESTARTS_MAX 64

/* Limits for a busy child that sends no heartbeat, in multiples of watchdog_ns.
 * The first limits the processor time that the child uses while it is silent,
 * and the second the length of its silence. */
#define SUPERVISE_BUSY_CPU_FACTOR     3
#define SUPERVISE_BUSY_SILENCE_FACTOR 12

/* A child that fails this many times within SUPERVISE_UNSTABLE_WINDOW_NS is
 * reported as unstable. */
#define SUPERVISE_UNSTABLE_FAILURES  3
#define SUPERVISE_UNSTABLE_WINDOW_NS (900 * NS_PER_SEC)

enum supervise_state {
	SUPERVISE_DOWN,	    /* not started, or stopped for good */
	SUPERVISE_STARTING, /* runs, has not said READY=1 */
	SUPERVISE_READY,
	/* Its heartbeat has stopped; it got SIGABRT for a core dump, and
	 * SIGKILL follows. */
	SUPERVISE_ABORTING,
	SUPERVISE_BACKOFF,  /* died early: waits to be started again */
	SUPERVISE_HELD,	    /* died too often: waits for an operator */
	/* was sent SIGTERM; SIGKILL follows after a timeout */
	SUPERVISE_STOPPING,
	SUPERVISE_STATES
};

enum supervise_event {
	SUPERVISE_EV_START,
	SUPERVISE_EV_SAID_READY,
	SUPERVISE_EV_HEARTBEAT,
	SUPERVISE_EV_EXIT, /* reaped, or could not be started at all */
	SUPERVISE_EV_TICK, /* supervise_deadline_ns() may have passed */
	SUPERVISE_EV_STOP,
	/* an operator asks to restart a child in SUPERVISE_HELD */
	SUPERVISE_EV_RESUME,
	SUPERVISE_EVENTS
};

/* The actions that supervise_step() asks of its caller, as bits. If
 * SUPERVISE_DO_SPAWN fails, the caller must report SUPERVISE_EV_EXIT. */
enum supervise_effect {
	SUPERVISE_DO_SPAWN = 1,
	SUPERVISE_DO_TERM = 2,
	SUPERVISE_DO_ABORT = 4, /* SIGABRT: leave a dump */
	SUPERVISE_DO_KILL = 8,
};

struct supervise_policy {
	/* A child that dies after being ready for longer than this is restarted
	 * at once. */
	int64_t settled_ns;
	/* The delay before a restart after the first early death, that is, a
	 * death before settled_ns. The delay doubles with each further early
	 * death. */
	int64_t backoff_first_ns;
	int64_t backoff_max_ns;	  /* the upper limit of that delay */
	/* After this many restarts within restarts_window_ns, the child is not
	 * restarted until an operator asks (SUPERVISE_HELD). */
	uint32_t restarts_max;
	int64_t restarts_window_ns;
	/* The longest allowed time between heartbeats; 0 if no heartbeats are
	 * expected. */
	int64_t watchdog_ns;
	int64_t stop_timeout_ns; /* time from SIGTERM or SIGABRT to SIGKILL */
	bool stopping;		 /* the node stops: nothing is restarted */
};

/* Why a child that sends no heartbeat is judged to be stuck. */
enum supervise_silence {
	SUPERVISE_BLOCKED, /* it sleeps, is stopped, or waits for a disk */
	SUPERVISE_SPINNING,
	SUPERVISE_STARVED,
};

struct supervise {
	const struct supervise_policy *policy; /* borrowed; may change */
	enum supervise_state state;
	struct prng prng;
	/* when the next SUPERVISE_EV_TICK is due; INT64_MAX if none is */
	int64_t deadline_ns;
	/* When the present process reported that it is ready; INT64_MIN before
	 * that. */
	int64_t ready_ns;
	/* consecutive deaths before the child had been ready for settled_ns */
	uint32_t early_deaths;
	uint32_t restart_count; /* number of restarts since supervise_init() */
	/* A ring with the times of the latest restarts. */
	int64_t restarts_ns[SUPERVISE_RESTARTS_MAX];

	int64_t beat_ns;       /* time of the latest heartbeat */
	/* time of the latest heartbeat or supervise_look() */
	int64_t looked_ns;
	/* The processor time that the child had used when supervise_look() was
	 * first called after the child's last heartbeat; -1 before that call.
	 */
	int64_t silent_cpu_ns;
	enum supervise_silence silence;

	/* number of failures since the last SUPERVISE_EV_RESUME */
	uint32_t failure_count;
	/* A ring with the times of the latest failures. */
	int64_t failures_ns[SUPERVISE_RESTARTS_MAX];
	/* The number of failures in the SUPERVISE_UNSTABLE_WINDOW_NS up to the
	 * latest failure. */
	uint32_t series_count;
	int64_t unstable_until_ns;
};

/* policy->restarts_max is at most SUPERVISE_RESTARTS_MAX. */
void supervise_init(struct supervise *child,
		    const struct supervise_policy *policy, uint64_t seed);

/* Handles one event, and returns the actions to carry out, as bits of enum
 * supervise_effect. It never fails; an event that does not apply in the present
 * state changes nothing. */
unsigned int supervise_step(struct supervise *child, enum supervise_event event,
			    int64_t mono_ns);

/* Returns true if the child's heartbeat is late. The caller must then call
 * supervise_look() every RUNNING_PULSE_NS, and before each SUPERVISE_EV_TICK.
 */
bool supervise_is_late(const struct supervise *child, int64_t mono_ns);

/* Reports the activity of a child whose heartbeat is late. The watchdog does
 * not count the time in which the child is busy, up to the limits
 * SUPERVISE_BUSY_*. is_busy says that a thread runs or waits for a processor.
 * cpu_ns is the processor time of the process, or -1 if it is unknown. */
void supervise_look(struct supervise *child, bool is_busy, int64_t cpu_ns,
		    int64_t mono_ns);

/* Records that the child has ended without being asked to. Call it before its
 * SUPERVISE_EV_EXIT. */
void supervise_note_failure(struct supervise *child, int64_t mono_ns);

/* Returns the number of recent failures if the child is unstable (fails
 * repeatedly), and 0 otherwise. A child is stable again after
 * SUPERVISE_EV_RESUME, or after a quiet period without failures. The quiet
 * period must last as long as the series of failures did, and at least
 * restarts_window_ns. */
uint32_t supervise_unstable(const struct supervise *child, int64_t mono_ns);

/* Returns when the next SUPERVISE_EV_TICK is due, or INT64_MAX if none is. */
int64_t supervise_deadline_ns(const struct supervise *child);

/* Returns a static text such as "down" or "starting". */
const char *supervise_state_name(enum supervise_state state);

/* Returns true if a child in this state has a process. */
bool supervise_runs(enum supervise_state state);

#endif
