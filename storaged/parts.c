/* One function for each group of modules. Each initializer shows all that a
 * module can reach. */
#include "storaged/parts.h"

#include "common/os/clock.h"
#include "proto/reports.h"
#include "storaged/server/admission.h"
#include "storaged/auth/fair_queue.h"
#include "storaged/request/remote_holds.h"
#include "storaged/auth/ticketing.h"
#include "storaged/auth/user_limits.h"
#include "storaged/copies/agreement.h"
#include "storaged/data/arrivals.h"
#include "storaged/data/backfill.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/sweep.h"
#include "storaged/data/chunk_ids.h"
#include "storaged/server/compactor.h"
#include "storaged/data/fetch.h"
#include "storaged/data/missing.h"
#include "storaged/data/putqueue.h"
#include "storaged/data/staging.h"
#include "storaged/data/upload.h"
#include "storaged/enroll/joins.h"
#include "storaged/housekeeping.h"
#include "storaged/log/applier.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/raftd_link.h"
#include "storaged/log/state_scrub.h"
#include "storaged/log/submit.h"
#include "storaged/log/unapplied.h"
#include "storaged/notify/lease_timer.h"
#include "storaged/notify/lockwatch.h"
#include "storaged/notify/mountpages.h"
#include "storaged/request/recalls.h"
#include "storaged/notify/watches.h"
#include "storaged/objects/archiver.h"
#include "storaged/copies/bad_chunks_collect.h"
#include "storaged/copies/damaged.h"
#include "storaged/copies/chunk_scrub.h"
#include "storaged/status/copies_control.h"
#include "storaged/status/disk_usage.h"
#include "storaged/status/tree_usage.h"
#include "storaged/objects/uploader.h"
#include "storaged/data/cache.h"
#include "storaged/bucket/download.h"
#include "storaged/bucket/store_route.h"
#include "storaged/peer/cluster.h"
#include "storaged/log/relay.h"
#include "storaged/serve_relay.h"
#include "storaged/server/backup_view.h"
#include "storaged/server/mutation.h"
#include "storaged/log/read_barrier.h"
#include "storaged/server/readfile.h"
#include "storaged/server/serve.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/request/load.h"
#include "storaged/request/meters.h"
#include "storaged/time/dating.h"
#include "storaged/time/leadertime.h"
#include "storaged/time/wallclocks.h"
#include "storaged/wiring.h"

#define WORKERS	      8u /* puts take up to six */
#define STATE_WORKERS 8u /* a base, a sync, a scan, the disk probe, hashes */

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
		.second_ended = wiring_second_ended,
		.ctx = s,
	});
	if (!s->applier)
		return false;
	s->raftd_link = raftd_link_new(
		&(struct raftd_link_deps){
			.rt = &s->rt,
			.state = s->state,
			.snapshots = s->snapshots,
			.applier = s->applier,
			.restoring = &s->restoring,
		},
		&wiring_raftd_link, s);
	if (!s->raftd_link)
		return false;
	s->checkpoint = checkpoint_new(
		&(struct checkpoint_deps){
			.rt = &s->rt,
			.pool = s->state_pool,
			.state = s->state,
			.packs = s->packs,
			.snapshots = s->snapshots,
			.restoring = &s->restoring,
		},
		&wiring_checkpoint, s);
	if (!s->checkpoint)
		return false;
	s->state_scrub = state_scrub_new(&(struct state_scrub_deps){
		.rt = &s->rt,
		.pool = s->state_pool,
		.state = s->state,
		.snapshots = s->snapshots,
		.checkpoint = s->checkpoint,
		.raftd_link = s->raftd_link,
		.restoring = &s->restoring,
	});
	if (!s->state_scrub)
		return false;
	rebuild_init(&s->rebuild, &s->rt, s->config.data_dir);
	s->restore = (struct restore_deps){
		.rt = &s->rt,
		.pool = s->state_pool,
		.state = s->state,
		.packs = s->packs,
		.snapshots = s->snapshots,
		.applier = s->applier,
		.raftd_link = s->raftd_link,
		.checkpoint = s->checkpoint,
		.state_scrub = s->state_scrub,
		.restoring = &s->restoring,
		.restored = wiring_restored,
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
		&wiring_cluster, s);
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
	s->version = (struct version){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.cluster = s->cluster,
		.submit = s->submit,
		.read_barrier = s->read_barrier,
	};
	return s->read_barrier != NULL;
}

