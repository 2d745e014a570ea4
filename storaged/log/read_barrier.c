/* Keeps waiting reads in two lists: those without a read index, and those that
 * wait until it is applied. */
#include "storaged/log/read_barrier.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "shm/lease.h"
#include "storaged/counters.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/unapplied.h"
#include "storaged/disk/state.h"

#define TURN_SEC 0.02
#define LATE_NS	 (20 * NS_PER_MS)

struct waiter {
	struct waiter *prev, *next;
	read_barrier_done *done;
	void *ctx;
	int64_t since_raw_ns;
	int64_t since_boot_ns;
	struct conflicts_query query;
	bool has_query;
	bool is_patient;
	uint64_t index; /* once it has a read index */
	uint64_t term;	/* of the log that has this index; 0: it is committed */
};

/* One question to raftd and those it is asked for. */
struct asking {
	struct read_barrier *barrier; /* NULL: the barrier is gone */
	struct waiter *waiters;
	int64_t since_raw_ns;
};

struct read_barrier {
	struct read_barrier_deps deps;
	struct ev_timer turn;
	struct waiter *unasked;
	struct asking *asking; /* NULL: none on its way */
	bool renewing;
	struct waiter *reaching;
	/* Everything acknowledged before this instant is in the state. */
	int64_t proved_boot_ns;
};

static void ask(struct read_barrier *barrier);

/* The list is empty afterwards. */
static struct waiter *take_all(struct waiter **list)
{
	struct waiter *all = *list;

	*list = NULL;
	return all;
}

static void answer_waiter(struct waiter *waiter, enum rfs_err err)
{
	read_barrier_done *done = waiter->done;
	void *ctx = waiter->ctx;

	free(waiter);
	done(ctx, err);
}

/* The state lacks entries up to the read index, and none of them can change
 * this answer (G4, G5, L4). The first entry does: it makes the root directory.
 */
static bool may_pass_early(struct read_barrier *barrier,
			   const struct waiter *waiter)
{
	return waiter->has_query && waiter->term != 0 &&
	       state_applied(barrier->deps.state) > 0 &&
	       !unapplied_may_change(barrier->deps.unapplied, waiter->term,
				     waiter->index, &waiter->query);
}

static void reach_index(struct read_barrier *barrier, struct waiter *waiter,
			uint64_t index)
{
	waiter->index = index;
	if (state_applied(barrier->deps.state) >= index) {
		if (waiter->since_boot_ns > barrier->proved_boot_ns)
			barrier->proved_boot_ns = waiter->since_boot_ns;
		answer_waiter(waiter, RFS_ERR_OK);
	} else if (may_pass_early(barrier, waiter)) {
		answer_waiter(waiter, RFS_ERR_OK);
	} else {
		DL_APPEND(barrier->reaching, waiter);
	}
}

static void on_point(void *ctx, enum rfs_err err, uint64_t index,
		     uint64_t limbo_term)
{
	struct asking *asking = ctx;
	struct read_barrier *barrier = asking->barrier;
	struct waiter *waiters = asking->waiters;
	struct waiter *waiter;

	free(asking);
	if (!barrier)
		return;
	barrier->asking = NULL;
	/* Refused ones go back to the end of the queue; the turn asks again. */
	while ((waiter = DL_SHIFT(waiters))) {
		if (err == RFS_ERR_OK) {
			barrier->deps.counters->reads_by_raftd++;
			waiter->term = limbo_term;
			reach_index(barrier, waiter, index);
		} else {
			DL_APPEND(barrier->unasked, waiter);
		}
	}
	if (err == RFS_ERR_OK && barrier->unasked)
		ask(barrier);
}

static bool are_patient(const struct waiter *waiters)
{
	while (waiters && waiters->is_patient)
		waiters = waiters->next;
	return waiters == NULL;
}

/* One question for a read index covers all requests that wait now. */
static void ask(struct read_barrier *barrier)
{
	if (barrier->asking || !barrier->unasked)
		return;
	struct asking *asking = malloc(sizeof(*asking));
	CHECK(asking != NULL);
	asking->barrier = barrier;
	asking->since_raw_ns = clock_raw_ns();
	asking->waiters = take_all(&barrier->unasked);
	if (raftd_link_read(barrier->deps.raftd_link,
			    are_patient(asking->waiters), on_point,
			    asking) != RFS_ERR_OK) {
		barrier->unasked = asking->waiters;
		free(asking);
		return;
	}
	barrier->asking = asking;
}

