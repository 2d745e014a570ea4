/* Backups that a schedule has set aside (STORAGE.md, B10 and B13).
 *
 *	incomplete-until-20270111T143000Z.tar	has files that later ones lack
 *	drill-until-20270111T143000Z.tar	is of another cluster
 *
 * They count for no retention, and a restore takes them only by name. The first
 * complete run after the time in the name removes them.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_ASIDE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_ASIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define BACKUP_ASIDE_NAME_BYTES 48

enum backup_aside_kind {
	BACKUP_ASIDE_INCOMPLETE,
	BACKUP_ASIDE_DRILL,
	BACKUP_ASIDE_NONE,
};

struct backup_aside_file {
	char name[BACKUP_ASIDE_NAME_BYTES];
	enum backup_aside_kind kind;
	int64_t until_sec;
	uint64_t bytes;
	uint64_t follows_crc64; /* 0: it needs no base, or cannot be read */
};

struct backup_aside {
	struct backup_aside_file *files; /* of each kind, the earliest first */
	size_t count;
};

enum backup_aside_kind backup_aside_kind_of(const char *path);

/* It replaces what *aside has. The caller frees `files`. */
void backup_aside_read(struct backup_aside *aside, const char *dir);

/* Rename a backup durably, so that it stays for a week. If that name is taken,
 * it gets a later second. False: the error is reported. */
bool backup_aside_put(const char *dir, const char *name,
		      enum backup_aside_kind kind, int64_t now_sec,
		      char new_name[BACKUP_ASIDE_NAME_BYTES]);

#endif
