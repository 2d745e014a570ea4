/* Opens the chunk store on the right disk, and watches the disk of chunk_dir
 * (STORAGE.md D22, D23).
 *
 *	a start --+--> in use <--- answers again ---> hung
 *	          |       | errors
 *	          '----> out, until the next start
 *
 * While the disk is hung or out, the store is empty and takes nothing
 * (chunks_set_out()). Without chunk_dir, nothing is stored or watched.
 */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_DISK_H
#define RAFTFS_STORAGED_DATA_CHUNK_DISK_H

#include "common/config/config.h"
#include "common/os/work.h"
#include "proto/control.pb-c.h"
#include "storaged/store/chunks.h"
#include "storaged/store/state.h"

struct chunk_disk;

/* Call it before packs_open(): it may make all ids of their note unproven. A
 * bad or missing chunk_dir is no error. The caller closes *chunks, after
 * chunk_disk_close(). IO, NOSPC: of data_dir; NOMEM. Blocks. */
RFS_MUST_USE enum rfs_err chunk_disk_open(const struct config *config,
					  struct chunk_disk **disk,
					  struct chunks **chunks);

/* No probe may be under way. NULL is fine. */
void chunk_disk_close(struct chunk_disk *disk);

/* Once a second. Probes on a worker of state_pool, and keeps the disk among
 * state_disks() while it is in use. After a hang, state_pool also does the work
 * of chunk_pool, whose threads may all wait for the disk. */
void chunk_disk_tick(struct chunk_disk *disk, struct work_pool *chunk_pool,
		     struct work_pool *state_pool, struct state *state);

/* Test the disk by a write within seconds, even if it is idle. */
void chunk_disk_doubt(struct chunk_disk *disk);

/* A copy is bad, or else the whole disk. The next tick tests it by a write. It
 * is suspected until that has succeeded, or the disk is out. */
void chunk_disk_suspect(struct chunk_disk *disk);
bool chunk_disk_is_suspected(const struct chunk_disk *disk);

/* The status borrows from `disk`. */
void chunk_disk_report(struct chunk_disk *disk, int data_dir_fd,
		       DistributedFs__StorageStatus *status);

#endif
