/* Counts the crashes of earlier supervisors, which systemd has restarted.
 *
 * After each end of the service, its unit writes "$SERVICE_RESULT $EXIT_STATUS"
 * to the file $RAFTFS_LAST_END. The next supervisor adds the time of a crash to
 * $RAFTFS_LAST_END.times. Both files must vanish at a reboot. Without that
 * variable, the functions do nothing.
 */
#ifndef RAFTFS_SUPERVISOR_CRASHES_H
#define RAFTFS_SUPERVISOR_CRASHES_H

#include "supervisor/supervisor.h"

/* Records each crash of an earlier supervisor as a failure of this child,
 * because the child died with that supervisor. Call it once, before the child
 * starts. */
void crashes_recall(struct child *child);

/* Forgets the crashes so far, so that they do not count for later
 * supervisors. */
void crashes_forget(void);

/* Returns true if raftfs.service runs this supervisor, and so notes its end. */
bool crashes_has_unit(void);

#endif
