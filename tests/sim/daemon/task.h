/* A task is a simulated process with an event loop, from its start to its
 * death. It is a storaged, the part of a raftd that talks to storaged, or a
 * client.
 *
 * Its code runs only inside events of the simulator, and takes no simulated
 * time. While it runs, the product's clocks, random bytes and log lines are
 * those of the task. A dead task is never freed, so pointers to it stay valid.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_TASK_H
#define RAFTFS_TESTS_SIM_DAEMON_TASK_H

#include "tests/sim/daemon/evloop.h"
#include "tests/sim/node.h"

struct task {
	struct world *world;
	struct node *node;	 /* NULL for a client */
	struct process *process; /* says whether it is paused */
	const struct sim_clock *clock;
	char name[32];
	struct ev_loop *loop;
	bool dead;
	/* The true time until which a client is cut off from the network. */
	int64_t cut_until_ns;
	/* The true time of the next iteration of `loop`; INT64_MAX if none is
	 * planned. */
	int64_t wake_ns;
	uint64_t wake_number;
	/* Called after an iteration in which ev_break() was called. */
	void (*exits)(struct task *task);
};

/* Makes a simulated process; never returns NULL. `process` and `clock` must
 * stay valid for ever. */
struct task *task_new(struct world *world, struct node *node,
		      struct process *process, const struct sim_clock *clock,
		      const char *name);

/* The task whose code runs, or NULL. */
struct task *task_current(void);

/* Make `task` the current one. Returns the previous task, which the caller
 * enters again afterwards. */
struct task *task_enter(struct task *task);

int64_t task_raw_ns(const struct task *task);

/* Returns false if the task is dead or paused. */
bool task_runs(const struct task *task);

/* Makes the task's event loop run an iteration soon. */
void task_wake(struct task *task);

/* Run `call` in that task, after_ns of true time from now. The call waits while
 * the task is paused, and is dropped when it is dead. */
void task_post(struct task *task, int64_t after_ns, void (*call)(void *ctx),
	       void *ctx);

/* Runs `call` after after_ns of true time, outside any simulated process, so
 * that no pause or crash affects it. */
void task_post_outside(struct world *world, int64_t after_ns,
		       void (*call)(void *ctx), void *ctx);

/* The handler of EVENT_TASK. */
void task_serve(struct world *world, struct event *event);

#endif
