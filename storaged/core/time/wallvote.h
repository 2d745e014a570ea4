/* Decides from the voters' wall clocks where file time should go
 * (common/filetime.h).
 *
 * File time moves only as far as a majority of the voters asks, so a minority
 * of wrong clocks moves nothing. A step back breaks the order of ctimes (F6).
 * It needs all voters, and each must have been started with its present time.
 */
#ifndef RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H
#define RAFTFS_STORAGED_CORE_TIME_WALLVOTE_H

#include "common/filetime.h"
#include "common/interval.h"

/* A smaller error is not worth a log entry. */
#define WALLVOTE_TOLERANCE_NS (10 * NS_PER_MS)

struct wallvote {
	struct interval shift; /* contains its wall clock minus the stamps */
	bool set_back;	       /* while its storaged was running */
};

/* Contains the median of all voters' shifts; unlimited without a majority. */
struct interval wallvote_majority(const struct wallvote *votes, uint32_t count,
				  uint32_t voter_count);

bool wallvote_any_set_back(const struct wallvote *votes, uint32_t count);

/* Whether all voters ask for a step back from shift_ns. */
bool wallvote_all_earlier(const struct wallvote *votes, uint32_t count,
			  uint32_t voter_count, int64_t shift_ns);

#endif
