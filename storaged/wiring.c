/* One function for each event; it calls the modules that must know. */
#include "storaged/wiring.h"

#include "common/os/log.h"
#include "common/os/process.h"
#include "storaged/request/recalls.h"
#include "storaged/request/remote_holds.h"
#include "storaged/copies/agreement.h"
#include "storaged/copies/bad_chunks_collect.h"
#include "storaged/copies/chunk_scrub.h"
#include "storaged/data/backfill.h"
#include "storaged/data/chunk_disk.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/data/sweep.h"
#include "storaged/status/disk_usage.h"
#include "storaged/status/tree_usage.h"
#include "storaged/server/compactor.h"
#include "storaged/enroll/joins.h"
#include "storaged/housekeeping.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/restore.h"
#include "storaged/log/set_aside.h"
#include "storaged/log/state_scrub.h"
#include "storaged/log/submit.h"
#include "storaged/log/unapplied.h"
#include "storaged/notify/lease_timer.h"
#include "storaged/notify/lockwatch.h"
#include "storaged/notify/mountpages.h"
#include "storaged/notify/watches.h"
#include "storaged/objects/archiver.h"
#include "storaged/objects/uploader.h"
#include "storaged/data/cache.h"
#include "storaged/peer/cluster.h"
#include "storaged/log/relay.h"
#include "storaged/serve_peers.h"
#include "storaged/serve_relay.h"
#include "storaged/log/read_barrier.h"
#include "storaged/server/serve.h"
#include "storaged/time/dating.h"
#include "storaged/time/wallclocks.h"

/* --- any module --- */

void wiring_fail(void *ctx, enum rfs_err why)
{
	struct storaged *s = ctx;

	if (s->failed)
		return;
	log_error("cannot continue with this state: %s", rfs_err_text(why));
	s->failed = true;
	ev_break(s->loop, EVBREAK_ALL);
}

void wiring_follow_clients(struct storaged *s)
{
	if (!roll_follow(&s->roll))
		return;
	serve_reloaded(s->serve);
	member_feed_tell_timesyncd(&s->member_feed);
}

static void tell_members(struct storaged *s)
{
	serve_tell_members(s->serve);
	member_feed_tell_timesyncd(&s->member_feed);
}

/* --- what the state reports --- */

static void on_changes(void *ctx, const struct machine_effects *effects,
		       uint64_t index)
{
	struct storaged *s = ctx;

	mountpages_changes(s->mountpages, effects, index);
	compactor_changes(s->compactor, effects, index);
	s->roll.is_outdated |= effects->clients_changed;
	if (effects->time_shifted)
		wallclocks_shifted(s->wallclocks, index);
}

static void on_result(void *ctx, const struct machine_result *result,
		      uint64_t index, uint64_t term)
{
	struct storaged *s = ctx;

	foreign_follow_result(&s->foreign, result, index, term);
	wiring_follow_clients(s);
	submit_result(s->submit, result, index, term);
}

static void on_named(void *ctx, const struct command_piece *piece)
{
	struct storaged *s = ctx;

	backfill_named(s->backfill, piece);
	chunk_scrub_named(s->scrub, piece->chunk);
}

static void on_suspect(void *ctx, uint64_t chunk)
{
	struct storaged *s = ctx;

	bad_chunks_note(&s->bad_chunks, chunk);
	backfill_wake(s->backfill);
}

static void on_freed(void *ctx, uint64_t chunk, uint64_t index)
{
	struct storaged *s = ctx;

	chunk_gc_freed(s->chunk_gc, chunk, index);
	cache_freed(s->cache, chunk);
	bad_chunks_clear(&s->bad_chunks, chunk);
}

static void on_expired(void *ctx, uint64_t first, uint64_t count,
		       uint64_t index)
{
	struct storaged *s = ctx;

	chunk_gc_expired(s->chunk_gc, first, count, index);
}

static void on_locks(void *ctx, uint64_t ino, uint64_t index)
{
	struct storaged *s = ctx;

	remote_holds_recalled(s->remote_holds);
	recalls_wake(s->recalls);
	lockwatch_event(s->lockwatch, ino, index);
	lease_timer_wake(s->lease_timer);
}

static void on_applied(void *ctx, uint64_t index)
{
	struct storaged *s = ctx;

	wiring_follow_clients(s); /* before any waiting request goes on */
	unapplied_applied(s->unapplied, index);
	mountpages_follow(s->mountpages);
	submit_applied(s->submit, index);
	read_barrier_look_again(s->read_barrier);
	raftd_link_tell_applied(s->raftd_link);
	watches_wake(s->watches);
	if (member_feed_look(&s->member_feed))
		tell_members(s);
}

