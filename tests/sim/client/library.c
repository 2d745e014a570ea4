/* The host of the library's cores in the simulator. It decides nothing. */
#include "tests/sim/client/library.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/raftfs.h"
#include "common/check.h"
#include "proto/request_fields.h"
#include "tests/sim/clocks.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define WAKE_UP_NS     (50 * NS_PER_US)
#define UNREACHABLE_NS (200 * NS_PER_MS)
#define CLOSE_LIMIT_NS NS_PER_SEC
#define ROOM_LOOK_NS   (10 * NS_PER_MS)

struct request {
	struct call call; /* first: callers see this */
	struct library *library;
	struct exchange_event event;
	void (*done)(void *ctx, struct call *call);
	void *ctx;
};

/* A blocked thread. */
struct library_task {
	struct library_task *prev, *next;
	struct library *library;
	struct lockcall *lockcall;
	struct lockcall doubt; /* of a settler */
	struct call opened;    /* of an owner that confirms its token */
	struct applock *applock;
	int64_t limit_ns; /* of each call */
	int64_t deadline_ns;
	enum rfs_err *err;
	uint32_t crash_count; /* when a timer was set */
	void (*done)(void *ctx);
	void *ctx;
};

static int64_t raw_ns(const struct library *library)
{
	return port_raw_ns(library->port);
}

static void wake(struct library *library, void (*call)(void *ctx), void *ctx)
{
	const int64_t delay_ns = world_exponential(library->world, WAKE_UP_NS);

	library_after(library, delay_ns, call, ctx);
}

static struct library_task *task_new(struct library_task task)
{
	struct library_task *made = malloc(sizeof(*made));

	CHECK(made != NULL);
	*made = task;
	return made;
}

static void task_end(struct library_task *task)
{
	CHECK(task != NULL);
	wake(task->library, task->done, task->ctx);
	free(task);
}

static void on_timer(void *ctx)
{
	const struct library_task task = *(struct library_task *)ctx;

	free(ctx);
	if (task.crash_count == task.library->crash_count)
		task.done(task.ctx);
}

void library_after(struct library *library, int64_t after_ns,
		   void (*call)(void *ctx), void *ctx)
{
	const struct library_task task = {.library = library,
					  .crash_count = library->crash_count,
					  .done = call,
					  .ctx = ctx};

	port_after(library->port, after_ns, on_timer, task_new(task));
}

/* --- the link, as channel.c --- */

static void pump(struct library *library);
static void step_request(void *ctx);

static void drop_reply(struct call *call)
{
	distributed_fs__file_reply__free_unpacked(call->reply, NULL);
	call->reply = NULL;
}

static void end_request(void *ctx)
{
	struct request *request = ctx;

	request->done(request->ctx, &request->call);
	drop_reply(&request->call);
	free(request);
}

static void take_reply(struct library *library,
		       const DistributedFs__FileReply *reply)
{
	struct call *call = inflight_find(&library->inflight, reply->id);

	if (reply->id == 0)
		inflight_take_notice(&library->inflight, reply);
	if (call == NULL)
		return;
	const size_t bytes = distributed_fs__file_reply__get_packed_size(reply);
	uint8_t *packed = malloc(bytes);

	CHECK(packed != NULL);
	distributed_fs__file_reply__pack(reply, packed);
	call->reply = distributed_fs__file_reply__unpack(NULL, bytes, packed);
	free(packed);
	tickets_learn(&library->tickets, reply);
	world_trace(library->world, 0, "%s: op %d of %ju, seq %ju.%ju: %s",
		    library->options.name, call->request.op,
		    (uintmax_t)call->request.ino,
		    (uintmax_t)call->request.session,
		    (uintmax_t)call->request.seq, rfs_err_name(reply->err));
	if (!inflight_answered(&library->inflight, call, raw_ns(library)))
		drop_reply(call);
}

