/* The hosts of program locks in the simulator. Each has one use at a time. */
#include "tests/sim/client/lock_runner.h"

#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/core/program_lock.h"
#include "common/check.h"
#include "tests/sim/client/listener.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define RUNNERS	  3u
#define THINK_NS  (2 * NS_PER_SEC)
#define LOOK_NS	  NS_PER_SEC
#define RECALL_NS NS_PER_SEC

struct runner {
	struct lock_runners *all;
	struct library *library;
	struct listener listener;
	struct program_lock lock;
	struct program_pace pace;
	uint64_t timer;
	uint64_t released; /* the data of OP_UNLOCK_PROGRAMS */
	bool is_busy;	   /* a call is under way, or the open's attempt */
	enum program_use use;
	bool is_opening; /* the program waits for the start of `use` */
	bool is_breaking;
	/* No command that breaks locks was under way since the lock was
	 * requested. */
	bool is_intact;
	bool is_closed;
	/* True times: when the open began, and when each kind of use ended
	 * last.
	 */
	int64_t opened_ns;
	int64_t ended_ns[PROGRAM_WRITES + 1];
	int64_t asked_raw_ns; /* when the attempt's first command was sent */
};

struct lock_runners {
	struct lock_checks *checks;
	struct runner runners[RUNNERS];
	unsigned int breaking_count; /* an unanswered command counts for ever */
};

static struct world *world_of(const struct runner *runner)
{
	return runner->all->checks->world;
}

static int64_t raw_ns(const struct runner *runner)
{
	return port_raw_ns(runner->library->port);
}

static enum program_use opposite(enum program_use use)
{
	return use == PROGRAM_RUNS ? PROGRAM_WRITES : PROGRAM_RUNS;
}

/* --- checks --- */

static bool relies_on(const struct runner *runner, enum program_use use)
{
	return runner->use == use && runner->lock.held == use &&
	       runner->is_intact &&
	       runner->lock.session == library_session(runner->library);
}

void lock_runners_inspect(const struct lock_runners *runners)
{
	bool runs = false, writes = false;

	for (size_t i = 0; i < RUNNERS; i++) {
		runs |= relies_on(&runners->runners[i], PROGRAM_RUNS);
		writes |= relies_on(&runners->runners[i], PROGRAM_WRITES);
	}
	if (runs && writes)
		world_violate(runners->checks->world, 0, "text busy",
			      "one mount runs the file that another writes");
}

static void check_refusal(const struct runner *runner)
{
	const enum program_use in_way = opposite(runner->use);
	bool has_cause = false;

	world_cover(world_of(runner), COVER_PROGRAMS_REFUSED);
	for (size_t i = 0; i < RUNNERS; i++) {
		const struct runner *other = &runner->all->runners[i];

		has_cause |= other != runner &&
			     (other->use == in_way ||
			      other->ended_ns[in_way] >= runner->opened_ns);
	}
	if (!has_cause)
		world_violate(world_of(runner), 0, "needless-refusal",
			      "%s is refused a file that nobody uses",
			      runner->library->options.name);
}

static void note_request(struct runner *runner,
			 const DistributedFs__FileRequest *request)
{
	struct lock_runners *all = runner->all;

	if (request->cookie == 0)
		runner->asked_raw_ns = raw_ns(runner);
	runner->is_breaking = request->flags & COMMAND_PROGRAM_BREAKS;
	runner->is_intact = all->breaking_count == 0;
	if (!runner->is_breaking)
		return;
	world_cover(world_of(runner), COVER_PROGRAMS_BROKEN);
	if (raw_ns(runner) - runner->asked_raw_ns < PROGRAM_SILENCE_NS)
		world_violate(world_of(runner), 0, "needless-break",
			      "%s breaks a lock too early",
			      runner->library->options.name);
	all->breaking_count++;
	for (size_t i = 0; i < RUNNERS; i++)
		all->runners[i].is_intact &= &all->runners[i] == runner;
}

/* --- calls --- */

static void turn(void *ctx);
static void ask(void *ctx);
static void end_open(struct runner *runner, bool is_refused);

