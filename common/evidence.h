/* The order of evidence for the date. From strong to weak:
 *
 *	UTC, or the administrator's word
 *	the majority of the hosts' clocks
 *	one host's clock
 *
 * Weaker evidence never overrules stronger, and a clock that nobody has set
 * since boot never moves the date behind *the past*, the latest time that the
 * cluster is known to have reached. File time, the mesh and the steering of the
 * host's clock all decide by evidence_weigh(). See "The date" in docs/TIME.md.
 */
#ifndef RAFTFS_COMMON_EVIDENCE_H
#define RAFTFS_COMMON_EVIDENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "common/units.h"
#include "common/version.h"

/* No source is believed if its date is earlier than this: a year before this
 * release. */
#define EVIDENCE_LEAST_NS ((RAFTFS_RELEASE_S - 365 * 86400) * NS_PER_SEC)
/* Clocks within this distance tell the same time. */
#define EVIDENCE_SAME_NS NS_PER_SEC
/* Clocks that are further apart disagree about the date; drift does not explain
 * it. */
#define EVIDENCE_FAR_NS (30 * NS_PER_SEC)
/* Settings of several clocks within this time count as one action of an
 * administrator. */
#define EVIDENCE_SETTING_NS (600 * NS_PER_SEC)

/* The history of a host's clock since its boot. Packets, pages and files hold
 * these numbers. */
enum evidence_worth {
	EVIDENCE_ABSENT = 0, /* the host was not heard, or has no vote */
	/* The clock booted with a date behind the past, and may be raised. */
	EVIDENCE_LOST = 1,
	EVIDENCE_BOOTED = 2, /* nobody has changed the clock since boot */
	/* The clock is steered to the cluster's time, so it only repeats that
	 * time. */
	EVIDENCE_STEERED = 3,
	/* Another daemon has synchronised the clock, or it was set and the
	 * cluster's time has agreed since. */
	EVIDENCE_KEPT = 4,
	EVIDENCE_SET = 5, /* somebody has set the clock to another time */
	/* The clock was set, and the steering has undone that. The setting
	 * counts only towards EVIDENCE_WORD. */
	EVIDENCE_UNDONE = 6,
};

enum evidence_rank {
	EVIDENCE_NONE, /* too few clocks tell a date */
	/* A minority of the clocks tells a date; the others have lost
	 * theirs. */
	EVIDENCE_HOST,
	EVIDENCE_MAJORITY, /* a majority of all hosts' clocks */
	/* The administrator's word: `raftfs clock set`, or most clocks were set
	 * to the same date. */
	EVIDENCE_WORD,
	EVIDENCE_UTC,
};

struct evidence_clock {
	enum evidence_worth worth;
	struct interval date; /* contains the clock's reading, in Unix time */
};

/* All dates are as of one instant. */
struct evidence {
	const struct interval *utc;  /* NULL if UTC is not known */
	const struct interval *word; /* from `raftfs clock set`, or NULL */
	const struct evidence_clock *clocks;
	uint32_t count;
	/* Hosts that may vote, whether heard or not; at least `count`. */
	uint32_t host_count;
	/* The latest time that the log or a saved date has reached; 0 if there
	 * is none. */
	int64_t past_ns;
};

struct evidence_verdict {
	enum evidence_rank rank;
	/* The evidence agrees with any time in this interval. A time outside of
	 * it must move to the nearer end. Unlimited with EVIDENCE_NONE. */
	struct interval date;
	/* No step may go to a time before this. It is past_ns, unless the
	 * evidence is stronger than clocks that have merely booted. */
	int64_t floor_ns;
	/* The best date for a time that must start now: the median of the
	 * clocks that tell a date, or the earlier of the middle two. Never
	 * before floor_ns. */
	int64_t guess_ns;
};

struct evidence_verdict evidence_weigh(const struct evidence *evidence);

/* Returns true if the clock is heard, but its reading is no usable date. */
bool evidence_is_lost(const struct evidence_clock *clock, int64_t past_ns);

static inline bool evidence_is_date(int64_t date_ns)
{
	return date_ns >= EVIDENCE_LEAST_NS;
}

/* The worth of a number from a packet, a page or a file. */
static inline enum evidence_worth evidence_worth_of(uint32_t number)
{
	return number <= EVIDENCE_UNDONE ? (enum evidence_worth)number
					 : EVIDENCE_ABSENT;
}

#endif
