/* Quota accounting: the limits of each quota, and its usage.
 *
 * An inode counts for at most one directory quota, whose number it carries
 * (inode.quota), and for the quota of its owner, if there is one. Whenever the
 * inode's record changes, the difference between the old and the new record is
 * booked. So the sums are exact without a hook at each command.
 *
 * The bytes of an inode are those of its extents. Under the bounded rules they
 * include its extended attributes and the target of a symbolic link, once the
 * recount has passed the inode (meta.recounted_below).
 *
 * A number without a record is void: its quota was cleared. Numbers of
 * directory quotas are log indexes and never used again.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_QUOTA_USAGE_H
#define RAFTFS_STORAGED_CORE_RECORD_QUOTA_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/apply.h"

/* A command waits for the room of removed ("leaving") files only if their sums
 * changed within this time. A live mount acknowledges a removal within two
 * seconds. A dead mount keeps the files much longer. */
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
	/* The share of `bytes` and `files` that may soon be free: orphans that
	 * nobody has pinned, and an upper bound for the dead extents of
	 * remaps. */
	uint64_t leaving_bytes;
	uint64_t leaving_files;
	int64_t leaving_ts_ns; /* stamp of the last change of those two */
	/* Room that delegations have reserved, in addition to the used room
	 * (reservation.h). */
	struct quota_usage_reserved {
		uint64_t bytes;
		uint64_t files;
		/* Delegations with a reservation here, including empty
		 * reservations. */
		uint64_t hold_count;
		/* No new reservation is granted before this stamp. */
		int64_t closed_until_ts_ns;
	} reserved;
};

/* NOENT: there is no such quota. */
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

/* Is something still to be counted? */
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

/* Book the inode by the bounded rules instead of the earlier ones. */
void quota_usage_book_recount(struct apply *a, const struct inode *inode);

/* Add the inode's usage to *ledger, which is not saved. */
void quota_usage_add(const struct apply *a, struct quota_usage *ledger,
		     const struct inode *inode);

/* The bytes that the inode needs in a quota. */
uint64_t quota_usage_bytes(const struct meta *meta, const struct inode *inode);

/* Returns OK if the quota has room for these further files and bytes beside its
 * reservations, otherwise DQUOT. */
RFS_MUST_USE enum rfs_err quota_usage_room(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number, uint64_t files,
					   uint64_t bytes);

/* Returns true if any delegation has a reservation in this quota. */
bool quota_usage_has_holds(struct kv *kv, enum quota_usage_kind kind,
			   uint64_t number);

/* As quota_usage_room(), but as if all reservations had ended and the leaving
 * files were gone. The leaving files still count if their sums have not changed
 * for QUOTA_USAGE_PATIENCE_NS before ts_ns. */
RFS_MUST_USE enum rfs_err quota_usage_room_soon(struct kv *kv,
						enum quota_usage_kind kind,
						uint64_t number, uint64_t files,
						uint64_t bytes, int64_t ts_ns);

#endif
