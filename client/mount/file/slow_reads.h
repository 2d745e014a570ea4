/* Keeps reads that wait for the object store from using up the FUSE workers.
 *
 * At most half of the workers may wait for a read. Any further worker asks the
 * node only for data that is on the node's disk. If the data is elsewhere, the
 * request goes into a queue with threads of its own. A queued read holds no
 * thread, no call of libraftfs and no memory of the node. The kernel limits the
 * number of queued reads.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_SLOW_READS_H
#define RAFTFS_CLIENT_MOUNT_FILE_SLOW_READS_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "common/os/pool.h"

struct slow_reads {
	atomic_uint waiting_count; /* workers that wait for a read */
	atomic_bool is_stopping;   /* queued reads should fail at once */
	pthread_mutex_t lock;
	struct pool *pool; /* NULL until the first read is queued */
};

void slow_reads_init(struct slow_reads *reads);

/* Runs the reads that are still queued, and ends the threads. */
void slow_reads_stop(struct slow_reads *reads);

/* Returns true if this FUSE worker may wait for data from the object store. The
 * worker must then call slow_reads_leave() afterwards. */
bool slow_reads_enter(struct slow_reads *reads);
void slow_reads_leave(struct slow_reads *reads);

/* Queues a read, which run() will serve with `reads` as its ctx. All calls must
 * pass the same run(). Returns false if there is no memory for the threads. */
bool slow_reads_queue(struct slow_reads *reads, pool_run *run,
		      struct pool_task *task);

#endif
