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
 * Errors: NOENT if there is no such moment, or those of the engine.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_MOMENT_H

#include "storaged/core/record/inode.h"
#include "storaged/core/record/keys.h"

struct moment {
	int64_t ts_ns;
	int64_t time_ns; /* it shows the entries of its era up to this time */
	int64_t era_ns;	 /* the stamp at which that began */
	int64_t stepped_from_ns; /* cluster time stepped to time_ns; else 0 */
	int64_t unslewed_ns;	 /* cluster time was so far from its target */
	/* Time of the first change after it, if there was a window then; else
	 * 0. */
	int64_t changed_ns;
	int64_t end_ns;	   /* the stamp at which an undo point ends; else 0 */
	uint64_t index;	   /* of the last entry that it shows */
	uint64_t next_ino; /* inodes and maps from here on are newer */
	uint64_t tag;	   /* common/pastino.h */
	char name[INODE_NAME_MAX + 1]; /* "": it is only in the window */
};

/* The latest moment at or before ts_ns. Moves the cursor. */
RFS_MUST_USE enum rfs_err moment_up_to(struct kv *kv, int64_t ts_ns,
				       struct moment *moment);
/* One that another record promises: its absence is CORRUPT. */
RFS_MUST_USE enum rfs_err moment_load(struct kv *kv, int64_t ts_ns,
				      struct moment *moment);
RFS_MUST_USE enum rfs_err moment_by_tag(struct kv *kv, uint64_t tag,
					struct moment *moment);
RFS_MUST_USE enum rfs_err moment_by_name(struct kv *kv, struct bytes name,
					 struct moment *moment);

/* The member of KEY_NAMED or KEY_EXPIRING that moment_after() has given. */
RFS_MUST_USE enum rfs_err moment_of_member(struct kv *kv, enum key_kind set,
					   int64_t member_ns,
					   struct moment *moment);
/* Counts the names with this start, up to count_max. Moves the cursor. */
uint32_t moment_count_names(struct kv *kv, struct bytes start,
			    uint32_t count_max);

/* A new one, with its tag and name. */
void moment_add(struct kv *kv, const struct moment *moment);
void moment_save(struct kv *kv, const struct moment *moment);
void moment_drop_name(struct kv *kv, struct moment *moment);
/* One without a name. */
void moment_erase(struct kv *kv, const struct moment *moment);

/* Sets of moments in order of stamps: KEY_NAMED, KEY_WINDOW, KEY_ENDED.
 * KEY_EXPIRING has the undo points, by their end_ns. */
void moment_join(struct kv *kv, enum key_kind set, int64_t ts_ns);
void moment_leave(struct kv *kv, enum key_kind set, int64_t ts_ns);
bool moment_is_in(struct kv *kv, enum key_kind set, int64_t ts_ns);
/* The first member after that stamp; 0: none. Moves the cursor. */
int64_t moment_after(struct kv *kv, enum key_kind set, int64_t ts_ns);

#endif
