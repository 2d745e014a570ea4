/* A table of counted references; a newer loan takes the place of an older. */
#include "client/mount/cache/chunk_fds.h"

#include <stdlib.h>

#include "common/os/clock.h"

static writeback_turn give_back;

void loans_init(struct loans *loans)
{
	pthread_mutex_init(&loans->lock, NULL);
	writeback_init(&loans->sweeper, give_back, loans);
}

/* Under the lock, as all that follows. */
static void leave(struct loan *loan)
{
	if (--loan->users > 0)
		return;
	lent_free(loan->lent);
	free(loan);
}

static void empty(struct loans *loans, struct loan **place)
{
	if (*place == NULL)
		return;
	leave(*place);
	*place = NULL;
	loans->count--;
}

void loans_fini(struct loans *loans)
{
	writeback_stop(&loans->sweeper);
	for (size_t i = 0; i < LOANS_MAX; i++)
		empty(loans, &loans->place[i]);
	pthread_mutex_destroy(&loans->lock);
}

/* Returns when to look again; -1: nothing is left. */
static int64_t give_back(void *ctx)
{
	struct loans *loans = ctx;

	pthread_mutex_lock(&loans->lock);
	const int64_t now_ns = clock_raw_ns();

	for (size_t i = 0; i < LOANS_MAX; i++)
		if (loans->place[i] != NULL &&
		    now_ns - loans->place[i]->used_raw_ns >= LOANS_IDLE_NS)
			empty(loans, &loans->place[i]);
	const size_t left = loans->count;

	pthread_mutex_unlock(&loans->lock);
	return left > 0 ? LOANS_IDLE_NS / 2 : -1;
}

static struct loan **place_of(struct loans *loans, uint64_t ino,
			      uint64_t offset)
{
	const uint64_t window = offset / RAFTFS_WINDOW_BYTES;

	return &loans->place[(ino * 31 + window) % LOANS_MAX];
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

struct loan *loans_find(struct loans *loans, uint64_t ino, uint64_t offset,
			size_t bytes)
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

struct loan *loans_add(struct loans *loans, uint64_t ino, uint64_t offset,
		       const struct window_answer *answer)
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
		writeback_wake(&loans->sweeper);
	return loan;
}

void loans_end(struct loans *loans, struct loan *loan)
{
	pthread_mutex_lock(&loans->lock);
	leave(loan);
	pthread_mutex_unlock(&loans->lock);
}
