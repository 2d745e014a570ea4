/* The holder's host in the simulator: its threads as chains of callbacks. */
#include "tests/sim/client/deleg_mount.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/convert.h"
#include "client/mount/core/deleg_core_flush.h"
#include "client/mount/core/deleg_core_deposit.h"
#include "client/mount/core/resend.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "storaged/core/batch.h"
#include "storaged/core/query.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/hold_records.h"
#include "storaged/core/session/lapsed.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name

#define WAKE_UP_NS   (50 * NS_PER_US)
#define PREEMPTED_NS (20 * NS_PER_MS)
#define LAPSED_NS    (2 * NS_PER_SEC)
#define CACHED_NS    NS_PER_SEC
#define PAGE_ENTRIES 32u /* few, so that a directory has several pages */
#define WALL_NS	     (INT64_C(1700000000) * NS_PER_SEC)

struct heat {
	struct table_link link;
	uint64_t dir;
	struct deleg_core_heat heat;
};

struct deleg_copy {
	struct deleg_copy *prev, *next;
	struct outcopy copy;
	uint8_t image[];
};

static struct world *world_of(const struct deleg_mount *mount)
{
	return mount->library->world;
}

static const char *name_of(const struct deleg_mount *mount)
{
	return mount->library->options.name;
}

static struct deleg_core_now now_of(struct deleg_mount *mount)
{
	const struct port *port = mount->library->port;
	const int64_t slept_ns = port_boot_ns(port) - port_raw_ns(port);

	if (slept_ns - mount->slept_ns > CLOCK_SLEEP_UNSEEN_NS) {
		mount->slept_ns = slept_ns;
		mount->suspend_count++;
	}
	return (struct deleg_core_now){port_raw_ns(port), mount->suspend_count};
}

static uint64_t soon(struct deleg_mount *mount, void (*call)(void *ctx),
		     void *ctx)
{
	return port_after(mount->library->port,
			  world_exponential(world_of(mount), WAKE_UP_NS), call,
			  ctx);
}

/* A thread may lose its CPU for longer than a request takes. */
static void preempt(struct deleg_mount *mount, void (*call)(void *ctx),
		    void *ctx)
{
	struct world *world = world_of(mount);
	const int64_t mean_ns =
		world_chance(world, 0.5) ? PREEMPTED_NS : WAKE_UP_NS;

	port_after(mount->library->port, world_exponential(world, mean_ns),
		   call, ctx);
}

/* Returns 0 for INT64_MAX. */
static uint64_t at_time(struct deleg_mount *mount, int64_t raw_ns,
			void (*call)(void *ctx), void *ctx)
{
	struct port *port = mount->library->port;
	const int64_t now_ns = port_raw_ns(port);

	if (raw_ns == INT64_MAX)
		return 0;
	return port_after(port, raw_ns > now_ns ? raw_ns - now_ns : 0, call,
			  ctx);
}

/* --- checks --- */

static bool has_ended_on(struct deleg_mount *mount, uint32_t node)
{
	const struct deleg_core *core = &mount->core;
	struct query_state state;
	struct hold hold;
	uint64_t done;
	struct kv kv;

	if (!port_node_begin_read(world_of(mount), node, &kv))
		return false;
	const bool ended =
		query_state(&kv, &state) == RFS_ERR_OK &&
		state.applied_index >= core->number &&
		delegations_check(&kv, core->number, core->outbox.session,
				  &done) == RFS_ERR_HOLD_LOST;

	if (hold_records_find(&kv, core->number, &hold) && hold.lapses)
		mount->lapsing_hold = hold.number;
	if (hold.number == core->number && hold.guards)
		mount->guarding =
			(struct deleg_guard){hold.number, hold.session};
	port_node_end_read(world_of(mount), node, &kv);
	return ended;
}

/* Also of a frozen mount: it may continue at this instant. */
static bool would_answer(struct deleg_mount *mount, uint64_t ino)
{
	uint64_t change;

	return mount->core.state == DELEG_CORE_ACTIVE &&
	       deleg_core_has_lease(&mount->core, now_of(mount)) &&
	       (deleg_tree_place(mount->core.tree, ino, &change) ==
			DELEG_TREE_HERE ||
		deleg_tree_is_adopted(mount->core.tree, ino));
}

static void answered_from_tree(struct deleg_op *op, uint64_t ino)
{
	struct deleg_mount *mount = op->mount, *other;
	struct world *world = world_of(mount);

	op->was_held = true;
	mount->answered = deleg_history_now(mount->group->history);
	world_cover(world, COVER_HELD_ANSWERS);
	DL_FOREACH (mount->group->mounts, other)
		if (other != mount && would_answer(other, ino))
			world_violate(world, 0, "one-holder",
				      "%s and %s hold inode %" PRIu64,
				      name_of(mount), name_of(other), ino);
	for (uint32_t node = 0; node < world->node_count; node++)
		if (has_ended_on(mount, node))
			world_violate(world, node + 1, "stale-holder",
				      "%s answers under hold %" PRIu64
				      ", which has ended",
				      name_of(mount), mount->core.number);
}

/* The repetition of a last batch finds no hold. */
static void check_loss(struct deleg_mount *mount, enum rfs_err err)
{
	const struct deleg_core *core = &mount->core;

	if (core->flight.kind != DELEG_CORE_SENT_BATCH || core->is_late)
		return;
	if (err == RFS_ERR_EXIST || err == RFS_ERR_NOENT ||
	    err == RFS_ERR_NOTEMPTY || err == RFS_ERR_INVALID ||
	    err == RFS_ERR_DQUOT || err == RFS_ERR_XDEV)
		world_violate(world_of(mount), 0, "same-result",
			      "the cluster refuses a held change of %s: %s",
			      name_of(mount), rfs_err_name(err));
	if (err == RFS_ERR_HOLD_LOST &&
	    deleg_core_has_lease(core, now_of(mount)) &&
	    !(core->state == DELEG_CORE_ENDING && core->is_repeating))
		world_violate(world_of(mount), 0, "early-loss",
			      "%s loses hold %" PRIu64 " during its lease",
			      name_of(mount), core->number);
}

bool deleg_begin_read(struct world *world, uint32_t *node, struct kv *kv)
{
	for (*node = 0; *node < world->node_count; ++*node)
		if (port_node_is_caught_up(world, *node))
			return port_node_begin_read(world, *node, kv);
	return false;
}

bool deleg_mount_withholds(const struct deleg_group *group, struct kv *kv,
			   uint64_t dir, const char *name)
{
	const struct bytes text = {(const uint8_t *)name, strlen(name)};
	struct dirent_place place;
	struct deleg_mount *mount;
	uint64_t ino;

	DL_FOREACH (group->mounts, mount)
		if (would_answer(mount, dir) &&
		    deleg_tree_lookup(mount->core.tree, dir, name, &ino) ==
			    RFS_ERR_NOENT)
			return dirent_find(kv, dir, text, &place) == RFS_ERR_OK;
	return false;
}

static void check_turn(const struct deleg_mount *mount, struct kv *kv)
{
	const struct deleg_core *core = &mount->core;
	struct hold hold;

	if (core->number != 0 && !outbox_is_empty(&core->outbox) &&
	    hold_records_find(kv, core->number, &hold) && hold.is_shown)
		world_violate(world_of(mount), 0, "shown-unsent",
			      "%s has unsent changes while others may read",
			      name_of(mount));
}