static bool strikes(const struct library *library, double chance)
{
	return library->world->faults_on && chance > 0 &&
	       world_chance(library->world, chance);
}

static void drop_link(struct library *library)
{
	port_close(library->conn);
	library->conn = NULL;
	inflight_link_lost(&library->inflight, raw_ns(library));
}

static void on_reply(void *ctx, struct port_conn *conn,
		     const DistributedFs__FileReply *reply)
{
	struct library *library = ctx;

	(void)conn;
	take_reply(library, reply);
	inflight_heard(&library->inflight, raw_ns(library));
	if (strikes(library, library->options.break_chance))
		drop_link(library);
	pump(library);
}

static void on_closed(void *ctx, struct port_conn *conn, bool refused)
{
	struct library *library = ctx;

	(void)conn;
	library->conn = NULL;
	if (refused)
		library->unreachable_ns = raw_ns(library) + UNREACHABLE_NS;
	inflight_link_lost(&library->inflight, raw_ns(library));
	pump(library);
}

static uint32_t node_of(const struct library *library, size_t endpoint)
{
	return (uint32_t)((library->options.first_node + endpoint) %
			  library->world->node_count);
}

static void connect_to(struct library *library, uint32_t node, size_t endpoint)
{
	static const struct port_events events = {on_reply, on_closed};

	if (library->conn != NULL)
		drop_link(library);
	library->node = node;
	library->conn = port_connect(library->port, node, &events, library);
	inflight_connected(&library->inflight, endpoint);
	failover_connected(&library->failover,
			   node != node_of(library, endpoint), raw_ns(library));
}

/* connect(2) to a unix socket fails at once if nobody listens. */
static void connect_any(struct library *library, int64_t now_ns)
{
	struct inflight *inflight = &library->inflight;
	size_t order[INFLIGHT_NODES_MAX];

	library->failover.has_tried_home = inflight->fails_over;
	inflight_connect_order(inflight, now_ns, order);
	for (size_t i = 0; i < inflight->node_count; i++) {
		const uint32_t node = node_of(library, order[i]);

		if (now_ns < library->unreachable_ns ||
		    !port_node_is_up(library->world, node))
			continue;
		connect_to(library, node, order[i]);
		return;
	}
	inflight_connect_failed(inflight, now_ns);
}

/* --- failing over, as guest.c; root has the same rights on each socket --- */

static void on_well(void *ctx, struct port_conn *conn,
		    const DistributedFs__FileReply *reply)
{
	struct library *library = ctx;

	for (uint32_t node = 0; node < SIM_NODES_MAX; node++)
		if (library->asked[node] == conn && reply->err == RFS_ERR_OK)
			library->well_nodes |= 1u << node;
	pump(library);
}

static void on_question_closed(void *ctx, struct port_conn *conn, bool refused)
{
	struct library *library = ctx;

	(void)refused;
	for (uint32_t node = 0; node < SIM_NODES_MAX; node++)
		if (library->asked[node] == conn)
			library->asked[node] = NULL;
}

static void ask_if_well(struct library *library, uint32_t node)
{
	static const struct port_events events = {on_well, on_question_closed};
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	if (library->asked[node] != NULL)
		port_close(library->asked[node]);
	library->well_nodes &= ~(1u << node);
	library->asked[node] =
		port_connect(library->port, node, &events, library);
	failover_ask(&request);
	port_send(library->asked[node], &request);
}

static void search(struct library *library, int64_t now_ns)
{
	struct failover *failover = &library->failover;
	const bool is_due =
		now_ns >= failover_search_due_ns(failover, &library->inflight);
	const uint32_t others = ~(1u << node_of(library, 0)) &
				~(library->conn ? 1u << library->node : 0);
	const uint32_t well = library->well_nodes & others;

	if (library->search_until_ns == 0 && is_due) {
		library->search_until_ns = now_ns + FAILOVER_ASK_NS;
		for (uint32_t node = 0; node < library->world->node_count;
		     node++)
			if (others >> node & 1)
				ask_if_well(library, node);
	} else if (library->search_until_ns != 0 &&
		   (well != 0 || now_ns >= library->search_until_ns)) {
		library->search_until_ns = 0;
		library->well_nodes &= ~others;
		if (well != 0 && is_due)
			connect_to(library, (uint32_t)__builtin_ctz(well), 0);
		else
			failover_search_failed(failover, now_ns);
	}
}

