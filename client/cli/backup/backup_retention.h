/* Decides which scheduled backups are full ones, and which of them stay
 * (STORAGE.md, B7 and B11). Pure.
 *
 * The newest backups stay with their whole chains. Of each hour, day, week,
 * month and year of UTC the first backup stays, with the files that it needs.
 * So a backup is known to be a monthly one when it is made. It is then made a
 * full one, and later costs a single file.
 *
 * All arrays are in the order of the numbers. An incremental backup continues
 * the one before it.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_RETENTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/cli/files/schedule.h"

#define BACKUP_RETENTION_NAME_BYTES 80
#define BACKUP_RETENTION_CHAIN_MAX  7u
/* So long stay backups that may have what the later ones lack (B12, B13). */
#define BACKUP_RETENTION_HELD_SEC (7 * 24 * 3600)

struct backup_retention {
	uint32_t newest; /* at least 1 */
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
	uint64_t data_bytes; /* of the tree that it has saved */
	uint64_t name_count; /* 0: neither size is known */
	bool is_full;
	bool is_sound;	/* no file of its chain is known to be bad or missing */
	bool is_absent; /* only a trace of its file is left */
	int64_t held_until_sec; /* an incomplete backup needs it so long */
	/* Set by backup_retention_choose(): */
	bool stays;
	bool is_relied_on; /* it must be read before any other is removed */
};

bool backup_retention_has_periods(const struct backup_retention *rules);

/* Two chains are wanted, unless only the newest backup is. */
bool backup_retention_lacks_chain(const struct backup_retention *rules,
				  const struct backup_retention_item *items,
				  size_t count);
/* The directory is too young to need its second chain. */
bool backup_retention_is_young(const struct backup_retention *rules,
			       const struct backup_retention_item *items,
			       size_t count);

/* Must the backup that is made now be a full one? */
bool backup_retention_needs_full(const struct backup_retention *rules,
				 const struct backup_retention_item *items,
				 size_t count, int64_t now_sec);

/* The backup that is made now, if the tree has not changed. */
struct backup_retention_item
backup_retention_next(const struct backup_retention *rules,
		      const struct backup_retention_item *items, size_t count,
		      int64_t now_sec);

/* Returns the number of backups that do not stay. */
size_t backup_retention_choose(const struct backup_retention *rules,
			       struct backup_retention_item *items,
			       size_t count, int64_t now_sec);

/* The newest sound backup that has more than twice the data or the names of the
 * last one. Returns count if there is none among the newest ones, or in the
 * last 31 days. */
size_t backup_retention_find_large(const struct backup_retention *rules,
				   const struct backup_retention_item *items,
				   size_t count, int64_t now_sec);

/* Has the next backup lost more than half of an incomplete one, or of what that
 * had added to the last complete one? Only the sizes count. */
bool backup_retention_loses_much(struct backup_retention_item complete,
				 struct backup_retention_item incomplete,
				 struct backup_retention_item next);

/* A full disk loses its backups in this order. */
enum backup_retention_rank {
	BACKUP_RETENTION_ORDINARY,
	BACKUP_RETENTION_INHERITED,
	BACKUP_RETENTION_LARGE,
	BACKUP_RETENTION_BASE, /* of an incomplete backup that was set aside */
};

enum backup_retention_rank
backup_retention_rank_of(const struct backup_retention *rules,
			 const struct backup_retention_item *item,
			 bool is_last_large, int64_t now_sec);

/* The time of the run that will remove this backup, if one succeeds in each
 * interval. 0: that is too far ahead to tell. */
int64_t backup_retention_expiry(const struct backup_retention *rules,
				const struct backup_retention_item *items,
				size_t count, size_t index, int64_t now_sec,
				int64_t every_sec);

#endif
