/* Mounts volumes on this host. This is the part of a volume driver that runs
 * where the containers run.
 *
 * All state is in the kernel's mount table, and in a file beside each mount
 * point (client/lib/session_note.h), so the state outlives the driver. The
 * processes of a mount outlive the driver too. They leave the driver's session
 * and cgroups, for the cgroup "raftfs-volumes" at the top of each hierarchy. If
 * $RAFTFS_CGROUP_OF is a process id, that cgroup is made below the cgroups of
 * that process instead.
 *
 * Any thread may call any function, but only one at a time for one path, except
 * volume_host_check(). Each call may be repeated, and has a time limit even if
 * a mount hangs. Paths are absolute.
 *
 * The functions wait for their own child processes. So the caller must not reap
 * children: no SIG_IGN for SIGCHLD, and no default loop of libev.
 * volume_reason() has the text of each error. IO means that a system call
 * failed.
 */
#ifndef RAFTFS_SERVICES_VOLUME_HOST_H
#define RAFTFS_SERVICES_VOLUME_HOST_H

#include "services/volume/pool.h"

struct volume_host {
	/* The driver's name, such as "raftfs-csi". The driver's mounts are
	 * marked with it. */
	const char *driver;
	/* which cluster to mount: `where` of raftfs_open(); may be NULL */
	const char *source;
	/* The mount program. NULL selects the raftfs-mount beside this program,
	 * or else the one in $PATH. */
	const char *program;
};

/* Mounts the volume at `path`, and makes that directory if its parent exists.
 * An existing mount is replaced if its process is dead, if it fails all calls,
 * or if the volume's directory was deleted. So call this before each
 * volume_host_bind(). A working mount keeps its options. `options` may be NULL.
 *
 * Errors: INVALID if an option is refused (core/options.h); EXIST if something
 * else is mounted there; TIMEDOUT if the cluster or the present mount does not
 * answer.
 */
RFS_MUST_USE enum rfs_err volume_host_mount(const struct volume_host *host,
					    const struct volume *volume,
					    const char *options,
					    const char *path);

/* Makes the mount at `path` the only owner of its volume in the cluster, unless
 * the mount is read-only. If the previous owner is dead, the call waits until
 * that owner's session has ended. Returns BUSY if another mount is the owner or
 * there is no answer, and NOENT if no volume is mounted there. */
RFS_MUST_USE enum rfs_err volume_host_own(const struct volume_host *host,
					  const char *path);

/* Bind-mounts `path` at `target`, which is made if its parent exists. If
 * `target` is a bind mount of an earlier mount of this volume, it is replaced.
 *
 * Returns NOENT if no volume is mounted at `path`. Returns EXIST if something
 * else is mounted at `target`, or if that mount differs in is_read_only.
 */
RFS_MUST_USE enum rfs_err volume_host_bind(const struct volume_host *host,
					   const char *path, const char *target,
					   bool is_read_only);

/* Unmounts the bind mount at `target`, and removes the empty directory. Returns
 * OK also if either is missing, and EXIST if the mount there does not belong to
 * this driver. */
RFS_MUST_USE enum rfs_err volume_host_unbind(const struct volume_host *host,
					     const char *target);

/* Unmounts the volume at `path`; the directory stays. A working mount first
 * commits its pending writes. After OK, no write of that mount can reach the
 * cluster any more. TIMEDOUT means that this is not certain yet, and the mount
 * stays. Other errors are those of volume_host_unbind(). */
RFS_MUST_USE enum rfs_err volume_host_unmount(const struct volume_host *host,
					      const char *path);

/* Checks a mount or bind within a few seconds, and fills *usage.
 *
 * Returns NOENT if no volume is mounted there. The other errors mean that the
 * volume is unhealthy: CLOSED if the mount is dead or stopped, TIMEDOUT if it
 * does not answer, STALE if its directory was deleted, or IO.
 */
RFS_MUST_USE enum rfs_err volume_host_check(const struct volume_host *host,
					    const char *path,
					    struct volume_usage *usage);

/* Returns true if the mount table has a mount of this driver at `path`, even if
 * the mount's process is dead. */
bool volume_host_is_mounted(const struct volume_host *host, const char *path);

/* Returns true if the mount at `path` is bind-mounted elsewhere. A bind mount
 * with the same last path component as `path` does not count, because mount
 * propagation makes such copies. */
bool volume_host_is_bound(const struct volume_host *host, const char *path);

/* Asks each mount process of this driver to restart itself with the executable
 * host->program. Failures are logged. Call it when the driver starts, on a
 * separate thread, because each mount that hangs takes some seconds. */
void volume_host_upgrade(const struct volume_host *host);

#endif
