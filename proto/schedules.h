/* How schedules and their results are stored: as extended attributes of the
 * root directory, like mutes.
 *
 * Each attribute is a packed Schedules message (control.proto) with the fields
 * of one part, so writers of different parts do not overwrite each other.
 * storaged reports all parts as one message. It does not list these attributes,
 * so copies and restores of the root directory leave them alone.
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
/* How the cluster succeeded another one. storaged does not report it. */
#define SCHEDULES_ORIGIN SCHEDULES_PREFIX "origin"

/* Values of backup_failure that decide the advice. They are stored, so their
 * texts stay. */

/* This cluster may continue the directory, if a user says so. */
#define SCHEDULES_OTHER_CLUSTER "it has the backups of another cluster"
/* This cluster may not continue the directory. */
#define SCHEDULES_IN_USE "another cluster still makes its backups there"
#define SCHEDULES_UNRELATED                                                    \
	SCHEDULES_OTHER_CLUSTER ", which is no predecessor of this one"
/* The directory must be scheduled again, unless its disk comes back. */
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
/* Several values begin with this text. */
#define SCHEDULES_DISK_FULL "the disk is full"
#define SCHEDULES_ROOT_FULL                                                    \
	"a full backup would leave less than a tenth of the root disk free"

static inline bool schedules_is_foreign(const char *failure)
{
	return strcmp(failure, SCHEDULES_OTHER_CLUSTER) == 0 ||
	       strcmp(failure, SCHEDULES_IN_USE) == 0 ||
	       strcmp(failure, SCHEDULES_UNRELATED) == 0;
}

#define SCHEDULES_PART_BYTES 512
#define SCHEDULES_DIR_MAX    256 /* with a NUL */

#endif
