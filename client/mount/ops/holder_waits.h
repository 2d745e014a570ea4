/* Handles requests that must wait because another host has the exclusive right
 * (delegation) to a directory (M11, MOUNT.md).
 *
 * Inside the mount, such a request fails as if it had timed out. It is then set
 * aside, to be served again later (base/requests.h). So it holds no worker,
 * lock or sequence number, and blocks no other request.
 *
 * A change of a directory's names or attributes cannot wait like that. The
 * kernel has locked the directory, so readers on this host would wait too. Such
 * a change gets ESTALE instead. The kernel then unlocks the directory, and
 * begins the system call once more. The call now waits in the first GETATTR of
 * its path, where the kernel has no lock.
 *
 * The kernel also locks the parent during the LOOKUP of a held directory. That
 * request is answered, and the call waits in the GETATTR that follows (H25).
 *
 * Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_HOLDER_WAITS_H
#define RAFTFS_CLIENT_MOUNT_OPS_HOLDER_WAITS_H

#include "client/mount/mount.h"

/* Call it before a change of this directory is tried. If another change of the
 * directory has just begun to wait, this one does not try for 2 s either. The
 * kernel's lock would else pass from one such change to the next, and readers
 * would wait for all of them. */
void holder_waits_expect(fuse_req_t req, uint64_t dir);

/* Call it for each change of names or attributes, before the reply. Returns
 * true if the change must wait for another host, and was answered with ESTALE
 * so that the kernel restarts the system call. */
bool holder_waits_restart(fuse_req_t req, const struct command *command,
			  bool changes_names, enum rfs_err err);

/* A change that must wait for another host's delegation gets ESTALE, so the
 * kernel restarts its system call. This function makes the restarted call wait
 * during its path lookup, where the kernel holds no lock. Call it at the start
 * of each GETATTR that names no open file. Returns true if it has set the
 * request aside, or has answered it. */
bool holder_waits_stop_walk(fuse_req_t req);

/* Call it with the result of a LOOKUP. If the request would wait for the holder
 * of the directory that it finds, sets *err to OK, fills in *attr and returns
 * true. The attributes are old, so the kernel must not cache them. */
bool holder_waits_pass_lookup(fuse_req_t req, uint64_t parent, const char *name,
			      enum rfs_err *err, struct raftfs_attr *attr);

/* Returns true if a restarted call has yet to send its GETATTR, and its path
 * passes this directory. No reply may then let the kernel cache the directory's
 * attributes, or the call would go on and wait under the kernel's lock. */
bool holder_waits_need_getattr(uint64_t dir);

#endif