void deleg_mount_check_recalls(const struct deleg_mount *mount, struct kv *kv)
{
	const struct deleg_core *core = &mount->core;
	const uint64_t session = mount->library->inflight.session.id;
	uint64_t wanted;
	const uint64_t number = delegations_recalled(kv, session, &wanted);

	check_turn(mount, kv);
	if (number == 0 || listener_is_awake(&mount->listener) ||
	    core->stopping || core->is_acquiring ||
	    number == core->to_return.number ||
	    (number == core->number && core->state == DELEG_CORE_ENDING))
		return;
	world_violate(world_of(mount), 0, "hold-left",
		      "%s does not attend to the recall of hold %" PRIu64,
		      name_of(mount), number);
}

/* A write that has left is held back only after a part of its hold. */
static void overtake_cached(struct deleg_mount *mount, struct kv *kv,
			    uint64_t done, const struct deleg_change *rival)
{
	const struct deleg_op *op = &mount->cached.op;
	const struct deleg_core_flight *flight = &mount->core.flight;
	struct inode file;

	if (op->record == NULL || op->record->rival != NULL ||
	    op->record->part.hold != mount->core.number ||
	    mount->released_hold == mount->core.number ||
	    (flight->kind == DELEG_CORE_SENT_BATCH && flight->is_late) ||
	    (mount->cached.is_sent && done == 0) ||
	    inode_load(kv, op->command.ino, &file) != RFS_ERR_OK)
		return;
	world_cover(world_of(mount), COVER_CHANGES_OVERTAKEN);
	op->record->rival = rival;
	op->record->known_bytes = file.size_bytes;
}

void deleg_mount_overtake(const struct deleg_mount *mount,
			  const struct deleg_change *change)
{
	struct deleg_history *history = mount->group->history;
	const uint64_t session = mount->library->inflight.session.id;
	struct deleg_mount *other;
	struct lapsed lapsed;
	uint32_t node;
	struct kv kv;

	if (!deleg_begin_read(history->world, &node, &kv))
		return;
	DL_FOREACH (mount->group->mounts, other) {
		const uint64_t hold = other->core.number;

		if (other == mount ||
		    !deleg_history_meets(history, hold, change) ||
		    !lapsed_find(&kv, hold, session, &lapsed))
			continue;
		deleg_history_overtaken(history,
					(struct deleg_part){hold, lapsed.done},
					change);
		overtake_cached(other, &kv, lapsed.done, change);
	}
	port_node_end_read(history->world, node, &kv);
}

/* Sessions never return, so one that lives now has lived since the grant. */
static void check_guard(const struct deleg_mount *mount, uint64_t hold)
{
	struct query_session session;
	uint32_t node;
	struct kv kv;

	if (hold != mount->guarding.hold ||
	    !deleg_begin_read(world_of(mount), &node, &kv))
		return;
	if (query_session(&kv, mount->guarding.session, &session) == RFS_ERR_OK)
		world_violate(world_of(mount), 0, "live-loss",
			      "%s loses hold %" PRIu64
			      " while its session lives",
			      name_of(mount), hold);
	port_node_end_read(world_of(mount), node, &kv);
}

void deleg_mount_check_read(const struct deleg_mount *mount,
			    const struct deleg_read *read)
{
	struct query_session session;
	struct deleg_change *change;
	uint32_t node;
	struct kv kv;

	DL_FOREACH (read->object->changes, change) {
		if (change->guardian == 0 || change->missed != read->begun ||
		    change->known > read->begun ||
		    !deleg_begin_read(world_of(mount), &node, &kv))
			continue;
		if (query_session(&kv, change->guardian, &session) ==
		    RFS_ERR_OK)
			change->missed_early_by = read->client;
		port_node_end_read(world_of(mount), node, &kv);
	}
}

/* A late batch has stopped the mount. The history looks for the cause. */
static void record_stop(const struct deleg_mount *mount, uint64_t hold)
{
	const struct deleg_group *group = mount->group;
	struct deleg_stop stop = {.client = name_of(mount),
				  .since = mount->answered};
	uint32_t node;
	struct kv kv;

	if (group->filled_count > mount->has_filled ||
	    group->filled_until > stop.since ||
	    !deleg_begin_read(world_of(mount), &node, &kv))
		return;
	for (uint32_t i = 0; i < DELEG_DIRS; i++) {
		const struct hold_run run = {group->dirs[i], group->dirs[i]};

		if (hold_records_overlap(&kv, hold, &run) ||
		    mount->loose_holds[i] == hold)
			stop.dirs[i] = group->dirs[i];
	}
	port_node_end_read(world_of(mount), node, &kv);
	deleg_history_stopped(group->history, stop);
}

/* --- crashes, as saved_outbox.c --- */

static bool add_copy(void *ctx, const struct outcopy *copy, void *request,
		     uint64_t ino)
{
	struct deleg_copy *kept = malloc(sizeof(*kept) + copy->image.bytes);
	struct deleg_mount *mount = ctx;
	struct deleg_op *op = request;

	(void)ino;
	CHECK(kept != NULL);
	memcpy(kept->image, copy->image.data, copy->image.bytes);
	kept->copy = *copy;
	kept->copy.image.data = kept->image;
	DL_APPEND(mount->copies, kept);
	if (op != NULL)
		op->part = (struct deleg_part){mount->core.number,
					       copy->head.part};
	return true;
}

static void drop_copies(struct deleg_mount *mount)
{
	const struct deleg_core_return progress =
		deleg_core_progress(&mount->core);

	while (mount->copies != NULL &&
	       (progress.number == 0 ||
		mount->copies->copy.head.part < progress.done))
		free(DL_SHIFT(mount->copies));
	if (progress.number == 0 && mount->has_filled) {
		mount->has_filled = false;
		mount->group->filled_count--;
		mount->group->filled_until =
			deleg_history_now(mount->group->history);
	}
}

/* The outbox and all knowledge of batches go. The session and the programs'
 * calls go on, as they do in the next process. */
static bool maybe_restart(struct deleg_mount *mount)
{
	struct deleg_core *core = &mount->core;
	const struct deleg_core_return progress = deleg_core_progress(core);
	const struct deleg_copy *kept;
	struct outbox outbox;
	bool is_whole = true;

	if (!mount->group->stalls || mount->is_stopped ||
	    core->state == DELEG_CORE_NONE ||
	    !world_chance(world_of(mount), 0.03))
		return false;
	world_cover(world_of(mount), COVER_OUTBOXES_RESTORED);
	world_trace(world_of(mount), 0, "%s restarts", name_of(mount));
	CHECK(outbox_init(&outbox, 0));
	outbox.next_part = progress.done;
	DL_FOREACH (mount->copies, kept)
		is_whole = is_whole && outbox_restore(&outbox, &kept->copy);
	if (!is_whole || outbox_count(&outbox) != outbox_count(&core->outbox))
		world_violate(world_of(mount), 0, "saved-outbox",
			      "%s cannot rebuild its outbox", name_of(mount));
	deleg_core_begin_end(core);
	outbox_fini(&core->outbox);
	core->state = DELEG_CORE_NONE;
	core->flight.kind = DELEG_CORE_SENT_NOTHING;
	core->lease.whole_ns = 0;
	core->done = core->sent = 0;
	core->is_late = core->is_repeating = false;
	deleg_core_resume(core, progress, &outbox);
	/* H13 does not cover cached data across a crash (MOUNT.md). */
	mount->released_hold = core->number;
	if (mount->cached.op.record != NULL)
		mount->cached.op.record->rival = NULL;
	return true;
}