static bool make_bucket(struct storaged *s)
{
	s->objects = (struct objects_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.members = &s->members,
		.submit = s->submit,
		.counters = &s->counters,
		.bucket = bucket_new(&s->rt),
		.backlog_wait = &s->backlog_wait,
		.home = s->home | 1,
	};
	s->objects.store_probe = store_probe_new(&s->objects);
	s->objects.route = store_route_new(&s->objects, s->cluster);
	return s->objects.bucket && s->objects.store_probe && s->objects.route;
}

static bool make_sweep(struct storaged *s)
{
	s->chunk_poll = (struct chunk_poll){
		.rt = &s->rt,
		.state = s->state,
		.cluster = s->cluster,
		.members = &s->members,
		.chunk_gc = s->chunk_gc,
		.packs = s->packs,
		.checkpoint = s->checkpoint,
		.bad_chunks = &s->bad_chunks,
	};
	s->sweep = sweep_new(&(struct sweep_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.chunk_gc = s->chunk_gc,
		.read_barrier = s->read_barrier,
		.disk_full = &s->disk_full,
		.poll = &s->chunk_poll,
	});
	return s->sweep != NULL;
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
	if (!s->chunk_gc || !make_sweep(s))
		return false;
	s->agreement = agreement_new(&(struct agreement_deps){
		.rt = &s->rt,
		.state = s->state,
		.applier = s->applier,
		.members = &s->members,
		.cluster = s->cluster,
		.chunk_gc = s->chunk_gc,
		.raftd_link = s->raftd_link,
		.rebuild = &s->rebuild,
	});
	if (!s->agreement)
		return false;
	s->objects.suspects = suspects_new(&s->objects);
	s->downloads = downloads_new(&s->objects);
	s->cache = cache_new(&(struct cache_deps){
		.cluster = s->cluster,
		.objects = &s->objects,
		.downloads = s->downloads,
		.packs = s->packs,
		.chunks = s->chunks,
		.disk_full = &s->disk_full,
	});
	if (!s->cache || !s->downloads || !s->objects.suspects)
		return false;
	s->staging = staging_new(&(struct staging_deps){
		.state = s->state,
		.loop = s->loop,
		.cache = s->cache,
		.pool = s->pool,
		.chunks = s->chunks,
		.chunk_gc = s->chunk_gc,
		.has_chunk_dir = s->config.chunk_dir[0] != '\0',
	});
	s->putqueue = putqueue_new(&(struct putqueue_deps){
		.staging = s->staging,
		.cache = s->cache,
		.pool = s->pool,
		.chunks = s->chunks,
		.chunk_gc = s->chunk_gc,
		.has_chunk_dir = s->config.chunk_dir[0] != '\0',
	});
	if (!s->staging || !s->putqueue)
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
		.pool = s->state_pool,
		.putqueue = s->putqueue,
		.chunk_ids = s->chunk_ids,
		.cache = s->cache,
	});
	if (!s->uploads)
		return false;
	s->arrivals = arrivals_new(&(struct arrivals_deps){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.cluster = s->cluster,
		.putqueue = s->putqueue,
		.cache = s->cache,
		.spread = uploads_spread(s->uploads),
	});
	return s->arrivals != NULL;
}

