/* Stores "moments": earlier states of the file tree that can still be read,
 * such as snapshots.
 *
 * A moment is identified by its "stamp", the time of the log, because that time
 * never goes back. Users see the moment's cluster time instead. history.h
 * decides when a moment begins and ends, undo.h keeps its content, and
 * timetravel.h finds it by a time.
 *
 * An "era" is a range of stamps in which cluster time was not set back. In era
 * 0, before COMMAND_DATE_MOMENTS, users see the stamps themselves as times.
 *
 * The functions return NOENT if there is no such moment, or the error of kv.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H

#include "storaged/core/record/inode.h"
#include "storaged/core/record/keys.h"

struct moment {
	int64_t ts_ns;
	/* The moment's time as users see it (cluster time). It shows the
	 * changes up to this time. */
	int64_t time_ns;
	/* Log time at which the moment's era began: the period since cluster
	 * time was last set back. */
	int64_t era_ns;
	/* If cluster time was stepped to time_ns here, the time before the
	 * step; otherwise 0. */
	int64_t stepped_from_ns;
	/* If cluster time was being slewed at this moment: the error that still
	 * had to be corrected. Otherwise 0. */
	int64_t unslewed_ns;
	/* Cluster time of the first change of the tree after this moment. It is
	 * 0 if there was no change, or if the retention window was turned off
	 * then. */
	int64_t changed_ns;
	/* For an undo point, which is a temporary snapshot: the log time at
	 * which it expires. Otherwise 0. */
	int64_t end_ns;
	uint64_t index; /* log index of the last entry that it shows */
	/* The first inode number that was still unused at this moment. Inodes
	 * and extent maps with this number or a higher one were created later.
	 */
	uint64_t next_ino;
	/* The number that identifies this moment in the high bits of its files'
	 * inode numbers (common/pastino.h). */
	uint64_t tag;
	/* The name of the snapshot or undo point. Empty if the moment belongs
	 * only to the retention window. */
	char name[INODE_NAME_MAX + 1];
};

/* An undo point has a name too, but is no snapshot. */
static inline bool moment_is_snapshot(const struct moment *moment)
{
	return moment->name[0] && !moment->end_ns;
}

/* Loads the latest moment at or before the log time ts_ns. Moves the cursor of
 * kv. */
RFS_MUST_USE enum rfs_err moment_up_to(struct kv *kv, int64_t ts_ns,
				       struct moment *moment);
/* Loads a moment that another record refers to. If the moment is missing, the
 * error is CORRUPT. */
RFS_MUST_USE enum rfs_err moment_load(struct kv *kv, int64_t ts_ns,
				      struct moment *moment);
RFS_MUST_USE enum rfs_err moment_by_tag(struct kv *kv, uint64_t tag,
					struct moment *moment);
RFS_MUST_USE enum rfs_err moment_by_name(struct kv *kv, struct bytes name,
					 struct moment *moment);

/* Loads the moment for a value that moment_after() has returned from the set
 * KEY_NAMED (snapshots) or KEY_EXPIRING (undo points). */
RFS_MUST_USE enum rfs_err moment_of_member(struct kv *kv, enum key_kind set,
					   int64_t member_ns,
					   struct moment *moment);
/* Counts the moments whose names begin with `start`, up to count_max. Moves the
 * cursor. */
uint32_t moment_count_names(struct kv *kv, struct bytes start,
			    uint32_t count_max);

/* Saves a new moment, and indexes it by its tag and name. */
void moment_add(struct kv *kv, const struct moment *moment);
void moment_save(struct kv *kv, const struct moment *moment);
void moment_drop_name(struct kv *kv, struct moment *moment);
/* Erases a moment, which must have no name. */
void moment_erase(struct kv *kv, const struct moment *moment);

/* These maintain sorted sets of times. KEY_NAMED, KEY_WINDOW and KEY_ENDED hold
 * the ts_ns of snapshots, of the retention window's moments, and of ended
 * moments. KEY_EXPIRING holds the end_ns of undo points. */
void moment_join(struct kv *kv, enum key_kind set, int64_t ts_ns);
void moment_leave(struct kv *kv, enum key_kind set, int64_t ts_ns);
bool moment_is_in(struct kv *kv, enum key_kind set, int64_t ts_ns);
/* Returns the first time after ts_ns in the sorted set of times `set`, or 0 if
 * there is none. Moves the cursor of kv. */
int64_t moment_after(struct kv *kv, enum key_kind set, int64_t ts_ns);

#endif
