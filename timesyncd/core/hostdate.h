/* Tracks what has happened to this host's wall clock since the boot. From that
 * follow the host's vote on the cluster's date, and the date to save for the
 * next boot. So does the clock's "worth": how far it can be trusted to tell the
 * date (common/evidence.h). "Steering" means this daemon's own corrections of
 * the clock. The worth changes as follows:
 *
 *	at the boot: LOST if behind the saved date, else BOOTED
 *	any --somebody else steps the clock--> SET
 *	any --another daemon reports it synchronised--> KEPT
 *	any --the steering moves it to a date that has evidence--> STEERED
 *	SET --a date with evidence agrees, without steering--> KEPT
 *	STEERED, UNDONE --the steering ends--> KEPT
 *
 * If the steering moves a SET clock to another date, the clock is UNDONE until
 * EVIDENCE_SETTING_NS after it was set, and only then STEERED.
 *
 * A step shows as a change of the wall clock minus CLOCK_BOOTTIME. No slew and
 * no suspend changes that difference. So a daemon also finds the steps that
 * were made while it was down.
 *
 * Until the clock is STEERED, the vote ignores the steering's corrections. So
 * it can still form a majority with hosts that boot late, or with hosts that an
 * administrator sets one after the other.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_HOSTDATE_H
#define RAFTFS_TIMESYNCD_CORE_HOSTDATE_H

#include "common/evidence.h"

/* The year 2229. The kernel takes any earlier date, and no sum overflows. */
#define HOSTDATE_MOST_NS (INT64_MAX / 9 * 8)

/* What is known about this host's wall clock. It is stored in a file, and so
 * outlives the daemon. */
struct hostdate_record {
	/* boot_hash() of the boot that wrote the record; 0 if there is no
	 * record. */
	uint32_t boot;
	enum evidence_worth worth;
	int64_t booted_ns; /* the wall clock minus CLOCK_BOOTTIME */
	/* Raw time at which another program last stepped the wall clock; 0 if
	 * none has. */
	int64_t set_raw_ns;
	/* The host's vote on the cluster's date is raw time plus this offset.
	 * That keeps this daemon's own corrections of the wall clock out of the
	 * vote. If it is 0, the vote is the wall clock. */
	int64_t vote_offset_ns;
	/* The date that an earlier boot had saved, as Unix time; 0 if there was
	 * none. */
	int64_t found_ns;
	/* The date to save for the next boot, as Unix time: one that has
	 * certainly been reached. 0 if none is known. */
	int64_t saved_ns;
	/* The host's *count* is CLOCK_BOOTTIME plus count_ns: the last date
	 * that had evidence, plus the time that this host has counted since.
	 * The battery clock counts the time between two boots. */
	int64_t count_ns;
	/* True if that date had its evidence in this boot. */
	bool had_date;
};

/* One instant, as read from three clocks. */
struct hostdate_now {
	int64_t raw_ns, wall_ns, boot_ns;
};

struct hostdate {
	struct hostdate_record record;
	struct hostdate_now last;
	/* True while this daemon corrects the wall clock. The caller sets it.
	 */
	bool follows;
};

/* `found` is the record that an earlier run of the daemon has saved, or all
 * zero. `boot` identifies the present boot. */
void hostdate_init(struct hostdate *date, const struct hostdate_record *found,
		   uint32_t boot, struct hostdate_now now);

/* Checks whether another program has stepped the wall clock since the last
 * call. Returns that step in ns, or 0. Call it often, and before the other
 * functions. */
int64_t hostdate_look(struct hostdate *date, struct hostdate_now now);

/* Call when this daemon has stepped the clock. */
void hostdate_stepped(struct hostdate *date, int64_t by_ns);

/* Call while this daemon does not steer the clock. `kept` means that another
 * daemon keeps it synchronised. */
void hostdate_unsteered(struct hostdate *date, bool kept);

/* Returns the forward step in ns that would bring the wall clock up to the
 * saved date; 0 if no step is due. */
int64_t hostdate_raise_ns(const struct hostdate *date);

/* Call when there is evidence that the true date is raw time plus offset_ns.
 * That date is then saved for the next boot. `ordered` means that the cluster
 * has just moved its date there on purpose. It then overrules a different date
 * to which somebody has set this host's clock. */
void hostdate_settle(struct hostdate *date, int64_t offset_ns, bool ordered);

/* Call when this host has no source for the date. Its own wall clock then gives
 * the date to save for the next boot. */
void hostdate_alone(struct hostdate *date);

struct evidence_clock hostdate_vote(const struct hostdate *date, int64_t raw_ns,
				    int64_t wall_ns);

/* Call while the cluster's own time has evidence. date_ns is that time at the
 * last hostdate_look(). */
void hostdate_count_from(struct hostdate *date, int64_t date_ns);

/* Returns the host's count (see count_ns) at the last hostdate_look(). */
static inline int64_t hostdate_count_ns(const struct hostdate *date)
{
	return date->last.boot_ns + date->record.count_ns;
}

static inline int64_t hostdate_past_ns(const struct hostdate *date)
{
	return date->record.found_ns;
}

#endif
