/* The state machine of one child: start, ready, crash, back off, hold, stop.
 * Pure.
 *
 * Facts go in as events with the time they were seen (local, monotonic); what
 * the shell must do comes back as a set of effects.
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

/* This many failures within this window make a child unstable. */
#define SUPERVISE_UNSTABLE_FAILURES  3
#define SUPERVISE_UNSTABLE_WINDOW_NS (900 * NS_PER_SEC)

enum supervise_state {
	SUPERVISE_DOWN,	    /* not started, or stopped for good */
	SUPERVISE_STARTING, /* runs, has not said READY=1 */
	SUPERVISE_READY,
	SUPERVISE_ABORTING, /* its heartbeat stopped: dumped, then killed */
	SUPERVISE_BACKOFF,  /* died early: waits to be started again */
	SUPERVISE_HELD,	    /* died too often: waits for an operator */
	SUPERVISE_STOPPING, /* was asked to stop, will be killed */
	SUPERVISE_STATES
};

enum supervise_event {
	SUPERVISE_EV_START,
	SUPERVISE_EV_SAID_READY,
	SUPERVISE_EV_HEARTBEAT,
	SUPERVISE_EV_EXIT, /* reaped, or could not be started at all */
	SUPERVISE_EV_TICK, /* supervise_deadline_ns() may have passed */
	SUPERVISE_EV_STOP,
	SUPERVISE_EV_RESUME, /* an operator asks to start a held child again */
	SUPERVISE_EVENTS
};

/* Effects, as bits. If a SUPERVISE_DO_SPAWN fails, the shell must report
 * SUPERVISE_EV_EXIT. */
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
	/* The delay before a restart after the first early death. It doubles
	 * with each further early death. */
	int64_t backoff_first_ns;
	int64_t backoff_max_ns;	  /* the upper limit of that delay */
	/* After this many restarts within restarts_window_ns, the child is
	 * held. */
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
	int64_t deadline_ns; /* INT64_MAX if there is no deadline */
	/* When this run became ready; INT64_MIN before that. */
	int64_t ready_ns;
	uint32_t early_deaths;	/* consecutive early deaths */
	uint32_t restart_count; /* since supervise_init() */
	/* A ring with the times of the latest restarts. */
	int64_t restarts_ns[SUPERVISE_RESTARTS_MAX];

	int64_t beat_ns;       /* time of the latest heartbeat */
	/* time of the latest heartbeat or supervise_look() */
	int64_t looked_ns;
	/* The child's processor time at the first supervise_look() of this
	 * silence; -1 before that. */
	int64_t silent_cpu_ns;
	enum supervise_silence silence;

	uint32_t failure_count; /* since the last RESUME */
	/* A ring with the times of the latest failures. */
	int64_t failures_ns[SUPERVISE_RESTARTS_MAX];
	/* The failures in the window that ends with the latest failure. */
	uint32_t series_count;
	int64_t unstable_until_ns;
};

/* policy->restarts_max is at most SUPERVISE_RESTARTS_MAX. */
void supervise_init(struct supervise *child,
		    const struct supervise_policy *policy, uint64_t seed);

/* Never fails; an event that means nothing in a state changes nothing. */
unsigned int supervise_step(struct supervise *child, enum supervise_event event,
			    int64_t mono_ns);

/* Whether the heartbeat is late. The shell then calls supervise_look() at each
 * pulse (running.h), and before each SUPERVISE_EV_TICK. */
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

/* The number of recent failures of an unstable child; 0 for any other. A child
 * is stable again after a RESUME, or when it has not failed for as long as its
 * failures went on, and at least for restarts_window_ns. */
uint32_t supervise_unstable(const struct supervise *child, int64_t mono_ns);

/* Returns when the next SUPERVISE_EV_TICK is due, or INT64_MAX if none is. */
int64_t supervise_deadline_ns(const struct supervise *child);

/* Returns a static text such as "down" or "starting". */
const char *supervise_state_name(enum supervise_state state);

/* Whether a process exists in this state. */
bool supervise_runs(enum supervise_state state);

#endif
