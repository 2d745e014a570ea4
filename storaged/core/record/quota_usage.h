/* Quota accounting: the limits of each quota, and its usage.
 *
 * An inode counts for at most one directory quota, whose number it carries
 * (inode.quota), and for the quota of its owner, if there is one. Its file and
 * its bytes are booked whenever its record changes, by comparing the two
 * records. So the sums are exact without a hook at each command.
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

/* Commands wait for leaving files while these made progress so recently. A
 * mount settles within two seconds; one that has died keeps them for much
 * longer. */
#define QUOTA_USAGE_PATIENCE_NS INT64_C(10000000000)

enum quota_usage_kind {
	QUOTA_USAGE_DIR = 1,
	QUOTA_USAGE_USER = 2,
};

struct quota_usage {
	enum quota_usage_kind kind;
	uint64_t number;    /* of the quota; QUOTA_USAGE_USER: uid */
	uint64_t ino;	    /* QUOTA_USAGE_DIR: the directory that has it */
	uint64_t bytes_max; /* 0: no limit */
	uint64_t files_max;
	uint64_t bytes; /* used: bytes, inodes */
	uint64_t files;
	/* Files older than the quota are still being counted.
	 * QUOTA_USAGE_USER: inodes from here on; UINT64_MAX: none.
	 * QUOTA_USAGE_DIR: so many directories, whose names are not counted
	 * yet. */
	uint64_t uncounted;
	/* Of the used ones, those that may soon be free: orphans that nobody
	 * has pinned, and at least the dead extents of remaps. */
	uint64_t leaving_bytes;
	uint64_t leaving_files;
	int64_t leaving_ts_ns; /* when they last changed */
	/* Room that holds have set aside, beside the used: reservation.h. */
	struct quota_usage_reserved {
		uint64_t bytes;
		uint64_t files;
		uint64_t hold_count; /* also those with an empty reservation */
		int64_t closed_until_ts_ns; /* nothing is reserved before */
	} reserved;
};

/* NOENT: there is no such quota. */
RFS_MUST_USE enum rfs_err quota_usage_load(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number,
					   struct quota_usage *ledger);
void quota_usage_save(struct kv *kv, const struct quota_usage *ledger);
void quota_usage_erase(struct kv *kv, const struct quota_usage *ledger);

/* The first one of this kind from that number on. NOENT. */
RFS_MUST_USE enum rfs_err quota_usage_seek(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number,
					   struct quota_usage *ledger);

/* Is something still to be counted? */
bool quota_usage_is_counting(const struct quota_usage *ledger);

/* The directory quota that an inode counts for. NOENT: none. */
RFS_MUST_USE enum rfs_err quota_usage_of(struct kv *kv,
					 const struct inode *inode,
					 struct quota_usage *ledger);

/* Its number; 0: none, also if that quota has ended. */
uint64_t quota_usage_number(struct kv *kv, const struct inode *inode);

/* The inode's record is about to be replaced by this one, or erased. */
void quota_usage_book_change(struct apply *a, const struct inode *inode);
void quota_usage_book_end(struct apply *a, uint64_t ino);

/* Book the inode by the bounded rules instead of the earlier ones. */
void quota_usage_book_recount(struct apply *a, const struct inode *inode);

/* Add the inode to a ledger that is loaded. */
void quota_usage_add(const struct apply *a, struct quota_usage *ledger,
		     const struct inode *inode);

/* The bytes that the inode needs in a quota. */
uint64_t quota_usage_bytes(const struct meta *meta, const struct inode *inode);

/* Is there room for so much more, beside what is reserved? DQUOT: no. */
RFS_MUST_USE enum rfs_err quota_usage_room(struct kv *kv,
					   enum quota_usage_kind kind,
					   uint64_t number, uint64_t files,
					   uint64_t bytes);

/* Do holds have reservations in this quota? */
bool quota_usage_has_holds(struct kv *kv, enum quota_usage_kind kind,
			   uint64_t number);

/* The question of room for the time when reservations have ended and the
 * leaving files have gone. Those count as staying if they have not changed for
 * QUOTA_USAGE_PATIENCE_NS before ts_ns. */
RFS_MUST_USE enum rfs_err quota_usage_room_soon(struct kv *kv,
						enum quota_usage_kind kind,
						uint64_t number, uint64_t files,
						uint64_t bytes, int64_t ts_ns);

#endif
