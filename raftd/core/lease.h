/* Proves limits for the age of an entry. Every lease rule rests on these
 * limits. D is the duration of a lease.
 *
 * "The log is the lease" (LeaseGuard): a node reads by lease only while the
 * last committed entry is surely younger than its D. A new leader commits
 * nothing before every entry that it inherited is surely older than its D. Both
 * nodes may be in doubt at once, but they can never prove opposite things. The
 * log gives each entry its D (setting.c), so both nodes use the same value.
 *
 * The age of an entry is measured on its own timeline, the raw clock of the
 * leader that made it. Three ways to know something about it:
 *
 *   exactly    this node made it in this term: its own raw clock says all
 *   interval   an interval once known for that timeline, carried on by this
 *		node's raw clock and widened for any two oscillators (I5)
 *   duration   the entry was made before this node received it, so it is older
 *		than D once this node counted D(1 + 2 rho) since then (I6)
 *
 * A reader uses only 4/5 of D (reads_lease.c). So once any raw clock has
 * counted D since an entry was made, its lease is over on all clocks (I19). The
 * leases of all earlier entries with the same or a shorter D are then over too.
 * setting.c chooses which entries to check.
 *
 * The margins of 2 rho are an extra reserve; I19 holds without them.
 */
#ifndef RAFTFS_RAFTD_CORE_LEASE_H
#define RAFTFS_RAFTD_CORE_LEASE_H

#include "raftd/core/raft.h"

#define LEASE_EPOCHS_MAX 4

/* What this node knows of the leaders' clocks. Each leader's clock gives one
 * timeline, named by its term (epoch). This holds the last trustworthy reading
 * of each timeline, and the log's hand-over records, which convert between
 * timelines (I3, I9). */
struct lease_clock {
	/* rho: the most that two raw clocks' rates differ */
	uint32_t max_rate_ppb;
	/* The log's hand-over records, which convert times from one leader's
	 * clock to the next leader's. Borrowed; NULL if there are none. */
	const struct raft_window *window;
	struct lease_reading {
		uint64_t epoch; /* 0 if this slot is free */
		int64_t raw_ns;
		struct interval time;
	} readings[LEASE_EPOCHS_MAX];
};

void lease_clock_init(struct lease_clock *clock, uint32_t max_rate_ppb);

/* Records that at raw_ns, the time of the leader of term `epoch` was surely
 * within `time`. raw_ns must not be earlier than that of any previous reading.
 * If all slots are used, the oldest epoch is dropped. */
void lease_clock_note(struct lease_clock *clock, uint64_t epoch, int64_t raw_ns,
		      struct interval time);

/* Forgets all readings. Call it when this node's raw clock was disrupted
 * (I7). */
void lease_clock_forget(struct lease_clock *clock);

/* Converts this node's raw_ns to the time on the clock of the leader of term
 * `epoch`. raw_ns must not be earlier than any reading in *clock. If *clock has
 * no reading of that leader's clock, a later leader's time is converted by the
 * log's hand-over record. Returns an empty interval if the time is unknown. */
struct interval lease_clock_at(const struct lease_clock *clock, uint64_t epoch,
			       int64_t raw_ns);

/* Returns the newest epoch that has a reading; 0 if there is none. */
uint64_t lease_clock_newest(const struct lease_clock *clock);

/* An entry whose age is to be judged: its stamp, and the raw time at which this
 * node received it. */
struct lease_entry {
	struct raft_stamp stamp;
	int64_t received_raw_ns;
};

/* Returns the first raw instant, not before raw_ns, at which the entry is
 * surely older than duration_ns. Either its timestamp or the time since its
 * receipt may prove that. */
int64_t lease_older_from(const struct lease_clock *clock,
			 const struct lease_entry *entry, int64_t duration_ns,
			 int64_t raw_ns);

/* For an entry that this node made in its present term: returns the last raw
 * time at which the entry is younger than duration_ns. */
int64_t lease_own_until(int64_t created_raw_ns, int64_t duration_ns);

/* Returns the last raw instant, on this node's clock, of a lease that another
 * node granted. The lease lasts remaining_ns on the granting node's clock, and
 * is counted from our question at asked_raw_ns. */
int64_t lease_granted_until(const struct lease_clock *clock,
			    int64_t asked_raw_ns, int64_t remaining_ns);

/* Sets *until_raw_ns to the last raw instant at which another leader's entry is
 * surely younger than duration_ns, judged by its timestamp. Returns false if
 * that instant has passed, or if that leader's time is unknown. */
bool lease_inherited_until(const struct lease_clock *clock,
			   const struct lease_entry *entry,
			   int64_t duration_ns, int64_t raw_ns,
			   int64_t *until_raw_ns);

#endif