static void on_undone(void *ctx)
{
	struct storaged *s = ctx;

	read_barrier_undone(s->read_barrier);
}

static void on_damaged(void *ctx)
{
	wiring_fail(ctx, RFS_ERR_CORRUPT);
}

/* One entry may take longer than the supervisor waits for a heartbeat, e.g. the
 * end of a session with millions of open files. It is in the log, so to abort
 * storaged would not help: the next start has to apply it as well. */
static void on_busy(void *ctx)
{
	(void)ctx;
	process_notify("WATCHDOG=1");
}

static void on_grows(void *ctx)
{
	struct storaged *s = ctx;

	state_scrub_restart(s->state_scrub);
}

const struct state_events wiring_state = {
	.changes = on_changes,
	.result = on_result,
	.named = on_named,
	.suspect = on_suspect,
	.freed = on_freed,
	.expired = on_expired,
	.locks = on_locks,
	.applied = on_applied,
	.undone = on_undone,
	.damaged = on_damaged,
	.busy = on_busy,
	.grows = on_grows,
};

void wiring_second_ended(void *ctx)
{
	struct storaged *s = ctx;

	agreement_keep_digest(s->agreement);
}

/* --- what checkpoints report --- */

static void on_checkpoint_commit(void *ctx)
{
	struct storaged *s = ctx;

	applier_commit(s->applier);
}

static void on_checkpoint_durable(void *ctx, const struct snapshot_meta *meta,
				  bool base_follows)
{
	struct storaged *s = ctx;

	raftd_link_tell_checkpoint(s->raftd_link, meta, base_follows);
}

static void on_based(void *ctx, const struct snapshot_meta *base)
{
	struct storaged *s = ctx;

	raftd_link_tell_snapshot(s->raftd_link, base);
}

static void on_released(void *ctx, uint64_t index)
{
	struct storaged *s = ctx;

	chunk_gc_checkpoint(s->chunk_gc, index);
}

const struct checkpoint_events wiring_checkpoint = {
	.commit = on_checkpoint_commit,
	.durable = on_checkpoint_durable,
	.based = on_based,
	.released = on_released,
};

/* --- what raftd and the other nodes report --- */

static void on_entries(void *ctx, bool new_term)
{
	struct storaged *s = ctx;

	mountpages_follow(s->mountpages);
	if (new_term)
		read_barrier_retry(s->read_barrier);
	read_barrier_look_again(s->read_barrier);
	version_look(&s->version);
}

static void on_contradicted(void *ctx)
{
	struct storaged *s = ctx;

	applier_commit(s->applier);
	set_aside_history(&s->rebuild);
}

static void on_members(void *ctx, const struct members *members)
{
	struct storaged *s = ctx;

	cluster_set_members(s->cluster, members);
	if (foreign_set_lineage(&s->foreign, members->lineage))
		serve_disown_clients(s->serve);
	serve_reloaded(s->serve);
	chunk_ids_outdate(s->chunk_ids);
	backfill_wake(s->backfill);
	member_feed_report(&s->member_feed, members);
	if (member_feed_look(&s->member_feed))
		tell_members(s);
}

static void on_snapshot_wanted(void *ctx, uint64_t file_index)
{
	struct storaged *s = ctx;

	if (file_index == 0) {
		checkpoint_want(s->checkpoint);
		return;
	}
	const struct snapshot_meta *base =
		checkpoint_want_base(s->checkpoint, file_index);

	if (base)
		raftd_link_tell_snapshot(s->raftd_link, base);
}

static void on_restore(void *ctx, const struct snapshot_meta *meta, int fd)
{
	struct storaged *s = ctx;

	restore_start(&s->restore, meta, fd);
}

void wiring_restored(void *ctx, const struct id_spans *changed)
{
	struct storaged *s = ctx;

	s->roll.is_outdated = true;
	foreign_follow_state(&s->foreign);
	wiring_follow_clients(s);
	agreement_restart(s->agreement);
	mountpages_restored(s->mountpages);
	submit_restart(s->submit);
	read_barrier_look_again(s->read_barrier);
	store_probe_set_caught_up(s->objects.store_probe, false);
	housekeeping_restart(s->housekeeping);
	sweep_set_caught_up(s->sweep, false);
	chunk_ids_forget(s->chunk_ids); /* they may be of a lost history */
	backfill_restart(s->backfill, changed);
	chunk_scrub_restart(s->scrub);
}

