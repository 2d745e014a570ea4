/* Backups that a schedule has set aside for a week, because they may have data
 * that its other backups lack (STORAGE.md, B10 and B13).
 *
 *	incomplete-until-20270111T143000Z.tar	has files that later ones lack
 *	drill-until-20270111T143000Z.tar	is of another cluster
 *
 * The retention does not count them, and a restore uses them only if the user
 * names them. The first complete run after the time in the name removes them.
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
	/* CRC of the earlier backup on which this incremental one builds. It is
	 * 0 if this backup needs no other, or cannot be read. */
	uint64_t follows_crc64;
};

struct backup_aside {
	/* Within each kind, the files are sorted by time, the earliest first.
	 */
	struct backup_aside_file *files;
	size_t count;
};

enum backup_aside_kind backup_aside_kind_of(const char *path);

/* Lists the set-aside backups of dir, replacing the content of *aside. The
 * caller frees aside->files. */
void backup_aside_read(struct backup_aside *aside, const char *dir);

/* Sets a backup aside for a week, by a durable rename. If the new name exists,
 * the time in the name is raised by seconds. Prints the error and returns false
 * on failure. */
bool backup_aside_put(const char *dir, const char *name,
		      enum backup_aside_kind kind, int64_t now_sec,
		      char new_name[BACKUP_ASIDE_NAME_BYTES]);

#endif
