/* The clock core as the rest of timesyncd drives it. Loop thread only. */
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

/* Runs instead of the daemon: steps the host's clock forward to the saved date,
 * if a start of the daemon would do that. Only daemon->config is needed. A
 * failure is only logged. */
void step_raise_only(struct daemon *daemon);

/* Call once a second. Checks whether another time daemon keeps the host's
 * clock, and saves the date. While a correction of the host's clock waits for
 * the other nodes' votes on the date, it also asks those nodes. */
void step_keep_date(struct daemon *daemon);

/*
 * Adjusts the host's clock without publishing the time. Call it during a fast
 * slew, and after the wall clock was stepped.
 */
void step_steer(struct daemon *daemon);

/* Returns this host's present vote on the date, in a mesh of standalone nodes.
 * It is borrowed until the next step. */
const struct meshdate_ballot *step_ballot(struct daemon *daemon);

/* Each of these steps the core if it finds a change. The first looks for a
 * suspend in the host's clocks, the second reads the consensus page, and the
 * third chooses the time leader among standalone nodes without raftd. */
void step_poll_clocks(struct daemon *daemon);
void step_poll_consensus(struct daemon *daemon);
void step_poll_mesh(struct daemon *daemon);

#endif
