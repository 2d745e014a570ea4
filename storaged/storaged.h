/* All modules of this daemon, and the few values that several of them share.
 *
 * Only the files that wire the modules together know this struct: main.c,
 * loop.c, parts.c, wiring.c and handouts.c. A module receives what it uses; see
 * runtime.h.
 */
#ifndef RAFTFS_STORAGED_STORAGED_H
#define RAFTFS_STORAGED_STORAGED_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/config/config.h"
#include "common/os/keys.h"
#include "common/os/stall.h"
#include "common/os/work.h"
#include "proto/conn.h"
#include "shm/shiftpage.h"
#include "storaged/auth/roll.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/counters.h"
#include "storaged/data/chunk_poll.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/data/readchunk.h"
#include "storaged/data/salvage.h"
#include "storaged/enroll/inviting.h"
#include "storaged/log/rebuild.h"
#include "storaged/log/restore.h"
#include "storaged/auth/member_feed.h"
#include "storaged/log/version.h"
#include "storaged/objects/object_gc.h"
#include "storaged/objects/object_scrub.h"
#include "storaged/objects/generation.h"
#include "storaged/objects/handover.h"
#include "storaged/bucket/store_probe.h"
#include "storaged/objects/objects_control.h"
#include "storaged/objects/drain.h"
#include "storaged/peer/members.h"
#include "storaged/serve_peers.h"
#include "storaged/runtime.h"
#include "storaged/server/quotas.h"
#include "storaged/server/read.h"
#include "storaged/server/router.h"
#include "storaged/request/foreign.h"
#include "storaged/server/sickness.h"
#include "storaged/server/snapshot_dirs.h"
#include "storaged/server/space.h"
#include "storaged/server/undo_room.h"
#include "storaged/status/control.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/snapshot.h"
#include "storaged/disk/state.h"

struct storaged {
	struct ev_loop *loop;
	struct config config;
	struct node_key key;

	/* Shared-memory pages that raftd (`cons`) and timesyncd (`clock`)
	 * write. The supervisor sends them, and may replace them at any time.
	 * They may be NULL. */
	const struct conspage *cons;
	const struct clockpage *clock;
	/* The shared page by which storaged tells timesyncd the offset from the
	 * cluster's internal time to the time that users see. */
	struct shiftpage *shift;
	/* The descriptors of `cons` and `clock`, which storaged passes on to
	 * mounts; 0 while the page is absent. */
	int cons_fd;
	int clock_fd;

	/* The rest is zero before loop_open(). */
	struct runtime rt;
	struct members members; /* changed by cluster_set_members() alone */
	struct counters counters;
	struct stall stall;
	/* Free space is below the amount that must be kept free. housekeeping.h
	 * sets this flag. */
	bool disk_full;
	bool restoring; /* the state is being replaced: no copy, scan or
			 * proposal may begin */
	/* The state is unusable, so storaged exits without recording a clean
	 * stop. */
	bool failed;

	struct work_pool *pool;
	/* Worker threads for work on the log and the state. It equals `pool`
	 * unless a chunk_dir is configured. Then it is separate, so that this
	 * work never waits for the disk of chunk_dir. */
	struct work_pool *state_pool;
	struct chunk_disk *chunk_disk;
	struct packs *packs;
	struct chunks *chunks;
	struct snapshots *snapshots;
	struct state *state;

	/* The modules, in the order in which they are made. A module without
	 * state is represented by its struct of dependencies. */
	struct unapplied *unapplied;
	struct applier *applier;
	struct raftd_link *raftd_link;
	struct checkpoint *checkpoint;
	struct state_scrub *state_scrub;
	struct restore_deps restore;
	struct rebuild rebuild;

	struct reports *reports;
	struct cluster *cluster;
	struct relay *relay;
	struct submit *submit;
	struct read_barrier *read_barrier;
	struct version version;

	struct chunk_gc *chunk_gc;
	struct sweep *sweep;
	struct chunk_poll chunk_poll;
	struct agreement *agreement;
	struct putqueue *putqueue;
	struct staging *staging;
	struct chunk_ids *chunk_ids;
	struct uploads *uploads;
	struct arrivals *arrivals;
	struct bad_chunks bad_chunks;
	struct salvage_deps salvage;
	struct fetch *fetch;
	struct readchunk_deps readchunk;
	struct readfile *readfile;
	struct backfill *backfill;
	struct missing *missing;
	struct compactor *compactor;
	struct chunk_scrub *scrub;
	struct bad_chunks_collect *collect;

	struct wallclocks *wallclocks;
	struct leadertime *leadertime;
	struct dating *dating;

	struct ticketing *ticketing;
	struct roll roll;
	struct inviting inviting;
	struct joins *joins;

	/* The modules for the S3 object store. */
	/* An id of the place where this node's data lies (bucket/host_id.h). It
	 * differs in a copy of the cluster. */
	uint64_t home;
	struct objects_deps objects;
	struct backlog_wait backlog_wait;
	struct uploader *uploader;
	struct generation generation;
	struct handover handover;
	struct object_gc object_gc;
	struct object_scrub object_scrub;
	struct objects_control objects_control;
	struct damaged *damaged;
	struct cache *cache;
	struct downloads *downloads;
	struct drain drain;
	struct archiver *archiver;
	struct user_limits *user_limits;
	struct fair_queue *fair_queue;
	struct meters *meters;
	struct paths *paths;
	struct load *load;
	struct snapshot_sizes *snapshot_sizes;

	struct recalls *recalls;
	struct lease_timer *lease_timer;
	struct remote_holds *remote_holds;
	struct lockwatch *lockwatch;
	struct watches *watches;
	struct mountpages *mountpages;

	struct space_deps space;
	struct peer_space peer_space;
	struct window_room window_room;
	struct undo_room undo_room;
	struct quotas_deps quotas;
	struct snapshot_dirs_deps snapshot_dirs;
	struct read_deps reads;
	struct mutations *mutations;
	struct views *views;
	struct router_deps router;
	struct member_feed member_feed;
	struct sickness sickness;
	struct foreign foreign;
	struct serve *serve;

	struct copies_control *copies_control;
	struct disk_usage *disk_usage;
	struct tree_usage *tree_usage;
	struct control_deps control;
	struct serve_peers_deps serve_peers;
	struct serve_relay *serve_relay;
	struct housekeeping *housekeeping;
};

static inline uint32_t storaged_self(const struct storaged *s)
{
	return config_self(&s->config)->id;
}

#endif
