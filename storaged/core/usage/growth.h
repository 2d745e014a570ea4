/* Estimates how fast the use of a disk grows, from hourly samples of the last
 * week.
 *
 * The estimate is the higher of two mean rates: over the last day and over the
 * last week. Using whole days cancels a daily cycle. The day's rate shows a new
 * writer soon, and the week's rate is not hidden by a quiet weekend. With a
 * shorter history, the mean covers all samples.
 *
 * Samples are dated by the wall clock, so that they stay valid after a reboot.
 */
#ifndef RAFTFS_STORAGED_CORE_USAGE_GROWTH_H
#define RAFTFS_STORAGED_CORE_USAGE_GROWTH_H

#include "common/bytes.h"

#define GROWTH_SAMPLES_MAX (7 * 24 + 1)
#define GROWTH_IMAGE_BYTES (4 + GROWTH_SAMPLES_MAX * 24)

enum growth_kind { GROWTH_BYTES, GROWTH_INODES, GROWTH_KINDS };

struct growth_sample {
	int64_t wall_ns;
	uint64_t used[GROWTH_KINDS];
};

/* Empty when zeroed. */
struct growth {
	uint32_t count;
	struct growth_sample samples[GROWTH_SAMPLES_MAX]; /* oldest first */
};

struct growth_rate {
	int64_t per_day;
	/* The time over which the rate was measured. It is 0, and the rate
	 * unknown, if no sample is an hour old. */
	int64_t span_ns;
};

/* Keep this sample. Returns false, and keeps nothing, if the last sample is
 * less than an hour old. */
bool growth_add(struct growth *growth, const struct growth_sample *now);

struct growth_rate growth_rate(const struct growth *growth,
			       const struct growth_sample *now,
			       enum growth_kind kind);

/* Encode and decode the samples. The format is a version (u32), then three u64
 * for each sample, all little-endian. Data with another version is read as
 * having no samples. */
void growth_write(const struct growth *growth, struct writer *writer);
void growth_read(struct growth *growth, struct reader *reader);

#endif
