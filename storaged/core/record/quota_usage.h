/* Quota accounting: the limits of each quota, and its usage.
 *
 * An inode counts for at most one directory quota, whose number is in
 * inode.quota. It also counts for the quota of its owner, if there is one.
 * Whenever an inode's record changes, the difference between the old and the
 * new record is added to the usage. So the sums are exact without a hook in
 * each command.
 *
 * The bytes of an inode are those of its extents. If meta.bounded is set, its
 * extended attributes and the target of a symbolic link count too. Older inodes
 * are recounted in the background; meta.recounted_below shows the progress.
 *
 * A quota number without a record belongs to a quota that was removed. Numbers
 * of directory quotas are log indexes and never used again.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_QUOTA_USAGE_H
#define RAFTFS_STORAGED_CORE_RECORD_QUOTA_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/apply.h"

/* A removed ("leaving") file counts in its quota until the mounts have
 * confirmed that it is not open. A live mount confirms within two seconds; a
 * dead mount delays this much longer. A command that exceeds a quota may wait
 * for such files. It waits only if the quota's counters of leaving files last
 * changed at most this long ago. */
#define QUOTA_USAGE_PATIENCE_NS INT64_C(10000000000)

enum quota_usage_kind {
	QUOTA_USAGE_DIR = 1,
	QUOTA_USAGE_USER = 2,
};

struct quota_usage {
	enum quota_usage_kind kind;
	/* the quota's number; for a user's quota, the uid */
	uint64_t number;
	uint64_t ino;	    /* the directory of a directory quota */
	uint64_t bytes_max; /* the limits; 0 means no limit */
	uint64_t files_max;
	uint64_t bytes; /* the bytes and the inodes in use */
	uint64_t files;
	/* The progress of counting the files that are older than the quota. For
	 * a user's quota: the next inode to count, or UINT64_MAX when done. For
	 * a directory quota: the number of directories whose names are not
	 * counted yet. */
	uint64_t uncounted;
	/* The share of `bytes` and `files` that may soon be free. It covers
	 * removed files that no session has open. It also covers, as an upper
	 * bound, extents that an unfinished change of a file (a remap) will
	 * delete. */
	uint64_t leaving_bytes;
	uint64_t leaving_files;
	/* Log time at which leaving_bytes or leaving_files last changed. */
	int64_t leaving_ts_ns;
	/* Room that is set aside for changes under directory delegations, in
	 * addition to the used room (reservation.h). */
	struct quota_usage_reserved {
		uint64_t bytes;
		uint64_t files;
		/* The number of delegations with a reservation in this quota,
		 * even one of size 0. */
		uint64_t hold_count;
		/* No new reservation is granted before this log time. */
		int64_t closed_until_ts_ns;
	} reserved;
};

/* Loads a quota into *ledger. Returns NOENT if there is no such quota. */
RFS_MUST_USE enum rfs_err quota_usage_load(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number,
					   struct quota_usage *ledger);
void quota_usage_save(struct kv *kv, const struct quota_usage *ledger);
void quota_usage_erase(struct kv *kv, const struct quota_usage *ledger);

/* Load the first quota of this kind whose number is at least `number`. Returns
 * NOENT if there is none. */
RFS_MUST_USE enum rfs_err quota_usage_seek(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number,
					   struct quota_usage *ledger);

/* Returns true while files that are older than the quota still have to be added
 * to its usage. */
bool quota_usage_is_counting(const struct quota_usage *ledger);

/* Load the directory quota that an inode counts for. Returns NOENT if there is
 * none. */
RFS_MUST_USE enum rfs_err quota_usage_of(struct kv *kv,
					 const struct inode *inode,
					 struct quota_usage *ledger);

/* Returns the number of the inode's directory quota; 0 if it has none, or that
 * quota has ended. */
uint64_t quota_usage_number(struct kv *kv, const struct inode *inode);

/* Update the quotas' usage. Call the first before the inode's record is
 * replaced by `inode`, and the second before the record is erased. */
void quota_usage_book_change(struct apply *a, const struct inode *inode);
void quota_usage_book_end(struct apply *a, uint64_t ino);

/* Recounts an older inode in its quotas, so that its extended attributes and
 * symlink target count too (bounds.h). */
void quota_usage_book_recount(struct apply *a, const struct inode *inode);

/* Add the inode's usage to *ledger, which is not saved. */
void quota_usage_add(const struct apply *a, struct quota_usage *ledger,
		     const struct inode *inode);

/* The bytes that the inode needs in a quota. */
uint64_t quota_usage_bytes(const struct meta *meta, const struct inode *inode);

/* Returns OK if these additional files and bytes fit into the quota, otherwise
 * DQUOT. Room that delegations have reserved counts as used. */
RFS_MUST_USE enum rfs_err quota_usage_room(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number, uint64_t files,
					   uint64_t bytes);

/* Returns true if any delegation has a reservation in this quota. */
bool quota_usage_has_holds(struct kv *kv, enum quota_usage_kind kind,
			   uint64_t number);

/* Returns OK if these additional files and bytes will soon fit into the quota,
 * otherwise DQUOT. Reserved room counts as free. So does the room of removed
 * files that wait to be freed, unless that freeing has stalled. It has stalled
 * if leaving_ts_ns is more than QUOTA_USAGE_PATIENCE_NS before ts_ns. */
RFS_MUST_USE enum rfs_err quota_usage_room_soon(struct kv *kv,
						enum quota_usage_kind kind,
						uint64_t number, uint64_t files,
						uint64_t bytes, int64_t ts_ns);

#endif
