/* The volumes that containers of this host use. Each has one claim and one
 * mount, from its first user to its last:
 *
 *	noted in ATTACH_CLAIMED -> claimed -> mounted -> user noted
 *
 * attach_release() undoes the steps in reverse. So ATTACH_CLAIMED names all
 * that a crash or a reboot can leave behind. The users are noted below /run,
 * and end with the mounts at a reboot.
 *
 * Any thread, but one at a time for a volume. Ids are valid. Errors are those
 * of pool.h and host.h, and set volume_reason(). */
#ifndef RAFTFS_SERVICES_DOCKER_ATTACH_H
#define RAFTFS_SERVICES_DOCKER_ATTACH_H

#include "services/volume/host.h"

#define ATTACH_RUN_DIR	 "/run/raftfs-docker"
#define ATTACH_STATE_DIR "/var/lib/raftfs-docker"
/* The volumes that this host may have claimed, in the format of namefile.h. */
#define ATTACH_CLAIMED ATTACH_STATE_DIR "/claimed"

struct attach {
	struct volume_host host;
	char claimant[VOLUME_ID_BYTES]; /* this host's name in claims */
};

/* Both directories must exist. `source` is borrowed, and may be NULL. */
RFS_MUST_USE enum rfs_err attach_init(struct attach *attach,
				      const char *source);

/* Gives the mount point, whether it is mounted or not. Returns `path`. */
const char *attach_path(const char *id, char path[VOLUME_PATH_BYTES]);

/* Users are counted, because `docker cp` mounts and unmounts with the id of a
 * container that goes on running. */
RFS_MUST_USE enum rfs_err attach_add_user(const struct attach *attach,
					  struct volume_pool *pool,
					  const char *id, const char *user);
RFS_MUST_USE enum rfs_err attach_remove_user(const char *id, const char *user);

/* Forgets all users unless a process has the volume bound somewhere. This is
 * needed because a container engine that crashes does not report that its
 * containers have ended. */
void attach_forget_dead_users(const char *id);

/* Unmounts the volume, unless it has users. */
RFS_MUST_USE enum rfs_err attach_unmount(const struct attach *attach,
					 const char *id);

/* Like attach_unmount(), and then releases the claim. */
RFS_MUST_USE enum rfs_err attach_release(const struct attach *attach,
					 struct volume_pool *pool,
					 const char *id);

#endif
