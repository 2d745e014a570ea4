/*
 * Finds the saved state of the tree (a "moment") for a given cluster time
 * (rules V3, V5, V6).
 *
 * Cluster time can be set back, so the same time can occur more than once. The
 * latest occurrence counts, with two exceptions. First, the exact time of a
 * snapshot always finds that snapshot. Second, an earlier release dated moments
 * by their "stamp", the log's internal time. Such a moment is still found by
 * its stamp, unless stamps and cluster time differed by more than
 * TIMETRAVEL_OVERLAP_NS.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_TIMETRAVEL_H

#include "storaged/core/record/meta.h"
#include "storaged/core/snapshot/moment.h"

/*
 * Older saved states are dated by log time, and newer ones by cluster time, so
 * a time can match one of each. If the two scales differ by at most this much,
 * the older state wins.
 */
#define TIMETRAVEL_OVERLAP_NS (3600 * NS_PER_SEC)
/*
 * A clock offset up to this size counts as ordinary clock error, and the answer
 * stays TIMETRAVEL_SURE.
 */
#define TIMETRAVEL_DOUBT_NS FILETIME_STEP_NS

/* Why the tree that was found may differ from the tree at that time by a true
 * clock. The numbers are those of enum raftfs_doubt. */
enum timetravel_doubt {
	TIMETRAVEL_SURE = 0,
	TIMETRAVEL_SLEWING = 1, /* cluster time was still being corrected */
	TIMETRAVEL_SKIPPED = 2, /* cluster time stepped over this time */
	/* Cluster time passed this time, and was then set back. */
	TIMETRAVEL_SET_BACK = 3,
	/* The state is dated by log time, not by cluster time. */
	TIMETRAVEL_STAMPS = 4,
};

struct timetravel_question {
	int64_t at_ns;
	bool relative;	/* at_ns was computed from the present cluster time */
	/* The last log entry was made after the request came. */
	bool had_entry;
};

struct timetravel_answer {
	struct moment moment;
	/*
	 * The state that was found may lack the changes of this long before
	 * at_ns; 0 if it lacks none.
	 */
	int64_t behind_ns;
	enum timetravel_doubt doubt;
	/* The largest clock offset that was found, even if it is too small for
	 * a doubt; never negative. */
	int64_t offset_ns;
};

/*
 * Finds the saved state of the tree for question->at_ns. Returns NOENT if that
 * time is neither in the retention window nor the time of a snapshot. Returns
 * BUSY if the log has not passed that time yet, so that the answer could still
 * change.
 */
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
