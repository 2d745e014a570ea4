/*
 * Prevents volume_delete() from deleting a mounted volume.
 *
 * Each mount has a session with the cluster. The driver records that session in
 * the mounted volume, and the record counts as long as the session lives. So
 * the record outlasts the driver, and ends by itself at an unmount or when the
 * host dies. Any thread may call these functions.
 */
#ifndef RAFTFS_SERVICES_VOLUME_USERS_H
#define RAFTFS_SERVICES_VOLUME_USERS_H

#include "services/volume/host.h"

struct users_host {
	struct volume_pool *pool;
	/* the driver's name, with which its mounts are marked */
	const char *driver;
	const char *name;   /* the host's name in messages */
};

/*
 * Records in the volume that this host has mounted it. Returns NOENT if the
 * volume is being deleted. After other failures, as in a full cluster,
 * users_follow() makes the record later.
 */
RFS_MUST_USE enum rfs_err users_add(const struct users_host *host,
				    const struct volume *volume);

/*
 * Each mounted volume has a record of its mount's session. This function keeps
 * these records up to date for all mounts of the driver, also when a mount gets
 * a new session. Never returns. Pass volume_pool_current as current_of; a
 * direct call would make the source files depend on each other.
 */
void users_follow(const struct users_host *first,
		  struct volume_pool *(*current_of)(struct volume_pool *first));

#endif
