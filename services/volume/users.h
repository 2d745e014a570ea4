/* Prevents volume_delete() from deleting a mounted volume.
 *
 * A driver records the session of each of its mounts in the volume. The record
 * counts while that session lives. The record therefore outlasts the driver,
 * and ends by itself at an unmount or when the host dies. Any thread.
 */
#ifndef RAFTFS_SERVICES_VOLUME_USERS_H
#define RAFTFS_SERVICES_VOLUME_USERS_H

#include "services/volume/host.h"

struct users_host {
	struct volume_pool *pool;
	const char *driver; /* as in volume_host */
	const char *name;   /* the host's name in messages */
};

/* Records this host's mounts of the volume. NOENT: its deletion has begun.
 * Other failures, as in a full cluster, are left to users_follow(). */
RFS_MUST_USE enum rfs_err users_add(const struct users_host *host,
				    const struct volume *volume);

/* Records all mounts of the driver, and their later sessions. Pass
 * volume_pool_current() as current_of; calling it directly would make a cycle
 * between the files. Never returns. */
void users_follow(const struct users_host *first,
		  struct volume_pool *(*current_of)(struct volume_pool *first));

#endif