/* --- effects, as deleg.c --- */

static void flush(void *ctx);
static void send_deposits(void *ctx);

static void wake_waiters(struct deleg_mount *mount)
{
	struct deleg_op *op;

	while ((op = DL_SHIFT(mount->waiters)) != NULL) {
		port_cancel(mount->library->port, op->timer);
		soon(mount, op->resume, op);
	}
}

static void carry_out(struct deleg_mount *mount)
{
	const unsigned int effects = deleg_core_take_effects(&mount->core);
	struct world *world = world_of(mount);

	if (effects & DELEG_CORE_LEASE_OVER) {
		world_cover(world, COVER_HOLD_LEASES_OVER);
		world_trace(world, 0, "%s: the lease is over", name_of(mount));
	}
	if (effects & DELEG_CORE_LOST) {
		world_cover(world, COVER_HOLD_LOSSES);
		world_trace(world, 0, "%s stops, and loses %" PRIu64 " changes",
			    name_of(mount), mount->core.lost_changes);
		mount->is_stopped = true;
	}
	if (effects & DELEG_CORE_SAVE)
		drop_copies(mount);
	if ((effects & DELEG_CORE_FLUSH) && !mount->is_flushing) {
		port_cancel(mount->library->port, mount->flush_timer);
		mount->flush_timer = soon(mount, flush, mount);
	}
	if (effects & DELEG_CORE_DEPOSIT) {
		port_cancel(mount->library->port, mount->deposit_timer);
		mount->deposit_timer = soon(mount, send_deposits, mount);
	}
	if (effects & DELEG_CORE_LISTEN)
		listener_wake(&mount->listener);
	if (effects & (DELEG_CORE_WAKE | DELEG_CORE_LOST))
		wake_waiters(mount);
}

static void on_wait_over(void *ctx)
{
	struct deleg_op *op = ctx;

	DL_DELETE(op->mount->waiters, op);
	op->resume(op);
}

static void wait_until(struct deleg_op *op, int64_t raw_ns,
		       void (*resume)(void *op))
{
	carry_out(op->mount);
	op->resume = resume;
	op->timer = at_time(op->mount, raw_ns, on_wait_over, op);
	DL_APPEND(op->mount->waiters, op);
}

static void finish(struct deleg_op *op, enum rfs_err err)
{
	carry_out(op->mount);
	op->err = op->mount->is_stopped ? RFS_ERR_IO : err;
	op->done(op);
}

/* For about as long as a session, or as a recalled holder may be silent. */
static void stall(void *ctx)
{
	void (*const stalls[])(struct port *, int64_t) = {
		port_freeze, port_suspend, port_cut_off};
	struct deleg_mount *mount = ctx;
	struct world *world = world_of(mount);
	const int64_t limit_ns =
		world_chance(world, 0.7)
			? port_config(world)->storage.session_timeout_ns
			: DELEGATIONS_SILENCE_NS;
	const int64_t duration_ns =
		world_between(world, limit_ns * 3 / 4, 2 * limit_ns);

	if (!mount->group->stalls || world->now_ns < mount->stalled_until_ns)
		return;
	mount->stalled_until_ns = world->now_ns + duration_ns;
	stalls[world_between(world, 0, 2)](mount->library->port, duration_ns);
}

/* The stall comes before the next request, or between it and its answer. */
static void maybe_stall(struct deleg_mount *mount, double chance)
{
	struct world *world = world_of(mount);

	if (world_chance(world, chance))
		port_after(mount->library->port,
			   world_exponential(world, world->profile.disk_ns),
			   stall, mount);
}

static struct call *deleg_core_call(struct deleg_mount *mount)
{
	struct call *call = library_call(mount->library, OP(NONE));

	call->mutation = true;
	return call;
}

/* --- deposits, as deleg_deposit.c --- */

struct sent_deposit {
	struct deleg_mount *mount;
	struct deposit *deposit;
};

/* Few ranges of ids end while a receipt waits. So some receipts get an id that
 * no range has. */
static void on_deposited(void *ctx, struct call *call)
{
	struct sent_deposit *sent = ctx;
	struct deleg_mount *mount = sent->mount;

	if (call->err == RFS_ERR_OK) {
		world_cover(world_of(mount), COVER_DEPOSITS);
		if (mount->group->stalls && world_chance(world_of(mount), 0.2))
			call->reply->data.data[6] ^= 1;
	}
	deleg_core_deposit_heard(&mount->core, now_of(mount), sent->deposit,
				 call->err, call->reply);
	free(sent);
	carry_out(mount);
}

static void send_deposits(void *ctx)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct deleg_mount *mount = ctx;
	struct deposit *deposit;
	int64_t due_ns;

	if (mount->is_stopped)
		return;
	while ((deposit = deleg_core_deposit_next(&mount->core, now_of(mount),
						  &request, &due_ns)) != NULL) {
		struct call *call = library_call(mount->library, OP(NONE));
		struct sent_deposit *sent = malloc(sizeof(*sent));

		CHECK(sent != NULL);
		*sent = (struct sent_deposit){mount, deposit};
		call->request = request;
		library_run(call, on_deposited, sent);
		maybe_stall(mount, 0.015);
	}
	mount->deposit_timer = at_time(mount, due_ns, send_deposits, mount);
}

static void check_receipts(struct deleg_mount *mount, ProtobufCBinaryData data)
{
	static const uint8_t none[COMMAND_HASH_BYTES];
	struct batch_part part;
	struct command command;
	size_t at = 0;

	while (batch_next((struct bytes){data.data, data.len}, &at, &part))
		if (command_decode(part.image.data, part.image.bytes,
				   &command) == RFS_ERR_OK &&
		    command.piece_count > 0 &&
		    memcmp(command.pieces[0].sha256, none, sizeof(none)) == 0)
			world_violate(world_of(mount), 0, "deposit",
				      "%s sends a write before its data",
				      name_of(mount));
}

/* No run lasts long enough, so this asks for the bounds of a week later. */
static void check_late_times(const struct deleg_mount *mount)
{
	const int64_t began_ns = mount->began_file_ns;
	const uint64_t hold = mount->core.number;
	struct world *world = world_of(mount);
	struct lapsed lapsed = {.number = hold - 1};
	uint32_t node;
	struct kv kv;

	if (hold != mount->newest_hold || !deleg_begin_read(world, &node, &kv))
		return;
	const struct lapsed_times times =
		lapsed_times_of(&kv, hold, began_ns + LAPSED_KEPT_NS);

	if (lapsed_next(&kv, &lapsed) && lapsed.number == hold) {
		world_cover(world, COVER_LATE_TIMES);
		if (times.earliest_ns > began_ns ||
		    times.earliest_ns < began_ns - LAPSED_TIME_MARGIN_NS)
			world_violate(world, 0, "late-times",
				      "parts of hold %" PRIu64
				      " may begin %" PRId64
				      " ns after its start",
				      hold, times.earliest_ns - began_ns);
	}
	port_node_end_read(world, node, &kv);
}

