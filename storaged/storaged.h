/* The struct that all parts of this daemon share, filled in by loop.c.
 *
 * Everything runs on the loop's thread unless a header says otherwise. Each
 * part is made with a pointer to this struct and finds its neighbours here.
 */
#ifndef RAFTFS_STORAGED_STORAGED_H
#define RAFTFS_STORAGED_STORAGED_H

#include <ev.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/os/config.h"
#include "common/os/keys.h"
#include "common/os/stall.h"
#include "common/os/work.h"
#include "proto/conn.h"
#include "shm/clockpage.h"
#include "shm/conspage.h"
#include "shm/shiftpage.h"
#include "storaged/counters.h"
#include "storaged/data/readchunk.h"
#include "storaged/peer/members.h"
#include "storaged/log/throttle.h"
#include "storaged/runtime.h"
#include "storaged/store/chunks.h"
#include "storaged/store/packs.h"
#include "storaged/store/snapshot.h"
#include "storaged/store/state.h"

struct control_server;
struct reports;
struct user_limits;
struct fair_queue;

struct storaged {
	struct ev_loop *loop;
	struct config config;
	struct node_key key;
	struct members members; /* changed by cluster_set_members() alone */

	/* Handed out by the supervisor, replaced at any time; may be NULL. */
	const struct conspage *cons;
	const struct clockpage *clock;
	struct shiftpage *shift; /* ours to write */
	/* Their descriptors, for mounts; 0: none. */
	int cons_fd;
	int clock_fd;

	/* Everything from here on is set by loop_open(). */
	struct runtime rt;
	struct work_pool *pool;
	struct packs *packs;
	struct chunks *chunks;
	struct snapshots *snapshots;
	struct state *state;

	struct applier *applier;
	struct raftd_link *raftd_link;
	struct cluster *cluster;
	struct reports *reports;
	struct submit *submit;
	struct unapplied *unapplied;
	struct read_barrier *read_barrier;
	struct putqueue *putqueue;
	struct chunk_ids *chunk_ids;
	struct ticketing *ticketing;
	struct uploads *uploads;
	struct fetch *fetch;
	struct readchunk_deps readchunk;
	struct relay *relay;
	struct backfill *backfill;
	struct missing *missing;
	struct chunk_gc *chunk_gc;
	struct compactor *compactor;
	struct checkpoint *checkpoint;
	struct state_scrub *state_scrub;
	struct housekeeping *housekeeping;
	struct wallclocks *wallclocks;
	struct leadertime *leadertime;
	struct views *views;
	struct mountpages *mountpages;
	struct meters *meters;
	struct user_limits *user_limits;
	struct fair_queue *fair_queue;
	struct lockwatch *lockwatch;
	struct watches *watches;
	struct recalls *recalls;
	struct serve *serve;

	struct control_server *control;
	struct stall stall;
	struct throttle throttle;
	uint32_t relayed; /* questions being answered: see serve_relay.c */

	bool adopts_bounds; /* done, or under way: see mutation.c */
	bool dates_moments; /* under way: see dating.c */
	bool disk_full; /* free space below the reserve: see housekeeping.h */
	bool restoring; /* the state is being replaced: no copy, scan or
			 * proposal may begin */
	bool failed;	/* the state cannot go on: leave, not cleanly */

	struct counters counters;
};

/* Stop the loop; the exit code says failure and the supervisor restarts us.
 * The environment is condemned when the state itself is at fault. */
void storaged_fail(struct storaged *s, enum rfs_err why);

/* The leader by the consensus page; 0: not known. */
uint32_t storaged_leader(const struct storaged *s, uint64_t *term);

static inline uint32_t storaged_self(const struct storaged *s)
{
	return config_self(&s->config)->id;
}

#endif
