/* The standing of the cluster's own time by the order of evidence
 * (common/evidence.h), and how long a host's clock that differs resists it.
 *
 * Each answer of a node has its *stance*: the worth of its clock, and whether
 * that clock agrees with the cluster's time, is later or is earlier. A node
 * weighs the stances of its peers. A follower has no vote, and takes the
 * standing that most of its sources state.
 *
 * Only the order of evidence makes the cluster's own time jump. So such a jump
 * is an order to all hosts, which their limits for sources do not stop.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_STANDING_H
#define RAFTFS_TIMESYNCD_CORE_STANDING_H

#include "timesyncd/core/aim.h"
#include "timesyncd/core/hostdate.h"

/* For the nodes to hear each other, or for a loop that sets all clocks. */
#define STANDING_BRIEF_NS (15 * NS_PER_SEC)
/* After a power cut, the last host may take this long to boot. */
#define STANDING_PATIENCE_NS (600 * NS_PER_SEC)

/* From the best to the worst. Packets hold these numbers. */
enum standing_grade {
	STANDING_BACKED = 0,   /* by evidence that no absent host can outvote */
	STANDING_OPEN = 1,     /* the clocks differ, or too few are heard */
	STANDING_DATELESS = 2, /* it only continues the past, or is tied */
	STANDING_UNSERVED = 3, /* no source of a follower serves it by NTP */
};

/* All that is known besides the aim and the peers. */
struct standing_facts {
	int64_t past_ns; /* as in struct evidence */
	uint32_t steps;	 /* of the shift, or moves of a mesh's date */
	enum shiftline_word word;
	const struct timesync_clock *fallback; /* NULL: it is not shown */
	bool is_old; /* the aim is of an epoch that the peers have left */
	bool meshed;
	bool open; /* a mesh's date may still move to that of absent hosts */
	bool abstains; /* follow_wall_clock is off */
	bool steers;   /* the host's clock is steered, or waits to be */
};

/* All zero at first. */
struct standing {
	enum standing_grade grade;
	bool confirmed; /* it was BACKED, and no majority has contradicted since
			 */
	uint32_t stance;
	int64_t backed_ns; /* the last time minus raw, if it was BACKED; or 0 */
	struct timesync_clock line; /* the last own time; epoch 0: none */
	uint32_t steps;		    /* of its shift */
	int64_t jumped_ns; /* raw: it jumped, not yet by a known order; or 0 */
	bool moved;	   /* votes are to end when it is not open */
	int64_t moved_ns;  /* raw; 0: never */
};

/* Call after each aim_update(). Sets the wait, the orders and the breaks of the
 * aim, and tells `date` of a time that has evidence. */
void standing_update(struct standing *standing, struct aim *aim,
		     struct hostdate *date, const struct timesync *timeline,
		     const struct standing_facts *facts);

/* The bits of server_hears above those of the mesh, for other nodes. */
static inline uint32_t standing_for_nodes(const struct standing *standing)
{
	return standing->stance;
}

/* The same for followers, which are told `shown`; usually 0. NTP clients get
 * `served`. */
uint32_t standing_for_followers(const struct standing *standing,
				const struct timesync_clock *shown,
				const struct timesync_clock *served,
				int64_t raw_ns);

#endif
