/* Tells raftd the offset from the timestamps of log entries to the time that
 * users see. `raftfs log` needs that offset to print dates.
 *
 * The offset changes, so it is sent repeatedly, each time as a "point". A point
 * is a copy of struct meta (storaged/core/record/meta.h) as it was after one
 * log entry. That struct has the file system's counters and settings, including
 * the offset.
 */
#ifndef RAFTFS_STORAGED_LOG_TIMETELL_H
#define RAFTFS_STORAGED_LOG_TIMETELL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"

/* Sends `point` to raftd. It is the encoded struct meta as of the log entry
 * `index`, which has the offset from log time to the time that users see.
 * `point` is borrowed. */
typedef void timetell_send(void *ctx, uint64_t index, struct bytes point);

/* The owner sets all fields except told_index, which starts as 0. */
struct timetell {
	struct state *state;
	const bool *restoring;

	timetell_send *send;
	void *ctx;

	uint64_t told_index;
};

/* Call it when log entries were applied. After a certain number of entries, it
 * calls timetell_present(). */
void timetell_applied(struct timetell *tell);

/* Sends raftd the offset from log time to the time that users see, as of the
 * last applied entry. */
void timetell_present(struct timetell *tell);

/* Sends raftd the offset from log time to the time that users see, as of the
 * last checkpoint. A raftd that has just started needs it, because its log
 * begins after the checkpoint. */
void timetell_checkpoint(struct timetell *tell);

#endif
