/* The nodes' vote on cluster time ("file time", common/filetime.h). This covers
 * each voter's answer, and how the leader weighs the answers by the ranking of
 * evidence (common/evidence.h).
 *
 * A date that the administrator has set is called the "word". It is recorded
 * together with the offset of cluster time (common/shiftline.h). The word
 * outranks the hosts' clocks until a majority of them shows that date without
 * being steered to it. From then on these clocks keep the date.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H
#define RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H

#include "common/evidence.h"
#include "common/filetime.h"
#include "common/interval.h"

/* An error of cluster time below this is not worth a log entry to correct it.
 */
#define WALLVOTE_TOLERANCE_NS (10 * NS_PER_MS)
/* After a start, the configured time references get this long to answer. Only
 * then may the wall clock vote in their place. */
#define WALLVOTE_REFERENCE_PATIENCE_NS (20 * NS_PER_SEC)

/* The clocks of one node at one instant; times are Unix time. */
struct wallvote_host {
	int64_t file_ns; /* cluster time; 0 if this node does not know it */
	/* UTC; 0 if this node has no reading with a known error */
	int64_t utc_ns;
	int64_t wall_ns;
	/* The wall clock without timesyncd's corrections, and its weight as
	 * evidence. `worth` is EVIDENCE_ABSENT if timesyncd has not reported
	 * it. */
	int64_t own_ns;
	enum evidence_worth worth;
	/* True if timesyncd steers this host's wall clock (the option
	 * discipline_system_clock). */
	bool steers;
	bool follows_utc;   /* the clock is steered to UTC, also in holdover */
	bool follows_files; /* own_ns is steered to cluster time */
	bool has_reference;
	bool had_utc;	/* the node has had UTC since this process started */
	int64_t age_ns; /* the time since this process started */
};

struct wallvote_answer {
	int64_t time_ns;
	enum evidence_worth worth; /* EVIDENCE_ABSENT means no vote */
	bool is_utc;
};

struct wallvote_answer wallvote_answer(const struct wallvote_host *host);

/* One node's vote on the date, as the leader has measured it. */
struct wallvote {
	/* Bounds for the voter's clock minus the log's time. */
	struct interval shift;
	enum evidence_worth worth;
	bool is_utc;
	/* Log time at which the voter's clock was last set; 0 if it was not set
	 * since its boot. */
	int64_t set_ts_ns;
};

#define WALLVOTE_VOTERS_MAX 16u

struct wallvote_round {
	const struct wallvote *votes;
	uint32_t count; /* number of votes; at most voter_count */
	uint32_t voter_count;
	int64_t ts_ns; /* log time at which the round began */
};

struct wallvote_verdict {
	enum evidence_rank rank;
	/* The range of offsets from log time to cluster time that the votes
	 * allow. */
	struct interval most;
	/* The lowest offset from log time to cluster time that a step of the
	 * time may set. */
	int64_t floor_ns;
	/* If cluster time is ahead of the votes by up to this much, it is
	 * slewed instead of being stepped back. */
	int64_t slewed_ns;
	/* True while a date that the administrator has set overrides the hosts'
	 * clocks. The field `most` then still describes the hosts' clocks, so
	 * it must not be used to correct cluster time. */
	bool is_held;
};

/* Returns true if the administrator has set the date so shortly before the log
 * time ts_ns that a voter may not know it yet. */
bool wallvote_is_word_new(const struct shiftline *line, int64_t ts_ns);

/* Weighs a round of votes on the date. `time` is the state of cluster time at
 * any log entry since the round began. */
struct wallvote_verdict wallvote_weigh(const struct wallvote_round *round,
				       const struct filetime *time);

#endif
