/* Keeps the waiting requests, and runs the rounds. */
#include "client/mount/lease/gate.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/mount/lease/round.h"
#include "common/list.h"
#include "common/os/pool.h"

#define ROUND_THREADS 4u

struct gate_waiter {
	struct gate_waiter *prev, *next;
	struct lent_dir *dir;
	struct lent_waiter rule;
	struct raftfs_attr attr;
	struct gate_round *round; /* that began after it came */
	bool had_round;
	bool passes;
	gate_answer *answer;
	void *request;
};

struct gate_round {
	struct pool_task task;
	struct lent_dir *dir;
	struct round round;
};

void gate_wake(struct leases *leases)
{
	if (leases->waiters != NULL)
		(void)worker_thread_wake(&leases->gatekeeper);
}

bool gate_pass(const struct lend *lend, const struct raftfs_attr *attr,
	       pid_t caller, gate_answer *answer, void *request)
{
	struct leases *leases = lend->leases;
	struct gate_waiter *waiter = NULL;

	if (!leases->is_enabled || !S_ISDIR(attr->mode))
		return true;
	leases_lock(leases);
	const struct lent_now now = leases_now();
	const struct lessee_look look = {.tick = lend->tick,
					 .ino = attr->ino,
					 .version = attr->version,
					 .now_ns = now.lease_ns};
	struct lent_dir *dir =
		lent_names_gate(&leases->names, &look, caller, now);

	if (dir != NULL && (waiter = malloc(sizeof(*waiter))) != NULL) {
		*waiter = (struct gate_waiter){
			.dir = dir,
			.rule = lent_names_wait(&leases->names, dir, &look,
						now),
			.attr = *attr,
			.answer = answer,
			.request = request,
		};
		DL_APPEND(leases->waiters, waiter);
	}
	gate_wake(leases);
	leases_unlock(leases);
	if (dir != NULL && waiter == NULL)
		answer(request, NULL);
	return dir == NULL;
}

/* --- rounds --- */

static void run_round(void *ctx, struct pool_task *task)
{
	struct leases *leases = ctx;
	struct gate_round *running = (struct gate_round *)task;
	const bool done = round_run(leases, running->dir, &running->round);
	struct gate_waiter *waiter;

	leases_lock(leases);
	DL_FOREACH (leases->waiters, waiter) {
		if (waiter->round != running)
			continue;
		waiter->round = NULL;
		waiter->passes = done;
	}
	running->dir->has_round = false;
	lent_names_leave(&leases->names, running->dir);
	gate_wake(leases);
	leases_unlock(leases);
	free(running);
}

/* For all that wait at this gate. Without a round they pass by the clock. */
static void start_round(struct leases *leases, struct lent_dir *dir)
{
	struct gate_round *round = calloc(1, sizeof(*round));
	struct gate_waiter *waiter;

	if (leases->rounds == NULL)
		leases->rounds = pool_new(ROUND_THREADS, run_round, leases);
	if (round == NULL || leases->rounds == NULL) {
		free(round);
		return;
	}
	round->dir = dir;
	DL_FOREACH (leases->waiters, waiter) {
		if (waiter->dir != dir)
			continue;
		waiter->round = round;
		waiter->had_round = true;
		round->round.look = waiter->rule.look;
		round->round.name_count = waiter->attr.size;
		round->round.compares |= waiter->rule.doubts;
	}
	dir->has_round = true;
	dir->users++;
	pool_append(leases->rounds, &round->task);
}

/* --- the gatekeeper --- */

static void answer_all(struct gate_waiter *list, bool passes)
{
	struct gate_waiter *waiter;

	while ((waiter = DL_SHIFT(list)) != NULL) {
		waiter->answer(waiter->request, passes ? &waiter->attr : NULL);
		free(waiter);
	}
}

static void move_waiter(struct leases *leases, struct gate_waiter *waiter,
			struct gate_waiter **list)
{
	DL_DELETE(leases->waiters, waiter);
	lent_names_leave(&leases->names, waiter->dir);
	DL_APPEND(*list, waiter);
}

static int64_t keep_gates(void *ctx)
{
	struct leases *leases = ctx;
	struct gate_waiter *waiter, *next, *passing = NULL;
	int64_t due_raw_ns = INT64_MAX;

	leases_lock(leases);
	const struct lent_now now = leases_now();

	DL_FOREACH_SAFE (leases->waiters, waiter, next) {
		if (lent_names_wait_anew(&leases->names, waiter->dir,
					 &waiter->rule)) {
			waiter->round = NULL;
			waiter->had_round = waiter->passes = false;
		}
		const int64_t pass_raw_ns = lent_names_pass_raw_ns(
			&leases->names, waiter->dir, &waiter->rule, now);

		if (waiter->passes || pass_raw_ns <= now.raw_ns) {
			move_waiter(leases, waiter, &passing);
			continue;
		}
		due_raw_ns = MIN(due_raw_ns, pass_raw_ns);
		if (!waiter->had_round && !waiter->dir->has_round)
			start_round(leases, waiter->dir);
	}
	leases_unlock(leases);
	answer_all(passing, true);
	return due_raw_ns == INT64_MAX ? -1 : due_raw_ns - now.raw_ns;
}

void gate_init(struct leases *leases)
{
	worker_thread_init(&leases->gatekeeper, keep_gates, leases);
}

void gate_stop(struct leases *leases)
{
	struct gate_waiter *failing = NULL;

	if (!leases->is_enabled)
		return;
	worker_thread_stop(&leases->gatekeeper);
	leases_lock(leases);
	while (leases->waiters != NULL)
		move_waiter(leases, leases->waiters, &failing);
	leases_unlock(leases);
	answer_all(failing, false);
}

void gate_fini(struct leases *leases)
{
	pool_free(leases->rounds);
	leases->rounds = NULL;
}
