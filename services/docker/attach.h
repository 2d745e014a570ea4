/* Mounts and unmounts the volumes that containers of this host use. From its
 * first user to its last, a volume has one mount, and one claim: a record in
 * the cluster that this host uses it. The steps are:
 *
 *	listed in ATTACH_CLAIMED -> claimed -> mounted -> user recorded
 *
 * attach_release() undoes the steps in reverse. So the file ATTACH_CLAIMED
 * names all that a crash or a reboot can leave behind. The users are recorded
 * below /run, so a reboot ends them together with the mounts.
 *
 * Any thread may call, but only one at a time for a volume. The caller must
 * have validated the ids. Errors are those of pool.h and host.h, and set
 * volume_reason().
 */
#ifndef RAFTFS_SERVICES_DOCKER_ATTACH_H
#define RAFTFS_SERVICES_DOCKER_ATTACH_H

#include "services/volume/host.h"

#define ATTACH_RUN_DIR	 "/run/raftfs-docker"
#define ATTACH_STATE_DIR "/var/lib/raftfs-docker"
/* The cluster records which hosts use a volume. This local file lists the
 * volumes for which this host may have such a record. Its format is that of
 * namefile.h. */
#define ATTACH_CLAIMED ATTACH_STATE_DIR "/claimed"

struct attach {
	struct volume_host host;
	/* The name under which this host records its use of a volume in the
	 * cluster. */
	char claimant[VOLUME_ID_BYTES];
};

/* ATTACH_RUN_DIR and ATTACH_STATE_DIR must exist. `source` is borrowed, and may
 * be NULL. */
RFS_MUST_USE enum rfs_err attach_init(struct attach *attach,
				      const char *source);

/* Writes the mount point of the volume `id`, whether the volume is mounted or
 * not. Returns `path`. */
const char *attach_path(const char *id, char path[VOLUME_PATH_BYTES]);

/* These two add and remove one use of the volume by `user`, an id from Docker.
 * Repeated uses by the same id are counted. This is needed because `docker cp`
 * mounts and unmounts with the id of a container that goes on running. */
RFS_MUST_USE enum rfs_err attach_add_user(const struct attach *attach,
					  struct volume_pool *pool,
					  const char *id, const char *user);
RFS_MUST_USE enum rfs_err attach_remove_user(const char *id, const char *user);

/* Forgets all users of the volume, unless some process has a bind mount of it.
 * This is needed because a container engine that crashes does not report that
 * its containers have ended. */
void attach_forget_dead_users(const char *id);

/* Unmounts the volume, unless it has users. */
RFS_MUST_USE enum rfs_err attach_unmount(const struct attach *attach,
					 const char *id);

/* Like attach_unmount(), and then removes the cluster's record that this host
 * uses the volume. */
RFS_MUST_USE enum rfs_err attach_release(const struct attach *attach,
					 struct volume_pool *pool,
					 const char *id);

#endif
