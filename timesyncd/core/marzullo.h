/* Finds what a majority of clocks agrees on, and so tells truechimers from
 * falsetickers.
 *
 * This is the intersection of Marzullo and RFC 5905, in the form that stays
 * true while fewer than half of the claims are wrong. The result is the hull of
 * all points that a majority of the claims covers. The region where the most
 * claims overlap is narrower, but one liar can pull that region off the truth.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_MARZULLO_H
#define RAFTFS_TIMESYNCD_CORE_MARZULLO_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"

#define MARZULLO_CLAIMS_MAX 32
#define MARZULLO_ANY	    ((struct interval){INT64_MIN, INT64_MAX})

struct selection {
	struct interval interval;   /* empty when no majority agrees */
	/* The number of claims that overlap `interval`. */
	uint32_t truechimers;
	uint32_t falsetickers;	    /* The number of the other claims. */
	/* Bit i is set if claims[i] overlaps `interval`. */
	uint32_t truechimer_mask;
};

/* Returns the interval on which a majority of `claims` agrees, and which claims
 * overlap it. An empty claim agrees with nothing. count is from 0 to
 * MARZULLO_CLAIMS_MAX. */
struct selection marzullo_select(const struct interval *claims, uint32_t count);

/* Returns the smallest interval around all points that a majority of `voters`
 * may accept. `count` of them have made a claim, and each of the others may
 * accept any point. So the result contains the truth while fewer than half of
 * the voters are wrong, whoever is absent. It is MARZULLO_ANY if the absent
 * voters are a majority. */
struct interval marzullo_possible(const struct interval *claims, uint32_t count,
				  uint32_t voters);

static inline bool selection_has(const struct selection *s, uint32_t i)
{
	return (s->truechimer_mask >> i & 1) != 0;
}

#endif