static bool make_fetching(struct storaged *s)
{
	s->salvage = (struct salvage_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.packs = s->packs,
		.chunks = s->chunks,
		.members = &s->members,
		.cluster = s->cluster,
		.submit = s->submit,
		.counters = &s->counters,
	};
	s->fetch = fetch_new(&(struct fetch_deps){
		.rt = &s->rt,
		.pool = s->state_pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.members = &s->members,
		.cluster = s->cluster,
		.relay = s->relay,
		.putqueue = s->putqueue,
		.chunk_gc = s->chunk_gc,
		.cache = s->cache,
		.downloads = s->downloads,
		.bad_chunks = &s->bad_chunks,
		.salvage = &s->salvage,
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
		.cache = s->cache,
	});
	if (!s->readfile)
		return false;
	s->backfill = backfill_new(&(struct backfill_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.chunks = s->chunks,
		.packs = s->packs,
		.state = s->state,
		.cache = s->cache,
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.cluster = s->cluster,
		.bad_chunks = &s->bad_chunks,
		.checkpoint = s->checkpoint,
		.counters = &s->counters,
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

static bool make_copies(struct storaged *s)
{
	s->scrub = chunk_scrub_new(&(struct chunk_scrub_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.packs = s->packs,
		.chunks = s->chunks,
		.chunk_disk = s->chunk_disk,
		.members = &s->members,
		.read_barrier = s->read_barrier,
		.bad_chunks = &s->bad_chunks,
		.backfill = s->backfill,
		.counters = &s->counters,
	});
	s->collect = bad_chunks_collect_new(&(struct bad_chunks_collect_deps){
		.rt = &s->rt,
		.backfill = s->backfill,
		.state = s->state,
		.members = &s->members,
		.cluster = s->cluster,
		.bad_chunks = &s->bad_chunks,
		.scrub = s->scrub,
		.state_scrub = s->state_scrub,
		.store_probe = s->objects.store_probe,
	});
	s->copies_control = copies_control_new(&(struct copies_control_deps){
		.rt = &s->rt,
		.state = s->state,
		.scrub = s->scrub,
		.object_scrub = &s->object_scrub,
		.state_scrub = s->state_scrub,
		.collect = s->collect,
		.counters = &s->counters,
	});
	s->drain = (struct drain){
		.objects = &s->objects,
		.packs = s->packs,
		.backfill = s->backfill,
		.checkpoint = s->checkpoint,
		.scrub = s->scrub,
	};
	return s->scrub && s->collect && s->copies_control;
}

/* Lower parts first: a part receives those made before it. */
static bool make_compactor(struct storaged *s)
{
	s->compactor = compactor_new(&(struct compactor_deps){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.cluster = s->cluster,
		.submit = s->submit,
		.chunk_gc = s->chunk_gc,
		.chunk_ids = s->chunk_ids,
		.uploads = s->uploads,
		.readfile = s->readfile,
		.counters = &s->counters,
		.disk_full = &s->disk_full,
		.restoring = &s->restoring,
	});
	return s->compactor != NULL;
}

static bool make_archiver(struct storaged *s)
{
	s->archiver = archiver_new(&(struct archiver_deps){
		.objects = &s->objects,
		.snapshots = s->snapshots,
		.checkpoint = s->checkpoint,
		.chunk_gc = s->chunk_gc,
		.fetch = s->fetch,
		.readchunk = &s->readchunk,
	});
	return s->archiver != NULL;
}

static bool make_objects(struct storaged *s)
{
	s->generation = (struct generation){
		.deps = &s->objects,
		.read_barrier = s->read_barrier,
		.chunk_gc = s->chunk_gc,
		.archiver = s->archiver,
	};
	s->handover = (struct handover){
		.deps = &s->objects,
		.cluster = s->cluster,
		.raftd_link = s->raftd_link,
	};
	s->damaged = damaged_new(&s->rt, s->state, &damaged_in_objects);
	if (!s->damaged)
		return false;
	s->object_gc = (struct object_gc){.deps = &s->objects};
	s->object_scrub = (struct object_scrub){
		.deps = &s->objects,
		.downloads = s->downloads,
	};
	object_scrub_init(&s->object_scrub);
	s->objects_control = (struct objects_control){
		.deps = &s->objects,
		.read_barrier = s->read_barrier,
		.archiver = s->archiver,
		.cache = s->cache,
		.scrub = &s->object_scrub,
	};
	s->uploader = uploader_new(&s->objects, &s->readchunk);
	return s->uploader != NULL;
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
		.submit = s->submit,
	});
	return s->dating != NULL;
}

static bool make_auth(struct storaged *s)
{
	s->ticketing = ticketing_new(&(struct ticketing_deps){
		.state = s->state,
		.submit = s->submit,
	});
	if (!s->ticketing)
		return false;
	s->user_limits = user_limits_new(&s->config, admission_clients_max());
	s->fair_queue = fair_queue_new(serve_turn);
	s->meters = meters_new();
	s->paths = paths_new(s->rt.loop, s->state);
	s->load = load_new(s->rt.loop, s->state, s->paths);
	return s->user_limits && s->fair_queue && s->meters && s->paths &&
	       s->load;
}

static bool make_enrolling(struct storaged *s)
{
	roll_init(&s->roll, &s->config, s->state);
	s->inviting = (struct inviting){
		.rt = &s->rt,
		.state = s->state,
		.members = &s->members,
		.submit = s->submit,
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
		.roll = &s->roll,
	};
	s->snapshot_sizes = snapshot_sizes_new(s->rt.loop, s->state);
	if (!s->snapshot_sizes)
		return false;
	s->joins = joins_new(&(struct joins_deps){
		.collect = s->collect,
		.rt = &s->rt,
		.state = s->state,
		.packs = s->packs,
		.submit = s->submit,
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
		.roll = &s->roll,
		.sizes = s->snapshot_sizes,
	});
	return s->joins != NULL;
}

static bool make_notify(struct storaged *s)
{
	s->recalls = recalls_new(&(struct recalls_deps){
		.rt = &s->rt,
		.state = s->state,
		.submit = s->submit,
		.cluster = s->cluster,
	});
	if (!s->recalls)
		return false;
	s->lease_timer = lease_timer_new(&(struct lease_timer_deps){
		.rt = &s->rt,
		.state = s->state,
		.submit = s->submit,
		.counters = &s->counters,
	});
	if (!s->lease_timer)
		return false;
	s->remote_holds = remote_holds_new(&(struct remote_holds_deps){
		.rt = &s->rt,
		.state = s->state,
		.recalls = s->recalls,
		.is_majority_full = &s->peer_space.is_majority_full,
		.now_raw_ns = clock_raw_ns,
	});
	if (!s->remote_holds)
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
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
	});
	if (!s->watches)
		return false;
	s->mountpages = mountpages_new(&(struct mountpages_deps){
		.state = s->state,
		.unapplied = s->unapplied,
		.cons_fd = &s->cons_fd,
		.clock_fd = &s->clock_fd,
	});
	return s->mountpages != NULL;
}