static void check_home(struct library *library, int64_t now_ns)
{
	const uint32_t home = node_of(library, 0);
	const bool is_well = library->well_nodes >> home & 1;

	library->well_nodes &= ~(1u << home);
	if (failover_checked(&library->failover, &library->inflight, is_well,
			     now_ns))
		connect_to(library, home, 0);
	else
		ask_if_well(library, home);
}

/* --- sending, as channel.c --- */

/* The answer of a node that refuses the call by itself; OK: it does not. */
static enum rfs_err draw_refusal(const struct library *library,
				 const struct call *call)
{
	if (call->mutation && strikes(library, library->options.busy_chance))
		return RFS_ERR_BUSY;
	if (call->request.op == OP(WRITE) && call->maybe_done &&
	    strikes(library, library->options.full_chance))
		return RFS_ERR_NOSPC;
	return RFS_ERR_OK;
}

static void show_call(const struct library *library, const struct call *call)
{
	if (call->saved != NULL && library->options.watch != NULL)
		library->options.watch(library->options.ctx, call);
}

static void send_due(struct library *library, int64_t now_ns)
{
	DistributedFs__FileReply refusal = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct inflight *inflight = &library->inflight;
	struct call *call;

	while ((call = inflight_next_send(inflight, NULL, now_ns)) != NULL) {
		inflight_wrote(inflight, false, true, now_ns);
		refusal.id = call->request.id;
		refusal.err = draw_refusal(library, call);
		if (refusal.err != RFS_ERR_OK) {
			take_reply(library, &refusal);
			inflight_heard(inflight, now_ns);
			continue;
		}
		port_send(library->conn, &call->request);
		show_call(library, call);
		if (strikes(library, library->options.break_chance))
			drop_link(library);
	}
}

static void on_due(void *ctx)
{
	pump(ctx);
}

static void pump(struct library *library)
{
	struct inflight *inflight = &library->inflight;
	const int64_t now_ns = raw_ns(library);
	struct call *call;

	if (inflight_must_leave(inflight, now_ns)) {
		inflight_leave(inflight, now_ns);
		drop_link(library);
	}
	if (failover_is_check_due(&library->failover, now_ns))
		check_home(library, now_ns);
	search(library, now_ns);
	if (inflight->calls != NULL && inflight_may_connect(inflight, now_ns))
		connect_any(library, now_ns);
	send_due(library, now_ns);
	CHECK(!inflight_expire(inflight, now_ns));
	while ((call = inflight_take_ended(inflight)) != NULL) {
		show_call(library, call);
		wake(library, call->is_probe ? end_request : step_request,
		     call);
	}
	port_cancel(library->port, library->timer);
	if (inflight->calls == NULL)
		return;
	const int64_t due_ns = inflight_due_ns(
		inflight,
		library->search_until_ns != 0
			? library->search_until_ns
			: failover_search_due_ns(&library->failover, inflight));

	library->timer =
		port_after(library->port, due_ns > now_ns ? due_ns - now_ns : 0,
			   on_due, library);
}

/* --- opening and renewing, as session.c --- */

struct call *library_call(struct library *library, DistributedFs__FileOp op)
{
	struct request *request = calloc(1, sizeof(*request));

	CHECK(request != NULL);
	distributed_fs__file_request__init(&request->call.request);
	request->call.request.op = op;
	request->library = library;
	return &request->call;
}

