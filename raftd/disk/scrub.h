/* The log scrubber: reads the log back now and then, and repairs damage on the
 * disk while this node still knows the right content.
 *
 * All entries after the snapshot are in memory, so a bad record is rewritten
 * from there. A record that a snapshot covers does not matter. A truncation or
 * a reset cannot be rewritten, so the scrubber asks at once for a snapshot that
 * covers it. After a restart before that snapshot, the other nodes would repair
 * the log.
 *
 * The scrubber reads WAL_SCRUB_BYTES at a time, SCRUB_STEP_SEC apart, on the
 * worker thread. Each pass begins with the hard state and the note of the
 * snapshot.
 */
#ifndef RAFTFS_RAFTD_DISK_SCRUB_H
#define RAFTFS_RAFTD_DISK_SCRUB_H

#include <ev.h>
#include <stdint.h>

#include "common/os/work.h"
#include "raftd/core/raft.h"
#include "raftd/disk/disk.h"
#include "raftd/disk/hardstate.h"

#define SCRUB_STEP_SEC 0.1

struct scrub;

/* The scrubber's callbacks, which run on the loop's thread. */
struct scrub_events {
	/* Returns the entry if it is in memory, or else NULL. The scrubber does
	 * not keep the pointer. */
	const struct raft_entry *(*entry)(void *ctx, uint64_t index);
	/* Returns the last index that the newest snapshot covers. */
	uint64_t (*covered_index)(void *ctx);
	void (*want_snapshot)(void *ctx);
	void (*hurried_pass_ended)(void *ctx, uint64_t number);
};

struct scrub_counters {
	uint64_t passes; /* whole logs read back */
	uint64_t bad;	 /* damaged places found */
	uint64_t mended; /* damaged places that were rewritten */
};

/* interval_ns is the time from the end of one pass to the start of the next;
 * with 0, there are no regular passes. dir is data_dir/raftd. Returns NULL if
 * memory is short. */
struct scrub *scrub_new(struct ev_loop *ev, struct work_pool *worker,
			struct disk *disk, struct hardstate_file *hardstate,
			const char *dir, int64_t interval_ns,
			const struct scrub_events *events, void *ctx);

/* Reads the whole log back once more, without pauses, and then calls
 * hurried_pass_ended() with `number`, which must not be 0. */
void scrub_hurry(struct scrub *scrub, uint64_t number);

const struct scrub_counters *scrub_counters(const struct scrub *scrub);

/* Frees the scrubber, which may be NULL. Free the work pool given to
 * scrub_new() first. */
void scrub_free(struct scrub *scrub);

#endif
