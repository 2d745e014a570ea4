/* Makes all parts in order, and passes the events of one part to others. */
#include "storaged/loop.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/process.h"
#include "common/units.h"
#include "proto/control_server.h"
#include "proto/reports.h"
#include "proto/sockets.h"
#include "storaged/auth/admission.h"
#include "storaged/data/backfill.h"
#include "storaged/data/upload.h"
#include "storaged/log/applier.h"
#include "storaged/calls.h"
#include "storaged/log/checkpoint.h"
#include "storaged/peer/cluster.h"
#include "storaged/data/compactor.h"
#include "storaged/log/raftd_link.h"
#include "storaged/server/mutation.h"
#include "storaged/server/readfile.h"
#include "storaged/status/control.h"
#include "storaged/data/fetch.h"
#include "storaged/server/read_barrier.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/handouts.h"
#include "storaged/data/missing.h"
#include "storaged/time/dating.h"
#include "storaged/time/leadertime.h"
#include "storaged/notify/lockwatch.h"
#include "storaged/status/meters.h"
#include "storaged/notify/recalls.h"
#include "storaged/notify/mountpages.h"
#include "storaged/data/putqueue.h"
#include "storaged/auth/ticketing.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/log/unapplied.h"
#include "storaged/peer/relay.h"
#include "storaged/log/restore.h"
#include "storaged/server/serve.h"
#include "storaged/peer/serve_peers.h"
#include "storaged/peer/serve_relay.h"
#include "storaged/log/submit.h"
#include "storaged/auth/fair_queue.h"
#include "storaged/housekeeping.h"
#include "storaged/log/state_scrub.h"
#include "storaged/server/backup_view.h"
#include "storaged/time/wallclocks.h"
#include "storaged/notify/watches.h"

#define WORKERS	      4u
#define PACK_BYTES    (64 * MIB)
#define ROOM_WAIT_SEC 5u
#define STOP_LOOK_SEC 0.01

/* --- any module --- */

static void on_fail(void *ctx, enum rfs_err why)
{
	struct storaged *s = ctx;

	if (s->failed)
		return;
	log_error("cannot continue with this state: %s", rfs_err_text(why));
	/* The next start would find the same damage. */
	if (why == RFS_ERR_CORRUPT || why == RFS_ERR_INVALID)
		state_condemn(s->state);
	s->failed = true;
	ev_break(s->loop, EVBREAK_ALL);
}

/* --- what the state reports --- */

static void on_changes(void *ctx, const struct machine_effects *effects,
		       uint64_t index)
{
	struct storaged *s = ctx;

	mountpages_changes(s->mountpages, effects, index);
	compactor_changes(s->compactor, effects);
	if (effects->time_shifted)
		wallclocks_shifted(s->wallclocks, index);
}

static void on_result(void *ctx, const struct machine_result *result,
		      uint64_t index, uint64_t term)
{
	struct storaged *s = ctx;

	submit_result(s->submit, result, index, term);
}

static void on_named(void *ctx, const struct command_piece *piece)
{
	struct storaged *s = ctx;

	backfill_named(s->backfill, piece);
}

static void on_freed(void *ctx, uint64_t chunk, uint64_t index)
{
	struct storaged *s = ctx;

	chunk_gc_freed(s->chunk_gc, chunk, index);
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

	lockwatch_event(s->lockwatch, ino, index);
}

static void on_applied(void *ctx, uint64_t index)
{
	struct storaged *s = ctx;

	unapplied_applied(s->unapplied, index);
	mountpages_follow(s->mountpages);
	submit_applied(s->submit, index);
	read_barrier_look_again(s->read_barrier);
	raftd_link_tell_applied(s->raftd_link);
	watches_wake(s->watches);
}

static void on_undone(void *ctx)
{
	struct storaged *s = ctx;

	read_barrier_undone(s->read_barrier);
}

static void on_damaged(void *ctx)
{
	on_fail(ctx, RFS_ERR_CORRUPT);
}

