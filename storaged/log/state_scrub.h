/* Scans the state from time to time while it is in use.
 *
 * Reads are verified as they happen (lmdbkv.h). A scan finds the rest: pages
 * that a lost write left old, and damage that nobody has read yet. It runs on a
 * worker, takes at most a quarter of a processor, and about one percent of the
 * time. When it finds damage, or LMDB crashes on it, the daemon restarts and
 * rebuilds the state.
 *
 * That needs a sound checkpoint, whose base may be months old. So a scan also
 * reads the checkpoint once a day, and a damaged one is replaced (D10).
 */
#ifndef RAFTFS_STORAGED_LOG_STATE_SCRUB_H
#define RAFTFS_STORAGED_LOG_STATE_SCRUB_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"

struct state_scrub;

struct state_scrub_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct snapshots *snapshots;
	struct checkpoint *checkpoint;
	struct raftd_link *raftd_link;
	const bool *restoring;
};

/* NULL: out of memory. */
struct state_scrub *state_scrub_new(const struct state_scrub_deps *deps);
void state_scrub_free(struct state_scrub *scrub);

/* Once a second: scan if it is time to. */
void state_scrub_tick(struct state_scrub *scrub);

/* Scan state, checkpoint and log now. state_scrub_is_working() is true until
 * that and a repair have ended. */
void state_scrub_hurry(struct state_scrub *scrub);
bool state_scrub_is_working(const struct state_scrub *scrub);

/* End a scan that is under way, before the state is replaced or closed. Waits
 * some milliseconds for the worker. NULL is fine. */
void state_scrub_stop(struct state_scrub *scrub);

/* The same, but the scan begins anew with the next tick. */
void state_scrub_restart(struct state_scrub *scrub);

/* Scans that found the state sound, one at the start included, and how long
 * ago the last of them ended. */
uint64_t state_scrub_count(const struct state_scrub *scrub);
int64_t state_scrub_age_ns(const struct state_scrub *scrub);

#endif
