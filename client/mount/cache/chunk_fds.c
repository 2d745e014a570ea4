/* The cache of chunk descriptors: counted references, where a newer one
 * replaces an older. */
#include "client/mount/cache/chunk_fds.h"

#include <stdlib.h>

#include "common/os/clock.h"

static flusher_turn give_back;

void chunk_fds_init(struct chunk_fds *loans)
{
	pthread_mutex_init(&loans->lock, NULL);
	flusher_init(&loans->sweeper, give_back, loans);
}

/* Under the lock, as all that follows. */
static void leave(struct loan *loan)
{
	if (--loan->users > 0)
		return;
	lent_free(loan->lent);
	free(loan);
}

static void empty(struct chunk_fds *loans, struct loan **place)
{
	if (*place == NULL)
		return;
	leave(*place);
	*place = NULL;
	loans->count--;
}

void chunk_fds_fini(struct chunk_fds *loans)
{
	flusher_stop(&loans->sweeper);
	for (size_t i = 0; i < CHUNK_FDS_MAX; i++)
		empty(loans, &loans->place[i]);
	pthread_mutex_destroy(&loans->lock);
}

/* Returns when to look again; -1: nothing is left. */
static int64_t give_back(void *ctx)
{
	struct chunk_fds *loans = ctx;

	pthread_mutex_lock(&loans->lock);
	const int64_t now_ns = clock_raw_ns();

	for (size_t i = 0; i < CHUNK_FDS_MAX; i++)
		if (loans->place[i] != NULL &&
		    now_ns - loans->place[i]->used_raw_ns >= CHUNK_FDS_IDLE_NS)
			empty(loans, &loans->place[i]);
	const size_t left = loans->count;

	pthread_mutex_unlock(&loans->lock);
	return left > 0 ? CHUNK_FDS_IDLE_NS / 2 : -1;
}

static struct loan **place_of(struct chunk_fds *loans, uint64_t ino,
			      uint64_t offset)
{
	const uint64_t window = offset / RAFTFS_WINDOW_BYTES;

	return &loans->place[(ino * 31 + window) % CHUNK_FDS_MAX];
}

size_t loan_bytes(const struct loan *loan, uint64_t offset, size_t bytes)
{
	if (offset >= loan->file_bytes)
		return 0;
	return bytes < loan->file_bytes - offset
		       ? bytes
		       : (size_t)(loan->file_bytes - offset);
}

static bool holds(const struct loan *loan, uint64_t ino, uint64_t offset,
		  size_t bytes)
{
	return loan != NULL && loan->ino == ino &&
	       offset >= loan->lent->start && offset < loan->lent->end &&
	       loan_bytes(loan, offset, bytes) <= loan->lent->end - offset;
}

struct loan *chunk_fds_find(struct chunk_fds *loans, uint64_t ino,
			    uint64_t offset, size_t bytes)
{
	pthread_mutex_lock(&loans->lock);
	struct loan *loan = *place_of(loans, ino, offset);

	if (holds(loan, ino, offset, bytes)) {
		loan->users++;
		loan->used_raw_ns = clock_raw_ns();
	} else {
		loan = NULL;
	}
	pthread_mutex_unlock(&loans->lock);
	return loan;
}

struct loan *chunk_fds_add(struct chunk_fds *loans, uint64_t ino,
			   uint64_t offset, const struct window_answer *answer)
{
	struct loan *loan = malloc(sizeof(*loan));

	if (loan == NULL) {
		lent_free(answer->lent);
		return NULL;
	}
	*loan = (struct loan){
		.ino = ino,
		.version = answer->version,
		.file_bytes = answer->file_bytes,
		.lent = answer->lent,
		.used_raw_ns = clock_raw_ns(),
		.users = 2,
	};
	pthread_mutex_lock(&loans->lock);
	struct loan **place = place_of(loans, ino, offset);

	empty(loans, place);
	*place = loan;
	const bool first = ++loans->count == 1;

	pthread_mutex_unlock(&loans->lock);
	if (first)
		flusher_wake(&loans->sweeper);
	return loan;
}

void chunk_fds_end(struct chunk_fds *loans, struct loan *loan)
{
	pthread_mutex_lock(&loans->lock);
	leave(loan);
	pthread_mutex_unlock(&loans->lock);
}
