/* Finds the saved state of the tree (moment) for a given time. An era is a
 * period in which cluster time was never set back. The search visits the eras
 * from the newest back, and does a binary search by log time in each. */
#include "storaged/core/snapshot/timetravel.h"

#include "storaged/core/time/entrytime.h"
#include "storaged/core/snapshot/history.h"

struct search {
	struct kv *kv;
	const struct meta *meta;
	const struct timetravel_question *question;
	/* Log time of the retention window's oldest saved state; 0 if there is
	 * none. */
	int64_t first_ts_ns;
	/* True if question->at_ns is still in the future by the present cluster
	 * time. */
	bool is_ahead;
	bool is_found;
	struct timetravel_answer *answer;
	/* An era ends when cluster time is set back. These are the cluster
	 * times before and after the step that ended the era being searched.
	 * Both are 0 in the present era. */
	int64_t from_ns, to_ns;
};

static int64_t distance_ns(int64_t a_ns, int64_t b_ns)
{
	return a_ns > b_ns ? units_add_sat(a_ns, -b_ns)
			   : units_add_sat(b_ns, -a_ns);
}

static int64_t first_in_window(struct kv *kv, const struct meta *meta)
{
	if (!meta->history.window_ns)
		return 0;
	return moment_after(kv, KEY_WINDOW, meta->history.since_ns - 1);
}

/* Finds the latest saved state whose cluster time is at most at_ns. Searches
 * only the era that ends with `last`, in which cluster time never went back.
 * Returns false if there is none. */
static bool bisect(struct kv *kv, const struct moment *last, int64_t at_ns,
		   struct moment *found)
{
	int64_t low_ns = last->era_ns, high_ns = last->ts_ns - 1;
	struct moment probe;
	bool any = false;

	*found = *last;
	if (last->time_ns <= at_ns)
		return true;
	while (low_ns <= high_ns) {
		const int64_t middle_ns = low_ns + (high_ns - low_ns) / 2;

		if (moment_up_to(kv, middle_ns, &probe) != RFS_ERR_OK ||
		    probe.ts_ns < low_ns) {
			low_ns = middle_ns + 1;
		} else if (probe.time_ns > at_ns) {
			high_ns = probe.ts_ns - 1;
		} else {
			*found = probe;
			any = true;
			low_ns = middle_ns + 1;
		}
	}
	return any;
}

void timetravel_doubt(struct timetravel_answer *answer,
		      enum timetravel_doubt doubt, int64_t offset_ns)
{
	if (offset_ns <= answer->offset_ns)
		return;
	answer->offset_ns = offset_ns;
	if (offset_ns > TIMETRAVEL_DOUBT_NS)
		answer->doubt = doubt;
}

/* Returns true if the saved state answer->moment is the right one for the time
 * that was asked for. It must also lie in the period for which past states are
 * kept.
 *
 * Cluster time may have jumped over the requested time. The answer is then
 * marked as doubtful, and answer->moment may be replaced with the state that
 * was saved at the jump.
 */
static bool stands_for(struct search *s, struct timetravel_answer *answer)
{
	const int64_t at_ns = s->question->at_ns, ts_ns = answer->moment.ts_ns;
	struct moment next;

	if (!s->first_ts_ns || ts_ns < s->first_ts_ns)
		return false;
	const int64_t next_ts_ns = moment_after(s->kv, KEY_WINDOW, ts_ns);

	if (!next_ts_ns) {
		s->is_ahead = at_ns >= history_time_ns(s->meta);
		return !s->is_ahead;
	}
	if (moment_load(s->kv, next_ts_ns, &next) != RFS_ERR_OK)
		return false;
	if (!next.stepped_from_ns || at_ns <= next.stepped_from_ns)
		return true;
	timetravel_doubt(answer, TIMETRAVEL_SKIPPED,
			 distance_ns(next.time_ns, next.stepped_from_ns));
	/* Use the state that was saved at the clock step, because only it has
	 * the last changes before the step. */
	if (next.era_ns == answer->moment.era_ns)
		answer->moment = next;
	return at_ns < next.time_ns;
}

/* Cluster time was set back to s->to_ns, so the requested time may have
 * occurred twice. `moment` is a state from before that step. Returns true if
 * the user may mean this earlier occurrence.
 *
 * The user can have seen such a time only on a file or log entry. So some
 * change before the step must have a date between s->to_ns and the requested
 * time.
 */
static bool competes(const struct search *s, const struct moment *moment)
{
	return moment->time_ns >= s->to_ns ||
	       (moment->changed_ns >= s->to_ns &&
		moment->changed_ns <= s->question->at_ns);
}

