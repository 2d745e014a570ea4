/* Decides which scheduled backups are full ones, and which backups are kept
 * (STORAGE.md, B7 and B11). No I/O.
 *
 * The newest backups are kept, with all backups on which they build. The first
 * backup of each hour, day, week, month and year of UTC is kept too, with the
 * backups that it needs. So it is known in advance that a backup will be a
 * monthly one. That backup is made full, so that keeping it costs a single
 * file.
 *
 * All arrays are sorted by the backups' serial numbers. An incremental backup
 * builds on the one before it.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/cli/files/schedule.h"

#define BACKUP_RETENTION_NAME_BYTES 80
#define BACKUP_RETENTION_CHAIN_MAX  7u
/* How long a backup is kept if it may have data that later backups lack. Two
 * kinds of backup may: one that another cluster has made, and the base of an
 * incremental backup that could not save all files (STORAGE.md, B12 and B13).
 */
#define BACKUP_RETENTION_HELD_SEC (7 * 24 * 3600)

struct backup_retention {
	uint32_t newest; /* how many of the newest backups stay; at least 1 */
	/* One backup is kept for each of the last N hours, days, weeks, months
	 * and years. This array has N for each kind of period. A period without
	 * an undamaged backup is not counted. */
	uint32_t periods[SCHEDULE_KINDS];
	/* Backups with a serial number below this one were made by another
	 * cluster. No new backup builds on them, and all are kept until
	 * held_until_sec. */
	unsigned long first_own;
	int64_t held_until_sec;
};

struct backup_retention_item {
	unsigned long number;
	int64_t made_sec;
	uint64_t data_bytes; /* size of the saved tree */
	/* The number of names in the saved tree; 0 if this count and data_bytes
	 * are unknown. */
	uint64_t name_count;
	bool is_full;
	/* True if neither this backup nor one on which it builds is known to be
	 * damaged or missing. */
	bool is_sound;
	bool is_absent; /* the archive itself is missing or empty */
	/* An incremental backup that could not save all files is set aside. If
	 * this backup is the base of such a backup, it is kept until this time.
	 */
	int64_t held_until_sec;
	/* Results of backup_retention_choose(). `stays` is true if the backup
	 * is kept. */
	bool stays;
	/* True if this backup stays, and takes the place of backups that will
	 * be removed. It must be verified before any of those is removed. */
	bool is_relied_on;
};

bool backup_retention_has_periods(const struct backup_retention *rules);

/* Returns true if there are too few undamaged chains (a full backup with its
 * incremental ones). Two are wanted, unless the rules keep only the newest
 * backup. */
bool backup_retention_lacks_chain(const struct backup_retention *rules,
				  const struct backup_retention_item *items,
				  size_t count);
/* Returns true if the schedule has made only its first few backups. It is then
 * no fault that there is no second full backup yet. */
bool backup_retention_is_young(const struct backup_retention *rules,
			       const struct backup_retention_item *items,
			       size_t count);

/* Must the backup that is made now be a full one? */
bool backup_retention_needs_full(const struct backup_retention *rules,
				 const struct backup_retention_item *items,
				 size_t count, int64_t now_sec);

/* Predicts the item of a backup made at now_sec, assuming that the tree has not
 * changed. */
struct backup_retention_item
backup_retention_next(const struct backup_retention *rules,
		      const struct backup_retention_item *items, size_t count,
		      int64_t now_sec);

/* Returns when a hold ends that began BACKUP_RETENTION_HELD_SEC before
 * until_sec. That is later than until_sec if the schedule, which runs every
 * every_sec, has not made the backups of that time yet. So neither a jump of
 * the date nor a power cut ends a hold. */
int64_t backup_retention_hold_end(const struct backup_retention_item *items,
				  size_t count, int64_t until_sec,
				  int64_t now_sec, int64_t every_sec);

/* Sets `stays` and `is_relied_on` in each item. Returns the number of backups
 * that do not stay. */
size_t backup_retention_choose(const struct backup_retention *rules,
			       struct backup_retention_item *items,
			       size_t count, int64_t now_sec);

/* Finds a backup from before the tree shrank by more than half. Returns the
 * index of the newest undamaged backup that has more than twice as much data,
 * or twice as many names, as the last backup. It searches only the newest
 * backups (rules->newest of them), and those of the last 31 days. Returns count
 * if there is none. */
size_t backup_retention_find_large(const struct backup_retention *rules,
				   const struct backup_retention_item *items,
				   size_t count, int64_t now_sec);

/* `incomplete` is a backup that lacks some files. `complete` is an earlier
 * backup, and `next` a later one. Returns true if replacing `incomplete` by
 * `next` would lose much data. Only sizes are compared, and either of two
 * conditions is enough:
 * - `next` is less than half as large as `incomplete`.
 * - `next` lacks more than half of what `incomplete` has added to `complete`.
 */
bool backup_retention_loses_much(struct backup_retention_item complete,
				 struct backup_retention_item incomplete,
				 struct backup_retention_item next);

/* When the disk is full, backups are removed in this order. */
enum backup_retention_rank {
	BACKUP_RETENTION_ORDINARY,
	BACKUP_RETENTION_INHERITED,
	BACKUP_RETENTION_LARGE,
	/* This backup is the base of an incremental backup that lacks some
	 * files and was set aside. */
	BACKUP_RETENTION_BASE,
};

enum backup_retention_rank
backup_retention_rank_of(const struct backup_retention *rules,
			 const struct backup_retention_item *item,
			 bool is_last_large, int64_t now_sec);

/* Predicts when items[index] will be removed, if a scheduled backup succeeds
 * every every_sec seconds. Returns that time in seconds, or 0 if it is too far
 * ahead to tell. */
int64_t backup_retention_expiry(const struct backup_retention *rules,
				const struct backup_retention_item *items,
				size_t count, size_t index, int64_t now_sec,
				int64_t every_sec);

#endif
