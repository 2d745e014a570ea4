/* The names in a directory of volumes (SERVICES.md). The drivers make them, and
 * storaged and a restore recognise volumes by them. */
#ifndef RAFTFS_COMMON_VOLUME_LAYOUT_H
#define RAFTFS_COMMON_VOLUME_LAYOUT_H

/* The default roots. */
#define VOLUME_ROOT	   "/volumes"
#define VOLUME_DOCKER_ROOT "/docker-volumes"

/* In a root. */
#define STORE_SNAPSHOTS ".snapshots"
#define STORE_WORK	".work"
#define STORE_TRASH	".trash"

/* In a volume. */
#define STORE_RECORD "record"
#define STORE_CLAIMS "claims"
#define STORE_DATA   "data"

/* Extended attributes of a volume, one for each mount. */
#define STORE_MOUNT_PREFIX "trusted.volume.mount."

#endif
