/* Records which mounts use a node or a client configuration of this host. The
 * mount table cannot tell that: its source field is free text, and it lacks the
 * mounts of other namespaces.
 *
 * A mount's *mark* is a read lock on one byte of the run_dir of each of its
 * nodes, or of its client's key_file. The byte's offset is the mount's device
 * number. The lock needs no disk space and no running node, and it ends with
 * the mount's processes.
 */
#ifndef RAFTFS_CLIENT_LIB_MOUNT_MARK_H
#define RAFTFS_CLIENT_LIB_MOUNT_MARK_H

#include <sys/types.h>

#include "client/lib/endpoints.h"
#include "proto/request_fields.h"

#define MOUNT_MARK_ANY ((dev_t)0)

/* Marks the nodes or the client as used by the mount with this device number.
 * `endpoints` must have been found from `where`. The marks are file locks,
 * which last until exit or execve(2). A file that cannot be opened or locked
 * gets no mark. */
void mount_mark_set(const struct endpoints *endpoints, const char *where,
		    dev_t device);

bool mount_mark_exists(const struct config *config, dev_t device);

/* Returns true if the mount with this device number still uses an old key,
 * which this client set aside when it left a cluster. */
bool mount_mark_is_left_behind(const struct config *config, dev_t device);

/* Records that a remote client's mount has stopped, and which repair it needs.
 * The record is a file lock. `raftfs status` on the client's host reads it,
 * because no node reports the mount's faults to that command. `where` is the
 * path of the configuration. */
void mount_mark_set_stopped(const char *where, dev_t device,
			    enum request_repair repair);

/* Returns the repair that mount_mark_set_stopped() has recorded for the mount,
 * or REQUEST_REPAIR_NONE if it has recorded none. */
enum request_repair mount_mark_find_stopped(const struct config *config,
					    dev_t device);

#endif