static void make_space(struct storaged *s)
{
	s->peer_space = (struct peer_space){
		.cluster = s->cluster,
		.members = &s->members,
		.rt = &s->rt,
		.state = s->state,
		.raftd_link = s->raftd_link,
	};
	s->space = (struct space_deps){
		.peers = &s->peer_space,
		.sizes = s->snapshot_sizes,
		.rt = &s->rt,
		.state = s->state,
		.chunks = s->chunks,
		.cache = s->cache,
		.store_probe = s->objects.store_probe,
		.disk_full = &s->disk_full,
	};
	s->window_room = (struct window_room){
		.facts = {.space = &s->space,
			  .chunk_gc = s->chunk_gc,
			  .packs = s->packs,
			  .bucket = s->objects.bucket},
		.submit = s->submit,
	};
	s->undo_room = (struct undo_room){
		.window = &s->window_room,
		.space = &s->space,
		.submit = s->submit,
		.chunk_gc = s->chunk_gc,
	};
}

static bool make_operations(struct storaged *s)
{
	make_space(s);
	s->quotas = (struct quotas_deps){
		.submit = s->submit,
	};
	s->snapshot_dirs = (struct snapshot_dirs_deps){
		.space = &s->space,
		.sizes = s->snapshot_sizes,
		.rt = &s->rt,
		.state = s->state,
		.submit = s->submit,
		.leadertime = s->leadertime,
		.ticketing = s->ticketing,
	};
	s->reads = (struct read_deps){
		.members = &s->members,
		.state = s->state,
		.downloads = s->downloads,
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
		.members = &s->members,
		.staging = s->staging,
		.uploads = s->uploads,
		.dating = s->dating,
		.ticketing = s->ticketing,
		.recalls = s->recalls,
		.space = &s->space,
		.undo_room = &s->undo_room,
		.counters = &s->counters,
	});
	if (!s->mutations)
		return false;
	s->views = views_new(&(struct views_deps){
		.rt = &s->rt,
		.nodes = &s->members,
		.state = s->state,
		.snapshots = s->snapshots,
		.checkpoint = s->checkpoint,
		.read_barrier = s->read_barrier,
		.chunk_gc = s->chunk_gc,
		.backfill = s->backfill,
		.recalls = s->recalls,
		.cache = s->cache,
		.restoring = &s->restoring,
	});
	return s->views != NULL;
}

static bool make_server(struct storaged *s)
{
	s->router = (struct router_deps){
		.session_orders = {s->submit},
		.reads = &s->reads,
		.mutations = s->mutations,
		.views = s->views,
		.watches = s->watches,
		.mountpages = s->mountpages,
		.quotas = &s->quotas,
		.space = &s->space,
	};
	s->member_feed.deps = (struct member_feed_deps){
		.rt = &s->rt,
		.state = s->state,
		.ticketing = s->ticketing,
		.roll = &s->roll,
	};
	s->sickness.deps = (struct sickness_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.read_barrier = s->read_barrier,
		.submit = s->submit,
	};
	s->foreign.rt = &s->rt;
	s->foreign.state = s->state;
	s->foreign.read_barrier = s->read_barrier;
	s->foreign.admitted = serve_admitted;
	s->rt.lineage = &s->foreign.landmarks.lineage;
	foreign_follow_state(&s->foreign);
	s->serve = serve_new(&(struct serve_deps){
		.foreign = &s->foreign,
		.applier = s->applier,
		.rt = &s->rt,
		.uploads = s->uploads,
		.roll = &s->roll,
		.state = s->state,
		.read_barrier = s->read_barrier,
		.ticketing = s->ticketing,
		.user_limits = s->user_limits,
		.fair_queue = s->fair_queue,
		.meters = s->meters,
		.load = s->load,
		.remote_holds = s->remote_holds,
		.submit = s->submit,
		.router = &s->router,
		.members = &s->member_feed.image,
		.nodes = &s->members,
		.sickness = &s->sickness,
	});
	return s->serve != NULL;
}