static void on_relay(void *ctx, const DistributedFs__Relay *message)
{
	struct storaged *s = ctx;

	if (message->answer)
		relay_answered(s->relay, message);
	else
		serve_relay_answer(s->serve_relay, message);
}

static void on_detached(void *ctx)
{
	struct storaged *s = ctx;

	serve_hang_up(s->serve);
}

const struct raftd_link_events wiring_raftd_link = {
	.entries = on_entries,
	.contradicted = on_contradicted,
	.members = on_members,
	.snapshot_wanted = on_snapshot_wanted,
	.restore = on_restore,
	.relay = on_relay,
	.detached = on_detached,
};

static void on_peer_connected(void *ctx)
{
	struct storaged *s = ctx;

	backfill_peer_came(s->backfill);
	peer_space_ask(&s->peer_space);
	version_look(&s->version);
}

static bool on_remote_client(void *ctx, struct conn *conn,
			     const struct frame *frame)
{
	struct storaged *s = ctx;

	return frame->type == FRAME_JOIN_REQUEST
		       ? joins_take(s->joins, conn, frame)
		       : serve_remote(s->serve, conn, frame);
}

static struct link *on_peer_hello(void *ctx, struct inbound *in,
				  const struct frame *frame)
{
	struct storaged *s = ctx;

	return serve_peers_hello(&s->serve_peers, in, frame);
}

static void on_peer_request(void *ctx, struct inbound *in,
			    const struct frame *frame)
{
	struct storaged *s = ctx;

	serve_peers_frame(&s->serve_peers, in, frame);
}

const struct cluster_events wiring_cluster = {
	.connected = on_peer_connected,
	.take_client = on_remote_client,
	.hello = on_peer_hello,
	.asked = on_peer_request,
};

/* --- what housekeeping reports --- */

static void on_caught_up(void *ctx)
{
	struct storaged *s = ctx;

	store_probe_set_caught_up(s->objects.store_probe, true);
	/* Evidence that rests on a wrong state is none. */
	if (s->rebuild.is_under_way) {
		backfill_doubt_all(s->backfill);
		chunk_scrub_begin_again(s->scrub);
	}
	rebuild_end(&s->rebuild);
	sweep_set_caught_up(s->sweep, true);
	cache_caught_up(s->cache);
	backfill_walk(s->backfill);
	chunk_scrub_caught_up(s->scrub);
	chunk_ids_prepare(s->chunk_ids);
	wallclocks_tick(s->wallclocks);
}

static void on_tick(void *ctx, bool leads)
{
	struct storaged *s = ctx;

	version_look(&s->version);
	wallclocks_tick(s->wallclocks);
	if (leads)
		dating_tick(s->dating);
	store_probe_tick(s->objects.store_probe);
	generation_tick(&s->generation);
	handover_tick(&s->handover, leads);
	object_gc_tick(&s->object_gc, agreement_confirmed_index(s->agreement));
	object_scrub_tick(&s->object_scrub);
	uploader_tick(s->uploader);
	archiver_tick(s->archiver);
	compactor_tick(s->compactor);
	/* While a data node is away, this disk may have the last copy (D23). */
	if (members_data_voters(&s->members) & ~cluster_connected(s->cluster) &
	    ~members_bit(&s->members, runtime_self(&s->rt)))
		chunk_disk_doubt(s->chunk_disk);
	chunk_disk_tick(s->chunk_disk, s->pool, s->state_pool, s->state);
	cache_tick(s->cache);
	disk_usage_tick(s->disk_usage);
	tree_usage_tick(s->tree_usage);
	peer_space_tick(&s->peer_space, s->disk_full, leads);
	window_room_tick(&s->window_room, leads);
	undo_room_tick(&s->undo_room);
	sweep_tick(s->sweep);
	chunk_scrub_tick(s->scrub);
	bad_chunks_collect_tick(s->collect);
	drain_tick(&s->drain);
	lease_timer_wake(s->lease_timer);
	state_scrub_tick(s->state_scrub);
	agreement_tick(s->agreement);
	if (member_feed_tick(&s->member_feed))
		tell_members(s);
}

const struct housekeeping_events wiring_housekeeping = {
	.caught_up = on_caught_up,
	.tick = on_tick,
};
