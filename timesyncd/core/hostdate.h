/* The history of this host's clock since the boot: its worth as evidence for
 * the date (common/evidence.h), its vote, and the date to save for the next
 * boot.
 *
 *	at the boot: LOST behind the saved date, else BOOTED
 *	any --somebody else steps the clock--> SET
 *	any --another daemon reports it synchronised--> KEPT
 *	any --the steering moves it to a date that has evidence--> STEERED
 *	SET --that date agrees, without steering--> KEPT
 *	  but SET to another date is UNDONE at first, for EVIDENCE_SETTING_NS
 *	STEERED, UNDONE --the steering ends--> KEPT
 *
 * A step shows as a change of the wall clock minus CLOCK_BOOTTIME, which no
 * slew and no suspend causes. So a daemon also finds the steps made while it
 * was down.
 *
 * The vote outlasts the steering's correction until the clock is STEERED. So
 * late hosts, or an administrator who sets one host after the other, can still
 * make a majority with it.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_HOSTDATE_H
#define RAFTFS_TIMESYNCD_CORE_HOSTDATE_H

#include "common/evidence.h"

/* The part that outlives the daemon. */
struct hostdate_record {
	uint32_t boot; /* boot_hash(); 0: there is no record */
	enum evidence_worth worth;
	int64_t booted_ns;  /* the wall clock minus CLOCK_BOOTTIME */
	int64_t set_raw_ns; /* the last step by somebody else; 0: none */
	/* The vote minus raw, once the clock is steered; 0: the wall clock. */
	int64_t vote_offset_ns;
	int64_t found_ns; /* the saved date at the boot; 0: none */
	int64_t saved_ns; /* this date has been reached; 0: none is known */
};

/* One instant by three clocks. */
struct hostdate_now {
	int64_t raw_ns, wall_ns, boot_ns;
};

struct hostdate {
	struct hostdate_record record;
	struct hostdate_now last;
	bool follows; /* the steering moves the clock; the caller sets it */
};

/* `found` is the record of an earlier daemon, or all zero. */
void hostdate_init(struct hostdate *date, const struct hostdate_record *found,
		   uint32_t boot, struct hostdate_now now);

/* Call often, and before the other functions. Returns the step that somebody
 * else has made since the last call, or 0. */
int64_t hostdate_look(struct hostdate *date, struct hostdate_now now);

/* This daemon has stepped the clock. */
void hostdate_stepped(struct hostdate *date, int64_t by_ns);

/* This daemon does not steer the clock. kept: another daemon does. */
void hostdate_unsteered(struct hostdate *date, bool kept);

/* The step that raises the clock to the saved date; 0: none is due. */
int64_t hostdate_raise_ns(const struct hostdate *date);

/* There is evidence that the date is raw plus offset_ns. ordered: it has just
 * moved there, and overrules a clock that was set before. */
void hostdate_settle(struct hostdate *date, int64_t offset_ns, bool ordered);

/* Nothing else tells this host a date, so its own clock is the one to save. */
void hostdate_alone(struct hostdate *date);

struct evidence_clock hostdate_vote(const struct hostdate *date, int64_t raw_ns,
				    int64_t wall_ns);

static inline int64_t hostdate_past_ns(const struct hostdate *date)
{
	return date->record.found_ns;
}

#endif
