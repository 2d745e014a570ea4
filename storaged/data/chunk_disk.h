/* Opens the chunk files on the right disk, and watches the disk of chunk_dir
 * (STORAGE.md D22, D23).
 *
 *	a start --+--> in use <--- answers again ---> hung
 *	          |       | errors
 *	          '----> out, until the next start
 *
 * While the disk is hung or out, the node has no chunk files and accepts none
 * (chunks_set_out()). Without chunk_dir, this module itself writes and watches
 * nothing.
 */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_DISK_H
#define RAFTFS_STORAGED_DATA_CHUNK_DISK_H

#include "common/config/config.h"
#include "common/os/work.h"
#include "proto/control.pb-c.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"

struct chunk_disk;

/* Opens the chunk files. Call it before packs_open(), because it may record on
 * disk that all chunks must be checked again. A bad or missing chunk_dir is not
 * an error. The caller closes *chunks, after chunk_disk_close(). Blocks.
 * Errors: IO and NOSPC, which concern data_dir; NOMEM. */
RFS_MUST_USE enum rfs_err chunk_disk_open(const struct config *config,
					  struct chunk_disk **disk,
					  struct chunks **chunks);

/* No test of the disk by chunk_disk_tick() may be under way. `disk` may be
 * NULL. */
void chunk_disk_close(struct chunk_disk *disk);

/* Call it once a second. It tests the disk of chunk_dir on a worker of
 * state_pool. It also keeps that disk in the list of state_disks() while the
 * disk is in use. If the disk hangs, all threads of chunk_pool may be stuck on
 * it. So state_pool then also does the work of chunk_pool. */
void chunk_disk_tick(struct chunk_disk *disk, struct work_pool *chunk_pool,
		     struct work_pool *state_pool, struct state *state);

/* Test the disk by a write within seconds, even if it is idle. */
void chunk_disk_doubt(struct chunk_disk *disk);

/* Call it when a chunk's copy is damaged, which may mean that the whole disk is
 * failing. The next tick tests the disk by a write. The disk is suspected until
 * that write has succeeded, or the disk is taken out of service. */
void chunk_disk_suspect(struct chunk_disk *disk);
bool chunk_disk_is_suspected(const struct chunk_disk *disk);

/* Adds the state of the disk to *status, which then points into `disk`. */
void chunk_disk_report(struct chunk_disk *disk, int data_dir_fd,
		       DistributedFs__StorageStatus *status);

#endif
