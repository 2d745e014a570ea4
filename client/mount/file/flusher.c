/* A thread between an eventfd and a time limit. */
#include "client/mount/file/flusher.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"

void flusher_init(struct flusher *writeback, flusher_turn *turn, void *ctx)
{
	memset(writeback, 0, sizeof(*writeback));
	writeback->turn = turn;
	writeback->ctx = ctx;
	writeback->wake_fd = -1;
	pthread_mutex_init(&writeback->lock, NULL);
}

/* Rounded up: a turn that comes too early finds nothing due. */
static int poll_ms(int64_t wait_ns)
{
	int64_t ms = wait_ns / NS_PER_MS + 1;

	if (wait_ns < 0)
		return -1;
	return ms < INT_MAX ? (int)ms : INT_MAX;
}

static void *run(void *arg)
{
	struct flusher *writeback = arg;
	struct pollfd wake = {.fd = writeback->wake_fd, .events = POLLIN};
	uint64_t count;

	while (!writeback->stopping) {
		int64_t wait_ns = writeback->turn(writeback->ctx);

		if (poll(&wake, 1, poll_ms(wait_ns)) > 0)
			(void)!read(wake.fd, &count, sizeof(count));
	}
	return NULL;
}

/* Without the thread, data waits until the program or a look asks for it. */
static bool start(struct flusher *writeback)
{
	writeback->wake_fd = eventfd(0, EFD_CLOEXEC);
	if (writeback->wake_fd < 0) {
		log_warn("write-back: eventfd: %s", strerror(errno));
		return false;
	}
	int failed = pthread_create(&writeback->thread, NULL, run, writeback);

	if (failed == 0)
		return true;
	log_warn("write-back: cannot start a thread: %s", strerror(failed));
	close(writeback->wake_fd);
	writeback->wake_fd = -1;
	return false;
}

bool flusher_wake(struct flusher *writeback)
{
	const uint64_t one = 1;

	pthread_mutex_lock(&writeback->lock);
	if (!writeback->started && !writeback->stopping)
		writeback->started = start(writeback);
	if (writeback->started)
		(void)!write(writeback->wake_fd, &one, sizeof(one));
	const bool comes = writeback->started && !writeback->stopping;

	pthread_mutex_unlock(&writeback->lock);
	return comes;
}

void flusher_stop(struct flusher *writeback)
{
	writeback->stopping = true;
	flusher_wake(writeback);
	if (!writeback->started)
		return;
	pthread_join(writeback->thread, NULL);
	pthread_mutex_lock(&writeback->lock);
	writeback->started = false;
	close(writeback->wake_fd);
	writeback->wake_fd = -1;
	pthread_mutex_unlock(&writeback->lock);
}