/* --- flushes and recalls, as deleg.c --- */

static void hear_batch(struct deleg_mount *mount, const struct call *call)
{
	struct deleg_core *core = &mount->core;
	const bool is_late = call->request.flags & COMMAND_HOLD_LATE;
	const bool was_stopping = core->stopping;
	const uint64_t hold = core->number;

	deleg_core_flush_heard(core, now_of(mount), call->err, call->reply);
	if (hold != 0)
		deleg_history_arrived(mount->group->history,
				      (struct deleg_part){hold, core->done});
	if (is_late && call->err == RFS_ERR_OK) {
		world_cover(world_of(mount), COVER_LATE_BATCHES);
		mount->released_hold = hold;
	}
	if (core->loss_err == RFS_ERR_OK || was_stopping)
		return;
	if (!is_late)
		world_violate(world_of(mount), 0, "early-loss",
			      "%s gives up a hold that the cluster keeps: %s",
			      name_of(mount), rfs_err_name(call->err));
	check_guard(mount, hold);
	if (is_late && hold == mount->lapsing_hold)
		record_stop(mount, hold);
}

static void on_flushed(void *ctx, struct call *call)
{
	struct deleg_mount *mount = ctx;

	check_loss(mount, call->err);
	if (call->request.op == OP(HOLD_TURN) && call->err == RFS_ERR_OK)
		world_cover(world_of(mount), call->request.flags != 0
						     ? COVER_READERS_TURNS
						     : COVER_TURNS_ENDED);
	if (call->err == RFS_ERR_NOT_STORED)
		world_cover(world_of(mount), COVER_RECEIPTS_VOID);
	if (!maybe_restart(mount))
		hear_batch(mount, call);
	carry_out(mount);
	flush(mount);
}

static void on_lapsed(void *ctx, struct call *call)
{
	struct deleg_mount *mount = ctx;

	(void)call;
	port_after(mount->library->port,
		   world_exponential(world_of(mount), LAPSED_NS), flush, mount);
}

/* Few stalls break a hold while others want its files. So some holds lapse at
 * their end, as those of a remote mount on a slow link do. */
static bool maybe_lapse(struct deleg_mount *mount)
{
	struct deleg_core *core = &mount->core;

	if (!mount->group->stalls || core->state != DELEG_CORE_ENDING ||
	    core->is_late || core->number != mount->lapsing_hold ||
	    outbox_is_empty(&core->outbox) ||
	    core->flight.kind == DELEG_CORE_SENT_CREATE ||
	    !world_chance(world_of(mount), 0.3))
		return false;
	struct call *call = deleg_core_call(mount);

	carry_out(mount);
	core->is_late = true;
	call->request.op = OP(BATCH);
	call->request.target_ino = core->number;
	call->request.flags = COMMAND_HOLD_LATE;
	library_run(call, on_lapsed, mount);
	return true;
}

static void flush(void *ctx)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct deleg_mount *mount = ctx;
	struct deleg_core *core = &mount->core;
	int64_t due_ns;

	mount->is_flushing = true;
	if (mount->is_stopped || maybe_lapse(mount))
		return;
	/* As on a link whose speed changes. */
	core->slice_bytes = world_chance(world_of(mount), 0.2)
				    ? 200
				    : COMMAND_INLINE_MAX_BYTES;
	const bool sends =
		deleg_core_flush_next(core, now_of(mount), &request, &due_ns);

	carry_out(mount);
	if (!sends) {
		mount->is_flushing = false;
		mount->flush_timer = at_time(mount, due_ns, flush, mount);
		return;
	}
	check_receipts(mount, request.data);
	if (core->flight.is_late)
		check_late_times(mount);
	if (core->is_late)
		deleg_history_late(
			mount->group->history,
			(struct deleg_part){core->number, core->done});
	if (core->flight.is_late && request.data.len == 0)
		world_cover(world_of(mount), COVER_LAPSES_ASKED);
	if (core->flight.ends && deleg_core_has_lease(core, now_of(mount)))
		mount->released_hold = core->number;
	if (core->is_repeating)
		world_cover(world_of(mount), COVER_BATCHES_REPEATED);
	struct call *call = deleg_core_call(mount);

	call->request = request;
	library_run(call, on_flushed, mount);
	maybe_stall(mount, 0.015);
}

static int64_t on_recall(void *ctx, const struct recall_notice *notice)
{
	struct deleg_mount *mount = ctx;

	world_cover(world_of(mount), notice->object == mount->core.number
					     ? COVER_HOLDS_RECALLED
					     : COVER_STRAY_HOLDS_RECALLED);
	deleg_core_recalled(&mount->core, now_of(mount), notice);
	carry_out(mount);
	return 0;
}

static bool listens(void *ctx)
{
	const struct deleg_mount *mount = ctx;

	return deleg_core_listens(&mount->core);
}

/* --- other requests, as deleg_let_pass() --- */

static void set_deadline(struct deleg_op *op)
{
	op->deadline_ns = now_of(op->mount).raw_ns +
			  op->mount->library->options.timeout_ns;
}

/* op->call is NULL for fsync. */
static bool must_wait(struct deleg_op *op)
{
	struct deleg_core *core = &op->mount->core;

	return !deleg_core_is_settled(core, op->barrier) ||
	       (op->call != NULL && op->call->mutation &&
		deleg_core_flush_bars(core, now_of(op->mount)));
}

/* True: resume() is called later. */
static bool waits_for_barrier(struct deleg_op *op, void (*resume)(void *op))
{
	if (op->mount->is_stopped || !must_wait(op) ||
	    now_of(op->mount).raw_ns >= op->deadline_ns)
		return false;
	wait_until(op, op->deadline_ns, resume);
	return true;
}

static void pass_barrier(void *ctx)
{
	struct deleg_op *op = ctx;
	struct call *call = op->call;

	if (waits_for_barrier(op, pass_barrier))
		return;
	carry_out(op->mount);
	call->err = must_wait(op) ? RFS_ERR_TIMEDOUT
				  : deleg_core_barrier_end(&op->mount->core,
							   op->barrier);
	if (!call->mutation)
		deleg_core_mark_read(&op->mount->core, now_of(op->mount),
				     op->mount->library->inflight.known_index,
				     &call->request);
	if (call->err == RFS_ERR_OK) {
		op->mount->cached.is_sent |= op == &op->mount->cached.op;
		library_run(call, op->answered, op);
		return;
	}
	op->answered(op, call);
	free(call);
}

/* A request about op->command.ino and its name. */
static struct call *op_call(struct deleg_op *op, DistributedFs__FileOp kind)
{
	struct call *call = library_call(op->mount->library, kind);
	const struct bytes name = op->command.name;

	call->request.ino = op->command.ino;
	call->request.name =
		(ProtobufCBinaryData){name.bytes, (uint8_t *)name.data};
	return call;
}

static void run(struct deleg_op *op, struct call *call,
		void (*answered)(void *op, struct call *call))
{
	op->call = call;
	op->answered = answered;
	op->barrier = 0;
	if (!call->first)
		op->barrier = deleg_core_barrier_begin(
			&op->mount->core, &call->request, call->mutation);
	set_deadline(op);
	pass_barrier(op);
}

/* --- acquiring, as deleg_acquire.c --- */

static void try_change(void *ctx);
static void step_acquire(void *ctx);

