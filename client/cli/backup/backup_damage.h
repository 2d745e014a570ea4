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
	/* This process has read the backup and found no damage. */
	BACKUP_DAMAGE_NONE,
	BACKUP_DAMAGE_MENDED, /* as NONE, but the backup had a damage mark */
	BACKUP_DAMAGE_FOUND,
	/* The file changed after it was marked; a good copy may have replaced
	 * it. */
	BACKUP_DAMAGE_CHANGED,
};

enum backup_damage backup_damage_of(const char *path);

/* Record the result of reading a backup. A failure is only reported. */
void backup_damage_note(const char *path, bool is_whole);

/* Forgets the damage of a file that was removed or newly written. */
void backup_damage_forget(const char *path);

/* Returns true if this process has recorded a result for a file below dir,
 * which is a path from realpath(3). */
bool backup_damage_has_notes(const char *dir);

/* For a dry run: after this call, backup_damage_note() neither creates nor
 * removes marks. */
void backup_damage_leave_marks(void);
bool backup_damage_leaves_marks(void);

#endif
