/* The mounts of volumes on this host: the node's half of a volume driver.
 *
 * All state is in the kernel's mount table, and in a file beside each mount
 * point (client/lib/session_note.h), so the state outlives the driver. The
 * processes of a mount outlive the driver too: they leave the driver's session
 * and cgroups, for the cgroup "raftfs-volumes" at the top of each hierarchy. If
 * $RAFTFS_CGROUP_OF is a process id, that cgroup is made below the cgroups of
 * that process instead.
 *
 * Any thread may call any function, but only one at a time for one path, except
 * volume_host_check(). Each may be repeated, and has a time limit also if a
 * mount hangs. Paths are absolute. The functions wait for their own children,
 * so the caller must not: no SIG_IGN for SIGCHLD, and no default loop of libev.
 * volume_reason() has the text of each error. IO means that a system call
 * failed.
 */
#ifndef RAFTFS_SERVICES_VOLUME_HOST_H
#define RAFTFS_SERVICES_VOLUME_HOST_H

#include "services/volume/pool.h"

struct volume_host {
	/* The driver's name, such as "raftfs-csi". It marks its mounts. */
	const char *driver;
	const char *source; /* as in volume_pool_config */
	/* The mount program. NULL selects the raftfs-mount beside this program,
	 * or else the one in $PATH. */
	const char *program;
};

/* Mounts the volume, and makes the directory if its parent exists. A mount that
 * is dead or stopped, or whose directory was deleted, is replaced: so call this
 * before each volume_host_bind(). A live mount keeps its options. `options` may
 * be NULL.
 *
 * INVALID: an option is refused (core/options.h); EXIST: something else is
 * mounted there; TIMEDOUT: the cluster or the present mount does not answer. */
RFS_MUST_USE enum rfs_err volume_host_mount(const struct volume_host *host,
					    const struct volume *volume,
					    const char *options,
					    const char *path);

/* Makes the mount at `path` the owner of its volume, unless it is read-only. It
 * waits until the session of a dead owner has ended. BUSY: another mount is the
 * owner, or there is no answer; NOENT: no volume is mounted there. */
RFS_MUST_USE enum rfs_err volume_host_own(const struct volume_host *host,
					  const char *path);

/* Shows the mount at `path` also at `target`, which is made if its parent
 * exists. A bind of an earlier mount of this volume is replaced.
 *
 * NOENT: no volume is mounted at `path`; EXIST: `target` has something else, or
 * differs in is_read_only. */
RFS_MUST_USE enum rfs_err volume_host_bind(const struct volume_host *host,
					   const char *path, const char *target,
					   bool is_read_only);

/* Undoes volume_host_bind(), and removes the empty directory. OK also if either
 * is missing. EXIST: the mount there is not one of this driver. */
RFS_MUST_USE enum rfs_err volume_host_unbind(const struct volume_host *host,
					     const char *target);

/* Undoes volume_host_mount(); the directory stays. A live mount commits first.
 * After OK, none of its writes can arrive. TIMEDOUT: that is not certain yet,
 * and the mount stays. Other errors as above. */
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

/* Whether the mount table has a mount of this driver there, live or not. */
bool volume_host_is_mounted(const struct volume_host *host, const char *path);

/* Whether the mount at `path` has a bind. A bind with the same last path
 * component as `path` does not count, because mount propagation makes such
 * copies. */
bool volume_host_is_bound(const struct volume_host *host, const char *path);

/* Asks each mount of this driver to restart itself as host->program. Failures
 * are logged. Call it at the start, in a thread: each mount that hangs takes
 * some seconds. */
void volume_host_upgrade(const struct volume_host *host);

#endif