static void run_plain(struct call *call,
		      void (*done)(void *ctx, struct call *call), void *ctx)
{
	struct request *request = (struct request *)call;

	request->done = done;
	request->ctx = ctx;
	wake(request->library, step_request, request);
}

static void ask_for_lease(struct library_task *task, uint64_t session,
			  void (*done)(void *ctx, struct call *call))
{
	struct call *call = library_call(task->library, OP(NONE));

	session_lease_ask(call, session, port_boot_ns(task->library->port));
	if (session == 0)
		request_set_session_ms(&call->request,
				       task->library->options.session_ms);
	if (session == 0 && task->library->options.keeps_files)
		call->request.flags =
			DISTRIBUTED_FS__SESSION_FLAG__SESSION_KEEPS_FILES;
	call->deadline_ns = task->deadline_ns;
	run_plain(call, done, task);
}

static void on_opened(void *ctx, struct call *call);

static void adopt_session(struct library_task *task, struct call *call)
{
	struct library *library = task->library;

	library->opening = *call;
	library->keeps_all = false;
	call->reply = NULL;
	if (call->err == RFS_ERR_OK && library->options.before_session != NULL)
		library->options.before_session(library->options.ctx);
	else
		library_adopt(library, call->err);
}

static void take_grant(struct library *library, const struct call *call)
{
	session_lease_granted(&library->inflight.session, call);
	library->granted_ns = library->world->now_ns;
}

static void on_abandoned_closed(void *ctx, struct call *call)
{
	struct library_task *task = ctx;

	if (lockcall_is_outage(call->err)) {
		library_adopt(task->library, call->err);
		return;
	}
	task->library->abandoned = 0;
	ask_for_lease(task, 0, on_opened);
}

/* An abandoned session may have locks that the next one needs. */
static void open_session(struct library_task *task)
{
	if (task->library->abandoned == 0) {
		ask_for_lease(task, 0, on_opened);
		return;
	}
	struct call *call = library_call(task->library, OP(CLOSE_SESSION));

	call->request.session = task->library->abandoned;
	call->deadline_ns = task->deadline_ns;
	run_plain(call, on_abandoned_closed, task);
}

void library_adopt(struct library *library, enum rfs_err err)
{
	struct session_lease *lease = &library->inflight.session;
	const struct session_lease previous = *lease;
	const struct call *opening = &library->opening;

	if (err == RFS_ERR_OK)
		take_grant(library, opening);
	else if (opening->err == RFS_ERR_OK && opening->reply != NULL)
		library->abandoned = opening->reply->session;
	if (err == RFS_ERR_OK && library->keeps_all)
		session_lease_inherit(lease, &previous);
	drop_reply(&library->opening);
	if (err == RFS_ERR_OK && library->options.opened != NULL)
		library->options.opened(library->options.ctx, lease->id);
	do {
		*library->openers->err = err;
		task_end(DL_SHIFT(library->openers));
	} while (library->openers != NULL && lease->id != 0);
	if (library->openers != NULL)
		open_session(library->openers);
}

static void on_confirmed(void *ctx, struct call *call)
{
	struct library_task *task = ctx;
	struct ownership *ownership = task->library->options.ownership;
	struct call opened = task->opened;

	if (!ownership_answered(ownership, &task->library->inflight, call))
		opened.err = call->err;
	if (ownership->is_stopped)
		opened.err = RFS_ERR_NOT_OWNER;
	adopt_session(task, &opened);
	drop_reply(&opened);
}

/* As owner_admit(). */
static void on_opened(void *ctx, struct call *call)
{
	struct library_task *task = ctx;
	const struct library_options *options = &task->library->options;

	if (options->ownership != NULL && options->ownership->is_stopped)
		call->err = RFS_ERR_NOT_OWNER;
	if (call->err != RFS_ERR_OK || options->ownership == NULL ||
	    options->ownership->token == 0) {
		adopt_session(task, call);
		return;
	}
	struct call *confirm = library_call(task->library, OP(NONE));

	ownership_ask(options->ownership, confirm, RAFTFS_ROOT_INO,
		      call->reply->session, options->name);
	confirm->deadline_ns = task->deadline_ns;
	task->opened = *call;
	call->reply = NULL;
	run_plain(confirm, on_confirmed, task);
}

