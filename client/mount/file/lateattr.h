/* Option attr_writeback: mode, owner and times that wait with the data of an
 * open file (write_cache.h), so that one log entry carries all of them. No
 * I/O.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_LATEATTR_H
#define RAFTFS_CLIENT_MOUNT_FILE_LATEATTR_H

#include <stdbool.h>

#include "client/lib/change.h"
#include "client/lib/raftfs.h"

/* Add a change to those in *late (set 0: none), for a file that has `stored` in
 * the cluster. False: the result depends on their order or on the time of the
 * commit; *late is unchanged. */
bool lateattr_add(struct change_set *late, const struct change_set *change,
		  const struct raftfs_attr *stored);

/* Set in *attr what the changes will set. */
void lateattr_apply(const struct change_set *late, struct raftfs_attr *attr);

#endif
