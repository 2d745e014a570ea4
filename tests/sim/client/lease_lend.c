/* The counterpart of lend.c and gate.c in client/mount/lease. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/check.h"
#include "common/list.h"
#include "tests/sim/client/lease_mount.h"

/* A caller takes its reply so late at most: the margin, less K7's share. */
#define CALLER_NS (LEASES_MARGIN_NS - LESSEE_REPLY_NS - NS_PER_MS)

/* A slew lengthens the kernel's timeout, and the callers' clock may be slow. */
#define ODD_CALLER_NS oscillator_least_ns(CALLER_NS - LEASES_TIMEOUT_NS / 9)

struct lease_round {
	struct lease_read read;
	uint32_t dir;
	struct lent_dir *gate;
	struct lessee_look look;
	uint64_t numbers;
	bool compares, needs_lock;
	bool has_compared, has_failed;
	struct suspect {
		uint64_t number; /* 0: nothing is lent */
		uint64_t ino;
		bool has_changed;
	} suspects[LEASE_NAMES];
	uint32_t at; /* the next to be looked up */
};

/* --- replies --- */

static void take_reply(void *ctx)
{
	struct lease_request *request = ctx;
	const struct lease_read *read = &request->read;
	struct lease_kernel *kernel = &read->mount->kernel;

	if (read->attr.ino != 0)
		lease_kernel_take_attr(kernel, request->stamp, &read->attr,
				       request->attr_ns);
	if (read->err == RFS_ERR_OK && read->place != LEASE_NO_PLACE)
		lease_kernel_take_name(kernel, request->stamp, read->place,
				       read->attr.ino, request->name_ns);
	world_trace(read->mount->world, 0,
		    "%s takes place %d, inode %ju, version %ju for %.3f and "
		    "%.3f s",
		    kernel->name, (int)read->place, (uintmax_t)read->attr.ino,
		    (uintmax_t)read->attr.version,
		    (double)request->name_ns / 1e9,
		    (double)request->attr_ns / 1e9);
	if (request->attr_ns > 0 || request->name_ns > 0)
		lease_mount_check(read->mount);
	request->done(request->ctx);
}

static void write_reply(void *ctx)
{
	struct lease_request *request = ctx;
	struct lease_mount *mount = request->read.mount;
	struct world *world = mount->world;
	const bool is_slow = world_chance(world, 0.05);

	if (request->attr_ns + request->name_ns > 0 &&
	    lease_mount_now(mount).lease_ns >= request->deadline_ns) {
		world_cover(world, COVER_LATE_REPLIES);
		request->attr_ns = request->name_ns = 0;
	}
	port_after(mount->group->port,
		   is_slow ? world_between(world, 0,
					   world->profile.odd_clocks
						   ? ODD_CALLER_NS
						   : CALLER_NS)
			   : 0,
		   take_reply, request);
}

static struct lessee_look look_of(const struct lease_request *request,
				  struct lent_now now)
{
	const struct lease_read *read = &request->read;

	return (struct lessee_look){
		.tick = request->tick,
		.ino = read->attr.ino,
		.version = read->attr.version,
		.digest = read->attr.version,
		.is_getattr = read->place == LEASE_NO_PLACE,
		.caller = read->place == LEASE_NO_PLACE ? request->thread : 0,
		.now_ns = now.lease_ns};
}

static int64_t lend_attributes(const struct lease_request *request,
			       struct lent_now now)
{
	struct lease_mount *mount = request->read.mount;
	const struct lease_attr *attr = &request->read.attr;
	const struct lessee_look look = look_of(request, now);

	if (!lessee_see(mount->lessee, &look,
			&lease_mount_entry(mount, attr->ino)->seen) ||
	    attr->nlink == 0 ||
	    (S_ISDIR(attr->mode) &&
	     lent_names_gate(&mount->names, &look, 0, now) != NULL))
		return 0;
	return lessee_lend(mount->lessee, &look);
}

/* Unlike the product it also lends the first absent names after a change, which
 * must be as safe. */
