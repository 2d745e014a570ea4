/* The mount's thread for the syncer, and the syncer's restarts. */
#include "client/mount/host_sync.h"

#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/sync_page.h"
#include "client/mount/ops/commit.h"
#include "client/mount/setup/blockmount.h"
#include "client/mount/setup/syncer.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

/* So many syncers in a row may end within SHORT_LIFE_NS of their start. */
#define SHORT_LIVES_MAX 20u
#define SHORT_LIFE_NS	NS_PER_SEC
#define BACKOFF_US	10000u /* for each of them */

#define LOOK_US 500u
/* The kernel sends the pages of one file in turns, and holds a page back while
 * an earlier write of it has no reply. */
#define ROUNDS_MAX 4u

static bool pause_briefly(void)
{
	usleep(LOOK_US);
	return mountstate->head.sync.end == SYNC_PAGE_SERVING;
}

/* A sync starts the write-back of mapped pages, but Linux does not wait for the
 * replies. The kernel's queue is first in, first out, and has a limit. Returns
 * false if the mount ends. */
static bool await_mapped_pages(struct mount *mount)
{
	for (unsigned int round = 0; round < ROUNDS_MAX; round++) {
		const uint64_t last =
			requests_read_count() + FUSE_COMPAT_BACKGROUND_MAX;

		while (fuse_compat_has_unread(mount->session) &&
		       requests_read_count() < last)
			if (!pause_briefly())
				return false;
		const uint64_t read_count = requests_read_count();

		while (requests_have_mapped(read_count))
			if (!pause_briefly())
				return false;
	}
	return true;
}

/* With -o hard too, the commit has the time limit. */
static bool commit(struct mount *mount)
{
	const struct mountstate_sync *shared = &mountstate->head.sync;
	struct raftfs brief = session_within(mount->fs, shared->timeout_ns);

	return shared->end == SYNC_PAGE_SERVING &&
	       (shared->mappable_count == 0 || await_mapped_pages(mount)) &&
	       commit_unsent(mount, &brief) == RFS_ERR_OK;
}

/* Returns when the syncer has ended. It waits only for the answer to its latest
 * message. */
static void answer_syncer(struct mount *mount, int fd)
{
	struct syncer_message message;

	while (recv(fd, &message, sizeof(message), 0) > 0) {
		while (recv(fd, &message, sizeof(message), MSG_DONTWAIT) > 0)
			continue;
		message.is_committed = commit(mount);
		(void)send(fd, &message, sizeof(message),
			   MSG_DONTWAIT | MSG_NOSIGNAL);
	}
}

/* Returns false if the mount ends. */
static bool replace_syncer(struct host_sync *sync)
{
	pthread_mutex_lock(&sync->lock);
	const bool goes_on = mountstate->head.sync.end == SYNC_PAGE_SERVING;

	if (sync->socket_fd >= 0)
		close(sync->socket_fd);
	sync->socket_fd = goes_on ? syncer_start(sync->context_fd) : -1;
	pthread_mutex_unlock(&sync->lock);
	if (sync->context_fd >= 0)
		close(sync->context_fd);
	sync->context_fd = -1;
	return goes_on;
}

static void give_up(void)
{
	log_error("sync(2) no longer waits for this mount, because " SYNCER_NAME
		  " does not run; unmount and mount again");
	blockmount_abort();
}

static void *run(void *arg)
{
	struct host_sync *sync = arg;
	unsigned int short_lives = 0;
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	while (short_lives < SHORT_LIVES_MAX) {
		const int64_t start_raw_ns = clock_raw_ns();

		if (!replace_syncer(sync))
			return NULL;
		answer_syncer(sync->mount, sync->socket_fd);
		short_lives = clock_raw_ns() - start_raw_ns < SHORT_LIFE_NS
				      ? short_lives + 1
				      : 0;
		if (short_lives > 1)
			usleep(short_lives * BACKOFF_US);
	}
	give_up();
	return NULL;
}

void host_sync_start(struct host_sync *sync, struct mount *mount)
{
	if (!blockmount_is_used())
		return;
	sync->mount = mount;
	sync->socket_fd = -1;
	pthread_mutex_init(&sync->lock, NULL);
	if (pthread_create(&sync->thread, NULL, run, sync) == 0)
		return;
	sync->mount = NULL;
	give_up();
}

void host_sync_stop(struct host_sync *sync)
{
	if (sync->mount == NULL)
		return;
	blockmount_close();
	pthread_mutex_lock(&sync->lock);
	shutdown(sync->socket_fd, SHUT_RDWR);
	pthread_mutex_unlock(&sync->lock);
	pthread_join(sync->thread, NULL);
	sync->mount = NULL;
}
