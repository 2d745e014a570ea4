/* Snapshots and the retention period: when recovery points ("moments") begin
 * and end (STORAGE.md).
 *
 * A snapshot is a moment with a name. While there is a window, each step of
 * time in which the tree changed ends with a moment as well. An undo point is a
 * moment that loses its name at a set stamp (V10).
 *
 *	named, in the window, or both --> ended --> gone
 *
 * A moment leaves the window once the next one is old enough to cover its
 * start. It ends when it has neither name nor place in the window. Later
 * entries then hand its undo records down, a few each. Only stamps and the
 * replicated shift decide (F4).
 *
 * The default window also loses moments when a node asks for that, because it
 * must not take room that writers need (V13).
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H

#include "storaged/core/snapshot/undo.h"

#define HISTORY_SNAPSHOTS_MAX 65536u
#define HISTORY_STEPS_MAX     3000000 /* in a window */
#define HISTORY_STEP_MIN_NS   INT64_C(100000000)

/* Undo records and moments that one entry clears away: with a command, and
 * without one. */
#define HISTORY_REAP_BUSY 32u
#define HISTORY_REAP_IDLE 256u
#define HISTORY_REAP_THIN 2048u /* with COMMAND_THIN_WINDOW */

/* Must this entry run between history_begin() and history_end()? */
static inline bool history_is_needed(const struct apply *a)
{
	return a->meta.history.moment_count ||
	       a->command->op == COMMAND_SNAPSHOT ||
	       a->command->op == COMMAND_UNDO_POINT ||
	       a->command->op == COMMAND_SET_WINDOW ||
	       a->command->op == COMMAND_DEFAULT_WINDOW;
}

/* The window is the default window, which gives way. */
static inline bool history_is_default(const struct meta *meta)
{
	return meta->history.window_ns &&
	       meta->history.default_until_ns == INT64_MAX;
}

/* The moment of this stamp is in the default window, or was in it before the
 * window changed its kind. It may be a snapshot or an undo point as well. */
static inline bool history_was_default(const struct meta *meta, int64_t ts_ns)
{
	return ts_ns <= meta->history.default_until_ns;
}

/* In between, a->kv is that of the writer. */
void history_begin(struct apply *a, struct undo_writer *writer);
void history_end(struct apply *a, struct undo_writer *writer, bool idle);

/* The commands of OP_CLASS_HISTORY: see command.h. */
enum rfs_err history_snapshot(struct apply *a);
enum rfs_err history_remove_snapshot(struct apply *a);
enum rfs_err history_set_window(struct apply *a);
enum rfs_err history_forget(struct apply *a);
enum rfs_err history_thin_window(struct apply *a);
enum rfs_err history_undo_point(struct apply *a);

/* Whether COMMAND_THIN_WINDOW may take this moment from the middle of the
 * window. A moment with a name would free nothing. Steps of cluster time and
 * earlier eras keep their moments, which tell that a time is in doubt (V6). */
static inline bool history_may_thin(const struct meta *meta,
				    const struct moment *moment)
{
	return !moment->name[0] && !moment->stepped_from_ns &&
	       moment->era_ns == meta->history.era_ns;
}

/* COMMAND_DATE_MOMENTS. Only the first one changes anything. */
enum rfs_err history_date_moments(struct apply *a);
/* COMMAND_KEEP_QUOTAS, likewise. */
enum rfs_err history_keep_quotas(struct apply *a);

/* Call after the command: it may have stepped cluster time. */
void history_follow_step(struct apply *a);

/* Moments that have lost their place still keep records. */
bool history_is_clearing(struct kv *kv, const struct meta *meta);

/* An entry stamped after this time would find something to clear away. 0: none
 * would. */
int64_t history_work_ns(struct kv *kv, const struct meta *meta);

/* The time of the last entry, on the scale of the present era. */
static inline int64_t history_time_ns(const struct meta *meta)
{
	return meta->history.era_ns ? meta_time_ns(meta) : meta->ts_ns;
}

#endif