static int64_t lend_name(const struct lease_request *request,
			 struct lent_now now)
{
	struct lease_mount *mount = request->read.mount;
	const struct lent_place at =
		lease_mount_place(mount, request->read.place);
	const struct lent_lookup lookup = {
		.tick = request->tick,
		.dir = at.dir,
		.dir_version = lease_mount_entry(mount, at.dir)->seen.version,
		.name = at.name,
		.ino = request->read.attr.ino,
		.now = now,
	};

	return lent_names_lend(&mount->names, &lookup, &(int64_t){0});
}

/* --- rounds --- */

static void end_round(struct lease_mount *mount, struct lease_round *round)
{
	struct lease_request *request;

	for (uint32_t i = 0; i < LEASE_NAMES; i++) {
		const uint32_t place = round->dir * LEASE_NAMES + i;

		if (!round->suspects[i].has_changed)
			continue;
		world_cover(mount->world, COVER_GATE_DROPS);
		lease_kernel_drop_name(&mount->kernel, place);
		lent_names_dropped(&mount->names, round->gate->ino,
				   lease_truth_name(place),
				   round->suspects[i].number);
	}
	lent_names_was_free(round->gate, round->numbers);
	if (round->compares && !round->has_failed)
		lent_names_checked(&mount->names, round->gate, &round->look,
				   round->numbers);
	DL_FOREACH (mount->waiters, request) {
		if (request->round != round)
			continue;
		request->round = NULL;
		request->passes = !round->has_failed;
	}
	lent_names_leave(&mount->names, round->gate);
	mount->rounds[round->dir] = NULL;
	free(round);
}

static void compare_next(void *ctx)
{
	struct lease_round *round = ctx;

	while (round->at < LEASE_NAMES &&
	       round->suspects[round->at].number == 0)
		round->at++;
	if (round->at == LEASE_NAMES || round->has_failed) {
		round->has_compared = true;
		lease_lend_wake(round->read.mount);
		return;
	}
	round->read.place = round->dir * LEASE_NAMES + round->at;
	lease_mount_read(&round->read);
}

static void on_compared(void *ctx)
{
	struct lease_round *round = ctx;
	struct suspect *suspect = &round->suspects[round->at++];

	round->has_failed = round->read.err != RFS_ERR_OK;
	suspect->has_changed =
		!round->has_failed && round->read.attr.ino != suspect->ino;
	round->needs_lock |= suspect->has_changed;
	lease_mount_later(round->read.mount, compare_next, round);
}

static void gather(void *ctx)
{
	struct lease_round *round = ctx;
	const struct lent_name *name;

	round->numbers = round->read.mount->names.numbers;
	round->needs_lock = round->gate->shut_until_raw_ns != 0;
	DL_FOREACH (round->compares ? round->gate->names : NULL, name)
		for (uint32_t i = 0; i < LEASE_NAMES; i++)
			if (strcmp(name->text, lease_truth_name(i)) == 0)
				round->suspects[i] =
					(struct suspect){.number = name->number,
							 .ino = name->ino};
	compare_next(round);
}

/* For all that wait at this gate, unless a round runs there. */
static void start_round(struct lease_mount *mount, struct lent_dir *gate)
{
	struct lease_request *request;
	uint32_t dir = 0;

	while (lease_kernel_dir(&mount->kernel, dir) != gate->ino)
		CHECK(++dir < LEASE_DIRS);
	if (mount->rounds[dir] != NULL)
		return;
	struct lease_round *round = calloc(1, sizeof(*round));

	CHECK(round != NULL);
	mount->rounds[dir] = round;
	round->read = (struct lease_read){
		.mount = mount, .done = on_compared, .ctx = round};
	round->dir = dir;
	round->gate = gate;
	gate->users++;
	DL_FOREACH (mount->waiters, request) {
		if (request->gate != gate)
			continue;
		request->round = round;
		request->had_round = true;
		round->look = request->waiter.look;
		round->compares |= request->waiter.doubts;
	}
	lease_mount_later(mount, gather, round);
}

/* --- the gate --- */

static void keep_gates(void *ctx);

