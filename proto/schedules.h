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

#include "common/root_settings.h"

#define SCHEDULES_BACKUP_PLAN	SCHEDULES_PREFIX "backup-plan"
#define SCHEDULES_BACKUP_RUN	SCHEDULES_PREFIX "backup-run"
#define SCHEDULES_LAST_BACKUP	SCHEDULES_PREFIX "last-backup"
#define SCHEDULES_SNAPSHOT_PLAN SCHEDULES_PREFIX "snapshot-plan"
#define SCHEDULES_SNAPSHOT_RUN	SCHEDULES_PREFIX "snapshot-run"
/* The backup from which the cluster was restored. storaged does not report it.
 */
#define SCHEDULES_ORIGIN SCHEDULES_PREFIX "origin"

/* The backup_failure that no further run can cure, as after a restore. */
#define SCHEDULES_OTHER_CLUSTER "it has the backups of another cluster"
/* The backup_failure that a reader of the backups has found. */
#define SCHEDULES_DAMAGED "a file of the newest chain is damaged or missing"

#define SCHEDULES_PART_BYTES 512
#define SCHEDULES_DIR_MAX    256 /* with a NUL */

#endif