static struct deleg_core_heat *heat_of(struct deleg_mount *mount, uint64_t dir)
{
	struct heat *heat = table_find(&mount->heats, dir);

	if (heat != NULL)
		return &heat->heat;
	heat = calloc(1, sizeof(*heat));
	CHECK(heat != NULL);
	heat->dir = dir;
	/* As after a change that has failed. So empty directories are held,
	 * too. */
	heat->heat = (struct deleg_core_heat){
		.since_raw_ns = now_of(mount).raw_ns, .changes = 1};
	CHECK(table_add(&mount->heats, heat, &heat->link, &heat->dir));
	return &heat->heat;
}

static void note_start(struct deleg_mount *mount,
		       const DistributedFs__FileReply *reply)
{
	struct hold hold;
	uint32_t node;
	struct kv kv;

	if (!deleg_begin_read(world_of(mount), &node, &kv))
		return;
	if (hold_records_find(&kv, reply->raft_index, &hold)) {
		mount->newest_hold = hold.number;
		mount->began_file_ns = reply->ts_ns;
	}
	port_node_end_read(world_of(mount), node, &kv);
}

static void on_acquire_answer(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;
	struct deleg_core_answer answer = {
		.err = call->err,
		.reply = call->reply,
		.session = call->request.session,
		.session_ns = op->mount->library->inflight.session.life_ns,
	};

	if (call->err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &answer.attr);
	if (call->err == RFS_ERR_OK && call->mutation)
		note_start(op->mount, call->reply);
	deleg_core_acquire_heard(&op->acquire, &answer);
	step_acquire(op);
}

static void on_page(void *ctx, struct call *call)
{
	const DistributedFs__FileReply *reply = call->reply;
	struct raftfs_page page = {.reply = call->reply};
	struct deleg_op *op = ctx;

	if (call->err == RFS_ERR_OK) {
		page.count = reply->n_entries;
		page.end = reply->end || page.count == 0;
		page.entries = calloc(page.count + 1, sizeof(*page.entries));
		CHECK(page.entries != NULL);
	}
	for (size_t i = 0; i < page.count; i++) {
		const DistributedFs__DirEntry *from = reply->entries[i];

		page.entries[i] =
			(struct raftfs_entry){.ino = from->ino,
					      .mode = from->mode,
					      .cookie = from->cookie,
					      .name = strdup(from->name)};
		convert_stat(from->attr, &page.entries[i].attr);
	}
	deleg_core_acquire_read(&op->acquire, call->err, &page);
	step_acquire(op);
}

static void on_probed(void *ctx, struct call *call)
{
	struct deleg_core_answer answer = {.err = call->err,
					   .reply = call->reply};
	struct deleg_op *op = ctx;

	if (call->err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &answer.attr);
	if (!deleg_core_acquire_probed(&op->acquire, &answer)) {
		step_acquire(op);
		return;
	}
	world_cover(world_of(op->mount), COVER_HELD_AHEAD);
	on_page(op, call);
}

static struct call *page_call(const struct deleg_op *op)
{
	struct call *call = library_call(op->mount->library, OP(READDIR));

	call->request.ino = op->acquire.goal.ino;
	call->request.cookie = op->acquire.cookie;
	call->request.count = PAGE_ENTRIES;
	call->request.flags = DISTRIBUTED_FS__READDIR_FLAG__READDIR_PLUS;
	return call;
}

static void end_acquire(struct deleg_op *op)
{
	struct deleg_mount *mount = op->mount;
	struct deleg_core_acquire *acquire = &op->acquire;
	const enum deleg_core_acquired acquired =
		deleg_core_acquire_end(&mount->core, now_of(mount), acquire,
				       library_session(mount->library));
	const bool is_dir = !acquire->goal.is_file && acquire->goal.ino != 0;

	world_trace(world_of(mount), 0, "%s %s %" PRIu64 " under %" PRIu64,
		    name_of(mount),
		    acquired == DELEG_CORE_HELD ? "holds" : "lacks",
		    acquire->goal.ino, acquire->number);
	if (acquired == DELEG_CORE_HELD)
		world_cover(world_of(mount),
			    acquire->is_new ? COVER_HOLDS : COVER_HOLDS_JOINED);
	if (acquired == DELEG_CORE_HELD && is_dir)
		deleg_history_took(mount->group->history, mount->core.number,
				   acquire->goal.ino);
	if (acquired == DELEG_CORE_REFUSED)
		deleg_core_acquire_cool(heat_of(mount, acquire->goal.ino),
					now_of(mount), acquire->obstacle);
	for (size_t p = 0; p < acquire->page_count; p++) {
		for (size_t i = 0; i < acquire->pages[p].count; i++)
			free((char *)acquire->pages[p].entries[i].name);
		free(acquire->pages[p].entries);
	}
	if (is_dir)
		op->change.was_refused = acquired != DELEG_CORE_HELD;
	carry_out(mount);
	soon(mount, try_change, op);
}

static void step_acquire(void *ctx)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;
	struct call *call;

	if (mount->is_stopped) {
		try_change(op);
		return;
	}
	switch (deleg_core_acquire_next(&mount->core, now_of(mount),
					&op->acquire, &request)) {
	case DELEG_CORE_ACQUIRE_WAIT:
		wait_until(op, INT64_MAX, step_acquire);
		break;
	case DELEG_CORE_ACQUIRE_SEND:
		call = deleg_core_call(mount);
		call->request = request;
		call->request.guards = request.stops && mount->asks_for_guards;
		library_run(call, on_acquire_answer, op);
		maybe_stall(mount, 0.02);
		break;
	case DELEG_CORE_ACQUIRE_ASK:
		call = library_call(mount->library, OP(NONE));
		call->request = request;
		run(op, call, on_acquire_answer);
		break;
	case DELEG_CORE_ACQUIRE_PROBE:
		call = page_call(op);
		call->request.terms_of_hold = op->acquire.number;
		run(op, call, on_probed);
		break;
	case DELEG_CORE_ACQUIRE_READ:
		run(op, page_call(op), on_page);
		break;
	case DELEG_CORE_ACQUIRE_END:
		end_acquire(op);
		break;
	}
}

static void on_numbers(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;

	deleg_core_acquire_numbers_heard(&op->mount->core, &call->request,
					 call->err, call->reply);
	try_change(op);
}

static void on_reserved(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;

	deleg_core_reserve_heard(&mount->core, &op->change, call->err,
				 call->reply);
	if (call->err == RFS_ERR_OK && call->reply->value != UINT64_MAX)
		world_cover(world_of(mount), COVER_RESERVATIONS);
	if (call->err == RFS_ERR_DQUOT)
		world_cover(world_of(mount), COVER_RESERVATIONS_REFUSED);
	if (call->err == RFS_ERR_DQUOT && op->command.op != COMMAND_WRITE)
		deleg_core_acquire_cool(heat_of(mount, op->dir), now_of(mount),
					DELEG_CORE_QUOTA_FULL);
	try_change(op);
}

static void on_room(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;

	deleg_core_deposit_room(&op->mount->core, now_of(op->mount),
				call->err == RFS_ERR_OK ? call->reply : NULL);
	try_change(op);
}

static void reserve(struct deleg_op *op)
{
	struct call *call = deleg_core_call(op->mount);

	deleg_core_reserve(&op->change, &call->request);
	library_run(call, on_reserved, op);
	maybe_stall(op->mount, 0.01);
}

