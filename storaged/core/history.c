/* The life of moments. */
#include "storaged/core/history.h"

#include <string.h>

#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/holds.h"

/* --- beginning --- */

static bool has_numbers(const struct meta *meta)
{
	return meta->next_ino <= PASTINO_OWN_MAX &&
	       meta->history.moment_count < PASTINO_TAG_MAX;
}

/* Tags are used in turn, so that one returns as late as possible. */
static uint64_t take_tag(struct apply *a)
{
	uint64_t *tag = &a->meta.history.last_tag;
	struct moment user;

	do
		*tag = *tag % PASTINO_TAG_MAX + 1;
	while (moment_by_tag(a->kv, *tag, &user) == RFS_ERR_OK);
	return *tag;
}

/* Of the tree as it is before this entry. */
static void begin_moment(struct apply *a, int64_t ts_ns, struct bytes name)
{
	struct meta_history *history = &a->meta.history;
	struct moment moment = {
		.ts_ns = ts_ns,
		.index = a->index - 1,
		.next_ino = a->meta.next_ino,
		.tag = take_tag(a),
	};

	if (name.bytes)
		memcpy(moment.name, name.data, name.bytes);
	moment_add(a->kv, &moment);
	if (history->window_ns)
		moment_join(a->kv, KEY_WINDOW, ts_ns);
	history->moment_count++;
	history->due_ns = 0;
}

void history_begin(struct apply *a, struct undo_writer *writer)
{
	struct meta_history *history = &a->meta.history;

	if (history->due_ns && a->ts_ns > history->due_ns) {
		if (has_numbers(&a->meta))
			begin_moment(a, history->due_ns, (struct bytes){0});
		else
			history->window_ns = history->due_ns = 0;
	}
	undo_begin(writer, a->kv);
	a->kv = &writer->kv;
}

/* The first change after the newest moment: the next is due when this step
 * ends. */
static void plan_moment(struct apply *a, struct moment *newest)
{
	struct meta_history *history = &a->meta.history;
	const int64_t before_ns =
		a->ts_ns > newest->ts_ns ? a->ts_ns - 1 : a->ts_ns;

	newest->changed_ns = a->ts_ns;
	moment_save(a->kv, newest);
	history->due_ns = units_add_sat(
		before_ns - before_ns % history->step_ns, history->step_ns);
}

/* --- ending --- */

static void end_if_unused(struct apply *a, const struct moment *moment)
{
	if (moment->name[0] || moment_is_in(a->kv, KEY_WINDOW, moment->ts_ns))
		return;
	moment_erase(a->kv, moment);
	moment_join(a->kv, KEY_ENDED, moment->ts_ns);
}

/* After which time the first moment of the window leaves it; 0: not known yet.
 */
static int64_t leaves_ns(struct kv *kv, const struct meta_history *history,
			 int64_t first_ns)
{
	if (!first_ns || !history->window_ns || first_ns < history->since_ns)
		return first_ns;
	int64_t next_ns = moment_after(kv, KEY_WINDOW, first_ns);

	if (!next_ns)
		next_ns = history->due_ns;
	return next_ns ? units_add_sat(next_ns, history->window_ns) : 0;
}

static void move_window(struct apply *a, uint32_t budget)
{
	struct moment moment;

	for (; budget > 0; budget--) {
		const int64_t first_ns = moment_after(a->kv, KEY_WINDOW, 0);
		const int64_t end_ns =
			leaves_ns(a->kv, &a->meta.history, first_ns);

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
	const uint32_t budget = idle ? HISTORY_REAP_IDLE : HISTORY_REAP_BUSY;

	a->kv = writer->below;
	if (writer->kv.failed)
		a->kv->failed = writer->kv.failed;
	if (writer->tree_changed && history->window_ns && !history->due_ns)
		plan_moment(a, &writer->newest);
	move_window(a, budget);
	reap(a, budget);
}

/* --- commands --- */

enum rfs_err history_snapshot(struct apply *a)
{
	const struct command *command = a->command;
	struct moment moment;

	if (command->user.uid != 0)
		return RFS_ERR_PERM;
	if (moment_by_name(a->kv, command->name, &moment) == RFS_ERR_OK)
		return RFS_ERR_EXIST;
	if (a->meta.history.snapshot_count == HISTORY_SNAPSHOTS_MAX ||
	    !has_numbers(&a->meta))
		return RFS_ERR_FULL;
	/* V4. Newer holds do not count, or busy clients could delay it for
	 * ever. */
	if (holds_older(a->kv, command->offset) &&
	    holds_need_none(a) != RFS_ERR_OK)
		return RFS_ERR_HELD;
	begin_moment(a, a->ts_ns, command->name);
	a->meta.history.snapshot_count++;
	return RFS_ERR_OK;
}

enum rfs_err history_remove_snapshot(struct apply *a)
{
	struct moment moment;

	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	enum rfs_err err = moment_by_name(a->kv, a->command->name, &moment);

	if (err)
		return err;
	moment_drop_name(a->kv, &moment);
	a->meta.history.snapshot_count--;
	end_if_unused(a, &moment);
	return RFS_ERR_OK;
}

enum rfs_err history_set_window(struct apply *a)
{
	struct meta_history *history = &a->meta.history;
	const int64_t window_ns = (int64_t)a->command->length;
	const int64_t step_ns = (int64_t)a->command->offset;

	if (a->command->user.uid != 0)
		return RFS_ERR_PERM;
	if (window_ns == 0) {
		history->window_ns = history->step_ns = history->due_ns = 0;
		return RFS_ERR_OK;
	}
	if (step_ns < HISTORY_STEP_MIN_NS || step_ns > window_ns ||
	    window_ns / step_ns > HISTORY_STEPS_MAX)
		return RFS_ERR_RANGE;
	if (!has_numbers(&a->meta))
		return RFS_ERR_FULL;
	if (!history->window_ns)
		history->since_ns = a->ts_ns;
	history->window_ns = window_ns;
	history->step_ns = step_ns;
	begin_moment(a, a->ts_ns, (struct bytes){0});
	return RFS_ERR_OK;
}

/* --- questions --- */

int64_t history_work_ns(struct kv *kv, const struct meta *meta)
{
	if (!meta->history.moment_count)
		return 0;
	const int64_t ended_ns = moment_after(kv, KEY_ENDED, 0);

	return ended_ns ? ended_ns
			: leaves_ns(kv, &meta->history,
				    moment_after(kv, KEY_WINDOW, 0));
}

int64_t history_oldest_ns(struct kv *kv, const struct meta *meta)
{
	if (!meta->history.window_ns)
		return 0;
	return moment_after(kv, KEY_WINDOW, meta->history.since_ns - 1);
}

enum rfs_err history_find(struct kv *kv, const struct meta *meta, int64_t ts_ns,
			  struct moment *moment)
{
	const int64_t oldest_ns = history_oldest_ns(kv, meta);
	enum rfs_err err = moment_up_to(kv, ts_ns, moment);

	if (err || (moment->ts_ns == ts_ns && moment->name[0]))
		return err;
	if (!oldest_ns || ts_ns < oldest_ns)
		return RFS_ERR_NOENT;
	return ts_ns < meta->ts_ns ? RFS_ERR_OK : RFS_ERR_BUSY;
}
