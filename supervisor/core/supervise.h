/* What becomes of one child: start, ready, crash, back off, hold, stop. Pure.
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

/* Limits for a silent child that is busy, in multiples of watchdog_ns: of the
 * processor time that it uses, and of its whole silence. */
#define SUPERVISE_BUSY_CPU_FACTOR     3
#define SUPERVISE_BUSY_SILENCE_FACTOR 12

/* So many failures within so long a time make a child unstable. */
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
	SUPERVISE_EV_RESUME, /* an operator asks: try what is held again */
	SUPERVISE_EVENTS
};

/* Effects, or-ed. SPAWN that fails is answered by SUPERVISE_EV_EXIT. */
enum supervise_effect {
	SUPERVISE_DO_SPAWN = 1,
	SUPERVISE_DO_TERM = 2,
	SUPERVISE_DO_ABORT = 4, /* SIGABRT: leave a dump */
	SUPERVISE_DO_KILL = 8,
};

struct supervise_policy {
	int64_t settled_ns;	  /* ready for longer: restart at once */
	int64_t backoff_first_ns; /* doubles with each early death... */
	int64_t backoff_max_ns;	  /* ...up to this */
	uint32_t restarts_max;	  /* in restarts_window_ns, then held */
	int64_t restarts_window_ns;
	int64_t watchdog_ns;	 /* between heartbeats; 0: none expected */
	int64_t stop_timeout_ns; /* TERM or ABRT to KILL */
	bool stopping;		 /* the node stops: nothing is restarted */
};

/* The evidence against a child that has sent no heartbeat. */
enum supervise_silence {
	SUPERVISE_BLOCKED, /* it sleeps, is stopped, or waits for a disk */
	SUPERVISE_SPINNING,
	SUPERVISE_STARVED,
};

struct supervise {
	const struct supervise_policy *policy; /* borrowed; may change */
	enum supervise_state state;
	struct prng prng;
	int64_t deadline_ns; /* INT64_MAX: none */
	int64_t ready_ns;	/* of this run; INT64_MIN: not yet */
	uint32_t early_deaths;	/* in a row */
	uint32_t restart_count; /* since supervise_init() */
	int64_t restarts_ns[SUPERVISE_RESTARTS_MAX]; /* ring of the latest */

	int64_t beat_ns;       /* the latest heartbeat */
	int64_t looked_ns;     /* the latest heartbeat or look */
	int64_t silent_cpu_ns; /* at the first look of this silence; -1: none */
	enum supervise_silence silence;

	uint32_t failure_count; /* since the last RESUME */
	int64_t failures_ns[SUPERVISE_RESTARTS_MAX]; /* ring of the latest */
	uint32_t series_count; /* the failures in the window before the latest */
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

/* The watchdog does not count the time in which a late child is busy, up to the
 * two limits above. is_busy: a thread runs or waits for a processor. cpu_ns:
 * the processor time of the process; -1 if it is not known. */
void supervise_look(struct supervise *child, bool is_busy, int64_t cpu_ns,
		    int64_t mono_ns);

/* The child has ended without having been asked to. Before its EXIT. */
void supervise_note_failure(struct supervise *child, int64_t mono_ns);

/* The number of recent failures of an unstable child; 0 for any other. A child
 * is stable again after a RESUME, or when it has not failed for as long as its
 * failures went on, and at least for restarts_window_ns. */
uint32_t supervise_unstable(const struct supervise *child, int64_t mono_ns);

/* When the next SUPERVISE_EV_TICK is due; INT64_MAX: never. */
int64_t supervise_deadline_ns(const struct supervise *child);

/* "down", "starting", ...: static. */
const char *supervise_state_name(enum supervise_state state);

/* Whether a process exists in this state. */
bool supervise_runs(enum supervise_state state);

#endif