/* Of `task`: library, deadline_ns, err, done and ctx. */
static void ensure_session(struct library_task task)
{
	struct library *library = task.library;
	struct library_task *made = task_new(task);

	*task.err = RFS_ERR_OK;
	if (library->inflight.session.id != 0) {
		task_end(made);
		return;
	}
	DL_APPEND(library->openers, made);
	if (library->openers == made)
		open_session(made);
}

void library_open(struct library *library, int64_t deadline_ns,
		  enum rfs_err *err, void (*done)(void *ctx), void *ctx)
{
	ensure_session((struct library_task){.library = library,
					     .deadline_ns = deadline_ns,
					     .err = err,
					     .done = done,
					     .ctx = ctx});
}

static void on_renewed(void *ctx, struct call *call)
{
	struct library_task *task = ctx;

	if (call->err == RFS_ERR_OK) {
		take_grant(task->library, call);
		session_lease_align(&task->library->inflight.session, call,
				    port_boot_ns(task->library->port));
	}
	*task->err = call->err;
	task_end(task);
}

static void renew(struct library_task task, uint64_t session)
{
	*task.err = RFS_ERR_NO_SESSION;
	if (session != 0 && session == task.library->inflight.session.id)
		ask_for_lease(task_new(task), session, on_renewed);
	else
		task_end(task_new(task));
}

uint64_t library_session(const struct library *library)
{
	const struct session_lease *lease = &library->inflight.session;
	const uint64_t session =
		session_lease_valid(lease, port_boot_ns(library->port));
	const int64_t age_ns = library->world->now_ns - library->granted_ns;

	if (session != 0 &&
	    age_ns + units_scale_ppb(age_ns, CLOCKS_ODD_PPB) > lease->life_ns)
		world_violate(
			library->world, 0, "session-outlived",
			"%s counts on a session that a fast leader may end",
			library->options.name);
	return session;
}

/* --- requests, as session.c --- */

static void on_looked_up(void *ctx, struct call *lookup)
{
	struct request *request = ctx;

	request->event.err = lookup->err;
	if (lookup->err == RFS_ERR_OK)
		request->event.ino = lookup->reply->attr->ino;
	step_request(request);
}

static void step_request(void *ctx)
{
	struct request *request = ctx;
	struct library *library = request->library;
	struct call *call = &request->call, *lookup;

	request->event.now_ns = raw_ns(library);
	const enum call_need need = exchange_step(
		&library->inflight, &library->fences, call, &request->event);

	request->event = (struct exchange_event){.err = RFS_ERR_OK};
	if (need == CALL_NEEDS_SESSION) {
		library_open(library, call->deadline_ns, &request->event.err,
			     step_request, request);
	} else if (need == CALL_NEEDS_LOOKUP) {
		lookup = library_call(library, OP(NONE));
		exchange_name(call, lookup);
		run_plain(lookup, on_looked_up, request);
	} else if (need == CALL_NEEDS_ANSWER) {
		pump(library);
	} else if (need == CALL_NEEDS_DISCARD) {
		drop_reply(call);
		wake(library, step_request, request);
	} else if (need == CALL_NEEDS_ROOM) {
		if (raw_ns(library) >= call->deadline_ns)
			request->event.err = RFS_ERR_TIMEDOUT;
		library_after(library, ROOM_LOOK_NS, step_request, request);
	} else {
		CHECK(need == CALL_NEEDS_NOTHING);
		end_request(request);
	}
}

