/* Prevents volume_delete() from deleting a mounted volume.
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
	const char *name; /* the host's name in messages */
};

/* Records in the volume that this host has mounted it. Returns NOENT if the
 * volume is being deleted. After other failures, as in a full cluster,
 * users_follow() makes the record later. */
RFS_MUST_USE enum rfs_err users_add(const struct users_host *host,
				    const struct volume *volume);

/* Each mounted volume has a record that names the session of its mount. This
 * function runs for ever, and updates the records of all the driver's mounts
 * when their sessions change.
 *
 * current_of() returns the pool that is in use now. Pass volume_pool_current.
 * It is a parameter only to avoid a cyclic dependency between source files.
 */
void users_follow(const struct users_host *first,
		  struct volume_pool *(*current_of)(struct volume_pool *first));

#endif
