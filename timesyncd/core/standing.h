/* Grades how well the evidence (common/evidence.h) backs the cluster's own
 * time. From that grade follows how long a host's clock that differs stays
 * uncorrected.
 *
 * Each answer of a node carries its "stance": the worth of its clock, and
 * whether that clock agrees with the cluster's time, is later or is earlier. A
 * node weighs the stances of its peers. A follower has no vote, and takes the
 * grade that most of its sources state.
 *
 * Only the weighing of evidence makes the cluster's own time jump. So such a
 * jump is an "order": all hosts follow it, regardless of step_limit's count and
 * max_change.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_STANDING_H
#define RAFTFS_TIMESYNCD_CORE_STANDING_H

#include "timesyncd/core/aim.h"
#include "timesyncd/core/hostdate.h"

/* Enough time for the nodes to hear each other, or for a script to set all
 * clocks. */
#define STANDING_BRIEF_NS (15 * NS_PER_SEC)
/* After a power cut, the last host may take this long to boot. */
#define STANDING_PATIENCE_NS (600 * NS_PER_SEC)

/* From the best to the worst. Packets hold these numbers. */
enum standing_grade {
	/* Evidence that no absent host can outvote backs the cluster's time. */
	STANDING_BACKED = 0,
	/* The hosts' clocks differ, or too few are heard. */
	STANDING_OPEN = 1,
	/* The cluster's time only continues a saved date, or the hosts' clocks
	 * are tied. */
	STANDING_DATELESS = 2,
	/* On a follower: no source serves its time by NTP. */
	STANDING_UNSERVED = 3,
};

/* The inputs of standing_update(), apart from the aim and the peers. */
struct standing_facts {
	/* A date that has certainly passed, as in struct evidence. */
	int64_t past_ns;
	/* The number of steps of the shift, or of moves of a mesh's date. */
	uint32_t steps;
	enum shiftline_word word;
	/* The fall-back clock; NULL if that is not being shown. */
	const struct timesync_clock *fallback;
	bool is_old; /* The aim belongs to an epoch that the peers have left. */
	bool meshed;
	bool open; /* a mesh's date may still move to that of absent hosts */
	bool abstains; /* follow_wall_clock is off */
	bool steers;   /* the host's clock is steered, or waits to be */
};

/* All zero at first. */
struct standing {
	enum standing_grade grade;
	/* The cluster's time was backed, and no majority has contradicted it
	 * since. */
	bool confirmed;
	uint32_t stance;
	/* The aim minus raw time at the last update, if the grade was
	 * STANDING_BACKED; otherwise 0. */
	int64_t backed_ns;
	/* The last line of the cluster's own time. Its epoch is 0 if there is
	 * none. */
	struct timesync_clock line;
	uint32_t steps; /* facts->steps as of `line`. */
	/* Raw time at which `line` jumped, while the jump is not known to be an
	 * order; otherwise 0. */
	int64_t jumped_ns;
	/* An order has moved the time. This host's vote ends once the date is
	 * no longer open. */
	bool moved;
	/* Raw time of the last order; 0 if there was none. */
	int64_t moved_ns;
};

/* Call after each aim_update(). Sets aim->wait, aim->orders and aim->breaks.
 * Calls hostdate_settle() on `date` when the time has evidence. */
void standing_update(struct standing *standing, struct aim *aim,
		     struct hostdate *date, const struct timesync *timeline,
		     const struct standing_facts *facts);

/* Returns this node's stance, to send to other nodes in server_hears. It uses
 * the bits above those of carrier_hears(). */
static inline uint32_t standing_for_nodes(const struct standing *standing)
{
	return standing->stance;
}

/* Returns the bits of server_hears to send to followers; usually 0. `shown` is
 * the clock that followers get, and `served` is the clock that NTP clients
 * get. */
uint32_t standing_for_followers(const struct standing *standing,
				const struct timesync_clock *shown,
				const struct timesync_clock *served,
				int64_t raw_ns);

#endif