/* One entry may take longer than the supervisor waits for a heartbeat, e.g. the
 * end of a session with millions of open files. It is in the log, so to abort
 * storaged would not help: the next start has to apply it as well. */
static void on_busy(void *ctx)
{
	(void)ctx;
	process_notify("WATCHDOG=1");
}

static const struct state_events state_events = {
	.changes = on_changes,
	.result = on_result,
	.named = on_named,
	.freed = on_freed,
	.expired = on_expired,
	.locks = on_locks,
	.applied = on_applied,
	.undone = on_undone,
	.damaged = on_damaged,
	.busy = on_busy,
};

/* --- what checkpoints report --- */

static void on_checkpoint_commit(void *ctx)
{
	struct storaged *s = ctx;

	applier_commit(s->applier);
}

static void on_checkpoint_durable(void *ctx, const struct snapshot_meta *meta)
{
	struct storaged *s = ctx;

	raftd_link_tell_snapshot(s->raftd_link, meta);
	chunk_gc_checkpoint(s->chunk_gc, meta->index);
}

static const struct checkpoint_events checkpoint_events = {
	.commit = on_checkpoint_commit,
	.durable = on_checkpoint_durable,
};

/* --- what raftd and the other nodes report --- */

static void on_entries(void *ctx, bool new_term)
{
	struct storaged *s = ctx;

	mountpages_follow(s->mountpages);
	if (new_term)
		read_barrier_retry(s->read_barrier);
	read_barrier_look_again(s->read_barrier);
}

static void on_members(void *ctx, const struct members *members)
{
	struct storaged *s = ctx;

	cluster_set_members(s->cluster, members);
}

static void on_snapshot_wanted(void *ctx, uint64_t full_index)
{
	struct storaged *s = ctx;

	checkpoint_want(s->checkpoint);
	if (checkpoint_is_running(s->checkpoint))
		throttle_begin(&s->throttle, full_index, clock_raw_ns());
}

static void on_restore(void *ctx, const struct snapshot_meta *meta, int fd)
{
	struct storaged *s = ctx;

	restore_start(&s->restore, meta, fd);
}