void library_run(struct call *call, void (*done)(void *ctx, struct call *call),
		 void *ctx)
{
	struct library *library = ((struct request *)call)->library;

	tickets_show(&library->tickets, &call->request);
	if (call->mutation)
		exchange_bind(&library->fences, call);
	if (call->deadline_ns == 0)
		call->deadline_ns =
			raw_ns(library) + library->options.timeout_ns;
	exchange_allow_old(call, library->options.stale_ms, 0);
	run_plain(call, done, ctx);
}

/* --- operations on locks, as locks.c --- */

static void run_lockcall(struct library_task *task);

static void step_lockcall(struct library_task *task, enum rfs_err err,
			  const struct call *call)
{
	if (lockcall_step(task->lockcall, err, call,
			  task->library->inflight.session.id))
		task_end(task);
	else
		run_lockcall(task);
}

static void on_lock_answer(void *ctx, struct call *call)
{
	step_lockcall(ctx, call->err, call);
}

static void on_session_answer(void *ctx)
{
	struct library_task *task = ctx;
	struct lockcall *lockcall = task->lockcall;

	if (lockcall->next == LOCKCALL_OPEN)
		lockcall->session = task->library->inflight.session.id;
	if (lockcall->err == RFS_ERR_OK && lockcall->session == 0)
		run_lockcall(task);
	else
		step_lockcall(task, lockcall->err, NULL);
}

static void run_lockcall(struct library_task *task)
{
	struct library *library = task->library;
	struct lockcall *lockcall = task->lockcall;
	const struct library_task part = {
		.library = library,
		.deadline_ns = raw_ns(library) + task->limit_ns,
		.err = &lockcall->err,
		.done = on_session_answer,
		.ctx = task,
	};

	if (lockcall->next == LOCKCALL_OPEN) {
		ensure_session(part);
	} else if (lockcall->next != LOCKCALL_CONFIRM) {
		struct call *call = library_call(library, OP(NONE));

		CHECK(lockcall_fill(lockcall, call) == RFS_ERR_OK);
		call->deadline_ns = part.deadline_ns;
		library_run(call, on_lock_answer, task);
	} else if (library_session(library) != lockcall->session) {
		renew(part, lockcall->session);
	} else {
		lockcall->err = RFS_ERR_OK;
		wake(library, on_session_answer, task);
	}
}

void library_lockcall(struct library *library, struct lockcall *lockcall,
		      void (*done)(void *ctx), void *ctx)
{
	run_lockcall(task_new(
		(struct library_task){.library = library,
				      .lockcall = lockcall,
				      .limit_ns = library->options.timeout_ns,
				      .done = done,
				      .ctx = ctx}));
}

static void on_reclaimed(void *ctx, struct call *call)
{
	struct library_task *task = ctx;

	CHECK(lockcall_step(task->lockcall, call->err, call,
			    task->lockcall->session));
	task_end(task);
}

void library_reclaim(struct library *library, struct lockcall *lockcall,
		     void (*done)(void *ctx), void *ctx)
{
	struct call *call = library_call(library, OP(NONE));

	CHECK(lockcall_fill(lockcall, call) == RFS_ERR_OK);
	call->deadline_ns = raw_ns(library) + library->options.timeout_ns;
	run_plain(call, on_reclaimed,
		  task_new((struct library_task){.library = library,
						 .lockcall = lockcall,
						 .done = done,
						 .ctx = ctx}));
}

/* --- locks of programs, as filelock.c --- */

static void on_doubt_answer(void *ctx);

/* The first settler has the mutex of the doubts. A task with an applock only
 * adds a doubt. */
static void settle_next(struct library *library)
{
	struct library_task *task;

	while ((task = library->settlers) != NULL) {
		if (task->applock != NULL) {
			applock_add_doubt(&library->doubts, task->applock);
		} else if (*task->err == RFS_ERR_OK &&
			   applock_next_doubt(library->doubts, &task->doubt)) {
			run_lockcall(task_new((struct library_task){
				.library = library,
				.lockcall = &task->doubt,
				.limit_ns = task->limit_ns,
				.done = on_doubt_answer,
				.ctx = task}));
			return;
		}
		task_end(DL_SHIFT(library->settlers));
	}
}

