/* The functions through which the rest of timesyncd drives the clock core. Call
 * them only on the event loop's thread. */
#ifndef RAFTFS_TIMESYNCD_STEP_H
#define RAFTFS_TIMESYNCD_STEP_H

#include "timesyncd/daemon.h"

/* Give the core one event, whose raw_ns is set here. Publishes the clock, sends
 * requests and sets the timer as the core demands. */
void step_core(struct daemon *daemon, struct timesync_event *event);

/* Gives the core a TICK at once, so that new settings need not wait for the
 * next timer. ctx is the daemon. */
void step_tick(void *ctx);

/* Publishes the clock: writes the clock pages and the bound log, steers the
 * host's clock, and tells the followers of important changes. */
void step_publish(struct daemon *daemon);

/* Begins to steer the host's clock if discipline_system_clock is set. Pauses
 * the steering while the file that RAFTFS_TIME_OFF names exists. After a pause,
 * the steering begins as at a start of the daemon. */
void step_switch_steering(struct daemon *daemon);

/* Reads the date file in `dir`. Call it before steering begins. */
void step_open_date(struct daemon *daemon, const char *dir);

/* Steps the host's clock forward to the date that timesyncd has last saved, if
 * a start of the daemon would do that. It is for a process that does only this,
 * and does not run the daemon. Only daemon->config is needed. A failure is only
 * logged. */
void step_raise_only(struct daemon *daemon);

/* Call once a second. Checks whether another time daemon keeps the host's
 * clock, and saves the date. It logs a lasting guess, and asks the other nodes
 * while the date or a correction of the host's clock waits for their votes. */
void step_keep_date(struct daemon *daemon);

/* Adjusts the host's clock without publishing the time. Call it during a fast
 * slew, and after the wall clock was stepped. */
void step_steer(struct daemon *daemon);

/* Returns this host's present vote on the date, in a mesh of standalone nodes.
 * It is borrowed until the next step. */
const struct meshdate_ballot *step_ballot(struct daemon *daemon);

/* Returns true on a single steered host without UTC. It has no time to follow,
 * so `raftfs clock set` steps its clock directly. */
bool step_is_steered_alone(const struct daemon *daemon);

/* Each of these checks for one kind of change, and passes a change to the core
 * as an event. step_poll_clocks() checks the host's clocks for a suspend.
 * step_poll_consensus() reads the state that raftd publishes in shared memory.
 * step_poll_mesh() chooses the time leader if the nodes run without raftd. */
void step_poll_clocks(struct daemon *daemon);
void step_poll_consensus(struct daemon *daemon);
void step_poll_mesh(struct daemon *daemon);

#endif