/* --- changes, as deleg.c and client/mount/ops --- */

static int64_t bypassed_raw_ns(void *ctx, uint64_t ino)
{
	const struct deleg_mount *mount = ctx;
	const struct deleg_op *op;

	DL_FOREACH2 (mount->writers, op, next_writer)
		if (op->command.ino == ino && op->bypasses)
			return INT64_MAX;
	return mount->bypassed_raw_ns;
}

/* Programs here make few changes, so most count as the end of a burst. */
static void feign_burst(struct deleg_mount *mount, struct burst_runs *runs,
			uint64_t key)
{
	const struct command command = {.op = COMMAND_SETATTR};

	for (uint32_t i = 0; i < DELEG_BURST_CERTAIN; i++)
		deleg_bursts_note(runs, key, &command, 0, 0,
				  now_of(mount).raw_ns);
}

/* Programs here seldom walk, so some acquires take ahead by chance. */
static bool acquire_pays(struct deleg_op *op, struct deleg_core_goal *goal)
{
	struct deleg_mount *mount = op->mount;
	const struct deleg_core_visit visit = {
		.command = &op->command,
		.path = {.dirs = {op->dir, RAFTFS_ROOT_INO}, .count = 2},
		.heat = heat_of(mount, op->dir),
	};

	/* The kernel may forget a directory, and its count goes with it. */
	if (world_chance(world_of(mount), 0.3))
		visit.heat->changes = 0;
	else
		feign_burst(mount, &mount->core.threads, 0);
	if (op->command.op == COMMAND_CREATE &&
	    world_chance(world_of(mount), 0.5))
		feign_burst(mount, &mount->core.dirs, op->dir);
	if (mount->core.commit_ns == 0 ||
	    !deleg_core_acquire_pays(&mount->core, now_of(mount), &visit, goal))
		return false;
	if (world_chance(world_of(mount), 0.15))
		goal->levels = (uint32_t)world_between(world_of(mount), 1, 2);
	return true;
}

static void close_file(struct deleg_op *op, enum rfs_err err)
{
	/* NOLINTNEXTLINE(*.NullDereference): the list is well formed */
	DL_DELETE2(op->mount->writers, op, prev_writer, next_writer);
	finish(op, err);
}

static void on_written_outside(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;

	op->mount->bypassed_raw_ns = now_of(op->mount).raw_ns;
	if (call->err == RFS_ERR_OK && would_answer(op->mount, op->command.ino))
		world_violate(world_of(op->mount), 0, "same-result",
			      "%s has adopted %" PRIu64 " during a write",
			      name_of(op->mount), op->command.ino);
	close_file(op, call->err);
}

static struct call *append_call(struct deleg_op *op)
{
	const struct bytes data = op->command.data;
	struct call *call = op_call(op, OP(WRITE));

	call->mutation = true;
	call->request.flags = DISTRIBUTED_FS__WRITE_FLAG__WRITE_APPEND;
	call->request.data =
		(ProtobufCBinaryData){data.bytes, (uint8_t *)data.data};
	return call;
}

static void write_outside(void *op)
{
	run(op, append_call(op), on_written_outside);
}

static void write_back(void *ctx);

static void wake_after_loss(struct deleg_op *op)
{
	wake_waiters(op->mount);
}

/* As on_lost() in files.c. The file's close gets the error, so the history
 * counts the append as refused, and no read may ever show it. */
static void lose_cached(struct deleg_op *op, enum rfs_err err)
{
	struct deleg_mount *mount = op->mount;

	if (!resend_is_refusal(err, err)) {
		if (err != RFS_ERR_UNKNOWN)
			world_violate(world_of(mount), 0, "needless-stop",
				      "%s stops for one file: %s",
				      name_of(mount), rfs_err_name(err));
		deleg_core_lose(&mount->core, err, 1);
		carry_out(mount);
		return;
	}
	world_cover(world_of(mount), COVER_CACHED_REFUSED);
	op->record->err = RFS_ERR_NOSPC;
	op->record->known = UINT64_MAX;
	op->record = NULL;
	op->done = wake_after_loss;
	mount->bypassed_raw_ns = now_of(mount).raw_ns;
	close_file(op, err);
}

/* An append with an unknown outcome cannot be repeated, so it is lost. */
static void on_written_back(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;

	mount->cached.is_sent = false;
	if (mount->is_stopped)
		return;
	if (call->err == RFS_ERR_UNKNOWN) {
		lose_cached(op, call->err);
	} else if (call->err != RFS_ERR_OK) {
		preempt(mount, write_back, op);
	} else {
		on_written_outside(op, call);
	}
}

static void write_back(void *ctx)
{
	struct deleg_op *op = ctx;

	if (!op->mount->is_stopped && world_chance(world_of(op->mount), 0.2)) {
		lose_cached(op, RFS_ERR_NOSPC);
		return;
	}
	struct call *call = append_call(op);

	call->persists = true;
	call->deadline_ns = INT64_MAX;
	call->fence = op->mount->library->inflight.session.latest_id;
	run(op, call, on_written_back);
	maybe_stall(op->mount, 0.1);
}

static void empty_cache(struct deleg_op *op)
{
	op->record->committed =
		MIN(op->record->committed,
		    deleg_history_now(op->mount->group->history));
	op->record = NULL;
	wake_waiters(op->mount);
}

static bool has_cached(void *ctx, int64_t raw_ns)
{
	const struct deleg_mount *mount = ctx;

	return mount->cached.op.record != NULL &&
	       mount->cached.since_raw_ns < raw_ns;
}

bool deleg_mount_caches(const struct deleg_mount *mount,
			const struct deleg_object *object)
{
	const struct deleg_change *change = mount->cached.op.record;

	return change != NULL && change->object == object;
}

/* The file stays open until its data is written back. */
static bool maybe_cache(struct deleg_op *op)
{
	struct deleg_mount *mount = op->mount;
	struct deleg_op *cached = &mount->cached.op;
	struct world *world = world_of(mount);

	if (!mount->group->caches || cached->record != NULL ||
	    !deleg_core_knows(&mount->core, now_of(mount), op->command.ino) ||
	    !world_chance(world, 0.5))
		return false;
	world_cover(world, COVER_CACHED_WRITES);
	answered_from_tree(op, op->command.ino);
	deleg_core_send_away(&mount->core, now_of(mount), op->command.ino);
	op->record->is_cached = true;
	op->part.hold = mount->core.number;
	*cached = *op;
	cached->bypasses = true;
	cached->done = empty_cache;
	mount->cached.since_raw_ns = now_of(mount).raw_ns;
	DL_APPEND2(mount->writers, cached, prev_writer, next_writer);
	port_after(mount->library->port, world_exponential(world, CACHED_NS),
		   write_back, cached);
	if (world_chance(world, 0.2))
		port_after(mount->library->port,
			   world_exponential(world, CACHED_NS / 2), stall,
			   mount);
	finish(op, RFS_ERR_OK);
	return true;
}

static void on_changed_outside(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;

	if (call->err == RFS_ERR_OK && would_answer(op->mount, op->command.ino))
		world_violate(world_of(op->mount), 0, "same-result",
			      "%s has acquired %" PRIu64
			      " during a change of it",
			      name_of(op->mount), op->command.ino);
	deleg_core_leave(&op->mount->core);
	finish(op, call->err);
}

