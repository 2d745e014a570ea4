/* A task is one life of a simulated process that has an event loop: a storaged,
 * the part of a raftd that talks to it, or a client.
 *
 * Its code runs only inside events of the world, and takes no time. While it
 * runs, the product's clocks, random bytes and log lines are those of the task.
 * A dead task is never freed, so pointers to it stay valid.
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
	int64_t wake_ns; /* true time of its next iteration, or INT64_MAX */
	uint64_t wake_number;
	/* Called after an iteration in which ev_break() was called. */
	void (*exits)(struct task *task);
};

/* Never NULL. process and clock are borrowed for ever. */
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

/* Let its loop make an iteration soon. */
void task_wake(struct task *task);

/* Run `call` in that task, after_ns of true time from now. The call waits while
 * the task is paused, and is dropped when it is dead. */
void task_post(struct task *task, int64_t after_ns, void (*call)(void *ctx),
	       void *ctx);

/* As task_post(), for a call that belongs to no process. */
void task_post_outside(struct world *world, int64_t after_ns,
		       void (*call)(void *ctx), void *ctx);

/* The handler of EVENT_TASK. */
void task_serve(struct world *world, struct event *event);

#endif
