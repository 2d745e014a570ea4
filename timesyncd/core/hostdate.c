/* Tracks how far this host's wall clock can be trusted to tell the date, and
 * advances the date that is saved for the next boot. */
#include "timesyncd/core/hostdate.h"

#include <stdlib.h>
#include <sys/param.h>

/* A smaller step does not count as setting the clock, because it may be a leap
 * second. */
#define STEP_LEAST_NS (EVIDENCE_SAME_NS + 100 * NS_PER_MS)

/* The count keeps the distance from the wall clock that it had in the last
 * boot. In a first boot, it begins at the wall clock. So it does if it would
 * lie before the saved date, because the battery clock was then set back. */
static int64_t resumed_count_ns(const struct hostdate_record *was,
				struct hostdate_now now)
{
	const int64_t booted_ns = now.wall_ns - now.boot_ns;
	int64_t count_ns = units_add_sat(
		booted_ns, units_add_sat(was->count_ns, -was->booted_ns));

	if (count_ns < was->saved_ns - now.boot_ns - EVIDENCE_FAR_NS)
		count_ns = booted_ns;
	if (was->boot != 0 && was->count_ns == 0)
		return 1; /* a count in 1970 has lost its date */
	return MIN(MAX(count_ns, 1), HOSTDATE_MOST_NS);
}

static void begin_boot(struct hostdate *date, uint32_t boot,
		       const struct hostdate_record *was)
{
	const int64_t wall_ns = date->last.wall_ns, saved_ns = was->saved_ns;
	const struct evidence_clock clock = {EVIDENCE_BOOTED,
					     {wall_ns, wall_ns}};

	date->record = (struct hostdate_record){
		.boot = boot,
		.worth = evidence_is_lost(&clock, saved_ns) ? EVIDENCE_LOST
							    : EVIDENCE_BOOTED,
		.booted_ns = wall_ns - date->last.boot_ns,
		.found_ns = saved_ns,
		.saved_ns = saved_ns,
		.count_ns = resumed_count_ns(was, date->last),
	};
}

void hostdate_init(struct hostdate *date, const struct hostdate_record *found,
		   uint32_t boot, struct hostdate_now now)
{
	*date = (struct hostdate){.record = *found, .last = now};
	if (found->boot == 0 || found->boot != boot)
		begin_boot(date, boot, found);
	/* A file of an earlier release has no count. */
	if (found->boot == boot && found->count_ns == 0 &&
	    found->saved_ns != 0) {
		date->record.count_ns = found->saved_ns - now.boot_ns;
		date->record.had_date = found->worth != EVIDENCE_LOST;
	}
	(void)hostdate_look(date, now);
}

/* Records that somebody else has set the wall clock. The new time also replaces
 * the date that is saved for the next boot, because a wrong saved date may be
 * why the clock was set. */
static void note_setting(struct hostdate_record *r, struct hostdate_now now)
{
	r->worth = EVIDENCE_SET;
	r->set_raw_ns = now.raw_ns;
	r->vote_offset_ns = 0;
	if (evidence_is_date(now.wall_ns))
		r->saved_ns = now.wall_ns;
}

int64_t hostdate_look(struct hostdate *date, struct hostdate_now now)
{
	struct hostdate_record *r = &date->record;
	const int64_t step_ns = now.wall_ns - now.boot_ns - r->booted_ns;
	const bool was_set = llabs(step_ns) > STEP_LEAST_NS;

	if (r->saved_ns != 0)
		r->saved_ns += now.raw_ns - date->last.raw_ns;
	if (was_set)
		note_setting(r, now);
	date->follows &= !was_set;
	/* While this daemon corrects the wall clock, the host votes on the date
	 * with raw time plus vote_offset_ns. Once the correction stops, the
	 * host votes with its wall clock again. The reason is that the wall
	 * clock advances during a suspend, and the raw clock does not. */
	if (!date->follows && r->worth == EVIDENCE_STEERED)
		r->vote_offset_ns = 0;
	if (date->follows && r->vote_offset_ns == 0)
		r->vote_offset_ns = now.wall_ns - now.raw_ns;
	r->booted_ns += step_ns;
	date->last = now;
	return was_set ? step_ns : 0;
}

void hostdate_stepped(struct hostdate *date, int64_t by_ns)
{
	struct hostdate_record *r = &date->record;

	if (date->follows && r->vote_offset_ns == 0)
		r->vote_offset_ns = date->last.wall_ns - date->last.raw_ns;
	r->booted_ns += by_ns;
	date->last.wall_ns += by_ns;
}

void hostdate_unsteered(struct hostdate *date, bool kept)
{
	struct hostdate_record *r = &date->record;

	if (kept || r->worth == EVIDENCE_STEERED || r->worth == EVIDENCE_UNDONE)
		r->worth = EVIDENCE_KEPT;
	r->vote_offset_ns = 0;
	date->follows = false;
}

int64_t hostdate_raise_ns(const struct hostdate *date)
{
	const struct hostdate_record *r = &date->record;
	const int64_t behind_ns = r->saved_ns - date->last.wall_ns;

	/* behind_ns is how far the wall clock is behind the saved date. Up to
	 * EVIDENCE_SAME_NS is ignored, because the hardware clock counts only
	 * whole seconds. */
	return r->worth <= EVIDENCE_BOOTED && r->vote_offset_ns == 0 &&
			       behind_ns > EVIDENCE_SAME_NS
		       ? behind_ns
		       : 0;
}

void hostdate_settle(struct hostdate *date, int64_t offset_ns, bool ordered)
{
	struct hostdate_record *r = &date->record;
	const struct hostdate_now now = date->last;
	const int64_t own_ns =
		hostdate_vote(date, now.raw_ns, now.wall_ns).date.low_ns;
	const bool dissents =
		r->worth >= EVIDENCE_SET && !ordered &&
		llabs(own_ns - now.raw_ns - offset_ns) > EVIDENCE_SAME_NS;

	r->saved_ns = now.raw_ns + offset_ns;
	r->found_ns = MIN(r->found_ns, r->saved_ns);
	if (date->follows && dissents &&
	    now.raw_ns - r->set_raw_ns < EVIDENCE_SETTING_NS) {
		r->worth = EVIDENCE_UNDONE;
	} else if (date->follows) {
		r->worth = EVIDENCE_STEERED;
		r->vote_offset_ns = offset_ns;
	} else if (r->worth == EVIDENCE_SET && !dissents) {
		r->worth = EVIDENCE_KEPT;
	}
}

void hostdate_count_from(struct hostdate *date, int64_t date_ns)
{
	date->record.count_ns = date_ns - date->last.boot_ns;
	date->record.had_date = true;
}

void hostdate_alone(struct hostdate *date)
{
	if (evidence_is_date(date->last.wall_ns))
		date->record.saved_ns =
			MAX(date->record.saved_ns, date->last.wall_ns);
}

struct evidence_clock hostdate_vote(const struct hostdate *date, int64_t raw_ns,
				    int64_t wall_ns)
{
	const struct hostdate_record *r = &date->record;
	const int64_t date_ns =
		r->vote_offset_ns != 0 ? raw_ns + r->vote_offset_ns : wall_ns;

	return (struct evidence_clock){r->worth, {date_ns, date_ns}};
}