static void drop_old(struct waiter **list, int64_t now_ns)
{
	while (*list && now_ns - (*list)->since_raw_ns > STORAGED_PATIENCE_NS)
		answer_waiter(DL_SHIFT(*list), RFS_ERR_NO_QUORUM);
}

/* No answer for long: the question is left to itself, its readers ask anew. */
static void give_up_asking(struct read_barrier *barrier, int64_t now_ns)
{
	struct asking *asking = barrier->asking;

	if (!asking || now_ns - asking->since_raw_ns < 3 * NS_PER_SEC)
		return;
	barrier->asking = NULL;
	asking->barrier = NULL;
	DL_CONCAT(barrier->unasked, asking->waiters);
	asking->waiters = NULL;
}

static void on_renewed(void *ctx, enum rfs_err err, uint64_t index,
		       uint64_t limbo_term)
{
	struct read_barrier *barrier = ctx;

	(void)err;
	(void)index;
	(void)limbo_term;
	barrier->renewing = false;
}

/* Rule G6: raftd extends a lease while reads flow, and does not see those that
 * are answered here. One question past the middle of a lease shows it; the
 * answer is of no interest. */
static void renew(struct read_barrier *barrier, const struct lease_point *lease)
{
	if (barrier->renewing || lease->left_ns > lease->whole_ns / 2)
		return;
	barrier->renewing = raftd_link_read(barrier->deps.raftd_link, false,
					    on_renewed, barrier) == RFS_ERR_OK;
}

/* False: the waiter is still the caller's. */
static bool pass_by_lease(struct read_barrier *barrier, struct waiter *waiter)
{
	struct lease_point lease;

	if (!lease_check(*barrier->deps.rt->cons, *barrier->deps.rt->clock,
			 &lease))
		return false;
	if (!waiter->is_patient)
		renew(barrier, &lease);
	barrier->deps.counters->reads_by_lease++;
	waiter->term = lease.term;
	reach_index(barrier, waiter, lease.read_index);
	return true;
}

/* Those who pass leave the list, but for the long way. */
static void pass_all_by_lease(struct read_barrier *barrier,
			      struct waiter **list)
{
	struct waiter *waiting = take_all(list);
	struct waiter *waiter;

	while ((waiter = DL_SHIFT(waiting)))
		if (!pass_by_lease(barrier, waiter))
			DL_APPEND(*list, waiter);
}

void read_barrier_retry(struct read_barrier *barrier)
{
	pass_all_by_lease(barrier, &barrier->unasked);
	if (barrier->asking)
		pass_all_by_lease(barrier, &barrier->asking->waiters);
	ask(barrier);
}

/* An entry that was not committed when the read came may never be: another
 * leader's takes its place, perhaps much later. So raftd is asked again. */
static void ask_for_late(struct read_barrier *barrier, int64_t now_ns)
{
	struct waiter *waiting = take_all(&barrier->reaching);
	struct waiter *waiter;

	while ((waiter = DL_SHIFT(waiting))) {
		bool late = waiter->term != 0 &&
			    now_ns - waiter->since_raw_ns > LATE_NS;

		if (late)
			DL_APPEND(barrier->unasked, waiter);
		else
			DL_APPEND(barrier->reaching, waiter);
	}
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct read_barrier *barrier = timer->data;
	int64_t now_ns = clock_raw_ns();

	(void)events;
	give_up_asking(barrier, now_ns);
	drop_old(&barrier->unasked, now_ns);
	drop_old(&barrier->reaching, now_ns);
	pass_all_by_lease(barrier, &barrier->unasked);
	ask_for_late(barrier, now_ns);
	ask(barrier);
	if (!barrier->unasked && !barrier->asking && !barrier->reaching)
		ev_timer_stop(loop, timer);
}

