/* A source that used to agree contradicts the bound. Either it is wrong, or our
 * raw clock was paused, and then all earlier answers are wrong together.
 *
 *	none --such an answer--> open --a majority of new answers--> none
 *	open --as many new answers for the bound as against it--> none
 *
 * At the opening, earlier answers lose their votes, and all sources are asked.
 * While it is open, the clock is not SYNCED and the bound covers both times.
 *
 * A source opens no further dispute until it has agreed again. If it lost, it
 * also waits a minute, and four times as long after each further loss. So one
 * liar can neither keep a clock down nor cause a flood.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISPUTE_H
#define RAFTFS_TIMESYNCD_CORE_DISPUTE_H

#include "timesyncd/core/bound.h"
#include "timesyncd/core/select.h"

struct peer;
struct timesync;

/* One source. All zero at the start. */
struct dispute_party {
	bool agreed;	 /* its last claim met the bound, and is not outvoted */
	bool dissents;	 /* its last claim missed the bound when it came */
	bool recalled;	 /* it lost its vote, and has not answered since */
	int64_t lost_ns; /* raw: its last dispute ended */
	int64_t wait_ns; /* from then until it may open another */
};

/* All zero: none. */
struct dispute {
	bool open;
	bool by_reference;
	bool overruled; /* most references have contradicted the bound */
	uint32_t source;
	struct bound_witness claim;
};

/* After the answer of `peer` to a request of asked_ns was taken. */
void dispute_note_answer(struct timesync *t, struct peer *peer,
			 int64_t asked_ns, int64_t raw_ns);

/* The claim of the node at that index must wait for the sources that are asked
 * again. Otherwise the fastest two nodes would be a majority. */
bool dispute_defers(const struct timesync *t, uint32_t index);

/* After a judgement that kept the extrapolation. confirmed: by a majority. */
void dispute_settle(struct timesync *t, int64_t raw_ns, bool confirmed);

/* The extrapolation is dropped, so nothing is left to dispute. */
void dispute_drop(struct timesync *t);

/* t->truth for publication: widened to the claim of an open dispute. */
struct bound_witness dispute_cover(const struct timesync *t, int64_t raw_ns);

#endif