static void plan_turn(struct runner *runner, int64_t after_ns)
{
	port_cancel(runner->library->port, runner->timer);
	runner->timer = port_after(runner->library->port, MAX(after_ns, 0),
				   turn, runner);
}

static void put_down(struct runner *runner)
{
	runner->is_busy = false;
	listener_wake(&runner->listener);
	plan_turn(runner, 0);
}

static struct call *new_call(struct runner *runner, DistributedFs__FileOp op)
{
	struct call *call = library_call(runner->library, op);

	call->mutation = op != OP(LOCKS);
	if (op != OP(UNLOCK_PROGRAMS))
		call->request.ino = runner->all->checks->inos[LOCK_FREE_FILE];
	return call;
}

static void on_answer(void *ctx, struct call *call)
{
	struct runner *runner = ctx;
	const enum program_verdict verdict = program_lock_answered(
		&runner->lock, call->err,
		call->err == RFS_ERR_OK ? call->reply->value : 0,
		call->request.session, raw_ns(runner));

	program_pace_note(&runner->pace, call->err, raw_ns(runner));
	if (runner->is_breaking && call->err != RFS_ERR_UNKNOWN)
		runner->all->breaking_count--;
	if (!runner->is_opening)
		put_down(runner);
	else if (verdict != PROGRAM_AGAIN)
		end_open(runner, verdict == PROGRAM_REFUSED);
	else
		port_after(runner->library->port,
			   MAX(runner->lock.take_raw_ns - raw_ns(runner), 0),
			   ask, runner);
}

static void ask(void *ctx)
{
	struct runner *runner = ctx;
	struct call *call = new_call(runner, OP(LOCK_PROGRAM));

	program_lock_ask(&runner->lock, runner->use, raw_ns(runner),
			 &call->request);
	note_request(runner, &call->request);
	library_run(call, on_answer, runner);
}

static void on_released(void *ctx, struct call *call)
{
	struct runner *runner = ctx;

	program_lock_released(&runner->lock, call->err, raw_ns(runner));
	put_down(runner);
}

static void release(struct runner *runner)
{
	struct call *call = new_call(runner, OP(UNLOCK_PROGRAMS));
	struct writer w;

	writer_init(&w, (uint8_t *)&runner->released, sizeof(runner->released));
	writer_u64le(&w, runner->all->checks->inos[LOCK_FREE_FILE]);
	call->request.data = (ProtobufCBinaryData){
		sizeof(runner->released), (uint8_t *)&runner->released};
	program_lock_release(&runner->lock);
	library_run(call, on_released, runner);
}

static void turn(void *ctx)
{
	struct runner *runner = ctx;
	const int64_t now_ns = raw_ns(runner);
	const int64_t release_ns =
		program_lock_release_raw_ns(&runner->lock, now_ns);
	const int64_t take_ns = program_lock_take_raw_ns(
		&runner->lock, runner->library->inflight.session.id);

	if (runner->is_busy || runner->is_closed ||
	    program_lock_is_unused(&runner->lock))
		return;
	runner->is_busy = MIN(release_ns, take_ns) <= now_ns;
	if (release_ns <= now_ns)
		release(runner);
	else if (take_ns <= now_ns)
		ask(runner);
	else
		plan_turn(runner,
			  MIN(MIN(release_ns, take_ns) - now_ns + 1, LOOK_NS));
}

static bool may_hold(void *ctx)
{
	const struct runner *runner = ctx;

	return runner->lock.may_be_held && !runner->is_closed;
}

static int64_t on_notice(void *ctx, const struct recall_notice *notice)
{
	struct runner *runner = ctx;

	CHECK(notice->object == runner->all->checks->inos[LOCK_FREE_FILE]);
	runner->lock.is_wanted = runner->lock.may_be_held = true;
	plan_turn(runner, 0);
	return RECALL_NS;
}

/* --- programs --- */

static void begin_use(void *ctx);

static void end_use(void *ctx)
{
	struct runner *runner = ctx;

	program_lock_end(&runner->lock, runner->use, raw_ns(runner));
	runner->ended_ns[runner->use] = world_of(runner)->now_ns;
	runner->use = PROGRAM_UNUSED;
	plan_turn(runner, 0);
	port_after(runner->library->port,
		   world_exponential(world_of(runner), THINK_NS), begin_use,
		   runner);
}

