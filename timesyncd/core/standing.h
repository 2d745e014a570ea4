/* Decides whether the cluster's own time has evidence (common/evidence.h), or
 * is a guess. No host's clock is set to a guess, and a guess is not served as
 * synchronised.
 *
 * Each answer of a node carries its "stance": the worth of its clock, and
 * whether that clock agrees with the cluster's time, is later or is earlier. A
 * node weighs the stances of its peers. A node that has seen evidence for the
 * date tells the others, so the cluster keeps its date when nodes go away. A
 * follower has no vote, and takes the grade that most of its sources state.
 *
 * Only the weighing of evidence makes the cluster's own time jump. So such a
 * jump is an "order": all hosts follow it, regardless of step_limit's count and
 * max_change.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_STANDING_H
#define RAFTFS_TIMESYNCD_CORE_STANDING_H

#include "timesyncd/core/aim.h"
#include "timesyncd/core/hostdate.h"

/* The short wait before a host's clock that differs is corrected. It is enough
 * for the nodes to hear each other, or for a script to set all clocks. */
#define STANDING_BRIEF_NS (15 * NS_PER_SEC)
/* The long wait before a host's clock is corrected that agrees with most nodes'
 * clocks. The cluster's time should follow them instead. */
#define STANDING_PATIENCE_NS (600 * NS_PER_SEC)

enum standing_grade {
	/* UTC, the administrator or a majority of all hosts' clocks has given
	 * the cluster its date. */
	STANDING_BACKED,
	STANDING_GUESS,
	/* This grade occurs only on a host that is not a node. It means that
	 * none of the host's time sources would serve this time to NTP clients.
	 */
	STANDING_UNSERVED,
};

/* The inputs of standing_update(), apart from the time to follow and the peers.
 */
struct standing_facts {
	/* A date that has certainly passed, as in struct evidence. */
	int64_t past_ns;
	/* How often the cluster has moved its date by a jump. */
	uint32_t steps;
	enum shiftline_word word;
	/* The cluster's own time, also while users read UTC. */
	const struct timesync_clock *own;
	/* True if the time leader has changed, but this host still continues
	 * the previous leader's time. */
	bool is_old;
	bool meshed;
	/* True while standalone nodes have not confirmed their date, so that
	 * absent hosts may still outvote it. */
	bool open;
	/* True if the option follow_wall_clock is off, so that this host's
	 * clock has no vote on the date. */
	bool abstains;
	/* True if this daemon steers the host's clock, even if a correction is
	 * delayed at present. */
	bool steers;
};

/* All zero at first. */
struct standing {
	enum standing_grade grade;
	/* True if the cluster's time has had enough evidence, and has not
	 * lost it by a jump. */
	bool confirmed;
	/* facts->own, ->steps and ->word at the last update that had an own
	 * time. The epoch is 0 before that. */
	struct timesync_clock own;
	uint32_t own_steps;
	enum shiftline_word own_word;
	uint32_t stance;
	/* The cluster's time minus raw time at the last update, if the grade
	 * was STANDING_BACKED then; otherwise 0. */
	int64_t backed_ns;
	/* The cluster's own time at the last update. Its epoch is 0 if there is
	 * none. */
	struct timesync_clock line;
	uint32_t steps; /* facts->steps as of `line`. */
	/* When the cluster's own time (`line`) jumps, it is unknown at first
	 * whether the cluster has moved its date on purpose. Until that is
	 * known, this is the raw time of the jump; otherwise 0. */
	int64_t jumped_ns;
	/* True from a deliberate move of the cluster's date until the new date
	 * has evidence. This host's wall clock then stops voting for the old
	 * date. */
	bool moved;
	/* Raw time of the last deliberate move of the date; 0 if there was
	 * none. */
	int64_t moved_ns;
};

/* Grades the evidence for the cluster's date, and decides how long this host's
 * clock waits before it is corrected. Call it after each aim_update(). Sets
 * aim->is_guess, aim->has_word, aim->wait, aim->orders and aim->breaks. Calls
 * hostdate_settle() on `date` when the time has evidence. */
void standing_update(struct standing *standing, struct aim *aim,
		     struct hostdate *date, const struct timesync *timeline,
		     const struct standing_facts *facts);

/* Returns the bits that tell other nodes how this host's wall clock compares
 * with the cluster's time. They are sent in server_hears, above the bits of
 * carrier_hears(). */
static inline uint32_t standing_for_nodes(const struct standing *standing)
{
	return standing->stance;
}

/* Returns true if `hears`, from a node's answer, has the bits of
 * standing_for_nodes(). Only a release that is too old to be a peer omits them.
 */
bool standing_is_told(uint32_t hears);

/* Returns the bits that tell followers how certain the cluster's date is, for
 * server_hears; usually 0. `shown` is the clock that followers get, and
 * `served` is the clock that NTP clients get. */
uint32_t standing_for_followers(const struct standing *standing,
				const struct timesync_clock *shown,
				const struct timesync_clock *served,
				int64_t raw_ns);

#endif
