/* The file names in a pool: the directory in which the CSI or Docker driver
 * keeps its volumes (SERVICES.md). The drivers create these names. storaged and
 * the restore code recognise volumes by them. */
#ifndef RAFTFS_COMMON_VOLUME_LAYOUT_H
#define RAFTFS_COMMON_VOLUME_LAYOUT_H

/* The default directories of the CSI driver's volumes and of Docker's. */
#define VOLUME_ROOT	   "/volumes"
#define VOLUME_DOCKER_ROOT "/docker-volumes"

/* Subdirectories of the directory that holds all volumes of a driver. */
#define POOL_SNAPSHOTS ".snapshots"
#define POOL_WORK      ".work"
#define POOL_TRASH     ".trash"

/* Entries in the directory of one volume. */
#define POOL_RECORD "record"
#define POOL_CLAIMS "claims"
#define POOL_DATA   "data"

/* A volume has one extended attribute with this prefix for each of its mounts.
 */
#define POOL_MOUNT_PREFIX "trusted.volume.mount."

#endif
