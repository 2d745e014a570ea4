/* The shift is the offset between the stamp (timestamp) of a log entry and the
 * time that users see: cluster time = stamp + shift. This file describes the
 * shift as a piecewise linear function of the stamp, the "line":
 *
 *	origin --rate[0]--> bend[0] --rate[1]--> bend[1] --rate[2]--> for ever
 *
 * The line is replicated state (common/filetime.h). A log entry changes only
 * the part that lies at least SHIFTLINE_LEAD_NS after its own stamp. The
 * exception is a step, and steps are counted. So a node that knows all entries
 * up to a stamp knows the shift that far ahead. Beyond that, it knows a range
 * of 1000 ppm for the rate (the band), which only a step changes. See "Cluster
 * time" in CLOCK.md.
 */
#ifndef RAFTFS_COMMON_SHIFTLINE_H
#define RAFTFS_COMMON_SHIFTLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/units.h"

/* The next three constants are part of the log's format, and must not change.
 */
#define SHIFTLINE_LEAD_NS (128 * NS_PER_SEC)
/* The shift is cluster time minus a log entry's timestamp. Its rate of change
 * stays within this distance of a fixed middle value. Only an abrupt correction
 * (a step) moves that middle value. */
#define SHIFTLINE_RATE_MAX_PPB 500000
#define SHIFTLINE_STEEPEST_PPB 250000000

#define SHIFTLINE_BENDS		  2
#define SHIFTLINE_BYTES		  52u
#define SHIFTLINE_GUARANTEE_BYTES (16u + SHIFTLINE_BYTES)

/* The shift (cluster time minus log stamp) as a piecewise linear function of
 * the stamp. In a zeroed struct the shift is always 0. */
struct shiftline {
	/* Counts the changes of the line; 0 before the first. */
	uint32_t serial;
	/* Counts the "steps". A step is a change of the function that
	 * contradicts what was guaranteed before, such as a jump of the shift.
	 */
	uint32_t steps;
	int64_t origin_ts_ns;
	int64_t origin_ns;
	int64_t bend_ts_ns[SHIFTLINE_BENDS];
	int32_t rate_ppb[SHIFTLINE_BENDS + 1];
};

/* A guarantee about future cluster time. `line` converts the timestamps of log
 * entries to cluster time. No later log entry can change that conversion for
 * timestamps up to until_ts_ns. */
struct shiftline_guarantee {
	/* The epoch to which the stamps belong: a period in which one node's
	 * clock defines them. 0 if nothing is guaranteed. */
	uint64_t epoch;
	/* The line is fixed up to this stamp; INT64_MAX for the whole epoch. */
	int64_t until_ts_ns;
	struct shiftline line;
};

/* A mark that records that the administrator has set the date.
 *
 * struct shiftline, a piecewise linear function, has no field for this mark.
 * The mark is stored as an extra segment of zero length. That segment's rate
 * differs from the last segment's rate by the value of this enum. A segment of
 * zero length changes no value of the function. So releases that do not know
 * the mark still compute the right time, and pass the mark on.
 */
enum shiftline_word {
	SHIFTLINE_WORD_NONE = 0,
	/* The date was set by `raftfs clock set`, or on a majority of the
	 * hosts. The next correction of the line removes this mark. */
	SHIFTLINE_WORD_SET = 1,
	/* Like SET, but the hosts' clocks do not show that date yet. */
	SHIFTLINE_WORD_HELD = 2,
};

enum shiftline_word shiftline_word(const struct shiftline *line);

/* Returns the rate for the zero-length segment that encodes `word`, in a line
 * whose last rate is last_ppb. */
int32_t shiftline_mark_ppb(int32_t last_ppb, enum shiftline_word word);

/* These two return the shift (cluster time minus log stamp), and its rate of
 * change, at the log stamp ts_ns. Before origin_ts_ns, they return the values
 * at the origin. */
int64_t shiftline_at(const struct shiftline *line, int64_t ts_ns);
int32_t shiftline_rate_at(const struct shiftline *line, int64_t ts_ns);

static inline bool shiftline_is_rate(int64_t ppb)
{
	return ppb >= -SHIFTLINE_STEEPEST_PPB && ppb <= SHIFTLINE_STEEPEST_PPB;
}

/* Rates are divided into bands that are 1000 ppm wide. Returns the middle of
 * the band that contains `ppb`: the nearest multiple of 1000 ppm, in a tie the
 * one nearer to 0. */
static inline int64_t shiftline_band_ppb(int64_t ppb)
{
	const int64_t half = SHIFTLINE_RATE_MAX_PPB;

	return (ppb + (ppb < 0 ? 1 - half : half - 1)) / (2 * half) * 2 * half;
}

/* A line takes SHIFTLINE_BYTES. shiftline_read() returns false if the bytes are
 * no valid line. */
void shiftline_write(struct writer *w, const struct shiftline *line);
bool shiftline_read(struct reader *r, struct shiftline *line);

void shiftline_guarantee_encode(const struct shiftline_guarantee *guarantee,
				uint8_t image[SHIFTLINE_GUARANTEE_BYTES]);
/* Returns false if `image` is not a valid encoding of a struct
 * shiftline_guarantee. Extra bytes at its end are allowed, so that later
 * releases can add fields. */
bool shiftline_guarantee_decode(struct bytes image,
				struct shiftline_guarantee *guarantee);

#endif
