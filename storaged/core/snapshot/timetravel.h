/* Finds the recovery point that stands for a cluster time (rules V3, V5, V6).
 *
 * Cluster time rises with the stamps, except where it was set back. So moments
 * fall into eras (moment.h), and a time can occur in several of them. The later
 * occurrence counts, with two exceptions. The time that a snapshot lists finds
 * that snapshot. And times that an earlier release kept still find its trees,
 * unless they were further ahead than TIMETRAVEL_OVERLAP_NS.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H

#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/moment.h"

/* The new scale cannot be asked for during such an overlap. */
#define TIMETRAVEL_OVERLAP_NS (3600 * NS_PER_SEC)
/* A smaller offset is part of the error of the clock, and no doubt. */
#define TIMETRAVEL_DOUBT_NS FILETIME_STEP_NS

/* Why the tree may not be that of the time on a true clock. The numbers are
 * those of enum raftfs_doubt. */
enum timetravel_doubt {
	TIMETRAVEL_SURE = 0,
	TIMETRAVEL_SLEWING = 1,	 /* cluster time had not reached its target */
	TIMETRAVEL_SKIPPED = 2,	 /* it stepped over this time */
	TIMETRAVEL_SET_BACK = 3, /* it passed this time, and was set back */
	TIMETRAVEL_STAMPS = 4,	 /* the moment is dated by its stamp */
};

struct timetravel_question {
	int64_t at_ns;
	bool relative;	/* at_ns was computed from the present cluster time */
	bool had_entry; /* the last entry was made after the question */
};

struct timetravel_answer {
	struct moment moment;
	int64_t behind_ns; /* it lacks the changes of so long before at_ns */
	enum timetravel_doubt doubt;
	int64_t offset_ns; /* of that doubt, or a smaller one; not negative */
};

/* NOENT: the time is neither in the window nor that of a snapshot. BUSY: the
 * log has not passed that time yet, so the answer could still change. */
RFS_MUST_USE enum rfs_err
timetravel_find(struct kv *kv, const struct meta *meta,
		const struct timetravel_question *question,
		struct timetravel_answer *answer);

/* Note another offset in the answer. The largest one names the doubt. */
void timetravel_doubt(struct timetravel_answer *answer,
		      enum timetravel_doubt doubt, int64_t offset_ns);

/* The earliest time in the window; 0: there is no window. */
int64_t timetravel_oldest_ns(struct kv *kv, const struct meta *meta);

#endif
