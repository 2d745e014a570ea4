/* The names in a pool, which is a directory of volumes (SERVICES.md). The
 * drivers make them, and storaged and a restore recognise volumes by them. */
#ifndef RAFTFS_COMMON_VOLUME_LAYOUT_H
#define RAFTFS_COMMON_VOLUME_LAYOUT_H

/* The default roots. */
#define VOLUME_ROOT	   "/volumes"
#define VOLUME_DOCKER_ROOT "/docker-volumes"

/* In a root. */
#define POOL_SNAPSHOTS ".snapshots"
#define POOL_WORK      ".work"
#define POOL_TRASH     ".trash"

/* In a volume. */
#define POOL_RECORD "record"
#define POOL_CLAIMS "claims"
#define POOL_DATA   "data"

/* Extended attributes of a volume, one for each mount. */
#define POOL_MOUNT_PREFIX "trusted.volume.mount."

#endif
