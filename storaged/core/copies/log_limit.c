/* Adapts the size up to which a write's data travels in the Raft log, from the
 * measured durations of writes. The transfer time of a write is estimated as
 * its duration minus that of a commit without data. */
#include "storaged/core/copies/log_limit.h"

#include <sys/param.h>

#include "common/units.h"

/* Before any write was measured, data up to this size travels in the log. The
 * first batch of changes that a client sends under a directory delegation has
 * the same size. */
#define FIRST_BYTES (256 * KIB)
/* Sending a write's data in the log may always take this long, however fast the
 * disk syncs. The reason is that the alternative, storing a chunk, costs a file
 * and two more messages. */
#define TRANSFER_MIN_NS (2 * NS_PER_MS)
#define TRANSFER_MAX_NS (100 * NS_PER_MS)
/* The measured time of a commit counts as at most this long. A longer commit
 * was probably an outage. Its time would be subtracted from those of later
 * writes, and so hide a slow link. */
#define COMMIT_MAX_NS (250 * NS_PER_MS)
/* Data that travels in the log is sent over the network three times: once to
 * the leader, and then from the leader to two followers. */
#define CROSSINGS 3u
/* The size limit rises to at most this multiple of the size of a measured
 * write. A short transfer may have been fast only because a traffic shaper
 * allowed a burst. */
#define GROWTH_MAX    4u
#define FLYING_LIMITS 2u
#define PROBE_SHARE   64u
#define LATE_WEIGHT   4u /* this many timely entries cancel a late one */

struct log_limit log_limit_initial(void)
{
	return (struct log_limit){.bytes = FIRST_BYTES};
}

/* A write's data either travels in the log, or is first stored as chunks, which
 * costs a second sync. Returns the size at which both ways take equally long.
 * The estimate rests on one write of `bytes` that took took_ns. */
static uint64_t even_bytes(const struct log_limit *limit, uint64_t bytes,
			   int64_t took_ns)
{
	const int64_t even_ns = limit->commit_ns * CROSSINGS / (CROSSINGS - 1);
	const int64_t allowed_ns =
		MIN(MAX(even_ns, TRANSFER_MIN_NS), TRANSFER_MAX_NS);

	return bytes * (uint64_t)allowed_ns /
	       (uint64_t)MAX(took_ns - limit->commit_ns, 1);
}

static void raise_to(struct log_limit *limit, uint64_t bytes,
		     uint64_t measured_bytes)
{
	limit->bytes =
		MAX(limit->bytes, MIN(bytes, GROWTH_MAX * measured_bytes));
}

uint64_t log_limit_room_bytes(const struct log_limit *limit)
{
	const uint64_t all_bytes = FLYING_LIMITS * limit->bytes;

	return MIN(limit->bytes,
		   all_bytes - MIN(all_bytes, limit->flying_bytes));
}

void log_limit_begin(struct log_limit *limit, uint64_t bytes)
{
	limit->flying_bytes += bytes;
}

/* Returns true if several recent entries took too long for their size. A single
 * late entry proves little, because a checkpoint may have delayed it. */
static bool is_often_late(const struct log_limit *limit)
{
	return limit->lateness > LATE_WEIGHT;
}

void log_limit_end(struct log_limit *limit, uint64_t bytes, int64_t took_ns)
{
	const uint64_t even = even_bytes(limit, bytes, took_ns);

	limit->flying_bytes -= bytes;
	limit->commit_ns = MIN(limit->commit_ns, took_ns);
	if (even >= bytes) {
		limit->lateness -= limit->lateness > 0;
		raise_to(limit, even, bytes);
		return;
	}
	limit->lateness = MIN(limit->lateness, LATE_WEIGHT) + LATE_WEIGHT;
	limit->bytes = MIN(limit->bytes,
			   is_often_late(limit) ? even : GROWTH_MAX * even);
}

void log_limit_note_commit(struct log_limit *limit, int64_t took_ns)
{
	limit->commit_ns = MIN(took_ns, COMMIT_MAX_NS);
}

/* Updates the size limit for data in the log after a write that was stored as
 * chunks. Such a write may have been slow because of the disk, while the link
 * is fast. So a write above the limit raises the limit by a small step, unless
 * it took so long that the link is probably slow. */
void log_limit_note_upload(struct log_limit *limit, uint64_t bytes,
			   int64_t took_ns)
{
	const uint64_t even = even_bytes(limit, bytes, took_ns);

	raise_to(limit, is_often_late(limit) ? even / CROSSINGS : even, bytes);
	if (limit->bytes < bytes &&
	    took_ns - 2 * limit->commit_ns < TRANSFER_MAX_NS / CROSSINGS)
		limit->bytes += bytes / PROBE_SHARE;
}
