/* Begins and ends "moments": past states of the file tree that can still be
 * read. They serve snapshots and the retention period, which is called the
 * "window". */
#include "storaged/core/snapshot/history.h"

#include <string.h>

#include "common/check.h"
#include "common/pastino.h"
#include "common/undo_point.h"
#include "common/units.h"
#include "storaged/core/time/entrytime.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/lapsed.h"

/* An idle cluster ends expired states of the default window this rarely. */
#define IDLE_EXPIRY_NS (3600 * NS_PER_SEC)

/* --- beginning --- */

static bool has_numbers(const struct meta *meta)
{
	return meta->next_ino <= PASTINO_OWN_MAX &&
	       meta->history.moment_count < PASTINO_TAG_MAX;
}

/* Returns an unused tag, the number that identifies a past state inside inode
 * numbers. Tags are used in rotation, so that a tag is reused as late as
 * possible. */
static uint64_t take_tag(struct apply *a)
{
	uint64_t *tag = &a->meta.history.last_tag;
	struct moment user;

	do
		*tag = *tag % PASTINO_TAG_MAX + 1;
	while (moment_by_tag(a->kv, *tag, &user) == RFS_ERR_OK);
	return *tag;
}

/* Returns the time that users see for this log entry. That is cluster time.
 * Only a cluster that has not yet applied COMMAND_DATE_MOMENTS (era_ns is 0)
 * uses the log's internal time (moment.h). */
static int64_t time_ns(const struct apply *a)
{
	return a->meta.history.era_ns
		       ? filetime_at(a->meta.filetime, a->ts_ns, a->ts_ns)
		       : a->ts_ns;
}

static int64_t due_time_ns(const struct meta_history *history)
{
	return history->era_ns ? history->due_time_ns : history->due_ns;
}

/* Begins a moment: a readable past state that shows the tree as it is before
 * this log entry. The caller has set the moment's times. */
static void begin_moment(struct apply *a, struct moment *moment)
{
	struct meta_history *history = &a->meta.history;

	moment->era_ns = history->era_ns;
	moment->index = a->index - 1;
	moment->next_ino = a->meta.next_ino;
	moment->tag = take_tag(a);
	moment_add(a->kv, moment);
	if (history->window_ns)
		moment_join(a->kv, KEY_WINDOW, moment->ts_ns);
	history->moment_count++;
	history->due_ns = 0;
}

static struct moment present(const struct apply *a)
{
	return (struct moment){
		.ts_ns = a->ts_ns,
		.time_ns = time_ns(a),
		.unslewed_ns = entrytime_unslewed_ns(&a->meta.filetime)};
}

/* Adds a past state (moment) to the retention window. If no inode numbers or
 * tags are left for it, the window is turned off. */
static void extend_window(struct apply *a, struct moment *moment)
{
	if (has_numbers(&a->meta))
		begin_moment(a, moment);
	else
		a->meta.history.window_ns = a->meta.history.due_ns = 0;
}

/* Schedules the retention window's next saved state for the first multiple of
 * step_ns after after_ns. */
static void set_due(struct apply *a, int64_t after_ns)
{
	struct meta_history *history = &a->meta.history;
	const int64_t end_ns = units_add_sat(
		after_ns - after_ns % history->step_ns, history->step_ns);

	history->due_ns = end_ns;
	if (!history->era_ns)
		return;
	history->due_time_ns = end_ns;
	history->due_ns = units_add_sat(a->ts_ns, end_ns - time_ns(a));
}

/* Saves the state of the tree (a moment) at the end of an interval of the
 * retention window. The moment normally gets the log time due_ns, for which it
 * was scheduled. But if the offset between log time and cluster time has
 * changed, due_ns may still lie in the future. The moment then gets the log
 * time just before this entry. That does no harm, because only the order of the
 * moments matters. */
