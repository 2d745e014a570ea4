/* Decides when the cluster saves a past state of the file tree, and when it
 * deletes that state (STORAGE.md). Such a state is called a "moment".
 *
 * A snapshot is a moment with a name. The retention period is called the
 * "window". It is divided into steps of equal length, and each step in which
 * the tree changed ends with a moment. An "undo point" is a moment that loses
 * its name at a set time (V10). The states of a moment:
 *
 *	named, in the window, or both --> ended --> gone
 *
 * A moment leaves the window once the next moment is old enough to cover the
 * start of the window. It ends when it has no name and is not in the window.
 * Later log entries then pass its saved values (undo records) to the previous
 * moment or delete them, a few at a time. All decisions use only times from the
 * log, so that every node decides the same (F4).
 *
 * A cluster has a "default window" until an administrator sets another. That
 * window also loses moments when a node asks for it, because room is short
 * (give_way.h).
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_HISTORY_H

#include "storaged/core/command_fields.h"
#include "storaged/core/snapshot/pins.h"
#include "storaged/core/snapshot/undo.h"

#define HISTORY_SNAPSHOTS_MAX 65536u
/* The most intervals that a retention window may have, unless it gets coarser
 * with age. One past state can be saved in each interval. */
#define HISTORY_STEPS_MAX   3000000
#define HISTORY_STEP_MIN_NS INT64_C(100000000)

/* After a past state (moment) has expired, its saved old values are cleared
 * away in steps. These are the most states, and the most values, that one log
 * entry handles. BUSY is for an entry with a command, and IDLE for one without.
 */
#define HISTORY_REAP_BUSY 32u
#define HISTORY_REAP_IDLE 256u
/* The most expired past states, and the most saved old values, that an entry
 * with COMMAND_THIN_WINDOW clears away. */
#define HISTORY_REAP_THIN 2048u

/* Returns true if this entry must run between history_begin() and
 * history_end(). */
static inline bool history_is_needed(const struct apply *a)
{
	return a->meta.history.moment_count ||
	       a->command->op == COMMAND_SNAPSHOT ||
	       a->command->op == COMMAND_UNDO_POINT ||
	       command_sets_window(a->command->op);
}

/* Returns true if the retention window is the default one, which no
 * administrator has set. That window shrinks when writers need its room. */
static inline bool history_is_default(const struct meta *meta)
{
	return meta->history.window_ns &&
	       meta->history.default_until_ns == INT64_MAX;
}

/* The cluster keeps recent past states by default, until an administrator sets
 * a retention period. Returns true if the past state at this log time was made
 * under that default. The state may also be a snapshot or an undo point. */
static inline bool history_was_default(const struct meta *meta, int64_t ts_ns)
{
	return ts_ns <= meta->history.default_until_ns;
}

/* Call these before and after a command. In between, a->kv is writer->kv, which
 * saves the old value of each changed record for snapshots. */
void history_begin(struct apply *a, struct undo_writer *writer);
void history_end(struct apply *a, struct undo_writer *writer, bool idle);

/* These apply the commands for snapshots, the retention window and undo points
 * (OP_CLASS_HISTORY in command.h). */
enum rfs_err history_snapshot(struct apply *a);
enum rfs_err history_remove_snapshot(struct apply *a);
enum rfs_err history_set_window(struct apply *a);
enum rfs_err history_forget(struct apply *a);
enum rfs_err history_thin_window(struct apply *a);
enum rfs_err history_shorten_window(struct apply *a);
enum rfs_err history_undo_point(struct apply *a);

/* Returns true if COMMAND_THIN_WINDOW may drop this past state (moment) before
 * the retention period is over. A moment with a name stays, because dropping it
 * would free nothing. A moment also stays if it records a step of cluster time,
 * or is from before the clock was last set back. A search by time needs those
 * moments to warn the user that the clock has jumped (V6). And a pinned moment
 * stays. */
static inline bool history_may_thin(const struct meta *meta,
				    const struct moment *moment)
{
	return !moment->name[0] && !moment->stepped_from_ns &&
	       moment->era_ns == meta->history.era_ns &&
	       !pins_cover(meta, moment->ts_ns);
}

/* Applies COMMAND_DATE_MOMENTS: new past states are dated by cluster time
 * instead of log time. Only the first such command changes anything. */
enum rfs_err history_date_moments(struct apply *a);
/* Applies COMMAND_KEEP_QUOTAS: new past states include the limits of quotas.
 * Only the first such command changes anything. */
enum rfs_err history_keep_quotas(struct apply *a);

/* Call this after each command. If the command has stepped cluster time, a past
 * state (moment) is saved that records the step. */
void history_follow_step(struct apply *a);

/* Returns true while past states that have ended, or must leave the retention
 * window, are not completely deleted. */
bool history_is_clearing(struct kv *kv, const struct meta *meta);

/* Returns the log time after which a log entry would find an expired past state
 * to clear away, or 0 if no entry would. */
int64_t history_work_ns(struct kv *kv, const struct meta *meta);

/* Returns the cluster time of the last log entry. Before COMMAND_DATE_MOMENTS,
 * returns its log time instead (moment.h). */
static inline int64_t history_time_ns(const struct meta *meta)
{
	return meta->history.era_ns ? meta_time_ns(meta) : meta->ts_ns;
}

#endif
