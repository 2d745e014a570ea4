/* A "dispute" opens when a time source that used to agree gives a time outside
 * our error bound. Either that source is wrong, or our raw clock was paused.
 * After a pause, all earlier answers are wrong together. The states of a
 * dispute:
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

/* What is recorded about one time source for disputes, in which a source
 * contradicts our error bound. All zero at the start. */
struct dispute_party {
	/* True if the source's last time agreed with our error bound, and no
	 * majority contradicted it. */
	bool agreed;
	/* True if the source's last time was outside our error bound when it
	 * arrived. */
	bool dissents;
	/* True if a dispute has made the source's last answer invalid, and the
	 * source has not answered since. */
	bool recalled;
	/* Raw time at which other sources last refuted this source in a
	 * dispute. */
	int64_t lost_ns;
	/* How long after lost_ns the source may open another dispute. */
	int64_t wait_ns;
};

/* A dispute: one source has contradicted our error bound, and all sources are
 * being asked again. All zero if no dispute is open. */
struct dispute {
	bool open;
	bool by_reference;
	bool overruled; /* most references have contradicted the bound */
	uint32_t source;
	struct bound_witness claim;
	int64_t round_ns; /* raw time at which the source was asked */
};

/* Compares an accepted answer of `peer` with our error bound. A contradiction
 * may open a dispute, in which all sources are asked again. asked_ns is the raw
 * time of the request. */
void dispute_note_answer(struct timesync *t, struct peer *peer,
			 int64_t asked_ns, int64_t raw_ns);

/* Returns true if the node t->peers[index] contradicts our time, and must be
 * ignored for now. A contradiction makes us discard the earlier answers and ask
 * all sources again. The node is ignored until those sources have answered.
 * Otherwise the first two answers alone could form a majority. */
bool dispute_defers(const struct timesync *t, uint32_t index);

/* Ends an open dispute if the source that contradicted our error bound has been
 * proved wrong. Call it after each source selection that has not replaced our
 * own time interval. `confirmed` is true if a majority of the sources agrees
 * with that interval. */
void dispute_settle(struct timesync *t, int64_t raw_ns, bool confirmed);

/* Ends the dispute because our own interval for the time was dropped, which
 * leaves nothing to dispute. */
void dispute_drop(struct timesync *t);

/* Returns t->truth, our interval for the time, as it must be published. While a
 * source disputes that interval, the result is widened to cover that source's
 * time too, and that of each further reference that contradicts it. */
struct bound_witness dispute_cover(const struct timesync *t, int64_t raw_ns);

#endif
