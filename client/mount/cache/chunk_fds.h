/* The chunk descriptors that the node has passed to this mount
 * (client/lib/lent.h). With them, later reads need only know that the file has
 * not changed.
 *
 * One that nobody has read for a while is given back: its file takes space
 * after the cluster has deleted it. Only the sweeper closes descriptors,
 * because the last close(2) of a deleted file waits for the disk.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_CHUNK_FDS_H
#define RAFTFS_CLIENT_MOUNT_CACHE_CHUNK_FDS_H

#include <pthread.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/window.h"
#include "client/mount/base/worker_thread.h"

#define CHUNK_FDS_MAX	  256u /* file descriptors */
#define CHUNK_FDS_IDLE_NS INT64_C(2000000000)

struct chunk_fd {
	uint64_t ino;
	uint64_t version; /* of the file, for which it counts */
	uint64_t file_bytes;
	struct lent *lent;
	int64_t used_raw_ns;
	unsigned int users;    /* the table is one */
	struct chunk_fd *next; /* of those to close */
};

/* Thread-safe. */
struct chunk_fds {
	pthread_mutex_t lock;
	struct chunk_fd *place[CHUNK_FDS_MAX]; /* by file and window */
	size_t count;
	struct chunk_fd *unused;
	_Atomic size_t unused_count; /* with those that are being closed */
	struct worker_thread sweeper;
};

void chunk_fds_init(struct chunk_fds *chunk_fds);
/* No request may be under way. */
void chunk_fds_fini(struct chunk_fds *chunk_fds);

/* The loan that holds these bytes of the file, as far as it has any. The caller
 * finds out whether it is of the file's version now. NULL: none. To be ended by
 * chunk_fds_end(). */
struct chunk_fd *chunk_fds_find(struct chunk_fds *chunk_fds, uint64_t ino,
				uint64_t offset, size_t bytes);

/* False: the sweeper is far behind, so ask for no further descriptor. */
bool chunk_fds_have_room(const struct chunk_fds *chunk_fds);

/* Keep what came with a read at offset; answer->lent is taken over. Also to be
 * ended. NULL: out of memory. */
struct chunk_fd *chunk_fds_add(struct chunk_fds *chunk_fds, uint64_t ino,
			       uint64_t offset,
			       const struct window_answer *answer);

void chunk_fds_end(struct chunk_fds *chunk_fds, struct chunk_fd *chunk_fd);

/* How many of these bytes the file has. */
size_t chunk_fd_bytes(const struct chunk_fd *chunk_fd, uint64_t offset,
		      size_t bytes);

#endif