static void enter(struct read_barrier *barrier, const struct waiter *asked,
		  int64_t now_boot_ns)
{
	struct waiter *waiter = malloc(sizeof(*waiter));

	CHECK(waiter != NULL);
	*waiter = *asked;
	waiter->since_raw_ns = clock_raw_ns();
	waiter->since_boot_ns = now_boot_ns;
	if (!ev_is_active(&barrier->turn))
		ev_timer_again(barrier->deps.rt->loop, &barrier->turn);
	if (pass_by_lease(barrier, waiter))
		return;
	DL_APPEND(barrier->unasked, waiter);
	ask(barrier);
}

bool read_barrier_is_recent(const struct read_barrier *barrier, int64_t age_ns)
{
	return barrier->proved_boot_ns > 0 &&
	       clock_boot_ns() - barrier->proved_boot_ns <= age_ns;
}

void read_barrier_pass(struct read_barrier *barrier,
		       const struct conflicts_query *query, int64_t stale_ns,
		       read_barrier_done *done, void *ctx)
{
	int64_t now_boot_ns = clock_boot_ns();

	if (stale_ns > 0 && read_barrier_is_recent(barrier, stale_ns)) {
		done(ctx, RFS_ERR_OK);
		return;
	}
	struct waiter waiter = {
		.done = done, .ctx = ctx, .has_query = query != NULL};

	if (query)
		waiter.query = *query;
	enter(barrier, &waiter, now_boot_ns);
}

void read_barrier_pass_patiently(struct read_barrier *barrier,
				 const struct conflicts_query *query,
				 read_barrier_done *done, void *ctx)
{
	struct waiter waiter = {.done = done,
				.ctx = ctx,
				.has_query = query != NULL,
				.is_patient = true};

	if (query)
		waiter.query = *query;
	enter(barrier, &waiter, clock_boot_ns());
}

int64_t read_barrier_oldest_raw_ns(const struct read_barrier *barrier)
{
	const struct waiter *lists[] = {
		barrier->unasked, barrier->reaching,
		barrier->asking ? barrier->asking->waiters : NULL};
	const struct waiter *waiter;
	int64_t oldest_ns = 0;

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++)
		DL_FOREACH (lists[i], waiter)
			if (oldest_ns == 0 || waiter->since_raw_ns < oldest_ns)
				oldest_ns = waiter->since_raw_ns;
	return oldest_ns;
}

void read_barrier_undone(struct read_barrier *barrier)
{
	barrier->proved_boot_ns = 0;
}

void read_barrier_look_again(struct read_barrier *barrier)
{
	struct waiter *waiting = take_all(&barrier->reaching);
	struct waiter *waiter;

	while ((waiter = DL_SHIFT(waiting)))
		reach_index(barrier, waiter, waiter->index);
	if (!barrier->asking)
		return;
	waiting = take_all(&barrier->asking->waiters);
	while ((waiter = DL_SHIFT(waiting)))
		if (may_pass_early(barrier, waiter))
			answer_waiter(waiter, RFS_ERR_OK);
		else
			DL_APPEND(barrier->asking->waiters, waiter);
}

struct read_barrier *read_barrier_new(const struct read_barrier_deps *deps)
{
	struct read_barrier *barrier = calloc(1, sizeof(*barrier));

	if (!barrier)
		return NULL;
	barrier->deps = *deps;
	ev_timer_init(&barrier->turn, on_turn, TURN_SEC, TURN_SEC);
	barrier->turn.data = barrier;
	return barrier;
}

void read_barrier_stop(struct read_barrier *barrier)
{
	struct waiter *waiter;

	if (!barrier)
		return;
	if (barrier->asking) {
		DL_CONCAT(barrier->unasked, barrier->asking->waiters);
		barrier->asking->waiters = NULL;
		barrier->asking->barrier = NULL;
		barrier->asking = NULL;
	}
	while ((waiter = DL_SHIFT(barrier->unasked)) ||
	       (waiter = DL_SHIFT(barrier->reaching)))
		answer_waiter(waiter, RFS_ERR_CLOSED);
	ev_timer_stop(barrier->deps.rt->loop, &barrier->turn);
}

void read_barrier_free(struct read_barrier *barrier)
{
	free(barrier);
}