static void end_step(struct apply *a, int64_t unslewed_ns)
{
	const struct meta_history *history = &a->meta.history;
	struct moment newest,
		moment = {
			.ts_ns = history->due_ns < a->ts_ns ? history->due_ns
							    : a->ts_ns - 1,
			.time_ns = due_time_ns(history),
			.unslewed_ns = unslewed_ns,
		};

	if (moment.ts_ns == a->meta.ts_ns &&
	    moment_up_to(a->kv, INT64_MAX, &newest) == RFS_ERR_OK &&
	    newest.ts_ns == moment.ts_ns)
		/* A moment with this log time exists already, so try again
		 * later. */
		set_due(a, time_ns(a) - 1);
	else
		extend_window(a, &moment);
}

void history_begin(struct apply *a, struct undo_writer *writer)
{
	const struct meta_history *history = &a->meta.history;

	if (history->due_ns && time_ns(a) > due_time_ns(history))
		end_step(a, a->unslewed_before_ns);
	undo_begin(writer, a->kv, a->meta.keeps_quotas);
	if (history_is_default(&a->meta))
		writer->record_bytes = &a->meta.history.record_bytes;
	a->kv = &writer->kv;
}

/* Called at the first change after the newest saved state (moment). Schedules
 * the next moment for the end of the present interval of step_ns. */
static void plan_moment(struct apply *a, struct moment *newest)
{
	const struct moment now = present(a);

	newest->changed_ns = now.time_ns;
	if (newest->unslewed_ns < now.unslewed_ns)
		newest->unslewed_ns = now.unslewed_ns;
	moment_save(a->kv, newest);
	set_due(a, a->ts_ns > newest->ts_ns ? now.time_ns - 1 : now.time_ns);
}

/* --- steps of cluster time --- */

static void mark_step(struct apply *a, int64_t from_ns)
{
	struct moment moment = present(a);

	moment.stepped_from_ns = from_ns;
	if (a->meta.history.window_ns)
		extend_window(a, &moment);
}

enum rfs_err history_date_moments(struct apply *a)
{
	if (a->meta.history.era_ns)
		return RFS_ERR_OK;
	a->meta.history.era_ns = a->ts_ns;
	mark_step(a, a->ts_ns);
	return RFS_ERR_OK;
}

enum rfs_err history_keep_quotas(struct apply *a)
{
	a->meta.keeps_quotas = true;
	return history_date_moments(a);
}

void history_follow_step(struct apply *a)
{
	if (!a->meta.history.era_ns || time_ns(a) == a->file_ns)
		return;
	if (time_ns(a) < a->file_ns)
		a->meta.history.era_ns = a->ts_ns;
	mark_step(a, a->file_ns);
}

/* --- ending --- */

static void end_if_unused(struct apply *a, const struct moment *moment)
{
	if (moment->name[0] || moment_is_in(a->kv, KEY_WINDOW, moment->ts_ns))
		return;
	moment_erase(a->kv, moment);
	moment_join(a->kv, KEY_ENDED, moment->ts_ns);
}

static void drop_name(struct apply *a, struct moment *moment)
{
	if (!moment->end_ns)
		a->meta.history.snapshot_count--;
	moment_drop_name(a->kv, moment);
	end_if_unused(a, moment);
}

/* Ends at most one expired undo point, the state that was kept so that a
 * restore can be undone. If more have expired, history_work_ns() asks for
 * further log entries. */
static void expire_undo_point(struct apply *a)
{
	const int64_t due_ns = moment_after(a->kv, KEY_EXPIRING, 0);
	struct moment moment;

	if (due_ns && a->ts_ns > due_ns &&
	    moment_of_member(a->kv, KEY_EXPIRING, due_ns, &moment) ==
		    RFS_ERR_OK)
		drop_name(a, &moment);
}

/* Returns the log time after which the oldest saved state (moment) of the
 * retention window expires; 0 if that is not known yet. first_ns is that
 * moment's log time.
 *
 * A moment expires when the next moment is window_ns old, both by log time and
 * by cluster time. Log time is checked so that a step of cluster time ends
 * nothing early. Cluster time is checked because it may run more slowly. A pin
 * delays the end, but only for as long as an undo point may live.
 */