static void on_restored(void *ctx)
{
	struct storaged *s = ctx;

	mountpages_restored(s->mountpages);
	submit_restart(s->submit);
	read_barrier_look_again(s->read_barrier);
	housekeeping_restart(s->housekeeping);
	backfill_restart(s->backfill);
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

static const struct raftd_link_events raftd_link_events = {
	.entries = on_entries,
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
}

static bool on_remote_client(void *ctx, struct conn *conn,
			     const struct frame *frame)
{
	struct storaged *s = ctx;

	return serve_remote(s->serve, conn, frame);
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

static const struct cluster_events cluster_events = {
	.connected = on_peer_connected,
	.take_client = on_remote_client,
	.hello = on_peer_hello,
	.asked = on_peer_request,
};

/* --- what housekeeping reports --- */

static void on_caught_up(void *ctx)
{
	struct storaged *s = ctx;

	chunk_gc_sweep(s->chunk_gc);
	backfill_walk(s->backfill);
	chunk_ids_prepare(s->chunk_ids);
	wallclocks_tick(s->wallclocks);
}

static void on_tick(void *ctx, bool leads)
{
	struct storaged *s = ctx;

	wallclocks_tick(s->wallclocks);
	if (leads)
		dating_tick(s->dating);
	compactor_tick(s->compactor);
	state_scrub_tick(s->state_scrub);
}

static const struct housekeeping_events housekeeping_events = {
	.caught_up = on_caught_up,
	.tick = on_tick,
};

/* --- opening and closing --- */

static enum rfs_err open_disk(struct storaged *s)
{
	char base[CONFIG_PATH_MAX + 16];
	char path[CONFIG_PATH_MAX + 32];

	snprintf(base, sizeof(base), "%s/storaged", s->config.data_dir);
	enum rfs_err err = process_make_dir(base);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/chunks", base);
	err = chunks_open(path, &s->chunks);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/packs", base);
	err = packs_open(path, PACK_BYTES, &s->packs);
	if (err != RFS_ERR_OK)
		return err;
	snprintf(path, sizeof(path), "%s/snapshots", base);
	err = snapshots_open(path, &s->snapshots);
	if (err != RFS_ERR_OK)
		return err;
	err = state_open(base, s->config.storage.map_bytes, s->packs,
			 s->snapshots, &state_events, s, &s->state);
	if (err != RFS_ERR_OK)
		return err;
	return state_keep_journal(s->state, s->config.storage.journal_bytes);
}

static void close_disk(struct storaged *s, bool clean)
{
	state_close(s->state, clean);
	snapshots_close(s->snapshots);
	packs_close(s->packs);
	chunks_close(s->chunks);
	s->state = NULL;
	s->snapshots = NULL;
	s->packs = NULL;
	s->chunks = NULL;
}

/* From raftd's log to the state, and from the state to checkpoints. */
static bool make_log(struct storaged *s)
{
	s->unapplied = unapplied_new(s->state);
	if (!s->unapplied)
		return false;
	s->applier = applier_new(&(struct applier_deps){
		.rt = &s->rt,
		.state = s->state,
		.unapplied = s->unapplied,
		.restoring = &s->restoring,
	});
	if (!s->applier)
		return false;
	s->raftd_link = raftd_link_new(
		&(struct raftd_link_deps){
			.rt = &s->rt,
			.pool = s->pool,
			.state = s->state,
			.snapshots = s->snapshots,
			.applier = s->applier,
			.restoring = &s->restoring,
		},
		&raftd_link_events, s);
	if (!s->raftd_link)
		return false;
	s->checkpoint = checkpoint_new(
		&(struct checkpoint_deps){
			.rt = &s->rt,
			.pool = s->pool,
			.state = s->state,
			.packs = s->packs,
			.snapshots = s->snapshots,
			.throttle = &s->throttle,
			.restoring = &s->restoring,
		},
		&checkpoint_events, s);
	if (!s->checkpoint)
		return false;
	s->state_scrub = state_scrub_new(&(struct state_scrub_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.restoring = &s->restoring,
	});
	if (!s->state_scrub)
		return false;
	s->restore = (struct restore_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.snapshots = s->snapshots,
		.applier = s->applier,
		.raftd_link = s->raftd_link,
		.checkpoint = s->checkpoint,
		.state_scrub = s->state_scrub,
		.restoring = &s->restoring,
		.restored = on_restored,
		.ctx = s,
	};
	return true;
}

static bool make_links(struct storaged *s)
{
	s->reports = reports_new(s->loop, cluster_ask_status);
	if (!s->reports)
		return false;
	s->cluster = cluster_new(
		&(struct cluster_deps){
			.rt = &s->rt,
			.key = &s->key,
			.state = s->state,
			.members = &s->members,
			.reports = s->reports,
		},
		&cluster_events, s);
	if (!s->cluster)
		return false;
	s->relay = relay_new(&(struct relay_deps){
		.rt = &s->rt,
		.raftd_link = s->raftd_link,
	});
	return s->relay != NULL;
}

/* The two ways of a request to the log: a change, and a read. */
static bool make_ordering(struct storaged *s)
{
	s->submit = submit_new(&(struct submit_deps){
		.rt = &s->rt,
		.state = s->state,
		.raftd_link = s->raftd_link,
		.cluster = s->cluster,
		.relay = s->relay,
		.throttle = &s->throttle,
	});
	if (!s->submit)
		return false;
	s->read_barrier = read_barrier_new(&(struct read_barrier_deps){
		.rt = &s->rt,
		.state = s->state,
		.unapplied = s->unapplied,
		.raftd_link = s->raftd_link,
		.counters = &s->counters,
	});
	return s->read_barrier != NULL;
}

static bool make_storing(struct storaged *s)
{
	s->chunk_gc = chunk_gc_new(&(struct chunk_gc_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
	});
	if (!s->chunk_gc)
		return false;
	s->putqueue = putqueue_new(&(struct putqueue_deps){
		.pool = s->pool,
		.chunks = s->chunks,
		.chunk_gc = s->chunk_gc,
	});
	if (!s->putqueue)
		return false;
	s->chunk_ids = chunk_ids_new(&(struct chunk_ids_deps){
		.rt = &s->rt,
		.submit = s->submit,
	});
	if (!s->chunk_ids)
		return false;
	s->uploads = uploads_new(&(struct upload_deps){
		.rt = &s->rt,
		.members = &s->members,
		.cluster = s->cluster,
		.putqueue = s->putqueue,
		.chunk_ids = s->chunk_ids,
		.disk_full = &s->disk_full,
	});
	return s->uploads != NULL;
}

static bool make_fetching(struct storaged *s)
{
	s->fetch = fetch_new(&(struct fetch_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.members = &s->members,
		.cluster = s->cluster,
		.relay = s->relay,
		.putqueue = s->putqueue,
		.counters = &s->counters,
	});
	if (!s->fetch)
		return false;
	s->readchunk = (struct readchunk_deps){
		.pool = s->pool,
		.packs = s->packs,
		.chunks = s->chunks,
		.fetch = s->fetch,
	};
	s->readfile = readfile_new(&(struct readfile_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.fetch = s->fetch,
		.counters = &s->counters,
	});
	if (!s->readfile)
		return false;
	s->backfill = backfill_new(&(struct backfill_deps){
		.rt = &s->rt,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.cluster = s->cluster,
		.fetch = s->fetch,
		.disk_full = &s->disk_full,
	});
	if (!s->backfill)
		return false;
	s->missing = missing_new(&(struct missing_deps){
		.rt = &s->rt,
		.state = s->state,
		.backfill = s->backfill,
	});
	return s->missing != NULL;
}

/* Lower parts first: a part receives those made before it. */
static bool make_compactor(struct storaged *s)
{
	s->compactor = compactor_new(&(struct compactor_deps){
		.rt = &s->rt,
		.state = s->state,
		.chunks = s->chunks,
		.members = &s->members,
		.cluster = s->cluster,
		.submit = s->submit,
		.chunk_gc = s->chunk_gc,
		.chunk_ids = s->chunk_ids,
		.uploads = s->uploads,
		.readfile = s->readfile,
		.throttle = &s->throttle,
		.counters = &s->counters,
		.disk_full = &s->disk_full,
		.restoring = &s->restoring,
	});
	return s->compactor != NULL;
}

static bool make_time(struct storaged *s)
{
	s->wallclocks = wallclocks_new(&(struct wallclocks_deps){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.cluster = s->cluster,
		.submit = s->submit,
		.shift = &s->shift,
		.restoring = &s->restoring,
	});
	if (!s->wallclocks)
		return false;
	s->leadertime = leadertime_new(&(struct leadertime_deps){
		.rt = &s->rt,
		.state = s->state,
		.cluster = s->cluster,
		.wallclocks = s->wallclocks,
	});
	if (!s->leadertime)
		return false;
	s->dating = dating_new(&(struct dating_deps){
		.state = s->state,
		.cluster = s->cluster,
		.submit = s->submit,
	});
	return s->dating != NULL;
}

static bool make_auth(struct storaged *s)
{
	s->ticketing = ticketing_new(&(struct ticketing_deps){
		.state = s->state,
		.cluster = s->cluster,
		.submit = s->submit,
	});
	if (!s->ticketing)
		return false;
	s->user_limits = user_limits_new(&s->config, admission_clients_max());
	s->fair_queue = fair_queue_new(serve_turn);
	s->meters = meters_new();
	return s->user_limits && s->fair_queue && s->meters;
}

static bool make_notify(struct storaged *s)
{
	s->recalls = recalls_new(&(struct recalls_deps){
		.state = s->state,
		.submit = s->submit,
	});
	if (!s->recalls)
		return false;
	s->lockwatch = lockwatch_new(&(struct lockwatch_deps){
		.rt = &s->rt,
		.state = s->state,
	});
	if (!s->lockwatch)
		return false;
	s->watches = watches_new(&(struct watches_deps){
		.rt = &s->rt,
		.state = s->state,
		.cluster = s->cluster,
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
	});
	if (!s->watches)
		return false;
	s->mountpages = mountpages_new(&(struct mountpages_deps){
		.rt = &s->rt,
		.state = s->state,
		.unapplied = s->unapplied,
		.cons_fd = &s->cons_fd,
		.clock_fd = &s->clock_fd,
	});
	return s->mountpages != NULL;
}

static bool make_operations(struct storaged *s)
{
	s->space = (struct space_deps){
		.rt = &s->rt,
		.state = s->state,
		.chunks = s->chunks,
		.disk_full = &s->disk_full,
	};
	s->quotas = (struct quotas_deps){
		.cluster = s->cluster,
		.submit = s->submit,
	};
	s->snapshot_dirs = (struct snapshot_dirs_deps){
		.rt = &s->rt,
		.state = s->state,
		.submit = s->submit,
		.leadertime = s->leadertime,
		.ticketing = s->ticketing,
	};
	s->reads = (struct read_deps){
		.state = s->state,
		.cluster = s->cluster,
		.read_barrier = s->read_barrier,
		.readfile = s->readfile,
		.ticketing = s->ticketing,
		.recalls = s->recalls,
		.lockwatch = s->lockwatch,
		.space = &s->space,
		.snapshot_dirs = &s->snapshot_dirs,
	};
	s->mutations = mutations_new(&(struct mutation_deps){
		.rt = &s->rt,
		.state = s->state,
		.cluster = s->cluster,
		.submit = s->submit,
		.read_barrier = s->read_barrier,
		.chunk_ids = s->chunk_ids,
		.uploads = s->uploads,
		.dating = s->dating,
		.ticketing = s->ticketing,
		.recalls = s->recalls,
		.space = &s->space,
		.counters = &s->counters,
		.disk_full = &s->disk_full,
	});
	if (!s->mutations)
		return false;
	s->views = views_new(&(struct views_deps){
		.rt = &s->rt,
		.state = s->state,
		.snapshots = s->snapshots,
		.checkpoint = s->checkpoint,
		.read_barrier = s->read_barrier,
		.chunk_gc = s->chunk_gc,
		.backfill = s->backfill,
		.recalls = s->recalls,
		.disk_full = &s->disk_full,
		.restoring = &s->restoring,
	});
	return s->views != NULL;
}

static bool make_server(struct storaged *s)
{
	s->router = (struct router_deps){
		.reads = &s->reads,
		.mutations = s->mutations,
		.views = s->views,
		.watches = s->watches,
		.mountpages = s->mountpages,
		.quotas = &s->quotas,
		.space = &s->space,
	};
	s->serve = serve_new(&(struct serve_deps){
		.rt = &s->rt,
		.state = s->state,
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
		.user_limits = s->user_limits,
		.fair_queue = s->fair_queue,
		.meters = s->meters,
		.router = &s->router,
	});
	return s->serve != NULL;
}

static void make_control(struct storaged *s)
{
	s->control = (struct control_deps){
		.rt = &s->rt,
		.state = s->state,
		.wallclocks = s->wallclocks,
		.counters = &s->counters,
		.stall = &s->stall,
		.log =
			{
				.applier = s->applier,
				.raftd_link = s->raftd_link,
				.state_scrub = s->state_scrub,
				.checkpoint = s->checkpoint,
			},
		.data =
			{
				.packs = s->packs,
				.chunks = s->chunks,
				.chunk_gc = s->chunk_gc,
				.backfill = s->backfill,
				.compactor = s->compactor,
				.missing = s->missing,
				.disk_full = &s->disk_full,
			},
		.clients =
			{
				.serve = s->serve,
				.meters = s->meters,
				.user_limits = s->user_limits,
			},
		.peers =
			{
				.members = &s->members,
				.cluster = s->cluster,
				.reports = s->reports,
			},
	};
}

static bool make_peer_server(struct storaged *s)
{
	s->serve_peers = (struct serve_peers_deps){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.putqueue = s->putqueue,
		.readchunk = &s->readchunk,
		.control = &s->control,
		.disk_full = &s->disk_full,
	};
	s->serve_relay = serve_relay_new(&(struct serve_relay_deps){
		.raftd_link = s->raftd_link,
		.readchunk = &s->readchunk,
	});
	return s->serve_relay != NULL;
}

static bool make_housekeeping(struct storaged *s)
{
	s->housekeeping = housekeeping_new(
		&(struct housekeeping_deps){
			.rt = &s->rt,
			.state = s->state,
			.packs = s->packs,
			.chunks = s->chunks,
			.raftd_link = s->raftd_link,
			.checkpoint = s->checkpoint,
			.cluster = s->cluster,
			.submit = s->submit,
			.read_barrier = s->read_barrier,
			.chunk_gc = s->chunk_gc,
			.chunk_ids = s->chunk_ids,
			.disk_full = &s->disk_full,
		},
		&housekeeping_events, s);
	return s->housekeeping != NULL;
}

/* Lower parts first: a part receives those made before it. */
static bool make_parts(struct storaged *s)
{
	s->pool = work_pool_new(s->loop, WORKERS);
	if (!s->pool || !make_log(s) || !make_links(s) || !make_ordering(s) ||
	    !make_storing(s) || !make_fetching(s) || !make_compactor(s) ||
	    !make_time(s) || !make_auth(s) || !make_notify(s) ||
	    !make_operations(s) || !make_server(s))
		return false;
	make_control(s);
	return make_peer_server(s) && make_housekeeping(s);
}

/* A state that has to be restored needs room. To exit would change nothing,
 * and after some restarts the supervisor would give up. */
static enum rfs_err open_disk_with_room(struct storaged *s)
{
	enum rfs_err err;

	while ((err = open_disk(s)) == RFS_ERR_NOSPC) {
		close_disk(s, false);
		log_warn("%s/storaged: disk full; trying again in %u s",
			 s->config.data_dir, ROOM_WAIT_SEC);
		process_notify("STATUS=disk full: waiting for room to start");
		sleep(ROOM_WAIT_SEC);
	}
	return err;
}

enum rfs_err loop_open(struct storaged *s)
{
	s->rt = (struct runtime){
		.loop = s->loop,
		.config = &s->config,
		.cons = &s->cons,
		.clock = &s->clock,
		.failed = &s->failed,
		.on_fail = on_fail,
		.ctx = s,
	};
	enum rfs_err err = open_disk_with_room(s);

	if (err != RFS_ERR_OK) {
		log_error("open %s/storaged: %s", s->config.data_dir,
			  rfs_err_text(err));
		return err;
	}
	if (!make_parts(s)) {
		log_error("not all parts could be started");
		return RFS_ERR_IO;
	}
	log_info("state at %" PRIu64, state_applied(s->state));
	return RFS_ERR_OK;
}

/* First stop new requests, then finish running work. Then free each part before
 * those that it may still call. */
void loop_close(struct storaged *s, bool clean)
{
	lockwatch_free(s->lockwatch);
	serve_free(s->serve);
	compactor_stop(s->compactor);
	state_scrub_stop(s->state_scrub);
	work_pool_drain(s->pool);
	relay_stop(s->relay);
	raftd_link_free(s->raftd_link);
	applier_free(s->applier);
	cluster_free(s->cluster);
	reports_free(s->reports);
	fetch_free(s->fetch);
	submit_free(s->submit);
	recalls_free(s->recalls);
	read_barrier_free(s->read_barrier);
	watches_free(s->watches);
	unapplied_free(s->unapplied);
	missing_free(s->missing);
	backfill_free(s->backfill);
	ticketing_free(s->ticketing);
	uploads_free(s->uploads);
	chunk_ids_free(s->chunk_ids);
	relay_free(s->relay);
	housekeeping_free(s->housekeeping);
	compactor_free(s->compactor);
	wallclocks_free(s->wallclocks);
	leadertime_free(s->leadertime);
	checkpoint_free(s->checkpoint);
	state_scrub_free(s->state_scrub);
	putqueue_free(s->putqueue);
	views_free(s->views);
	mountpages_free(s->mountpages);
	chunk_gc_free(s->chunk_gc);
	work_pool_free(s->pool);
	fair_queue_free(s->fair_queue);
	user_limits_free(s->user_limits);
	meters_free(s->meters);
	serve_relay_free(s->serve_relay);
	mutations_free(s->mutations);
	dating_free(s->dating);
	readfile_free(s->readfile);
	close_disk(s, clean);
}

/* --- running --- */

struct running {
	struct storaged *s;
	struct supervised *supervised;
	struct ev_signal term;
	struct ev_signal interrupt;
	struct ev_timer stopping;
	int64_t stop_raw_ns; /* at the latest */
};

static void on_stopping(struct ev_loop *loop, struct ev_timer *timer,
			int events)
{
	struct running *running = timer->data;
	const uint32_t mounts = serve_announce_stop(running->s->serve);

	(void)events;
	if (mounts > 0 && clock_raw_ns() < running->stop_raw_ns)
		return;
	if (mounts > 0)
		log_warn("stopping, although %" PRIu32 " mounts have not "
			 "committed all their changes; see "
			 "supervisor.stop_timeout",
			 mounts);
	ev_break(loop, EVBREAK_ALL);
}

/* Mounts first commit what they keep back. They get half of the time until the
 * supervisor kills this process; the rest is for closing the state. */
static void on_stop(struct ev_loop *loop, struct ev_signal *watcher, int events)
{
	struct running *running = watcher->data;

	(void)events;
	if (ev_is_active(&running->stopping))
		return;
	running->stop_raw_ns =
		clock_raw_ns() +
		running->s->config.supervisor.stop_timeout_ns / 2;
	ev_timer_start(loop, &running->stopping);
}

static void start_watchers(struct running *running)
{
	struct ev_loop *loop = running->s->loop;

	ev_timer_init(&running->stopping, on_stopping, 0, STOP_LOOK_SEC);
	running->stopping.data = running;
	running->term.data = running;
	running->interrupt.data = running;
	ev_signal_init(&running->term, on_stop, SIGTERM);
	ev_signal_start(loop, &running->term);
	ev_signal_init(&running->interrupt, on_stop, SIGINT);
	ev_signal_start(loop, &running->interrupt);
	supervised_attend(running->supervised, &handouts_events, running->s);
	supervised_watch(running->supervised, loop);
}

static void stop_watchers(struct running *running)
{
	struct ev_loop *loop = running->s->loop;

	ev_timer_stop(loop, &running->stopping);
	ev_signal_stop(loop, &running->term);
	ev_signal_stop(loop, &running->interrupt);
	supervised_unwatch(running->supervised, loop);
	control_server_free(running->s->control.server);
}

static int run(struct running *running)
{
	struct storaged *s = running->s;
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/%s", s->config.run_dir,
		 SOCKETS_STORAGED);
	s->control.server =
		control_server_new(s->loop, path, control_reply, &s->control);
	if (!s->control.server)
		return 1;
	start_watchers(running);
	stall_start(&s->stall, s->loop);
	calls_confine();
	process_notify("READY=1\nSTATUS=serving");
	ev_run(s->loop, 0);
	process_notify("STOPPING=1");
	stall_stop(&s->stall, s->loop);
	stop_watchers(running);
	return s->failed ? 1 : 0;
}

int loop_run(struct storaged *s, struct supervised *supervised)
{
	struct running running = {.s = s, .supervised = supervised};
	int code = 1;

	s->loop = ev_default_loop(EVFLAG_AUTO);
	CHECK(s->loop != NULL);
	if (loop_open(s) == RFS_ERR_OK)
		code = run(&running);
	/* An orderly end would send the answers that wait, and they may come
	 * from a damaged state. */
	if (s->failed)
		_exit(code);
	loop_close(s, code == 0);
	ev_loop_destroy(s->loop);
	return code;
}
