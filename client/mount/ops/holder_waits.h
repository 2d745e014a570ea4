/* Requests that wait for another host's directory delegation (M11, MOUNT.md).
 *
 * Such a request fails inside the mount as after a time limit, and is set aside
 * (base/requests.h). So it keeps no worker, mutex, gate or sequence number.
 *
 * The kernel has locked a directory whose names or attributes change, so
 * readers of this host would wait too. That change gets ESTALE instead. The
 * kernel then unlocks the directory, and begins the system call once more. The
 * call waits in the first GETATTR of its path, where the kernel has no lock.
 *
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_HOLDER_WAITS_H
#define RAFTFS_CLIENT_MOUNT_OPS_HOLDER_WAITS_H

#include "client/mount/mount.h"

/* Call it for each change of names or attributes, before the reply. Returns
 * true if it has answered the request with ESTALE. */
bool holder_waits_restart(fuse_req_t req, const struct command *command,
			  bool changes_names, enum rfs_err err);

/* Call it at the start of a GETATTR without a description. Returns true if it
 * has set the request aside, or has answered it. */
bool holder_waits_stop_walk(fuse_req_t req);

#endif
