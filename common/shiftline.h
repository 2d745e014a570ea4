/* The shift as a function of the stamp: cluster time = stamp + shift.
 *
 *	origin --rate[0]--> bend[0] --rate[1]--> bend[1] --rate[2]--> for ever
 *
 * The line is replicated state (common/filetime.h). A log entry changes it only
 * from SHIFTLINE_LEAD_NS after its own stamp on, or by a step, which is
 * counted. So a node that knows all entries up to a stamp knows the shift that
 * far ahead. Beyond that it knows the band of the rate, which only a step
 * changes. See "Cluster time" in CLOCK.md.
 */
#ifndef RAFTFS_COMMON_SHIFTLINE_H
#define RAFTFS_COMMON_SHIFTLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/units.h"

/* These three are part of the log's format. */
#define SHIFTLINE_LEAD_NS      (128 * NS_PER_SEC)
#define SHIFTLINE_RATE_MAX_PPB 500000 /* from the middle of its band */
#define SHIFTLINE_STEEPEST_PPB 250000000

#define SHIFTLINE_BENDS		  2
#define SHIFTLINE_BYTES		  52u
#define SHIFTLINE_GUARANTEE_BYTES (16u + SHIFTLINE_BYTES)

/* A zeroed line has no shift. */
struct shiftline {
	/* Counts the changes of the line; 0 before the first. */
	uint32_t serial;
	uint32_t steps; /* changes that did not continue the line */
	int64_t origin_ts_ns;
	int64_t origin_ns;
	int64_t bend_ts_ns[SHIFTLINE_BENDS];
	int32_t rate_ppb[SHIFTLINE_BENDS + 1];
};

/* A shift guarantee: a line, and the stamp up to which no log entry can change
 * it. */
struct shiftline_guarantee {
	/* epoch of the stamps; 0 if there is no shift guarantee */
	uint64_t epoch;
	int64_t until_ts_ns; /* INT64_MAX for the whole epoch */
	struct shiftline line;
};

/* A mark in the line that says that the administrator has set the date. It is a
 * slew of no duration whose rate differs from the last rate by this number. The
 * mark changes no value of the line, so every release applies it and passes it
 * on. */
enum shiftline_word {
	SHIFTLINE_WORD_NONE = 0,
	/* The date was set by the command, or on a majority of the hosts. The
	 * next correction of the line removes this mark. */
	SHIFTLINE_WORD_SET = 1,
	/* Like SET, but the hosts' clocks do not show that date yet. */
	SHIFTLINE_WORD_HELD = 2,
};

enum shiftline_word shiftline_word(const struct shiftline *line);

/* The rate of the empty slew that marks a line with this last rate. */
int32_t shiftline_mark_ppb(int32_t last_ppb, enum shiftline_word word);

/* Before the origin the line has the value and the rate of its origin. */
int64_t shiftline_at(const struct shiftline *line, int64_t ts_ns);
int32_t shiftline_rate_at(const struct shiftline *line, int64_t ts_ns);

static inline bool shiftline_is_rate(int64_t ppb)
{
	return ppb >= -SHIFTLINE_STEEPEST_PPB && ppb <= SHIFTLINE_STEEPEST_PPB;
}

/* The middle of a rate's band: the nearest multiple of 1000 ppm, in a tie the
 * one nearer to 0. Releases before 0.12.0 know only band 0. */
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
/* Returns false if the bytes are no shift guarantee. Later releases may append
 * to the image. */
bool shiftline_guarantee_decode(struct bytes image,
				struct shiftline_guarantee *guarantee);

#endif
