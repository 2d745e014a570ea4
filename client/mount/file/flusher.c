/* A thread that sleeps between its turns. */
#include "client/mount/file/flusher.h"

#include <signal.h>
#include <string.h>

#include "client/mount/condwait.h"
#include "common/os/log.h"

void flusher_init(struct flusher *flusher, flusher_turn *turn, void *ctx)
{
	*flusher = (struct flusher){.turn = turn, .ctx = ctx};
	pthread_mutex_init(&flusher->lock, NULL);
	pthread_cond_init(&flusher->changed, NULL);
}

static void sleep_for(struct flusher *flusher, int64_t wait_ns)
{
	const int64_t until_raw_ns =
		wait_ns < 0 ? INT64_MAX
			    : units_add_sat(clock_raw_ns(), wait_ns);

	pthread_mutex_lock(&flusher->lock);
	while (!flusher->woken && !flusher->stopping &&
	       condwait_until(&flusher->changed, &flusher->lock, until_raw_ns))
		continue;
	flusher->woken = false;
	pthread_mutex_unlock(&flusher->lock);
}

static void *run(void *arg)
{
	struct flusher *flusher = arg;

	for (sleep_for(flusher, 0); !flusher->stopping;)
		sleep_for(flusher, flusher->turn(flusher->ctx));
	return NULL;
}

/* The signals that end the mount must reach its main thread. */
static bool start(struct flusher *flusher)
{
	sigset_t ending, before;

	sigemptyset(&ending);
	sigaddset(&ending, SIGHUP);
	sigaddset(&ending, SIGINT);
	sigaddset(&ending, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &ending, &before);
	const int failed = pthread_create(&flusher->thread, NULL, run, flusher);

	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (failed != 0)
		log_warn("cannot start a background thread: %s",
			 strerror(failed));
	return failed == 0;
}

bool flusher_wake(struct flusher *flusher)
{
	pthread_mutex_lock(&flusher->lock);
	if (!flusher->started && !flusher->stopping)
		flusher->started = start(flusher);
	const bool comes = flusher->started && !flusher->stopping;

	flusher->woken = true;
	pthread_cond_signal(&flusher->changed);
	pthread_mutex_unlock(&flusher->lock);
	return comes;
}

void flusher_stop(struct flusher *flusher)
{
	pthread_mutex_lock(&flusher->lock);
	const bool started = flusher->started;

	flusher->started = false;
	flusher->stopping = true;
	pthread_cond_signal(&flusher->changed);
	pthread_mutex_unlock(&flusher->lock);
	if (started)
		pthread_join(flusher->thread, NULL);
}
