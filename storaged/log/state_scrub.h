/* Checks all records of the state database from time to time, while it is in
 * use.
 *
 * Reads are verified as they happen (lmdbkv.h). A scan finds the remaining
 * faults: pages that are outdated because a write was lost, and damage that
 * nobody has read yet. The scan runs on a worker thread, and uses at most a
 * quarter of a processor. Scans run for about one percent of the time. If a
 * scan finds damage, or LMDB crashes during it, the daemon restarts and
 * rebuilds the state.
 *
 * A rebuild needs a sound checkpoint, whose full snapshot may be months old. So
 * once a day a scan also reads the checkpoint, and a damaged checkpoint is
 * replaced (rule D10).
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

/* Returns NULL if out of memory. */
struct state_scrub *state_scrub_new(const struct state_scrub_deps *deps);
void state_scrub_free(struct state_scrub *scrub);

/* Call it once a second. It begins a scan that is due. */
void state_scrub_tick(struct state_scrub *scrub);

/* Scan state, checkpoint and log now. state_scrub_is_working() is true until
 * the scan and any repair have ended. */
void state_scrub_hurry(struct state_scrub *scrub);
bool state_scrub_is_working(const struct state_scrub *scrub);

/* End a scan that is under way, before the state is replaced or closed. Waits
 * some milliseconds for the worker. Accepts NULL. */
void state_scrub_stop(struct state_scrub *scrub);

/* Like state_scrub_stop(), but the scan begins anew with the next tick. */
void state_scrub_restart(struct state_scrub *scrub);

/* These return the number of scans that found the state sound, including a scan
 * at the start, and the time since the last such scan ended. */
uint64_t state_scrub_count(const struct state_scrub *scrub);
int64_t state_scrub_age_ns(const struct state_scrub *scrub);

#endif