static void end_open(struct runner *runner, bool is_refused)
{
	struct world *world = world_of(runner);
	const int64_t mean_ns =
		world_chance(world, 0.5) ? PROGRAM_DEFER_NS : THINK_NS;

	runner->is_opening = false;
	put_down(runner);
	if (is_refused) {
		check_refusal(runner);
		end_use(runner);
		return;
	}
	port_after(runner->library->port, world_exponential(world, mean_ns),
		   end_use, runner);
	if (runner->all->checks->stalls && world_chance(world, 0.03))
		port_freeze(runner->library->port,
			    world_between(world, 0, 4 * PROGRAM_SILENCE_NS));
}

static void on_tested(void *ctx, struct call *call)
{
	if (call->err == RFS_ERR_OK && call->reply->value != 0)
		ask(ctx);
	else
		end_open(ctx, false);
}

static void begin_use(void *ctx)
{
	struct runner *runner = ctx;
	struct world *world = world_of(runner);
	const uint64_t session = library_session(runner->library);

	if (!runner->all->checks->stalls)
		return;
	if (runner->is_busy) {
		port_after(runner->library->port, PROGRAM_DEFER_NS, begin_use,
			   runner);
		return;
	}
	runner->use = world_chance(world, 0.6) ? PROGRAM_RUNS : PROGRAM_WRITES;
	runner->is_busy = runner->is_opening = true;
	runner->opened_ns = world->now_ns;
	program_lock_begin(&runner->lock, runner->use, raw_ns(runner));
	/* Opens of other files use up the mount's waits too. */
	if (world_chance(world, 0.1))
		runner->pace.spent_raw_ns =
			raw_ns(runner) + PROGRAM_WAITS_MAX * PROGRAM_PERIOD_NS;
	const enum program_plan plan =
		program_lock_plan(&runner->lock, &runner->pace, runner->use,
				  session, false, raw_ns(runner));

	if (plan == PROGRAM_TAKE) {
		ask(runner);
	} else if (plan == PROGRAM_TEST) {
		struct call *call = new_call(runner, OP(LOCKS));

		call->request.flags = runner->use;
		call->request.session = session;
		library_run(call, on_tested, runner);
	} else {
		end_open(runner, false);
	}
}

/* --- the mounts --- */

static void on_opened(void *ctx, uint64_t session)
{
	const struct runner *runner = ctx;

	lock_checks_opened(runner->all->checks, session);
}

struct lock_runners *lock_runners_start(struct lock_checks *checks)
{
	static const char *const names[RUNNERS] = {"runner1", "runner2",
						   "runner3"};
	struct lock_runners *all = calloc(1, sizeof(*all));

	CHECK(all != NULL);
	all->checks = checks;
	for (uint32_t i = 0; i < RUNNERS; i++) {
		struct runner *runner = &all->runners[i];
		const struct library_options options = {
			.name = names[i],
			.timeout_ns = 3 * NS_PER_SEC,
			.first_node = i % checks->world->node_count,
			.break_chance = 0.02,
			.opened = on_opened,
			.ctx = runner,
		};

		runner->all = all;
		runner->library = library_new(checks->world, &options);
		runner->listener = (struct listener){.library = runner->library,
						     .kind = RECALL_PROGRAMS,
						     .listens = may_hold,
						     .heard = on_notice,
						     .ctx = runner};
		listener_reset(&runner->listener);
		port_after(runner->library->port,
			   world_exponential(checks->world, THINK_NS),
			   begin_use, runner);
	}
	return all;
}

bool lock_runners_rest(const struct lock_runners *runners)
{
	for (size_t i = 0; i < RUNNERS; i++)
		if (runners->runners[i].is_busy ||
		    runners->runners[i].use != PROGRAM_UNUSED)
			return false;
	return true;
}

/* The locks that remain must end with the sessions. */
void lock_runners_close(struct lock_runners *runners)
{
	for (size_t i = 0; i < RUNNERS; i++) {
		runners->runners[i].is_closed = true;
		library_close(runners->runners[i].library);
	}
}
