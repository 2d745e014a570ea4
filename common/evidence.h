/* The order of evidence for the date. From strong to weak:
 *
 *	UTC, or the administrator's word
 *	the majority of the hosts' clocks
 *	one host's clock
 *
 * Weaker evidence never overrules stronger, and a clock that has merely booted
 * is no evidence against the past. File time, the mesh and the steering of the
 * host's clock all decide by evidence_weigh(). See "The date" in docs/TIME.md.
 */
#ifndef RAFTFS_COMMON_EVIDENCE_H
#define RAFTFS_COMMON_EVIDENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "common/units.h"
#include "common/version.h"

/* No source is believed with an earlier date: a year before this release. */
#define EVIDENCE_LEAST_NS ((RAFTFS_RELEASE_S - 365 * 86400) * NS_PER_SEC)
/* Clocks within this distance tell the same time. */
#define EVIDENCE_SAME_NS NS_PER_SEC
/* Clocks beyond this distance differ about the date, and not by their drift. */
#define EVIDENCE_FAR_NS (30 * NS_PER_SEC)
/* An administrator needs no longer to set most clocks, one after the other. */
#define EVIDENCE_SETTING_NS (600 * NS_PER_SEC)

/* The history of a host's clock since its boot. Packets, pages and files hold
 * these numbers. */
enum evidence_worth {
	EVIDENCE_ABSENT = 0,  /* not heard, or it has no vote */
	EVIDENCE_LOST = 1,    /* it booted behind the past, and may be raised */
	EVIDENCE_BOOTED = 2,  /* nobody has touched it */
	EVIDENCE_STEERED = 3, /* it only repeats the cluster's time */
	/* Another daemon has synchronised it, or it was set and the cluster's
	 * time has agreed since. */
	EVIDENCE_KEPT = 4,
	EVIDENCE_SET = 5, /* somebody has set it to another time */
	/* The same, and the steering has undone that. The setting counts only
	 * towards the administrator's word. */
	EVIDENCE_UNDONE = 6,
};

enum evidence_rank {
	EVIDENCE_NONE,	   /* too few clocks tell a date */
	EVIDENCE_HOST,	   /* a minority does; the others have lost theirs */
	EVIDENCE_MAJORITY, /* of all hosts */
	EVIDENCE_WORD,	   /* the command, or most clocks were set alike */
	EVIDENCE_UTC,
};

struct evidence_clock {
	enum evidence_worth worth;
	struct interval date; /* contains its reading; Unix time */
};

/* All dates are as of one instant. */
struct evidence {
	const struct interval *utc;  /* NULL: none */
	const struct interval *word; /* of `raftfs clock set`; NULL: none */
	const struct evidence_clock *clocks;
	uint32_t count;
	uint32_t host_count; /* that may vote, heard or not; at least count */
	int64_t past_ns; /* the log or a saved date has reached it; 0: none */
};

struct evidence_verdict {
	enum evidence_rank rank;
	/* A time within it is not contradicted. Any other time is to move to
	 * its nearer end. Unlimited with EVIDENCE_NONE. */
	struct interval date;
	/* No step may end before it. It is past_ns, unless the evidence is
	 * stronger than clocks that have merely booted. */
	int64_t floor_ns;
	/* For a time that must begin now: the median of the clocks that tell a
	 * date, the earlier one of two. Never before floor_ns. */
	int64_t guess_ns;
};

struct evidence_verdict evidence_weigh(const struct evidence *evidence);

/* True: the clock is heard, but tells no date. */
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