static int64_t leaves_ns(struct kv *kv, const struct meta *meta,
			 int64_t first_ns)
{
	const struct meta_history *history = &meta->history;

	if (!first_ns || !history->window_ns || first_ns < history->since_ns)
		return first_ns;
	const int64_t life_ns = units_add_sat(
		history->window_ns,
		pins_cover(meta, first_ns) ? UNDO_POINT_AGE_MAX_NS : 0);
	struct moment next = {.ts_ns = moment_after(kv, KEY_WINDOW, first_ns)};

	if (!next.ts_ns)
		next = (struct moment){.ts_ns = history->due_ns,
				       .time_ns = due_time_ns(history)};
	else if (!history->era_ns || next.ts_ns < history->era_ns ||
		 moment_load(kv, next.ts_ns, &next) != RFS_ERR_OK)
		return units_add_sat(next.ts_ns, life_ns);
	if (!next.ts_ns)
		return 0;
	const int64_t next_ns = units_add_sat(
		next.time_ns, meta->ts_ns - history_time_ns(meta));

	return units_add_sat(next_ns > next.ts_ns ? next_ns : next.ts_ns,
			     life_ns);
}

static void move_window(struct apply *a, uint32_t budget)
{
	struct moment moment;

	for (; budget > 0; budget--) {
		const int64_t first_ns = moment_after(a->kv, KEY_WINDOW, 0);
		const int64_t end_ns = leaves_ns(a->kv, &a->meta, first_ns);

		if (!end_ns || a->ts_ns <= end_ns ||
		    moment_load(a->kv, first_ns, &moment) != RFS_ERR_OK)
			return;
		moment_leave(a->kv, KEY_WINDOW, first_ns);
		end_if_unused(a, &moment);
	}
}

static void reap(struct apply *a, uint32_t budget)
{
	for (; budget > 0; budget--) {
		const int64_t ts_ns = moment_after(a->kv, KEY_ENDED, 0);

		if (!ts_ns || !undo_hand_down(a, ts_ns, &budget))
			return;
		moment_leave(a->kv, KEY_ENDED, ts_ns);
		a->meta.history.moment_count--;
	}
}

void history_end(struct apply *a, struct undo_writer *writer, bool idle)
{
	const struct meta_history *history = &a->meta.history;
	uint32_t budget = idle ? HISTORY_REAP_IDLE : HISTORY_REAP_BUSY;

	CHECK(a->kv == &writer->kv);
	if (a->command->op == COMMAND_THIN_WINDOW ||
	    a->command->op == COMMAND_SHORTEN_WINDOW)
		budget = HISTORY_REAP_THIN;
	a->kv = writer->below;
	if (writer->kv.failed)
		a->kv->failed = writer->kv.failed;
	if (writer->tree_changed && history->window_ns && !history->due_ns)
		plan_moment(a, &writer->newest);
	move_window(a, budget);
	expire_undo_point(a);
	reap(a, budget);
}

/* --- commands --- */

/* A snapshot must include the changes made under delegations, so it recalls
 * them and waits (V4). Delegations newer than the request do not count;
 * otherwise busy clients could delay it for ever. */
static bool awaits_delegations(struct apply *a)
{
	return delegations_older(a->kv, command_log_index(a->command)) &&
	       delegations_need_none(a) != RFS_ERR_OK;
}

enum rfs_err history_snapshot(struct apply *a)
{
	const struct command *command = a->command;
	struct lapsed unsent = {.number = 0};
	struct moment moment;

