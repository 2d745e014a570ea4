/* Keeps a page of the mount's loop device dirty. */
#include "client/mount/base/sync_page.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "client/mount/base/mountstate.h"
#include "common/check.h"
#include "common/os/log.h"

#define PAGE_BYTES_MAX 65536

/* NULL: the mount has no loop device. */
static struct mountstate_sync *shared(void)
{
	return mountstate != NULL && mountstate->head.sync.loop_fd != 0
		       ? &mountstate->head.sync
		       : NULL;
}

static uint64_t offset_of(uint64_t turn)
{
	return turn % SYNC_PAGE_COUNT * SYNC_PAGE_GAP_BYTES;
}

bool sync_page_is_needed(void)
{
	const struct mountstate_sync *sync = shared();

	return sync != NULL &&
	       (sync->mappable_count > 0 || sync->has_changes ||
		sync->has_loss || mountstate->head.ownership.is_stopped);
}

static bool is_dirty(const struct mountstate_sync *sync)
{
	return sync->dirty_turn == sync->turn + 1;
}

/* A part of a page would make the kernel read the rest first. */
static void write_page(struct mountstate_sync *sync)
{
	static char zeros[PAGE_BYTES_MAX];
	const uint64_t turn = sync->turn;
	const ssize_t bytes = getpagesize();

	CHECK(bytes <= PAGE_BYTES_MAX);
	if (pwrite(sync->loop_fd, zeros, (size_t)bytes,
		   (off_t)offset_of(turn)) == bytes)
		sync->dirty_turn = turn + 1;
	else
		log_errno("sync(2) may not wait for this mount: cannot write "
			  "to its loop device");
}

void sync_page_dirty(void)
{
	static pthread_mutex_t writing = PTHREAD_MUTEX_INITIALIZER;
	struct mountstate_sync *sync = shared();
	int cancel_state;

	if (sync == NULL || is_dirty(sync) || sync->end != SYNC_PAGE_SERVING)
		return;
	/* libfuse cancels its threads at the end. */
	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &cancel_state);
	pthread_mutex_lock(&writing);
	if (!is_dirty(sync))
		write_page(sync);
	pthread_mutex_unlock(&writing);
	pthread_setcancelstate(cancel_state, NULL);
}

void sync_page_dirty_if_needed(void)
{
	if (sync_page_is_needed())
		sync_page_dirty();
}

void sync_page_note_loss(void)
{
	if (shared() != NULL)
		shared()->has_loss = true;
	sync_page_dirty();
}

void sync_page_end(enum sync_page_end end)
{
	uint32_t serving = SYNC_PAGE_SERVING;

	if (shared() != NULL)
		(void)atomic_compare_exchange_strong(&shared()->end, &serving,
						     end);
}

void sync_page_written(uint64_t offset)
{
	if (offset == offset_of(shared()->turn))
		shared()->turn++;
}

void sync_page_doubt(void)
{
	shared()->turn++;
}

/* The call takes the device's error. Its range has no page to wait for. */
void sync_page_forget_error(void)
{
	(void)sync_file_range(shared()->loop_fd, SYNC_PAGE_GAP_BYTES / 2, 1,
			      SYNC_FILE_RANGE_WAIT_BEFORE);
}