/* Commands and requests have the same numbers, flags and masks. */
static void change_outside(void *ctx)
{
	struct deleg_op *op = ctx;
	const struct command *command = &op->command;
	struct call *call = op_call(op, (DistributedFs__FileOp)command->op);
	DistributedFs__FileRequest *request = &call->request;

	call->mutation = true;
	request->flags = command->flags;
	request->mode = command->mode;
	request->uid = command->uid;
	request->target_ino = command->target;
	request->target_name =
		(ProtobufCBinaryData){command->target_name.bytes,
				      (uint8_t *)command->target_name.data};
	if (command->op == COMMAND_SETATTR) {
		distributed_fs__file_attr__init(&op->wanted);
		op->wanted.gid = command->gid;
		request->attr = &op->wanted;
		request->attr_mask = command->set_mask;
	}
	run(op, call, on_changed_outside);
}

static void check_loose(struct deleg_mount *mount, uint64_t ino)
{
	const struct deleg_core *core = &mount->core;
	struct hold hold;
	uint32_t node;
	struct kv kv;

	if (!would_answer(mount, ino) ||
	    !deleg_begin_read(world_of(mount), &node, &kv))
		return;
	if (!hold_records_find(&kv, core->number, &hold) ||
	    hold.done != core->done || !delegations_have(&kv, hold.number, ino))
		world_violate(world_of(mount), 0, "loose-file",
			      "%s is wrong about hold %" PRIu64
			      " after the create of %" PRIu64,
			      name_of(mount), core->number, ino);
	port_node_end_read(world_of(mount), node, &kv);
}

static void on_created(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;
	struct deleg_core *core = &mount->core;
	const uint64_t done = core->done;

	if (call->err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &op->attr);
	const bool is_over =
		deleg_core_create_heard(core, now_of(mount), &op->change.create,
					call->err, call->reply, &op->attr);

	deleg_history_arrived(mount->group->history,
			      (struct deleg_part){core->number, core->done});
	world_cover(world_of(mount), call->err == RFS_ERR_OK
					     ? COVER_LOOSE_FILES
					     : COVER_CREATES_REFUSED);
	if (core->done > done)
		world_cover(world_of(mount), COVER_CREATES_WITH_PARTS);
	if (call->err == RFS_ERR_OK)
		check_loose(mount, op->attr.ino);
	if (is_over) {
		on_changed_outside(op, call);
		return;
	}
	carry_out(mount);
	change_outside(op);
}

static void create_loose(void *ctx)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;
	struct call *call = op_call(op, OP(CREATE));

	for (uint32_t i = 0; i < DELEG_DIRS; i++)
		if (mount->group->dirs[i] == op->command.ino)
			mount->loose_holds[i] = mount->core.number;
	call->mutation = true;
	deleg_core_create_request(&op->change.create, &call->request);
	library_run(call, on_created, op);
	maybe_stall(mount, 0.02);
}

static void check_changed(struct deleg_mount *mount)
{
	uint32_t node;
	struct kv kv;

	if (!deleg_begin_read(world_of(mount), &node, &kv))
		return;
	check_turn(mount, &kv);
	port_node_end_read(world_of(mount), node, &kv);
}

static void try_change(void *ctx)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;
	struct deleg_core *core = &mount->core;
	const bool writes = op->command.op == COMMAND_WRITE;
	struct deleg_core_goal goal;
	enum deleg_core_step step;
	struct call *call;

	if (mount->is_stopped) {
		(writes ? close_file : finish)(op, RFS_ERR_IO);
		return;
	}
	do {
		step = writes ? deleg_core_write(core, now_of(mount),
						 &op->change)
			      : deleg_core_change(core, now_of(mount),
						  &op->change);
		goal = (struct deleg_core_goal){.ino = op->change.wanted,
						.is_file = step ==
							   DELEG_CORE_ADOPT};
	} while (step == DELEG_CORE_CHOOSE && !acquire_pays(op, &goal));
	carry_out(mount);
	switch (step) {
	case DELEG_CORE_DONE:
		answered_from_tree(op, op->command.ino);
		check_changed(mount);
		maybe_stall(mount, 0.02);
		if (writes &&
		    deleg_tree_is_adopted(core->tree, op->command.ino))
			world_cover(world_of(mount), COVER_OLD_FILES_WRITTEN);
		(writes ? close_file : finish)(op, op->change.err);
		break;
	case DELEG_CORE_OUTSIDE:
		op->bypasses = writes;
		preempt(mount,
			writes				 ? write_outside
			: op->change.create.data != NULL ? create_loose
							 : change_outside,
			op);
		break;
	case DELEG_CORE_WAIT:
		wait_until(op, deleg_core_wait_until_raw_ns(core), try_change);
		break;
	case DELEG_CORE_BEGIN:
		deleg_core_acquire_begin(
			core, &op->acquire,
			(struct deleg_core_goal){.skips_numbers = true});
		step_acquire(op);
		break;
	case DELEG_CORE_CHOOSE:
	case DELEG_CORE_ADOPT:
	case DELEG_CORE_ACQUIRE:
		deleg_core_acquire_begin(core, &op->acquire, goal);
		step_acquire(op);
		break;
	case DELEG_CORE_NUMBERS:
		call = deleg_core_call(mount);
		deleg_core_acquire_numbers(core, &call->request);
		library_run(call, on_numbers, op);
		break;
	case DELEG_CORE_ROOM:
		library_run(library_call(mount->library, OP(ROOM)), on_room,
			    op);
		break;
	case DELEG_CORE_RESERVE:
		reserve(op);
		break;
	}
}

static void begin_change(struct deleg_op *op)
{
	op->change = (struct deleg_core_change){
		.command = &op->command,
		.origin.request = op,
		.origin.fence =
			world_chance(world_of(op->mount), 0.15)
				? op->mount->library->inflight.session.id
				: 0,
		.wall_ns = WALL_NS + world_of(op->mount)->now_ns,
	};
}

/* Changes without a mark, enough for more than one batch. */
static void fill_batch(struct deleg_mount *mount, uint64_t dir)
{
	const struct command chmod = {.op = COMMAND_SETATTR,
				      .ino = dir,
				      .set_mask = COMMAND_SET_MODE,
				      .mode = 0755};
	struct deleg_core *core = &mount->core;

	for (uint32_t i = 0; i <= COMMAND_PARTS_MAX; i++) {
		struct deleg_core_change change = {.command = &chmod,
						   .wall_ns = WALL_NS};

		if (!deleg_core_has(core, now_of(mount), dir) ||
		    deleg_core_change(core, now_of(mount), &change) !=
			    DELEG_CORE_DONE)
			return;
		mount->group->filled_count += !mount->has_filled;
		mount->has_filled = true;
	}
}

/* No run makes thousands of changes, so batches are filled and inode numbers
 * are used up here. A remount then ends the hold, as deleg_give_up() does. */
void deleg_mount_change(struct deleg_op *op)
{
	struct deleg_mount *mount = op->mount;
	const bool is_flood = world_chance(world_of(mount), 0.01);

	if (is_flood)
		fill_batch(mount, op->dir);
	if (world_chance(world_of(mount), 0.02))
		mount->core.next_ino = mount->core.end_ino;
	begin_change(op);
	try_change(op);
	if (is_flood && world_chance(world_of(mount), 0.5)) {
		deleg_core_begin_end(&mount->core);
		carry_out(mount);
	}
}