	if (command->user.uid != 0)
		return RFS_ERR_PERM;
	if (moment_by_name(a->kv, command->name, &moment) == RFS_ERR_OK)
		return RFS_ERR_EXIST;
	if (a->meta.history.snapshot_count == HISTORY_SNAPSHOTS_MAX ||
	    !has_numbers(&a->meta))
		return RFS_ERR_FULL;
	if (awaits_delegations(a))
		return RFS_ERR_HELD;
	moment = present(a);
	memcpy(moment.name, command->name.data, command->name.bytes);
	begin_moment(a, &moment);
	a->meta.history.snapshot_count++;
	apply_changed(a, PASTINO_SNAPSHOTS);
	if (lapsed_next_unsent(a->kv, a->ts_ns, &unsent))
		a->result->holder = lapsed_sender(&unsent);
	return RFS_ERR_OK;
}

/* Checks whether an ordinary user may make an undo point, a temporary snapshot
 * before a restore. The cluster must have a snapshot or a retention window, and
 * a user may have only UNDO_POINT_USER_MAX undo points. */
static enum rfs_err check_user(struct apply *a, struct bytes own_names)
{
	if (!a->meta.history.snapshot_count && !a->meta.history.window_ns)
		return RFS_ERR_NOENT;
	const uint32_t count =
		moment_count_names(a->kv, own_names, UNDO_POINT_USER_MAX);

	return count < UNDO_POINT_USER_MAX ? RFS_ERR_OK : RFS_ERR_FULL;
}

static enum rfs_err add_undo_point(struct apply *a, int64_t end_ns)
{
	const uint64_t owner = a->command->target;
	struct moment other, moment = present(a);
	const size_t shared = undo_point_name(owner, a->index, moment.name);
	const struct bytes name = {(const uint8_t *)moment.name,
				   strlen(moment.name)};
	const enum rfs_err err =
		owner ? check_user(a, (struct bytes){name.data, shared})
		      : RFS_ERR_OK;

	if (err)
		return err;
	if (!has_numbers(&a->meta))
		return RFS_ERR_FULL;
	moment.end_ns = end_ns;
	/* The name is taken. It contains the log index, so a retry gets another
	 * name. */
	if (moment_by_name(a->kv, name, &other) == RFS_ERR_OK)
		return RFS_ERR_BUSY;
	if (awaits_delegations(a))
		return RFS_ERR_HELD;
	begin_moment(a, &moment);
	a->result->value = owner;
	return RFS_ERR_OK;
}

static enum rfs_err prolong_undo_point(struct apply *a, int64_t end_ns)
{
	const struct command *command = a->command;
	char own[UNDO_POINT_NAME_BYTES];
	const size_t shared = undo_point_name(command->target, 0, own);
	struct moment moment;

	if (command->name.bytes >= sizeof(own) ||
	    moment_by_name(a->kv, command->name, &moment) || !moment.end_ns)
		return RFS_ERR_NOENT;
	if (command->target &&
	    (memcmp(moment.name, own, shared) != 0 ||
	     a->ts_ns - moment.ts_ns > UNDO_POINT_AGE_MAX_NS))
		return RFS_ERR_PERM;
	if (end_ns > moment.end_ns) {
		moment_leave(a->kv, KEY_EXPIRING, moment.end_ns);
		moment.end_ns = end_ns;
		moment_add(a->kv, &moment);
	}
	return RFS_ERR_OK;
}

enum rfs_err history_undo_point(struct apply *a)
{
	const int64_t life_ns = a->command->lease_ns;

	if (life_ns <= 0 || life_ns > INT64_MAX - a->ts_ns ||
	    (a->command->target && life_ns > UNDO_POINT_LIFE_NS))
		return RFS_ERR_RANGE;
	const int64_t end_ns = a->ts_ns + life_ns;

	/* Undo points are indexed by their end time, so two cannot end at the
	 * same time. A retry gets another end time. */
	if (moment_is_in(a->kv, KEY_EXPIRING, end_ns))
		return RFS_ERR_BUSY;
	return a->command->name.bytes ? prolong_undo_point(a, end_ns)
				      : add_undo_point(a, end_ns);
}

enum rfs_err history_remove_snapshot(struct apply *a)
{
	struct moment moment;

	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	enum rfs_err err = moment_by_name(a->kv, a->command->name, &moment);

