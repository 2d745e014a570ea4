/* Snapshots and the retention period: when recovery points ("moments") begin
 * and end (STORAGE.md).
 *
 * A snapshot is a moment with a name. The retention period is called the
 * window. While there is a window, each step of time in which the tree changed
 * also ends with a moment. An undo point is a moment that loses its name at a
 * set stamp (V10). The states of a moment:
 *
 *	named, in the window, or both --> ended --> gone
 *
 * A moment leaves the window once the next moment is old enough to cover the
 * start of the window. It ends when it has neither name nor place in the
 * window. Later entries then pass its undo records to the previous moment or
 * delete them, a few records each. All decisions use only stamps and the
 * replicated shift, so that every node decides the same (F4).
 *
 * The default window also loses moments when a node asks for that, because it
 * must not take room that writers need (V13).
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H

#include "storaged/core/snapshot/undo.h"

#define HISTORY_SNAPSHOTS_MAX 65536u
#define HISTORY_STEPS_MAX     3000000 /* the most steps in a window */
#define HISTORY_STEP_MIN_NS   INT64_C(100000000)

/* The most undo records and moments that one entry clears away: BUSY for an
 * entry with a command, and IDLE for one without. */
#define HISTORY_REAP_BUSY 32u
#define HISTORY_REAP_IDLE 256u
#define HISTORY_REAP_THIN 2048u /* with COMMAND_THIN_WINDOW */

/* Returns true if this entry must run between history_begin() and
 * history_end(). */
static inline bool history_is_needed(const struct apply *a)
{
	return a->meta.history.moment_count ||
	       a->command->op == COMMAND_SNAPSHOT ||
	       a->command->op == COMMAND_UNDO_POINT ||
	       a->command->op == COMMAND_SET_WINDOW ||
	       a->command->op == COMMAND_DEFAULT_WINDOW;
}

/* Returns true if the window is the default window, which shrinks when writers
 * need its room. */
static inline bool history_is_default(const struct meta *meta)
{
	return meta->history.window_ns &&
	       meta->history.default_until_ns == INT64_MAX;
}

/* Returns true if the moment with this stamp is in the default window, or was
 * in it before an administrator changed the window. The moment may also be a
 * snapshot or an undo point. */
static inline bool history_was_default(const struct meta *meta, int64_t ts_ns)
{
	return ts_ns <= meta->history.default_until_ns;
}

/* Between these two calls, a->kv is writer->kv, which saves undo records. */
void history_begin(struct apply *a, struct undo_writer *writer);
void history_end(struct apply *a, struct undo_writer *writer, bool idle);

/* The commands of OP_CLASS_HISTORY: see command.h. */
enum rfs_err history_snapshot(struct apply *a);
enum rfs_err history_remove_snapshot(struct apply *a);
enum rfs_err history_set_window(struct apply *a);
enum rfs_err history_forget(struct apply *a);
enum rfs_err history_thin_window(struct apply *a);
enum rfs_err history_undo_point(struct apply *a);

/* Returns true if COMMAND_THIN_WINDOW may take this moment from the middle of
 * the window. A moment with a name would free nothing. Moments at a step of
 * cluster time or from an earlier era stay, because they show that a time is in
 * doubt (V6). */
static inline bool history_may_thin(const struct meta *meta,
				    const struct moment *moment)
{
	return !moment->name[0] && !moment->stepped_from_ns &&
	       moment->era_ns == meta->history.era_ns;
}

/* Applies COMMAND_DATE_MOMENTS. Only the first such command changes
 * anything. */
enum rfs_err history_date_moments(struct apply *a);
/* Applies COMMAND_KEEP_QUOTAS. Only the first such command changes anything. */
enum rfs_err history_keep_quotas(struct apply *a);

/* Call this after each command. If the command has stepped cluster time, it
 * marks the step with a moment. */
void history_follow_step(struct apply *a);

/* Returns true while moments that have ended, or must leave the window, still
 * have undo records. */
bool history_is_clearing(struct kv *kv, const struct meta *meta);

/* Returns the stamp after which an entry would find something to clear away, or
 * 0 if no entry would. */
int64_t history_work_ns(struct kv *kv, const struct meta *meta);

/* Returns the cluster time of the last entry, or its stamp in era 0
 * (moment.h). */
static inline int64_t history_time_ns(const struct meta *meta)
{
	return meta->history.era_ns ? meta_time_ns(meta) : meta->ts_ns;
}

#endif