/* Some appends go to the cluster, as large ones do. */
void deleg_mount_append(struct deleg_op *op)
{
	struct deleg_mount *mount = op->mount;

	if (maybe_cache(op))
		return;
	DL_APPEND2(mount->writers, op, prev_writer, next_writer);
	op->bypasses = world_chance(world_of(mount), 0.1);
	if (op->bypasses)
		deleg_core_send_away(&mount->core, now_of(mount),
				     op->command.ino);
	begin_change(op);
	/* Others count as a part of a large copy. */
	mount->core.stream.inline_bytes_max = 0;
	mount->core.stream.synced_bytes = 0;
	mount->core.stream.unsynced_bytes =
		world_chance(world_of(mount), 0.5) ? UINT32_MAX : 0;
	op->command.flags |= COMMAND_APPEND;
	try_change(op);
}

/* --- reads --- */

static void step_lookup(struct deleg_op *op);

static void on_looked_up(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;
	struct deleg_core_lookup *lookup = &op->lookup;

	lookup->err = call->err;
	if (call->err == RFS_ERR_OK)
		convert_stat(call->reply->attr, &lookup->attr);
	op->attr = lookup->attr;
	if (lookup->step == DELEG_CORE_LOOKUP_NAME ||
	    lookup->step == DELEG_CORE_LOOKUP_ATTR)
		step_lookup(op);
	else if (lookup->step == DELEG_CORE_LOOKUP_AGAIN &&
		 call->err == RFS_ERR_NOENT)
		finish(op, RFS_ERR_STALE); /* the kernel would look again */
	else
		finish(op, call->err);
}

static void step_lookup(struct deleg_op *op)
{
	struct deleg_mount *mount = op->mount;
	struct deleg_core_lookup *lookup = &op->lookup;
	const bool is_first = lookup->step == DELEG_CORE_LOOKUP_DONE;
	const enum deleg_core_lookup_step step =
		deleg_core_lookup(&mount->core, now_of(mount), lookup);

	if (step == DELEG_CORE_LOOKUP_DONE) {
		if (is_first)
			answered_from_tree(op, lookup->dir);
		op->attr = lookup->attr;
		finish(op, lookup->err);
	} else if (step == DELEG_CORE_LOOKUP_PLAIN ||
		   step == DELEG_CORE_LOOKUP_NAME) {
		run(op, op_call(op, OP(LOOKUP)), on_looked_up);
	} else {
		struct call *call = library_call(mount->library, OP(GETATTR));

		call->request.ino = lookup->ino;
		run(op, call, on_looked_up);
	}
}

void deleg_mount_lookup(struct deleg_op *op)
{
	op->lookup = (struct deleg_core_lookup){
		.dir = op->command.ino,
		.name = (const char *)op->command.name.data};
	step_lookup(op);
}

static void take_data(struct deleg_op *op, const struct call *call)
{
	op->data_bytes = call->err == RFS_ERR_OK ? call->reply->data.len : 0;
	CHECK(op->data_bytes <= sizeof(op->data));
	if (op->data_bytes > 0)
		memcpy(op->data, call->reply->data.data, op->data_bytes);
}

static struct call *read_call(struct deleg_op *op)
{
	struct call *call = op_call(op, OP(READ));

	call->request.length = sizeof(op->data);
	return call;
}

static void on_read(void *ctx, struct call *call)
{
	take_data(ctx, call);
	finish(ctx, call->err);
}

static void on_adopted_read(void *ctx, struct call *call)
{
	struct deleg_op *op = ctx;

	take_data(op, call);
	if (call->err != RFS_ERR_OK ||
	    !deleg_core_read_end(&op->mount->core, now_of(op->mount),
				 &op->read)) {
		run(op, read_call(op), on_read);
		return;
	}
	op->data_bytes = op->read.bytes;
	answered_from_tree(op, op->read.ino);
	finish(op, RFS_ERR_OK);
}

void deleg_mount_read(struct deleg_op *op)
{
	struct deleg_core *core = &op->mount->core;
	const uint64_t ino = op->command.ino;

	if (deleg_core_has(core, now_of(op->mount), ino)) {
		answered_from_tree(op, ino);
		finish(op, deleg_tree_read(core->tree, ino, 0, op->data,
					   sizeof(op->data), &op->data_bytes));
		return;
	}
	struct call *call = read_call(op);

	op->read = (struct deleg_core_read){
		.ino = ino, .data = op->data, .bytes = sizeof(op->data)};
	call->first = deleg_core_read_begin(core, now_of(op->mount), &op->read);
	run(op, call, call->first ? on_adopted_read : on_read);
}

/* --- fsync, beginning and end --- */

/* True: resume() is called later. */
static bool waits_for_cache(struct deleg_op *op, void (*resume)(void *op))
{
	if (op->mount->is_stopped || !has_cached(op->mount, INT64_MAX))
		return false;
	wait_until(op, INT64_MAX, resume);
	return true;
}

static void end_fsync(void *ctx)
{
	struct deleg_op *op = ctx;

	if (!waits_for_cache(op, end_fsync) &&
	    !waits_for_barrier(op, end_fsync))
		finish(op,
		       deleg_core_barrier_end(&op->mount->core, op->barrier));
}

void deleg_mount_fsync(struct deleg_op *op)
{
	op->barrier = deleg_core_sync(&op->mount->core);
	set_deadline(op);
	end_fsync(op);
}

static void end_unmount(void *ctx)
{
	struct deleg_op *op = ctx;
	struct deleg_mount *mount = op->mount;

	if (waits_for_cache(op, end_unmount))
		return;
	deleg_core_stop(&mount->core);
	if (!mount->is_stopped && !deleg_core_is_idle(&mount->core)) {
		wait_until(op, INT64_MAX, end_unmount);
		return;
	}
	DL_DELETE(mount->group->mounts, mount);
	library_close(mount->library);
	finish(op, RFS_ERR_OK);
}

void deleg_mount_unmount(struct deleg_op *op)
{
	end_unmount(op);
}

struct deleg_mount *deleg_mount_new(struct deleg_group *group,
				    struct library *library, int64_t commit_ns)
{
	struct deleg_mount *mount = calloc(1, sizeof(*mount));

	CHECK(mount != NULL);
	mount->group = group;
	mount->library = library;
	mount->listener = (struct listener){.library = library,
					    .kind = RECALL_HOLDS,
					    .listens = listens,
					    .heard = on_recall,
					    .ctx = mount};
	listener_reset(&mount->listener);
	mount->asks_for_guards = world_chance(library->world, 0.6);
	mount->slept_ns =
		port_boot_ns(library->port) - port_raw_ns(library->port);
	deleg_core_init(&mount->core, commit_ns);
	mount->core.has_cached = has_cached;
	mount->core.has_cached_ctx = mount;
	mount->core.bypassed_raw_ns = bypassed_raw_ns;
	mount->core.bypassed_ctx = mount;
	mount->core.save = add_copy;
	mount->core.save_ctx = mount;
	DL_APPEND(group->mounts, mount);
	return mount;
}

void deleg_mount_kill(struct deleg_mount *mount)
{
	port_kill(mount->library->port);
	DL_DELETE(mount->group->mounts, mount);
}