static bool make_usage(struct storaged *s)
{
	s->disk_usage = disk_usage_new(&(struct disk_usage_deps){
		.rt = &s->rt,
		.pool = s->pool,
		.state = s->state,
		.cache = s->cache,
		.packs = s->packs,
		.store_probe = s->objects.store_probe,
		.backfill = s->backfill,
		.space = &s->space,
		.dir_fd = state_dir_fd(s->state),
	});
	s->tree_usage = tree_usage_new(s->state, &s->members);
	return s->disk_usage && s->tree_usage;
}

static void make_control(struct storaged *s)
{
	s->control = (struct control_deps){
		.rt = &s->rt,
		.state = s->state,
		.wallclocks = s->wallclocks,
		.counters = &s->counters,
		.stall = &s->stall,
		.objects_control = &s->objects_control,
		.damaged = s->damaged,
		.agreement = s->agreement,
		.copies_control = s->copies_control,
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
				.chunk_disk = s->chunk_disk,
				.chunk_gc = s->chunk_gc,
				.views = s->views,
				.backfill = s->backfill,
				.compactor = s->compactor,
				.poll = &s->chunk_poll,
				.missing = s->missing,
				.disk_usage = s->disk_usage,
				.tree_usage = s->tree_usage,
				.space = &s->space,
				.disk_full = &s->disk_full,
			},
		.clients =
			{
				.serve = s->serve,
				.meters = s->meters,
				.load = s->load,
				.user_limits = s->user_limits,
				.inviting = &s->inviting,
			},
		.peers =
			{
				.members = &s->members,
				.cluster = s->cluster,
				.version = &s->version,
				.reports = s->reports,
			},
	};
}

static bool make_peer_server(struct storaged *s)
{
	s->serve_peers = (struct serve_peers_deps){
		.staging = s->staging,
		.rt = &s->rt,
		.store_route = s->objects.route,
		.cache = s->cache,
		.read_back =
			{
				.pool = s->pool,
				.state = s->state,
				.packs = s->packs,
				.chunks = s->chunks,
				.checkpoint = s->checkpoint,
				.bad_chunks = &s->bad_chunks,
			},
		.members = &s->members,
		.raftd_link = s->raftd_link,
		.arrivals = s->arrivals,
		.readchunk = &s->readchunk,
		.salvage = &s->salvage,
		.control = &s->control,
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
			.members = &s->members,
			.state = s->state,
			.packs = s->packs,
			.raftd_link = s->raftd_link,
			.checkpoint = s->checkpoint,
			.state_scrub = s->state_scrub,
			.submit = s->submit,
			.read_barrier = s->read_barrier,
			.chunk_gc = s->chunk_gc,
			.chunk_ids = s->chunk_ids,
			.disk_full = &s->disk_full,
		},
		&wiring_housekeeping, s);
	return s->housekeeping != NULL;
}

/* Lower modules first: a module receives those made before it. */
bool parts_make(struct storaged *s)
{
	s->pool = work_pool_new(s->loop, WORKERS);
	s->state_pool = s->config.chunk_dir[0] != '\0'
				? work_pool_new(s->loop, STATE_WORKERS)
				: s->pool;
	if (!s->pool || !s->state_pool || !make_log(s) || !make_links(s) ||
	    !make_ordering(s) || !make_bucket(s) || !make_storing(s) ||
	    !make_fetching(s) || !make_copies(s) || !make_compactor(s) ||
	    !make_archiver(s) || !make_objects(s) || !make_time(s) ||
	    !make_auth(s) || !make_enrolling(s) || !make_notify(s) ||
	    !make_operations(s) || !make_server(s) || !make_usage(s))
		return false;
	s->bad_chunks.chunks = s->chunks; /* the stored list is loaded by now */
	wiring_follow_clients(s);
	make_control(s);
	return make_peer_server(s) && make_housekeeping(s);
}

