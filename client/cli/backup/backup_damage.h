/* The record of damage that a reader has found in a backup (STORAGE.md, B9).
 *
 * The mark of NAME.tar is the empty file .NAME.tar.damaged beside it, so any
 * host can write it. The process also remembers its findings, because the disk
 * may be read-only. One thread only.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_DAMAGE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_DAMAGE_H

#include <stdbool.h>

enum backup_damage {
	BACKUP_DAMAGE_UNKNOWN,
	BACKUP_DAMAGE_NONE,   /* this process has read it whole */
	BACKUP_DAMAGE_MENDED, /* the same, and it had a mark */
	BACKUP_DAMAGE_FOUND,
	BACKUP_DAMAGE_CHANGED, /* since its mark; it may have been put back */
};

enum backup_damage backup_damage_of(const char *path);

/* Record the result of reading a backup. A failure is only reported. */
void backup_damage_note(const char *path, bool is_whole);

/* The file was removed, or is new. */
void backup_damage_forget(const char *path);

/* Has this process noted a file below this real path? */
bool backup_damage_has_notes(const char *dir);

/* For a dry run: later notes change no mark. */
void backup_damage_leave_marks(void);
bool backup_damage_leaves_marks(void);

#endif
