/* The history of this host's clock since the boot. It gives the clock's worth
 * as evidence for the date (common/evidence.h), its vote on the date, and the
 * date to save for the next boot. The worth changes as follows:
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

/* The part that is stored in a file, and so outlives the daemon. */
struct hostdate_record {
	/* boot_hash() of the boot that wrote the record; 0 if there is no
	 * record. */
	uint32_t boot;
	enum evidence_worth worth;
	int64_t booted_ns; /* the wall clock minus CLOCK_BOOTTIME */
	/* Raw time of the last step by somebody else; 0 if there was none. */
	int64_t set_raw_ns;
	/* While the steering moves the clock: the vote minus raw time. If it is
	 * 0, the vote is the wall clock. */
	int64_t vote_offset_ns;
	/* The saved date that this boot found; 0 if there was none. */
	int64_t found_ns;
	/* The date to save: one that has certainly been reached. 0 if none is
	 * known. */
	int64_t saved_ns;
};

/* One instant, as read from three clocks. */
struct hostdate_now {
	int64_t raw_ns, wall_ns, boot_ns;
};

struct hostdate {
	struct hostdate_record record;
	struct hostdate_now last;
	bool follows; /* The steering moves the clock. The caller sets it. */
};

/* `found` is the record of an earlier daemon, or all zero. */
void hostdate_init(struct hostdate *date, const struct hostdate_record *found,
		   uint32_t boot, struct hostdate_now now);

/* Call often, and before the other functions. Returns the step that somebody
 * else has made since the last call, or 0. */
int64_t hostdate_look(struct hostdate *date, struct hostdate_now now);

/* Call when this daemon has stepped the clock. */
void hostdate_stepped(struct hostdate *date, int64_t by_ns);

/* Call while this daemon does not steer the clock. `kept` means that another
 * daemon keeps it synchronised. */
void hostdate_unsteered(struct hostdate *date, bool kept);

/* Returns the step that would raise the clock to the saved date; 0 if no step
 * is due. */
int64_t hostdate_raise_ns(const struct hostdate *date);

/* Call when there is evidence that the date is raw time plus offset_ns.
 * `ordered` means that the date has just moved there, and overrules a clock
 * that was set before. */
void hostdate_settle(struct hostdate *date, int64_t offset_ns, bool ordered);

/* Call when nothing else tells this host a date. Its own clock then gives the
 * date to save. */
void hostdate_alone(struct hostdate *date);

struct evidence_clock hostdate_vote(const struct hostdate *date, int64_t raw_ns,
				    int64_t wall_ns);

static inline int64_t hostdate_past_ns(const struct hostdate *date)
{
	return date->record.found_ns;
}

#endif
