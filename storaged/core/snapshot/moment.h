/* Recovery points ("moments"): earlier states of the tree that can still be
 * read.
 *
 * A moment is identified by a stamp, because stamps never go back. Users see
 * its cluster time. This file has its records; history.h decides when one
 * begins and ends, undo.h keeps what it shows, and timetravel.h finds it by a
 * time.
 *
 * An era is a range of stamps in which cluster time was not set back. In era 0,
 * before COMMAND_DATE_MOMENTS, the stamps themselves serve as times.
 *
 * The functions return NOENT if there is no such moment, or the error of kv.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H

#include "storaged/core/record/inode.h"
#include "storaged/core/record/keys.h"

struct moment {
	int64_t ts_ns;
	/* The cluster time up to which the moment shows the entries of its
	 * era. */
	int64_t time_ns;
	int64_t era_ns; /* the stamp at which its era began */
	/* If cluster time was stepped to time_ns here, the time before the
	 * step; otherwise 0. */
	int64_t stepped_from_ns;
	/* How far cluster time was from its target, while it was being
	 * slewed. */
	int64_t unslewed_ns;
	/* Cluster time of the first change after this moment; 0 if there was no
	 * change, or no window at that time. */
	int64_t changed_ns;
	/* For an undo point, the stamp at which it ends; otherwise 0. */
	int64_t end_ns;
	uint64_t index; /* log index of the last entry that it shows */
	/* Inodes and extent maps with this number or higher are newer than the
	 * moment. */
	uint64_t next_ino;
	/* The moment's part in its inode numbers; see common/pastino.h. */
	uint64_t tag;
	/* Empty if the moment is only in the window. */
	char name[INODE_NAME_MAX + 1];
};

/* The latest moment at or before ts_ns. Moves the cursor. */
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

/* Loads the moment for a member of KEY_NAMED or KEY_EXPIRING that
 * moment_after() has returned. */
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

/* The sets KEY_NAMED, KEY_WINDOW and KEY_ENDED hold the stamps of moments, in
 * order. KEY_EXPIRING holds the end_ns of undo points. */
void moment_join(struct kv *kv, enum key_kind set, int64_t ts_ns);
void moment_leave(struct kv *kv, enum key_kind set, int64_t ts_ns);
bool moment_is_in(struct kv *kv, enum key_kind set, int64_t ts_ns);
/* Returns the set's first member after ts_ns, or 0 if there is none. Moves the
 * cursor. */
int64_t moment_after(struct kv *kv, enum key_kind set, int64_t ts_ns);

#endif
