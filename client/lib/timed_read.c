/* A read that must wait for the disk runs in a thread that can be left behind.
 */
#include "client/lib/timed_read.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/units.h"

#define LIMIT_NS (500 * NS_PER_MS)

struct job {
	int fd; /* the thread's own */
	off_t offset;
	size_t bytes;
	_Atomic ssize_t got;
	sem_t done;
	bool is_overdue;
	atomic_uint user_count; /* the caller and the thread */
	uint8_t data[];
};

static atomic_uint overdue_count;

static void release(struct job *job)
{
	if (--job->user_count > 0)
		return;
	overdue_count -= job->is_overdue;
	sem_destroy(&job->done);
	free(job);
}

static void *run(void *arg)
{
	struct job *job = arg;

	job->got = pread(job->fd, job->data, job->bytes, job->offset);
	close(job->fd);
	sem_post(&job->done);
	release(job);
	return NULL;
}

/* NULL: there is no memory, descriptor or thread. */
static struct job *start_job(int fd, size_t bytes, off_t offset)
{
	struct job *job = malloc(sizeof(*job) + bytes);
	pthread_t thread;

	if (job == NULL)
		return NULL;
	*job = (struct job){.fd = fcntl(fd, F_DUPFD_CLOEXEC, 0),
			    .offset = offset,
			    .bytes = bytes,
			    .user_count = 2};
	sem_init(&job->done, 0, 0);
	if (job->fd >= 0 && pthread_create(&thread, NULL, run, job) == 0) {
		pthread_detach(thread);
		return job;
	}
	if (job->fd >= 0)
		close(job->fd);
	free(job);
	return NULL;
}

static bool await_job(struct job *job)
{
	const struct timespec until =
		units_to_timespec(clock_monotonic_ns() + LIMIT_NS);

	while (sem_clockwait(&job->done, CLOCK_MONOTONIC, &until) != 0)
		if (errno != EINTR)
			return false;
	return true;
}

ssize_t timed_read(int fd, void *to, size_t bytes, off_t offset)
{
	const struct iovec part = {to, bytes};
	ssize_t got = preadv2(fd, &part, 1, offset, RWF_NOWAIT);

	if (got > 0)
		return got;
	struct job *job =
		overdue_count == 0 ? start_job(fd, bytes, offset) : NULL;

	if (job == NULL)
		return -1;
	job->is_overdue = !await_job(job);
	overdue_count += job->is_overdue;
	got = job->is_overdue ? -1 : job->got;
	if (got > 0)
		memcpy(to, job->data, (size_t)got);
	release(job);
	return got;
}
