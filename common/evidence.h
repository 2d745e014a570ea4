/* Decides which date to believe when the sources disagree. From strong to weak,
 * the kinds of evidence are:
 *
 *	UTC, or the administrator's word
 *	the clocks of a majority of all hosts, if they agree on the date
 *
 * A date without such evidence is a guess. Weaker evidence never overrules
 * stronger. A clock that nobody has set since boot never moves the date before
 * the latest time that the cluster is known to have reached.
 *
 * evidence_weigh() makes this decision for file time, for the time that the
 * nodes agree on, and for the steering of the host's clock. See "The date" in
 * docs/TIME.md.
 */
#ifndef RAFTFS_COMMON_EVIDENCE_H
#define RAFTFS_COMMON_EVIDENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "common/units.h"
#include "common/version.h"

/* The earliest date that is accepted from any time source, in Unix time: one
 * year before this release. */
#define EVIDENCE_LEAST_NS ((RAFTFS_RELEASE_S - 365 * 86400) * NS_PER_SEC)
/* Clocks within this distance tell the same time. */
#define EVIDENCE_SAME_NS NS_PER_SEC
/* If two clocks differ by more than this, drift cannot explain the difference,
 * and they disagree about the date. */
#define EVIDENCE_FAR_NS (30 * NS_PER_SEC)
/* If several hosts' clocks are set within this time, that counts as one action
 * of an administrator. */
#define EVIDENCE_SETTING_NS (600 * NS_PER_SEC)

/* What has happened to a host's clock since boot, which says how far its date
 * can be trusted. These numbers are stored in packets, shared memory and files.
 */
enum evidence_worth {
	EVIDENCE_ABSENT = 0, /* the host was not heard, or has no vote */
	/* At boot, the clock showed an earlier date than the cluster had
	 * already reached. So its date is wrong, and it may be set forward. */
	EVIDENCE_LOST = 1,
	EVIDENCE_BOOTED = 2, /* nobody has changed the clock since boot */
	/* raftfs steers the clock to the cluster's time, so the clock is no
	 * independent evidence. */
	EVIDENCE_STEERED = 3,
	/* The clock is known to be well kept. Either another time daemon has
	 * synchronised it, or somebody has set it and cluster time has agreed
	 * with it since. */
	EVIDENCE_KEPT = 4,
	EVIDENCE_SET = 5, /* somebody has set the clock to another time */
	/* Somebody set the clock, and raftfs has steered it back. Such a clock
	 * is no evidence for the date. It counts only in the test whether an
	 * administrator has set most hosts' clocks (EVIDENCE_WORD). */
	EVIDENCE_UNDONE = 6,
};

/* Packets hold these numbers. */
enum evidence_rank {
	EVIDENCE_NONE = 0,     /* too few clocks agree on a date */
	EVIDENCE_MAJORITY = 2, /* a majority of all hosts' clocks */
	/* An administrator has given the date: by `raftfs clock set`, or by
	 * setting most clocks to the same date. */
	EVIDENCE_WORD,
	EVIDENCE_UTC,
};

struct evidence_clock {
	enum evidence_worth worth;
	struct interval date; /* contains the clock's reading, in Unix time */
};

/* All that is known about the present date. All its dates refer to the same
 * instant. */
struct evidence {
	const struct interval *utc; /* NULL if UTC is not known */
	/* The date that an administrator gave with `raftfs clock set`; NULL if
	 * none. */
	const struct interval *word;
	const struct evidence_clock *clocks;
	uint32_t count;
	/* The number of hosts whose clocks count, whether they have answered or
	 * not; at least `count`. */
	uint32_t host_count;
	/* The latest Unix time that the cluster is known to have reached, from
	 * the log or a saved date; 0 if unknown. */
	int64_t past_ns;
};

struct evidence_verdict {
	enum evidence_rank rank;
	/* The dates that agree with the evidence. A clock outside of this
	 * interval must be moved to its nearer end. The interval is unlimited
	 * if rank is EVIDENCE_NONE. */
	struct interval date;
	/* No clock may be stepped to a time before this. Normally it is
	 * evidence.past_ns, the latest time that the cluster has reached. It is
	 * EVIDENCE_LEAST_NS if stronger evidence overrules that time: UTC, an
	 * administrator, or a majority of clocks that were set or synchronised.
	 */
	int64_t floor_ns;
	/* The best guess of the date, for a clock that must be started now. It
	 * is the median of the clocks that have a usable date, or the earlier
	 * of the middle two. Never before floor_ns. */
	int64_t guess_ns;
};

struct evidence_verdict evidence_weigh(const struct evidence *evidence);

/* Returns true if the evidence leaves no doubt that date_ns is the date, apart
 * from drift. Otherwise that date is a guess. */
bool evidence_backs(const struct evidence_verdict *verdict, int64_t date_ns);

/* Returns true if the host has answered, but its clock shows no usable date. */
bool evidence_is_lost(const struct evidence_clock *clock, int64_t past_ns);

static inline bool evidence_is_date(int64_t date_ns)
{
	return date_ns >= EVIDENCE_LEAST_NS;
}

/* Converts a number from a packet, shared memory or a file to the enum. An
 * unknown number gives EVIDENCE_ABSENT. */
static inline enum evidence_worth evidence_worth_of(uint32_t number)
{
	return number <= EVIDENCE_UNDONE ? (enum evidence_worth)number
					 : EVIDENCE_ABSENT;
}

#endif
