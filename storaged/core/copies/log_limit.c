/*
 * Adapts the size up to which a write's data travels in the Raft log, from the
 * measured durations of writes. The transfer time of a write is estimated as
 * its duration minus that of a commit without data.
 */
#include "storaged/core/copies/log_limit.h"

#include <sys/param.h>

#include "common/units.h"

/*
 * The size limit for data in the log before any write was measured. The first
 * batch of changes under a directory delegation has the same size.
 */
#define FIRST_BYTES (256 * KIB)
/*
 * A transfer through the log may always take this long, however fast the disk
 * syncs. The alternative, a chunk, costs a file and two more messages.
 */
#define TRANSFER_MIN_NS (2 * NS_PER_MS)
#define TRANSFER_MAX_NS (100 * NS_PER_MS)
/*
 * The cap on the measured time of a commit. A longer commit was probably an
 * outage. Taken as normal, it would hide a slow link.
 */
#define COMMIT_MAX_NS (250 * NS_PER_MS)
/* Data in the log crosses links three times: once to the leader, and twice out
 * of the leader. */
#define CROSSINGS 3u
/* The limit rises to at most this multiple of a measured write, because a short
 * transfer may be the burst of a traffic shaper. */
#define GROWTH_MAX    4u
#define FLYING_LIMITS 2u
#define PROBE_SHARE   64u
#define LATE_WEIGHT   4u /* this many timely entries cancel a late one */

struct log_limit log_limit_initial(void)
{
	return (struct log_limit){.bytes = FIRST_BYTES};
}

/* Returns the break-even size, at which a write through the log takes as long
 * as one through chunks with their second sync. */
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

/*
 * Returns true if several recent entries took too long for their size. A single
 * late entry proves little, because a checkpoint may have delayed it.
 */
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

/*
 * A write that was stored as chunks may be slow because of the disk, not the
 * link. So the size limit for the log also rises in small steps, unless the
 * duration suggests a slow link.
 */
void log_limit_note_upload(struct log_limit *limit, uint64_t bytes,
			   int64_t took_ns)
{
	const uint64_t even = even_bytes(limit, bytes, took_ns);

	raise_to(limit, is_often_late(limit) ? even / CROSSINGS : even, bytes);
	if (limit->bytes < bytes &&
	    took_ns - 2 * limit->commit_ns < TRANSFER_MAX_NS / CROSSINGS)
		limit->bytes += bytes / PROBE_SHARE;
}
