/* How the schedules of backups and snapshots, and their results, are stored: as
 * extended attributes of the root directory.
 *
 * Each attribute is a packed Schedules message (control.proto) with only some
 * of the fields. So the writers of different attributes do not overwrite each
 * other. storaged merges the attributes and reports them as one message. It
 * hides them from listxattr(2), so copies and restores of the root directory
 * leave them alone.
 */
#ifndef RAFTFS_PROTO_SCHEDULES_H
#define RAFTFS_PROTO_SCHEDULES_H

#include <stdbool.h>
#include <string.h>

#include "common/root_settings.h"

#define SCHEDULES_BACKUP_PLAN	SCHEDULES_PREFIX "backup-plan"
#define SCHEDULES_BACKUP_RUN	SCHEDULES_PREFIX "backup-run"
#define SCHEDULES_LAST_BACKUP	SCHEDULES_PREFIX "last-backup"
#define SCHEDULES_SNAPSHOT_PLAN SCHEDULES_PREFIX "snapshot-plan"
#define SCHEDULES_SNAPSHOT_RUN	SCHEDULES_PREFIX "snapshot-run"
#define SCHEDULES_OFFSITE_RUN	SCHEDULES_PREFIX "offsite-run"
/* The attribute that records from which earlier cluster this one was made, and
 * how. storaged does not report it in its status. */
#define SCHEDULES_ORIGIN SCHEDULES_PREFIX "origin"

/* Texts for Schedules.backup_failure, the reason why a scheduled backup failed.
 * The status chooses its advice by comparing them. They are stored, so they
 * must not change. */

/* The backup directory belongs to another cluster. This cluster may take it
 * over if a user says so. */
#define SCHEDULES_OTHER_CLUSTER "it has the backups of another cluster"
/* The backup directory belongs to another cluster, and this cluster may not
 * take it over. */
#define SCHEDULES_IN_USE "another cluster still makes its backups there"
#define SCHEDULES_UNRELATED                                                    \
	SCHEDULES_OTHER_CLUSTER ", which is no predecessor of this one"
/* The backup directory is unusable. Unless its disk comes back, the user must
 * schedule the backups again. */
#define SCHEDULES_NO_LABEL                                                     \
	"the directory or its file raftfs-backups is missing; is the disk "    \
	"mounted?"
#define SCHEDULES_BAD_LABEL                                                    \
	"its file raftfs-backups is damaged; schedule the backups again"
#define SCHEDULES_ROOT_DISK "it is on the root disk; is its own disk mounted?"
#define SCHEDULES_ON_RAFTFS "it is on a raftfs mount"
/* A command that read the backups has found damage. */
#define SCHEDULES_DAMAGED "a file of the newest chain is damaged or missing"
#define SCHEDULES_INCOMPLETE                                                   \
	"some files cannot be read; the others are in incomplete.tar"
/* Several texts for Schedules.backup_failure begin with these words. */
#define SCHEDULES_DISK_FULL "the disk is full"
#define SCHEDULES_ROOT_FULL                                                    \
	"a full backup would leave less than a tenth of the root disk free"

/* A text for Schedules.offsite_failure. */
#define SCHEDULES_NO_OFFSITE_DIR                                               \
	"the directory backup.d beside raftfs.conf is missing"

static inline bool schedules_is_foreign(const char *failure)
{
	return strcmp(failure, SCHEDULES_OTHER_CLUSTER) == 0 ||
	       strcmp(failure, SCHEDULES_IN_USE) == 0 ||
	       strcmp(failure, SCHEDULES_UNRELATED) == 0;
}

#define SCHEDULES_PART_BYTES 512
#define SCHEDULES_DIR_MAX    256 /* with a NUL */

#endif
