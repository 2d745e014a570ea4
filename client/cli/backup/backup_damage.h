/* Remembers which backups were found to be damaged (STORAGE.md, B9).
 *
 * The damage mark of NAME.tar is the empty file .NAME.tar.damaged beside it, so
 * any host can write the mark. The process also keeps its findings in memory,
 * because the disk may be read-only. Not thread-safe.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_DAMAGE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_DAMAGE_H

#include <stdbool.h>

enum backup_damage {
	BACKUP_DAMAGE_UNKNOWN,
	/* This process has read the backup and found no damage. */
	BACKUP_DAMAGE_NONE,
	/* This process has found no damage, although the backup was marked as
	 * damaged. */
	BACKUP_DAMAGE_MENDED,
	BACKUP_DAMAGE_FOUND,
	/* The backup file has changed since it was marked as damaged; a good
	 * copy may have replaced it. */
	BACKUP_DAMAGE_CHANGED,
};

enum backup_damage backup_damage_of(const char *path);

/* Records whether the backup was found undamaged (is_whole), and creates or
 * removes the marker file beside it. If that fails, the error is only printed.
 */
void backup_damage_note(const char *path, bool is_whole);

/* Forgets the damage of a file that was removed or newly written. */
void backup_damage_forget(const char *path);

/* Returns true if this process has recorded a result for a file below dir,
 * which is a path from realpath(3). */
bool backup_damage_has_notes(const char *dir);

/* For a dry run: after this call, backup_damage_note() neither creates nor
 * removes the files that mark backups as damaged. */
void backup_damage_leave_marks(void);
bool backup_damage_leaves_marks(void);

#endif