static void doubt_era(const struct search *s, struct timetravel_answer *answer)
{
	const struct moment *moment = &answer->moment;
	const int64_t step_ns = distance_ns(s->from_ns, s->to_ns);

	if (!moment->era_ns) {
		timetravel_doubt(answer, TIMETRAVEL_STAMPS,
				 s->from_ns ? step_ns
					    : distance_ns(meta_time_ns(s->meta),
							  s->meta->ts_ns));
		/* This state has only a date in log time. The offset from log
		 * time to cluster time was not recorded with it. Today's offset
		 * may differ, because a restart of the whole cluster resets it.
		 * So always mark the answer as doubtful, even if the offset
		 * seems small. */
		answer->doubt = TIMETRAVEL_STAMPS;
	} else if (s->from_ns && (s->question->at_ns >= s->to_ns ||
				  moment->changed_ns >= s->to_ns)) {
		timetravel_doubt(answer, TIMETRAVEL_SET_BACK, step_ns);
	}
}

static void consider(struct search *s, const struct moment *moment)
{
	struct timetravel_answer answer = {.moment = *moment};
	const int64_t step_ns = distance_ns(s->from_ns, s->to_ns);

	if (!stands_for(s, &answer))
		return;
	doubt_era(s, &answer);
	if (!s->is_found || (!moment->era_ns && !s->question->relative &&
			     step_ns <= TIMETRAVEL_OVERLAP_NS))
		*s->answer = answer;
	else if (!s->question->relative && competes(s, moment))
		timetravel_doubt(s->answer, TIMETRAVEL_SET_BACK, step_ns);
	s->is_found = true;
}

/* Searches each era, a period in which cluster time was not set back, newest
 * first. Returns true if *s->answer is a snapshot with exactly the time that
 * was asked for. */
static bool walk(struct search *s)
{
	const int64_t at_ns = s->question->at_ns;
	struct moment last, moment;

	for (int64_t ts_ns = INT64_MAX;
	     moment_up_to(s->kv, ts_ns, &last) == RFS_ERR_OK;
	     ts_ns = last.era_ns - 1) {
		if (bisect(s->kv, &last, at_ns, &moment)) {
			if (moment.time_ns == at_ns && moment.name[0]) {
				*s->answer = (struct timetravel_answer){
					.moment = moment};
				return true;
			}
			consider(s, &moment);
		}
		/* Get the step of cluster time that began this era and ended
		 * the one before. A state was saved at that step. It is kept as
		 * long as any older state is kept for the retention window. */
		if (moment_up_to(s->kv, last.era_ns, &moment) == RFS_ERR_OK) {
			s->from_ns = moment.stepped_from_ns;
			s->to_ns = moment.time_ns;
		}
	}
	return false;
}

enum rfs_err timetravel_find(struct kv *kv, const struct meta *meta,
			     const struct timetravel_question *question,
			     struct timetravel_answer *answer)
{
	struct search s = {
		.kv = kv,
		.meta = meta,
		.question = question,
		.first_ts_ns = first_in_window(kv, meta),
		.answer = answer,
	};
	const bool is_snapshot = walk(&s);
	const struct moment *moment = &answer->moment;

	if (kv->failed)
		return kv->failed;
	if (!is_snapshot && s.is_ahead && !(question->had_entry && s.is_found))
		return RFS_ERR_BUSY;
	if (!is_snapshot && !s.is_found)
		return RFS_ERR_NOENT;
	if (!is_snapshot && moment->changed_ns &&
	    moment->changed_ns <= question->at_ns)
		answer->behind_ns = question->at_ns - moment->changed_ns + 1;
	/* If cluster time is being corrected now, that casts doubt on every
	 * past time, because it is not known since when the clock was wrong. */
	timetravel_doubt(answer, TIMETRAVEL_SLEWING,
			 entrytime_unslewed_ns(&meta->filetime));
	timetravel_doubt(answer, TIMETRAVEL_SLEWING, moment->unslewed_ns);
	return RFS_ERR_OK;
}

int64_t timetravel_oldest_ns(struct kv *kv, const struct meta *meta)
{
	const int64_t first_ts_ns = first_in_window(kv, meta);
	struct moment moment, last;

	if (!first_ts_ns || moment_load(kv, first_ts_ns, &moment) != RFS_ERR_OK)
		return 0;
	int64_t oldest_ns = moment.time_ns;

	for (int64_t ts_ns = INT64_MAX;
	     moment_up_to(kv, ts_ns, &last) == RFS_ERR_OK &&
	     last.era_ns > first_ts_ns &&
	     moment_load(kv, last.era_ns, &moment) == RFS_ERR_OK;
	     ts_ns = last.era_ns - 1)
		if (moment.time_ns < oldest_ns)
			oldest_ns = moment.time_ns;
	return oldest_ns;
}
