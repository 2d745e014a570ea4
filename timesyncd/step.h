/* The clock core as the rest of timesyncd drives it. Loop thread only. */
#ifndef RAFTFS_TIMESYNCD_STEP_H
#define RAFTFS_TIMESYNCD_STEP_H

#include "timesyncd/daemon.h"

/* Give the core one event, whose raw_ns is set here. Publishes the clock, sends
 * requests and sets the timer as the core demands. */
void step_core(struct daemon *daemon, struct timesync_event *event);

/* Step at once, so that new settings need not wait for the next tick. ctx is
 * the daemon. */
void step_tick(void *ctx);

/* Write the clock to the pages, the host's clock, the log and the followers. */
void step_publish(struct daemon *daemon);

/* Begin to steer if discipline_system_clock says so, but pause while the file
 * that RAFTFS_TIME_OFF names exists. The end of a pause counts as a start. */
void step_switch_steering(struct daemon *daemon);

/* Reads the date file in `dir`. Call it before steering begins. */
void step_open_date(struct daemon *daemon, const char *dir);

/* Runs instead of the daemon: steps the host's clock forward to the saved date,
 * if a start of the daemon would do that. Only daemon->config is needed. A
 * failure is only logged. */
void step_raise_only(struct daemon *daemon);

/* Call once a second: looks for another time daemon, saves the date, and asks
 * the other nodes while the host's clock waits for them. */
void step_keep_date(struct daemon *daemon);

/* Steer the host's clock between two publications. */
void step_steer(struct daemon *daemon);

/* This host's ballot in a mesh, as of now; borrowed until the next step. */
const struct meshdate_ballot *step_ballot(struct daemon *daemon);

/* Each of these steps the core if it finds a change. The first looks for a
 * suspend in the host's clocks, the second reads the consensus page, and the
 * third checks the time master in a mesh without raftd. */
void step_poll_clocks(struct daemon *daemon);
void step_poll_consensus(struct daemon *daemon);
void step_poll_mesh(struct daemon *daemon);

#endif