	if (err)
		return err;
	drop_name(a, &moment);
	apply_changed(a, PASTINO_SNAPSHOTS);
	return RFS_ERR_OK;
}

/* Records whether the retention window is the cluster's default, or was set by
 * an administrator. In the past states of the default window, users can read
 * only their own files. Those states keep this restriction until they expire,
 * even if an administrator sets another window. */
static void set_kind(struct apply *a, bool is_default)
{
	int64_t *until_ns = &a->meta.history.default_until_ns;

	a->meta.history.limit_bytes =
		is_default ? command_window(a->command).limit_bytes : 0;
	a->meta.history.shortened = (struct meta_shortening){0};
	if (is_default)
		*until_ns = INT64_MAX;
	else if (*until_ns == INT64_MAX)
		*until_ns = a->ts_ns - 1;
}

enum rfs_err history_set_window(struct apply *a)
{
	struct meta_history *history = &a->meta.history;
	const int64_t window_ns = command_window(a->command).window_ns;
	const int64_t step_ns = command_window(a->command).step_ns;

	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	if (window_ns == 0) {
		apply_changed(a, PASTINO_SNAPSHOTS); /* it may vanish */
		set_kind(a, false);
		history->window_ns = history->step_ns = history->due_ns = 0;
		return RFS_ERR_OK;
	}
	if (step_ns < HISTORY_STEP_MIN_NS || step_ns > window_ns ||
	    (window_ns / step_ns > HISTORY_STEPS_MAX &&
	     a->command->op != COMMAND_LIMITED_WINDOW))
		return RFS_ERR_RANGE;
	if (!has_numbers(&a->meta))
		return RFS_ERR_FULL;
	if (!history->window_ns)
		history->since_ns = a->ts_ns;
	history->window_ns = window_ns;
	history->step_ns = step_ns;
	set_kind(a, a->command->op != COMMAND_SET_WINDOW);
	struct moment moment = present(a);

	begin_moment(a, &moment);
	return RFS_ERR_OK;
}

/* Shortens the retention window. It will begin with its first saved state at or
 * after the log time ts_ns, or else with the present tree. move_window()
 * removes the earlier states later. */
static void begin_at(struct apply *a, int64_t ts_ns)
{
	struct meta_history *history = &a->meta.history;
	struct moment moment = present(a);

	if (ts_ns <= history->since_ns)
		return;
	history->since_ns = moment_after(a->kv, KEY_WINDOW, ts_ns - 1);
	if (history->since_ns)
		return;
	history->since_ns = a->ts_ns;
	extend_window(a, &moment);
}

/* Like begin_at(), but pinned states stay. */
static void give_up_before(struct apply *a, int64_t ts_ns)
{
	const int64_t pinned_ns = a->meta.history.pinned_from_ns;

	begin_at(a, pinned_ns && pinned_ns < ts_ns ? pinned_ns : ts_ns);
}

enum rfs_err history_forget(struct apply *a)
{
	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	a->meta.history.shortened = (struct meta_shortening){0};
	if (a->meta.history.window_ns)
		begin_at(a, INT64_MAX);
	return RFS_ERR_OK;
}

/* Removes the saved state (moment) at ts_ns from the retention window. A
 * request for that time then gets the previous moment, at older_ns.
 *
 * Each moment records in changed_ns when the tree first changed after it. If
 * the previous moment records no change, it gets the removed moment's
 * changed_ns. Otherwise a request for a time after that change would be told
 * that its answer is exact (V14).
 */
static bool thin_out(struct apply *a, int64_t older_ns, int64_t ts_ns)
{
	struct moment moment, older;

	if (older_ns < a->meta.history.since_ns ||
	    !moment_is_in(a->kv, KEY_WINDOW, older_ns) ||
	    moment_load(a->kv, ts_ns, &moment) != RFS_ERR_OK ||
	    !history_may_thin(&a->meta, &moment) ||
	    moment_load(a->kv, older_ns, &older) != RFS_ERR_OK)
		return false;
	if (!older.changed_ns)
		older.changed_ns = moment.changed_ns;
	if (older.unslewed_ns < moment.unslewed_ns)
		older.unslewed_ns = moment.unslewed_ns;
	moment_save(a->kv, &older);
	moment_leave(a->kv, KEY_WINDOW, ts_ns);
	end_if_unused(a, &moment);
	return true;
}

