/* A thread that sleeps between its turns. */
#include "client/mount/base/worker_thread.h"

#include <signal.h>
#include <string.h>

#include "client/mount/base/condwait.h"
#include "common/os/log.h"

void worker_thread_init(struct worker_thread *worker, worker_thread_turn *turn,
			void *ctx)
{
	*worker = (struct worker_thread){.turn = turn, .ctx = ctx};
	pthread_mutex_init(&worker->lock, NULL);
	pthread_cond_init(&worker->changed, NULL);
}

static void sleep_for(struct worker_thread *worker, int64_t wait_ns)
{
	const int64_t until_raw_ns =
		wait_ns < 0 ? INT64_MAX
			    : units_add_sat(clock_raw_ns(), wait_ns);

	pthread_mutex_lock(&worker->lock);
	while (!worker->woken && !worker->stopping &&
	       condwait_until(&worker->changed, &worker->lock, until_raw_ns))
		continue;
	worker->woken = false;
	pthread_mutex_unlock(&worker->lock);
}

static void *run(void *arg)
{
	struct worker_thread *worker = arg;

	for (sleep_for(worker, 0); !worker->stopping;)
		sleep_for(worker, worker->turn(worker->ctx));
	return NULL;
}

/* The signals that end the mount must reach its main thread. */
static bool start(struct worker_thread *worker)
{
	sigset_t ending, before;

	sigemptyset(&ending);
	sigaddset(&ending, SIGHUP);
	sigaddset(&ending, SIGINT);
	sigaddset(&ending, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &ending, &before);
	const int failed = pthread_create(&worker->thread, NULL, run, worker);

	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (failed != 0)
		log_warn("cannot start a background thread: %s",
			 strerror(failed));
	return failed == 0;
}

bool worker_thread_wake(struct worker_thread *worker)
{
	pthread_mutex_lock(&worker->lock);
	if (!worker->started && !worker->stopping)
		worker->started = start(worker);
	const bool comes = worker->started && !worker->stopping;

	worker->woken = true;
	pthread_cond_signal(&worker->changed);
	pthread_mutex_unlock(&worker->lock);
	return comes;
}

void worker_thread_stop(struct worker_thread *worker)
{
	pthread_mutex_lock(&worker->lock);
	const bool started = worker->started;

	worker->started = false;
	worker->stopping = true;
	pthread_cond_signal(&worker->changed);
	pthread_mutex_unlock(&worker->lock);
	if (started)
		pthread_join(worker->thread, NULL);
}
