/* The vote on file time (common/filetime.h): each voter's answer, and the
 * leader's count by the order of evidence (common/evidence.h).
 *
 * The administrator's word is a mark in the line (common/shiftline.h). It
 * outranks the hosts' clocks until a majority of them shows that date. From
 * then on these clocks carry it.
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
	int64_t file_ns; /* 0: this node cannot tell */
	int64_t utc_ns;	 /* 0: it has no bound to UTC */
	int64_t wall_ns;
	/* The wall clock without the steering's corrections, and its worth.
	 * ABSENT: timesyncd has not told. */
	int64_t own_ns;
	enum evidence_worth worth;
	bool steers;	    /* the option discipline_system_clock */
	bool follows_utc;   /* the clock is steered to UTC, also in holdover */
	bool follows_files; /* own_ns is steered to file time */
	bool has_reference;
	bool had_utc;	/* since the start of this process, */
	int64_t age_ns; /* which is so long ago */
};

struct wallvote_answer {
	int64_t time_ns;
	enum evidence_worth worth; /* ABSENT: no vote */
	bool is_utc;
};

struct wallvote_answer wallvote_answer(const struct wallvote_host *host);

/* An answer as the leader has measured it. */
struct wallvote {
	struct interval shift; /* contains its time minus the stamps */
	enum evidence_worth worth;
	bool is_utc;
	int64_t set_ts_ns; /* when the clock was last set; 0: not since its boot
			    */
};

#define WALLVOTE_VOTERS_MAX 16u

struct wallvote_round {
	const struct wallvote *votes;
	uint32_t count; /* of voter_count */
	uint32_t voter_count;
	int64_t ts_ns; /* the stamp at which it began */
	/* The shift without the jump of a cold start, while no majority has
	 * confirmed that jump. Otherwise INT64_MAX. */
	int64_t past_shift_ns;
};

struct wallvote_verdict {
	enum evidence_rank rank;
	struct interval most; /* shifts that the evidence allows */
	int64_t floor_ns;     /* no step may end at a lower shift */
	int64_t slewed_ns; /* up to this much, an earlier time is slewed to */
	bool is_held;	   /* the word stands, and `most` is weaker evidence */
	bool confirms;	   /* file time is not ahead of a majority */
};

/* `time` may be of any stamp since the round began. */
struct wallvote_verdict wallvote_weigh(const struct wallvote_round *round,
				       const struct filetime *time);

#endif
