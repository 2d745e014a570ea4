/* Decides which scheduled backups are full ones, and which of them stay
 * (STORAGE.md, B7 and B11). Pure.
 *
 * The newest backups stay with their whole chains. The first backup of each
 * hour, day, week, month and year of UTC stays too, with the files that it
 * needs. So it is known in advance that a backup will be a monthly one. That
 * backup is made full, so that keeping it costs a single file.
 *
 * All arrays are sorted by the backups' numbers. An incremental backup
 * continues the one before it.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/cli/files/schedule.h"

#define BACKUP_RETENTION_NAME_BYTES 80
#define BACKUP_RETENTION_CHAIN_MAX  7u
/* How long a backup is kept if it may have data that later backups lack: it is
 * another cluster's, or an incomplete one needs it (B12, B13). */
#define BACKUP_RETENTION_HELD_SEC (7 * 24 * 3600)

struct backup_retention {
	uint32_t newest; /* how many of the newest backups stay; at least 1 */
	/* How many periods of each kind keep a backup. A period without a sound
	 * backup does not count. */
	uint32_t periods[SCHEDULE_KINDS];
	/* Backups below this number are those of another cluster. They are not
	 * continued, and all stay until held_until_sec. */
	unsigned long first_own;
	int64_t held_until_sec;
};

struct backup_retention_item {
	unsigned long number;
	int64_t made_sec;
	uint64_t data_bytes; /* size of the saved tree */
	/* Names in the saved tree; 0 if both totals are unknown. */
	uint64_t name_count;
	bool is_full;
	bool is_sound;	/* no file of its chain is known to be bad or missing */
	bool is_absent; /* the archive itself is missing or empty */
	/* An incomplete backup that was set aside needs this backup until this
	 * time. */
	int64_t held_until_sec;
	/* Set by backup_retention_choose(): */
	bool stays;
	/* This backup must be verified before any other is removed. */
	bool is_relied_on;
};

bool backup_retention_has_periods(const struct backup_retention *rules);

/* Returns true if there are too few undamaged chains. Two are wanted, unless
 * the rules keep only the newest backup. */
bool backup_retention_lacks_chain(const struct backup_retention *rules,
				  const struct backup_retention_item *items,
				  size_t count);
/* Returns true if the series began so recently that it needs no second chain
 * yet. */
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

/* Sets `stays` and `is_relied_on` in each item. Returns the number of backups
 * that do not stay. */
size_t backup_retention_choose(const struct backup_retention *rules,
			       struct backup_retention_item *items,
			       size_t count, int64_t now_sec);

/* Returns the index of the newest undamaged backup that has more than twice the
 * data or the names of the last backup. Only the rules->newest newest backups
 * and those of the last 31 days count. Returns count if there is none. */
size_t backup_retention_find_large(const struct backup_retention *rules,
				   const struct backup_retention_item *items,
				   size_t count, int64_t now_sec);

/* Returns true if `next` lacks more than half of `incomplete`, or more than
 * half of what `incomplete` had added to `complete`. Only the sizes are
 * compared. */
bool backup_retention_loses_much(struct backup_retention_item complete,
				 struct backup_retention_item incomplete,
				 struct backup_retention_item next);

/* When the disk is full, backups are removed in this order. */
enum backup_retention_rank {
	BACKUP_RETENTION_ORDINARY,
	BACKUP_RETENTION_INHERITED,
	BACKUP_RETENTION_LARGE,
	/* An incomplete backup that was set aside needs this one. */
	BACKUP_RETENTION_BASE,
};

enum backup_retention_rank
backup_retention_rank_of(const struct backup_retention *rules,
			 const struct backup_retention_item *item,
			 bool is_last_large, int64_t now_sec);

/* Returns the time, in seconds, of the run that will remove items[index], if
 * one run succeeds every every_sec. Returns 0 if that is too far ahead to
 * tell. */
int64_t backup_retention_expiry(const struct backup_retention *rules,
				const struct backup_retention_item *items,
				size_t count, size_t index, int64_t now_sec,
				int64_t every_sec);

#endif