/* A module that ends its requests calls back into others. So all requests end
 * before any module that such a callback can reach is freed. */
static void end_requests(struct storaged *s)
{
	/* Clients learn that their polls end; then no new request comes. */
	lockwatch_stop(s->lockwatch);
	recalls_stop(s->recalls);
	serve_stop(s->serve);
	s->inviting.has_stopped = true;
	joins_stop(s->joins);
	s->objects_control.has_stopped = true;
	s->generation.has_stopped = s->object_gc.has_stopped = true;
	object_scrub_stop(&s->object_scrub);
	uploader_stop(s->uploader);
	compactor_stop(s->compactor);
	archiver_stop(s->archiver);
	checkpoint_stop(s->checkpoint);
	state_scrub_stop(s->state_scrub);
	chunk_scrub_stop(s->scrub);
	s->salvage.has_stopped = true;

	/* A change must not go on to its next step once the workers are gone.
	 */
	peer_space_stop(&s->peer_space);
	read_barrier_stop(s->read_barrier);
	mutations_stop(s->mutations);
	views_stop(s->views);
	uploads_stop(s->uploads);
	staging_stop(s->staging);
	downloads_stop(s->downloads);
	suspects_stop(s->objects.suspects);
	bucket_stop(s->objects.bucket);
	relay_stop(s->relay);
	cluster_stop_asking(s->cluster);
	submit_stop(s->submit);

	/* Both may commit entries, which the state reports to many modules. */
	work_pool_drain(s->pool);
	if (s->state_pool != s->pool)
		work_pool_drain(s->state_pool);
	raftd_link_stop(s->raftd_link);
	bucket_stop(s->objects.bucket);

	/* No event reaches these any more. */
	serve_free(s->serve);
	fetch_free(s->fetch);
	readfile_free(s->readfile);
	watches_free(s->watches);
}

/* Upper modules first. */
void parts_free(struct storaged *s)
{
	end_requests(s);
	housekeeping_free(s->housekeeping);
	tree_usage_free(s->tree_usage);
	disk_usage_free(s->disk_usage);
	member_feed_fini(&s->member_feed);
	serve_relay_free(s->serve_relay);
	views_free(s->views);
	mutations_free(s->mutations);
	mountpages_free(s->mountpages);
	lockwatch_free(s->lockwatch);
	lease_timer_free(s->lease_timer);
	remote_holds_free(s->remote_holds);
	recalls_free(s->recalls);
	window_room_stop(&s->window_room);
	snapshot_sizes_free(s->snapshot_sizes);
	load_free(s->load);
	paths_free(s->paths);
	meters_free(s->meters);
	fair_queue_free(s->fair_queue);
	user_limits_free(s->user_limits);
	joins_free(s->joins);
	ticketing_free(s->ticketing);
	dating_free(s->dating);
	leadertime_free(s->leadertime);
	wallclocks_free(s->wallclocks);
	archiver_free(s->archiver);
	uploader_free(s->uploader);
	compactor_free(s->compactor);
	damaged_free(s->damaged);
	copies_control_free(s->copies_control);
	bad_chunks_collect_free(s->collect);
	chunk_scrub_free(s->scrub);
	missing_free(s->missing);
	backfill_free(s->backfill);
	bad_chunks_fini(&s->bad_chunks);
	arrivals_free(s->arrivals);
	uploads_free(s->uploads);
	chunk_ids_free(s->chunk_ids);
	putqueue_free(s->putqueue);
	staging_free(s->staging);
	object_scrub_fini(&s->object_scrub);
	downloads_free(s->downloads);
	suspects_free(s->objects.suspects);
	store_route_free(s->objects.route);
	cache_free(s->cache);
	agreement_free(s->agreement);
	sweep_free(s->sweep);
	chunk_gc_free(s->chunk_gc);
	store_probe_free(s->objects.store_probe);
	bucket_free(s->objects.bucket);
	read_barrier_free(s->read_barrier);
	submit_free(s->submit);
	relay_free(s->relay);
	cluster_free(s->cluster);
	reports_free(s->reports);
	state_scrub_free(s->state_scrub);
	checkpoint_free(s->checkpoint);
	raftd_link_free(s->raftd_link);
	applier_free(s->applier);
	unapplied_free(s->unapplied);
	if (s->state_pool != s->pool)
		work_pool_free(s->state_pool);
	work_pool_free(s->pool);
}