static void on_doubt_answer(void *ctx)
{
	struct library_task *task = ctx;

	*task->err =
		applock_doubt_answered(&task->library->doubts, &task->doubt);
	settle_next(task->library);
}

static void settle(struct library_task task)
{
	struct library *library = task.library;
	struct library_task *made = task_new(task);

	if (task.err != NULL)
		*task.err = RFS_ERR_OK;
	DL_APPEND(library->settlers, made);
	if (library->settlers == made)
		settle_next(library);
}

struct locking {
	struct library_task task;
	enum applock_need need;
};

static void step_applock(void *ctx);

static void meet_applock_need(void *ctx)
{
	struct locking *locking = ctx;
	struct library *library = locking->task.library;
	struct applock *applock = locking->task.applock;

	switch (locking->need) {
	case APPLOCK_NEEDS_NOTHING:
		task_end(&locking->task);
		break;
	case APPLOCK_NEEDS_SETTLE:
		settle((struct library_task){.library = library,
					     .limit_ns = applock->timeout_ns,
					     .err = &applock->call.err,
					     .done = step_applock,
					     .ctx = locking});
		break;
	case APPLOCK_NEEDS_CALL:
		library_lockcall(library, &applock->call, step_applock,
				 locking);
		break;
	case APPLOCK_NEEDS_PAUSE:
		library_after(library, applock->pause_ns, step_applock,
			      locking);
		break;
	}
}

static void step_applock(void *ctx)
{
	struct locking *locking = ctx;
	struct library *library = locking->task.library;
	struct applock *applock = locking->task.applock;

	locking->need =
		applock_step(applock, &library->fences, raw_ns(library));
	if (applock->in_doubt)
		settle((struct library_task){.library = library,
					     .applock = applock,
					     .done = meet_applock_need,
					     .ctx = locking});
	else
		meet_applock_need(locking);
}

void library_applock(struct library *library, struct applock *applock,
		     void (*done)(void *ctx), void *ctx)
{
	struct locking *locking = calloc(1, sizeof(*locking));

	CHECK(locking != NULL);
	locking->task = (struct library_task){.library = library,
					      .applock = applock,
					      .done = done,
					      .ctx = ctx};
	applock->timeout_ns = library->options.timeout_ns;
	step_applock(locking);
}

/* --- the keeper thread, as session.c --- */

static void keep_session(void *ctx);

static struct library_task keeper_task(struct library *library,
				       void (*done)(void *ctx))
{
	return (struct library_task){
		.library = library,
		.limit_ns = SESSION_LEASE_RENEW_LIMIT_NS,
		.deadline_ns = raw_ns(library) + SESSION_LEASE_RENEW_LIMIT_NS,
		.err = &library->keeper_err,
		.done = done,
		.ctx = library,
	};
}

static void keeper_sleep(void *ctx)
{
	struct library *library = ctx;

	library_after(library,
		      session_lease_tick_ns(&library->inflight.session,
					    port_boot_ns(library->port)),
		      keep_session, library);
}

static void keeper_reopen(void *ctx)
{
	struct library *library = ctx;

	if (library->options.keeps_session && !library->closed)
		ensure_session(keeper_task(library, keeper_sleep));
	else
		keeper_sleep(library);
}

static void keeper_settle(void *ctx)
{
	struct library *library = ctx;

	if (library->keeper_err == RFS_ERR_OK && library->settlers == NULL)
		settle(keeper_task(library, keeper_reopen));
	else
		keeper_reopen(library);
}

static void on_session_closed(void *ctx, struct call *call)
{
	const struct library *library = ctx;

	(void)call;
	port_kill(library->port);
}

