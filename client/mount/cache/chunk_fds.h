/* File descriptors of chunk files, which the node has passed to this mount
 * (client/lib/lent.h). Later reads take their data straight from such a
 * descriptor, once they know that the file has not changed.
 *
 * A descriptor that nobody has read for a while is closed, because an open
 * chunk file keeps its disk space after the cluster has deleted it. Only the
 * sweeper thread closes descriptors, because the last close(2) of a deleted
 * file waits for the disk.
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
	uint64_t version; /* the file version for which `lent` is valid */
	uint64_t file_bytes;
	struct lent *lent;
	int64_t used_raw_ns;
	/* Reference count. The table holds one reference. */
	unsigned int users;
	struct chunk_fd *next; /* in the list of descriptors to close */
};

/* The table of the mount's chunk descriptors. Thread-safe. */
struct chunk_fds {
	pthread_mutex_t lock;
	/* A hash table, indexed by the inode number and by the file offset
	 * divided by RAFTFS_WINDOW_BYTES. */
	struct chunk_fd *place[CHUNK_FDS_MAX];
	size_t count;
	struct chunk_fd *unused;
	/* The length of the list `unused`, plus the descriptors that are being
	 * closed. */
	_Atomic size_t unused_count;
	struct worker_thread sweeper;
};

void chunk_fds_init(struct chunk_fds *chunk_fds);
/* Closes all descriptors. No read may be using the table any more. */
void chunk_fds_fini(struct chunk_fds *chunk_fds);

/* Returns the descriptor from which this range of the file can be read; NULL if
 * there is none. Any part of the range beyond the file's end is ignored. The
 * caller must check that the descriptor's version is still the file's version,
 * and release the descriptor with chunk_fds_end(). */
struct chunk_fd *chunk_fds_find(struct chunk_fds *chunk_fds, uint64_t ino,
				uint64_t offset, size_t bytes);

/* Returns true if the caller may ask the node for a further descriptor. Returns
 * false while too many descriptors wait to be closed. */
bool chunk_fds_have_room(const struct chunk_fds *chunk_fds);

/* Adds the descriptor that came with the answer to a read at `offset`, and
 * takes over answer->lent. Release the result with chunk_fds_end(). Returns
 * NULL if memory runs out. */
struct chunk_fd *chunk_fds_add(struct chunk_fds *chunk_fds, uint64_t ino,
			       uint64_t offset,
			       const struct window_answer *answer);

void chunk_fds_end(struct chunk_fds *chunk_fds, struct chunk_fd *chunk_fd);

/* Returns how many bytes of this range are before the end of the file. */
size_t chunk_fd_bytes(const struct chunk_fd *chunk_fd, uint64_t offset,
		      size_t bytes);

#endif