static void keep_gates_in(struct lease_mount *mount, int64_t after_ns)
{
	struct port *port = mount->library->port;

	port_cancel(port, mount->gate_timer);
	mount->gate_timer = port_after(port, after_ns, keep_gates, mount);
}

void lease_lend_wake(struct lease_mount *mount)
{
	if (!mount->is_dead)
		keep_gates_in(mount, 0);
}

static void let_pass(struct lease_mount *mount, struct lease_request *request,
		     struct lent_now now)
{
	if (!request->passes && request->waiter.doubts &&
	    request->waiter.expired_raw_ns <= now.raw_ns)
		world_cover(mount->world, COVER_GATE_TIMEOUTS);
	DL_DELETE(mount->waiters, request);
	lent_names_leave(&mount->names, request->gate);
	write_reply(request);
}

static void keep_gates(void *ctx)
{
	struct lease_mount *mount = ctx;
	const struct lent_now now = lease_mount_now(mount);
	struct lease_request *request, *next;
	int64_t due_raw_ns = INT64_MAX;

	for (uint32_t dir = 0; dir < LEASE_DIRS; dir++) {
		struct lease_round *round = mount->rounds[dir];

		if (round != NULL && round->has_compared &&
		    !(round->needs_lock && mount->kernel.is_locked[dir]))
			end_round(mount, round);
	}
	DL_FOREACH_SAFE (mount->waiters, request, next) {
		if (lent_names_wait_anew(&mount->names, request->gate,
					 &request->waiter)) {
			request->round = NULL;
			request->had_round = request->passes = false;
		}
		const int64_t pass_raw_ns = lent_names_pass_raw_ns(
			&mount->names, request->gate, &request->waiter, now);

		if (request->passes || pass_raw_ns <= now.raw_ns) {
			let_pass(mount, request, now);
			continue;
		}
		due_raw_ns = MIN(due_raw_ns, pass_raw_ns);
		if (!request->had_round)
			start_round(mount, request->gate);
	}
	if (due_raw_ns != INT64_MAX)
		keep_gates_in(mount, due_raw_ns - now.raw_ns);
}

static bool waits_at_gate(struct lease_request *request, struct lent_now now)
{
	struct lease_mount *mount = request->read.mount;
	const struct lessee_look look = look_of(request, now);

	if (!look.is_getattr || !S_ISDIR(request->read.attr.mode))
		return false;
	request->gate =
		lent_names_gate(&mount->names, &look, request->thread, now);
	if (request->gate == NULL)
		return false;
	request->waiter =
		lent_names_wait(&mount->names, request->gate, &look, now);
	DL_APPEND(mount->waiters, request);
	lease_lend_wake(mount);
	return true;
}

/* --- requests --- */

static void answer(void *ctx)
{
	struct lease_request *request = ctx;
	const struct lease_read *read = &request->read;
	const struct lent_now now = lease_mount_now(read->mount);

	if (waits_at_gate(request, now))
		return;
	if (read->err == RFS_ERR_OK && read->place != LEASE_NO_PLACE)
		request->name_ns = lend_name(request, now);
	if (read->attr.ino != 0)
		request->attr_ns = lend_attributes(request, now);
	request->deadline_ns = now.lease_ns + LESSEE_REPLY_NS;
	lease_mount_wake(read->mount);
	lease_mount_later(read->mount, write_reply, request);
}

/* Now and then the thread gets no processor, while the others go on. */
static void on_read(void *ctx)
{
	struct lease_request *request = ctx;
	struct lease_mount *mount = request->read.mount;

	if (world_chance(mount->world, 0.1))
		port_after(mount->library->port,
			   world_exponential(mount->world, 300 * NS_PER_MS),
			   answer, request);
	else
		answer(request);
}

static void serve(void *ctx)
{
	struct lease_request *request = ctx;

	request->tick = request->read.mount->lessee->tick;
	request->read.done = on_read;
	request->read.ctx = request;
	lease_mount_read(&request->read);
}

void lease_lend_look(struct lease_request *request)
{
	request->stamp = request->read.mount->kernel.stamp;
	lease_mount_later(request->read.mount, serve, request);
}
