/* The cache of chunk descriptors: counted references, where a newer one
 * replaces an older. */
#include "client/mount/cache/chunk_fds.h"

#include <stdlib.h>

#include "common/os/clock.h"

#define CLOSE_BATCH 32u

static worker_thread_turn give_back;

void chunk_fds_init(struct chunk_fds *chunk_fds)
{
	pthread_mutex_init(&chunk_fds->lock, NULL);
	worker_thread_init(&chunk_fds->sweeper, give_back, chunk_fds);
}

/* Without the lock. */
static void close_all(struct chunk_fds *chunk_fds, struct chunk_fd *list)
{
	while (list != NULL) {
		struct chunk_fd *next = list->next;

		lent_free(list->lent);
		free(list);
		chunk_fds->unused_count--;
		list = next;
	}
}

bool chunk_fds_have_room(const struct chunk_fds *chunk_fds)
{
	return chunk_fds->unused_count < CHUNK_FDS_MAX;
}

/* Under the lock, as all that follows. */
static void leave(struct chunk_fds *chunk_fds, struct chunk_fd *chunk_fd)
{
	if (--chunk_fd->users > 0)
		return;
	chunk_fd->next = chunk_fds->unused;
	chunk_fds->unused = chunk_fd;
	chunk_fds->unused_count++;
}

static void empty(struct chunk_fds *chunk_fds, struct chunk_fd **place)
{
	if (*place == NULL)
		return;
	leave(chunk_fds, *place);
	*place = NULL;
	chunk_fds->count--;
}

void chunk_fds_fini(struct chunk_fds *chunk_fds)
{
	worker_thread_stop(&chunk_fds->sweeper);
	for (size_t i = 0; i < CHUNK_FDS_MAX; i++)
		empty(chunk_fds, &chunk_fds->place[i]);
	close_all(chunk_fds, chunk_fds->unused);
	pthread_mutex_destroy(&chunk_fds->lock);
}

/* Returns when to look again; -1: nothing is left. */
static int64_t give_back(void *ctx)
{
	struct chunk_fds *chunk_fds = ctx;

	pthread_mutex_lock(&chunk_fds->lock);
	const int64_t now_ns = clock_raw_ns();

	for (size_t i = 0; i < CHUNK_FDS_MAX; i++)
		if (chunk_fds->place[i] != NULL &&
		    now_ns - chunk_fds->place[i]->used_raw_ns >=
			    CHUNK_FDS_IDLE_NS)
			empty(chunk_fds, &chunk_fds->place[i]);
	const size_t left = chunk_fds->count;
	struct chunk_fd *unused = chunk_fds->unused;

	chunk_fds->unused = NULL;
	pthread_mutex_unlock(&chunk_fds->lock);
	close_all(chunk_fds, unused);
	return left > 0 ? CHUNK_FDS_IDLE_NS / 2 : -1;
}

static struct chunk_fd **place_of(struct chunk_fds *chunk_fds, uint64_t ino,
				  uint64_t offset)
{
	const uint64_t window = offset / RAFTFS_WINDOW_BYTES;

	return &chunk_fds->place[(ino * 31 + window) % CHUNK_FDS_MAX];
}

size_t chunk_fd_bytes(const struct chunk_fd *chunk_fd, uint64_t offset,
		      size_t bytes)
{
	if (offset >= chunk_fd->file_bytes)
		return 0;
	return bytes < chunk_fd->file_bytes - offset
		       ? bytes
		       : (size_t)(chunk_fd->file_bytes - offset);
}

static bool holds(const struct chunk_fd *chunk_fd, uint64_t ino,
		  uint64_t offset, size_t bytes)
{
	return chunk_fd != NULL && chunk_fd->ino == ino &&
	       offset >= chunk_fd->lent->start &&
	       offset < chunk_fd->lent->end &&
	       chunk_fd_bytes(chunk_fd, offset, bytes) <=
		       chunk_fd->lent->end - offset;
}

struct chunk_fd *chunk_fds_find(struct chunk_fds *chunk_fds, uint64_t ino,
				uint64_t offset, size_t bytes)
{
	pthread_mutex_lock(&chunk_fds->lock);
	struct chunk_fd *chunk_fd = *place_of(chunk_fds, ino, offset);

	if (holds(chunk_fd, ino, offset, bytes)) {
		chunk_fd->users++;
		chunk_fd->used_raw_ns = clock_raw_ns();
	} else {
		chunk_fd = NULL;
	}
	pthread_mutex_unlock(&chunk_fds->lock);
	return chunk_fd;
}

struct chunk_fd *chunk_fds_add(struct chunk_fds *chunk_fds, uint64_t ino,
			       uint64_t offset,
			       const struct window_answer *answer)
{
	struct chunk_fd *chunk_fd = malloc(sizeof(*chunk_fd));

	if (chunk_fd == NULL) {
		lent_free(answer->lent);
		return NULL;
	}
	*chunk_fd = (struct chunk_fd){
		.ino = ino,
		.version = answer->version,
		.file_bytes = answer->file_bytes,
		.lent = answer->lent,
		.used_raw_ns = clock_raw_ns(),
		.users = 2,
	};
	pthread_mutex_lock(&chunk_fds->lock);
	struct chunk_fd **place = place_of(chunk_fds, ino, offset);

	empty(chunk_fds, place);
	*place = chunk_fd;
	const bool first = ++chunk_fds->count == 1;

	pthread_mutex_unlock(&chunk_fds->lock);
	if (first)
		worker_thread_wake(&chunk_fds->sweeper);
	return chunk_fd;
}

void chunk_fds_end(struct chunk_fds *chunk_fds, struct chunk_fd *chunk_fd)
{
	pthread_mutex_lock(&chunk_fds->lock);
	leave(chunk_fds, chunk_fd);
	const bool is_due =
		chunk_fds->count == 0 || chunk_fds->unused_count >= CLOSE_BATCH;

	pthread_mutex_unlock(&chunk_fds->lock);
	if (is_due)
		worker_thread_wake(&chunk_fds->sweeper);
}
