/* Finds the saved state of the tree (a "moment") for a given cluster time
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

/* Earlier releases dated saved states by the log's internal time. Now they are
 * dated by cluster time. So a requested time can match one state of each kind.
 * If the two clocks differ by at most this much, the earlier release's state is
 * chosen. */
#define TIMETRAVEL_OVERLAP_NS (3600 * NS_PER_SEC)
/* A clock offset up to this size counts as ordinary clock error, and the answer
 * stays TIMETRAVEL_SURE. */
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
	bool relative; /* at_ns was computed from the present cluster time */
	/* True if a log entry was applied that is newer than the request. The
	 * log has then passed the time at which the request came. */
	bool had_entry;
};

struct timetravel_answer {
	struct moment moment;
	/* The state that was found may be older than the requested time.
	 * Changes made in the last behind_ns before that time may be missing
	 * from it. 0 if no change is missing. */
	int64_t behind_ns;
	enum timetravel_doubt doubt;
	/* The largest clock offset that was found, even if it is too small for
	 * a doubt; never negative. */
	int64_t offset_ns;
};

/* Finds the saved state of the tree for question->at_ns. Returns NOENT if that
 * time is neither in the retention window nor the time of a snapshot. Returns
 * BUSY if the log has not passed that time yet, so that the answer could still
 * change. */
RFS_MUST_USE enum rfs_err
timetravel_find(struct kv *kv, const struct meta *meta,
		const struct timetravel_question *question,
		struct timetravel_answer *answer);

/* Adds a reason for doubt to the answer. Only the reason with the largest
 * offset is kept. */
void timetravel_doubt(struct timetravel_answer *answer,
		      enum timetravel_doubt doubt, int64_t offset_ns);

/* Returns the earliest cluster time for which the retention window has a past
 * state, or 0 if the window is turned off. */
int64_t timetravel_oldest_ns(struct kv *kv, const struct meta *meta);

#endif
