/* The vote on file time (common/filetime.h): each voter's answer, and how the
 * leader weighs the answers by the ranking of evidence (common/evidence.h).
 *
 * A date that the administrator has set, the "word", is recorded as a mark in
 * the shift's line (common/shiftline.h). The word outranks the hosts' clocks
 * until a majority of them shows that date. From then on these clocks keep the
 * date.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H
#define RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H

#include "common/evidence.h"
#include "common/filetime.h"
#include "common/interval.h"

/* A smaller error is not worth a log entry. */
#define WALLVOTE_TOLERANCE_NS (10 * NS_PER_MS)
/* The references get this long to answer before a wall clock stands in. */
#define WALLVOTE_REFERENCE_PATIENCE_NS (20 * NS_PER_SEC)

/* The clocks of one node at one instant; times are Unix time. */
struct wallvote_host {
	int64_t file_ns; /* file time; 0 if this node does not know it */
	int64_t utc_ns;	 /* 0 if this node has no bound to UTC */
	int64_t wall_ns;
	/* The wall clock without timesyncd's corrections, and its weight as
	 * evidence. `worth` is EVIDENCE_ABSENT if timesyncd has not reported
	 * it. */
	int64_t own_ns;
	enum evidence_worth worth;
	bool steers;	    /* the option discipline_system_clock */
	bool follows_utc;   /* the clock is steered to UTC, also in holdover */
	bool follows_files; /* own_ns is steered to file time */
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

/* An answer as the leader has measured it. */
struct wallvote {
	struct interval shift; /* bounds of the voter's time minus the stamps */
	enum evidence_worth worth;
	bool is_utc;
	/* The stamp at which the voter's clock was last set; 0 if it was not
	 * set since its boot. */
	int64_t set_ts_ns;
};

#define WALLVOTE_VOTERS_MAX 16u

struct wallvote_round {
	const struct wallvote *votes;
	uint32_t count; /* number of votes; at most voter_count */
	uint32_t voter_count;
	int64_t ts_ns; /* the stamp at which the round began */
	/* The shift without the jump of a cold start, while no majority has
	 * confirmed that jump. Otherwise INT64_MAX. */
	int64_t past_shift_ns;
};

struct wallvote_verdict {
	enum evidence_rank rank;
	struct interval most; /* shifts that the evidence allows */
	int64_t floor_ns;     /* no step may end at a lower shift */
	/* Evidence that is earlier by up to this much is followed by a slew,
	 * not by a step back. */
	int64_t slewed_ns;
	/* The administrator's date still holds; `most` is from weaker
	 * evidence. */
	bool is_held;
	bool confirms; /* a majority confirms that file time is not ahead */
};

/* Weighs a round of votes. `time` may be for any stamp since the round
 * began. */
struct wallvote_verdict wallvote_weigh(const struct wallvote_round *round,
				       const struct filetime *time);

#endif
