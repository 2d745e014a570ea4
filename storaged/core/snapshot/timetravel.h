/* Finds the recovery point that stands for a cluster time (rules V3, V5, V6).
 *
 * Cluster time rises with the stamps, except where it was set back. So moments
 * fall into eras (moment.h), and a time can occur in several of them. The later
 * occurrence counts, with two exceptions. The exact time of a snapshot always
 * finds that snapshot. And a moment that an earlier release dated by its stamp
 * is still found by that stamp, unless stamps and cluster time differed by more
 * than TIMETRAVEL_OVERLAP_NS.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H

#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/moment.h"

/* Where stamps and cluster times overlap by up to this much, a time finds the
 * moment that is dated by its stamp, and not the newer one. */
#define TIMETRAVEL_OVERLAP_NS (3600 * NS_PER_SEC)
/* An offset up to this size counts as ordinary clock error, and causes no
 * doubt. */
#define TIMETRAVEL_DOUBT_NS FILETIME_STEP_NS

/* Why the tree that was found may differ from the tree at that time by a true
 * clock. The numbers are those of enum raftfs_doubt. */
enum timetravel_doubt {
	TIMETRAVEL_SURE = 0,
	TIMETRAVEL_SLEWING = 1, /* cluster time had not reached its target */
	TIMETRAVEL_SKIPPED = 2, /* cluster time stepped over this time */
	/* Cluster time passed this time, and was then set back. */
	TIMETRAVEL_SET_BACK = 3,
	TIMETRAVEL_STAMPS = 4, /* the moment is dated by its stamp */
};

struct timetravel_question {
	int64_t at_ns;
	bool relative;	/* at_ns was computed from the present cluster time */
	bool had_entry; /* the last entry was made after the request came */
};

struct timetravel_answer {
	struct moment moment;
	/* The moment lacks the changes of this long before at_ns; 0 if it lacks
	 * none. */
	int64_t behind_ns;
	enum timetravel_doubt doubt;
	/* The largest clock offset that was found, even if it is too small for
	 * a doubt; never negative. */
	int64_t offset_ns;
};

/* Finds the moment for question->at_ns. Returns NOENT if that time is neither
 * in the window nor the time of a snapshot. Returns BUSY if the log has not
 * passed that time yet, so that the answer could still change. */
RFS_MUST_USE enum rfs_err
timetravel_find(struct kv *kv, const struct meta *meta,
		const struct timetravel_question *question,
		struct timetravel_answer *answer);

/* Adds a reason for doubt to the answer. Only the reason with the largest
 * offset is kept. */
void timetravel_doubt(struct timetravel_answer *answer,
		      enum timetravel_doubt doubt, int64_t offset_ns);

/* Returns the earliest cluster time in the window, or 0 if there is no
 * window. */
int64_t timetravel_oldest_ns(struct kv *kv, const struct meta *meta);

#endif
