/* A dispute opens when a source that used to agree contradicts our bound.
 * Either that source is wrong, or our raw clock was paused. After a pause, all
 * earlier answers are wrong together.
 *
 *	none --such an answer--> open --a majority of new answers--> none
 *	open --as many new answers for the bound as against it--> none
 *
 * When a dispute opens, earlier answers lose their votes, and all sources are
 * asked again. While it is open, the clock is not SYNCED, and the bound covers
 * both our time and the source's.
 *
 * A source can open no further dispute until it has agreed again. A source that
 * lost must also wait a minute, and four times as long after each further loss.
 * So one liar can neither keep a clock out of SYNCED nor cause a flood of
 * requests.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISPUTE_H
#define RAFTFS_TIMESYNCD_CORE_DISPUTE_H

#include "timesyncd/core/bound.h"
#include "timesyncd/core/select.h"

struct peer;
struct timesync;

/* One source's part in disputes. All zero at the start. */
struct dispute_party {
	/* The source's last claim agreed with the bound, and was not
	 * outvoted. */
	bool agreed;
	/* The source's last claim contradicted the bound when it arrived. */
	bool dissents;
	/* A dispute took the source's vote, and the source has not answered
	 * since. */
	bool recalled;
	int64_t lost_ns; /* Raw time at which the source last lost a dispute. */
	/* How long after lost_ns the source may open another dispute. */
	int64_t wait_ns;
};

/* All zero if there is no dispute. */
struct dispute {
	bool open;
	bool by_reference;
	bool overruled; /* most references have contradicted the bound */
	uint32_t source;
	struct bound_witness claim;
};

/* Call after an answer of `peer` was accepted; it may open a dispute. asked_ns
 * is the raw time of the request. */
void dispute_note_answer(struct timesync *t, struct peer *peer,
			 int64_t asked_ns, int64_t raw_ns);

/* Returns true if the dissenting claim of t->peers[index] must wait for the
 * sources that are being asked again. Otherwise the two fastest nodes would be
 * a majority. */
bool dispute_defers(const struct timesync *t, uint32_t index);

/* Ends the dispute if its source has lost. Call it after a judgement that kept
 * our own last interval, the extrapolation. `confirmed` means that a majority
 * has confirmed that interval. */
void dispute_settle(struct timesync *t, int64_t raw_ns, bool confirmed);

/* Ends the dispute because the extrapolation was dropped, which leaves nothing
 * to dispute. */
void dispute_drop(struct timesync *t);

/* Returns t->truth for publication. During a dispute, the interval is widened
 * to cover the disputing claim. */
struct bound_witness dispute_cover(const struct timesync *t, int64_t raw_ns);

#endif