static bool follows(struct apply *a, int64_t older_ns, int64_t ts_ns)
{
	return ts_ns > 0 && older_ns >= a->meta.history.since_ns - 1 &&
	       moment_after(a->kv, KEY_WINDOW, older_ns) == ts_ns;
}

/* Applies one item of COMMAND_THIN_WINDOW: a saved state (moment) to drop, with
 * its two neighbours. The item is ignored if the neighbours have changed,
 * because another node may have dropped one meanwhile. Either of two adjacent
 * moments may be dispensable, but not both (V14). */
static bool take_item(struct apply *a, struct reader *r)
{
	const int64_t older_ns = (int64_t)reader_u64le(r);
	const int64_t ts_ns = (int64_t)reader_u64le(r);
	const int64_t newer_ns = (int64_t)reader_u64le(r);

	if (!follows(a, older_ns ? older_ns : a->meta.history.since_ns - 1,
		     ts_ns) ||
	    !follows(a, ts_ns, newer_ns))
		return false;
	if (older_ns)
		return thin_out(a, older_ns, ts_ns);
	give_up_before(a, newer_ns);
	return true;
}

enum rfs_err history_thin_window(struct apply *a)
{
	struct reader r;

	if (!history_is_default(&a->meta))
		return RFS_ERR_OK;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	while (reader_left(&r) > 0)
		a->result->value += take_item(a, &r);
	give_up_before(a, (int64_t)a->command->offset);
	return RFS_ERR_OK;
}

enum rfs_err history_shorten_window(struct apply *a)
{
	struct meta_history *history = &a->meta.history;
	const int64_t since_ns = history->since_ns;

	if (a->command->flags & COMMAND_END_PINS)
		pins_end_all(a);
	if (!history_is_default(&a->meta))
		return RFS_ERR_OK;
	give_up_before(a, (int64_t)a->command->offset);
	if (history->since_ns != since_ns)
		history->shortened = (struct meta_shortening){
			.time_ns = time_ns(a),
			.cause = (uint32_t)a->command->target,
			.node = a->command->node};
	return RFS_ERR_OK;
}

/* --- questions --- */

bool history_is_clearing(struct kv *kv, const struct meta *meta)
{
	const int64_t first_ns = moment_after(kv, KEY_WINDOW, 0);

	return (first_ns && first_ns < meta->history.since_ns) ||
	       moment_after(kv, KEY_ENDED, 0);
}

/* Returns the log time at which the retention window needs a log entry to drop
 * its oldest state; 0 for never. Other entries drop the states of the default
 * window on time. Without them, it asks for one entry an hour at most (V13). */
static int64_t window_work_ns(struct kv *kv, const struct meta *meta)
{
	const int64_t end_ns =
		leaves_ns(kv, meta, moment_after(kv, KEY_WINDOW, 0));
	const int64_t idle_ns = units_add_sat(meta->ts_ns, IDLE_EXPIRY_NS);
	const bool may_wait = history_is_default(meta) && end_ns > meta->ts_ns;

	return may_wait && end_ns < idle_ns ? idle_ns : end_ns;
}

int64_t history_work_ns(struct kv *kv, const struct meta *meta)
{
	if (!meta->history.moment_count)
		return 0;
	const int64_t ended_ns = moment_after(kv, KEY_ENDED, 0);

	if (ended_ns)
		return ended_ns;
	const int64_t undo_ns = moment_after(kv, KEY_EXPIRING, 0);
	const int64_t window_ns = window_work_ns(kv, meta);

	return undo_ns && (!window_ns || undo_ns < window_ns) ? undo_ns
							      : window_ns;
}
