/* A replacement for libev's loop in one simulated process (a task). It has
 * timers on the task's raw clock, I/O on simulated sockets (wire.h), and
 * prepare, check and idle watchers. Callbacks come in libev's order: by
 * priority, and timers before I/O. */
#ifndef RAFTFS_TESTS_SIM_DAEMON_EVLOOP_H
#define RAFTFS_TESTS_SIM_DAEMON_EVLOOP_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

struct task;

/* Makes the event loop of a simulated process. Never returns NULL. */
struct ev_loop *evloop_new(struct task *task);

struct task *evloop_task(const struct ev_loop *loop);

/* Run one iteration, from the return of poll() to its next call. *next_raw_ns
 * gets the time of the next work, or INT64_MAX if only input can cause work.
 * Returns false if ev_break() was called. */
bool evloop_iterate(struct ev_loop *loop, int64_t *next_raw_ns);

#endif