static void keep_session(void *ctx)
{
	struct library *library = ctx;
	const struct session_lease *lease = &library->inflight.session;
	const uint64_t due =
		session_lease_due(lease, port_boot_ns(library->port));

	library->keeper_err = RFS_ERR_OK;
	if (library->closed && lease->id != 0) {
		struct call *call = library_call(library, OP(CLOSE_SESSION));

		call->deadline_ns = raw_ns(library) + CLOSE_LIMIT_NS;
		run_plain(call, on_session_closed, library);
	} else if (library->closed) {
		port_kill(library->port);
	} else if (due != 0) {
		renew(keeper_task(library, keeper_settle), due);
	} else {
		keeper_settle(library);
	}
}

static bool fails_over(const struct library *library)
{
	return library->options.one_node &&
	       library->world->options.scenario == SCENARIO_FAILOVER;
}

struct library *library_new(struct world *world,
			    const struct library_options *options)
{
	const struct port_options port = {.name = options->name,
					  .spared = options->spared,
					  .uid = options->uid,
					  .remote = options->remote};
	struct library *library = calloc(1, sizeof(*library));

	CHECK(library != NULL);
	library->world = world;
	library->options = *options;
	library->port = port_new(world, &port);
	inflight_init(&library->inflight,
		      options->one_node ? 1 : world->node_count,
		      options->remote);
	library->inflight.fails_over = fails_over(library);
	library->inflight.session.saved = &library->saved;
	session_lease_save(&library->inflight.session);
	tickets_init(&library->tickets);
	keeper_sleep(library);
	return library;
}

void library_close(struct library *library)
{
	library->closed = true;
}

/* --- the next process, as succession.c --- */

void library_crash(struct library *library)
{
	struct inflight *inflight = &library->inflight;

	world_trace(library->world, 0, "%s crashes", library->options.name);
	library->crash_count++;
	if (library->conn != NULL)
		drop_link(library);
	port_cancel(library->port, library->timer);
	library->openers = library->settlers = NULL;
	library->abandoned = 0;
	drop_reply(&library->opening);
	fences_fini(&library->fences);
	library->fences = (struct fences){.latest = 0};
	inflight_init(inflight, inflight->node_count, inflight->remote);
	inflight->fails_over = fails_over(library);
	library->failover = (struct failover){.is_away = false};
	inflight->session.saved = &library->saved;
	CHECK(session_lease_recover(&inflight->session));
	wake(library, keep_session, library);
}

static void on_probed(void *ctx, struct call *probe)
{
	(void)probe;
	task_end(ctx);
}

/* No probe leaves before all are added: it would acknowledge older answers. */
void library_probe(struct library *library, struct saved_call *saved,
		   void (*done)(void *ctx), void *ctx)
{
	if (saved_call_state(saved) != SAVED_CALL_IN_FLIGHT) {
		wake(library, done, ctx);
		return;
	}
	struct request *probe =
		(struct request *)library_call(library, OP(NONE));

	probe->done = on_probed;
	probe->ctx = task_new((struct library_task){
		.library = library, .done = done, .ctx = ctx});
	inflight_add_probe(&library->inflight, &probe->call, saved,
			   raw_ns(library));
	wake(library, on_due, library);
}

static void run_if_undone(void *ctx)
{
	struct request *request = ctx;
	struct call *call = &request->call;
	const enum saved_call_state state = saved_call_state(call->saved);

	if (state == SAVED_CALL_UNDONE) {
		library_run(call, request->done, request->ctx);
		return;
	}
	call->err = state == SAVED_CALL_DONE ? RFS_ERR_OK : RFS_ERR_UNKNOWN;
	end_request(request);
}

void library_repeat(struct call *call,
		    void (*done)(void *ctx, struct call *call), void *ctx)
{
	struct request *request = (struct request *)call;

	request->done = done;
	request->ctx = ctx;
	library_probe(request->library, call->saved, run_if_undone, request);
}
