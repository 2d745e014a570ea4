/* The pause that the hook orders, and the thread that notices a suspend. */
#include "client/mount/lease/suspend.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/process.h"
#include "common/os/vmclock.h"

/* Nothing wakes a thread after a pause of the virtual machine, and most VMClock
 * devices cannot either. */
#define LOOK_MS 20
/* The device may appear after the start. */
#define VMCLOCK_RETRY_MS 10000

/* Under the lock. */
static void pause_until(struct suspend *suspend, int64_t until_raw_ns)
{
	if (suspend->until_raw_ns == 0 && until_raw_ns != 0)
		leases_pause(suspend->leases);
	else if (suspend->until_raw_ns != 0 && until_raw_ns == 0)
		leases_resume(suspend->leases);
	suspend->until_raw_ns = until_raw_ns;
}

void suspend_order(struct suspend *suspend, int64_t stamp_ns, int64_t pause_ns)
{
	if (suspend->leases == NULL)
		return;
	pthread_mutex_lock(&suspend->lock);
	if (stamp_ns >= suspend->stamp_ns) {
		suspend->stamp_ns = stamp_ns;
		pause_until(suspend,
			    pause_ns > 0
				    ? units_add_sat(clock_raw_ns(), pause_ns)
				    : 0);
	}
	pthread_mutex_unlock(&suspend->lock);
	(void)eventfd_write(suspend->wake_fd, 1);
	if (pause_ns > 0)
		leases_leave(suspend->leases);
}

/* Returns the timeout for poll(2). */
static int end_pause_if_due(struct suspend *suspend)
{
	int64_t left_ms = -1;

	pthread_mutex_lock(&suspend->lock);
	const int64_t left_ns = suspend->until_raw_ns - clock_raw_ns();

	if (suspend->until_raw_ns != 0 && left_ns > 0) {
		left_ms = MIN(left_ns / NS_PER_MS + 1, INT_MAX);
	} else if (suspend->until_raw_ns != 0) {
		log_notice("the sleep hook has not reported a resume; the "
			   "kernel may keep attributes again");
		pause_until(suspend, 0);
	}
	pthread_mutex_unlock(&suspend->lock);
	const bool must_look =
		vmclock_is_watched() ||
		(clock_sees_pauses() && leases_are_held(suspend->leases));
	const int most_ms = must_look ? LOOK_MS : VMCLOCK_RETRY_MS;

	return left_ms < 0 || left_ms > most_ms ? most_ms : (int)left_ms;
}

/* The timer never expires. Linux cancels it when the wall clock jumps against
 * the monotonic one, as it does in every suspend. A timer of CLOCK_BOOTTIME
 * would have to tick, and would notice a short suspend late. */
static bool await_next_resume(int fd)
{
	const struct itimerspec never = {.it_value.tv_sec =
						 INT64_MAX / NS_PER_SEC};

	return timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
			       &never, NULL) == 0 ||
	       errno == ECANCELED;
}

static void *run(void *arg)
{
	struct suspend *suspend = arg;
	struct pollfd events[] = {{.fd = suspend->resume_fd, .events = POLLIN},
				  {.fd = suspend->wake_fd, .events = POLLIN}};
	eventfd_t wakes;

	process_wake_soon();
	leases_announce(suspend->leases, suspend->wake_fd);
	while (!suspend->is_stopping) {
		(void)poll(events, 2, end_pause_if_due(suspend));
		(void)eventfd_read(suspend->wake_fd, &wakes);
		(void)await_next_resume(suspend->resume_fd);
		vmclock_retry();
		if (leases_drop_if_slept(suspend->leases))
			log_notice("the host was suspended, paused or migrated "
				   "while attributes were lent; the kernel has "
				   "dropped them");
	}
	leases_announce(suspend->leases, -1);
	return NULL;
}

static void close_events(const struct suspend *suspend)
{
	if (suspend->resume_fd >= 0)
		close(suspend->resume_fd);
	if (suspend->wake_fd >= 0)
		close(suspend->wake_fd);
}

void suspend_start(struct suspend *suspend, struct leases *leases)
{
	*suspend = (struct suspend){
		.leases = leases,
		.resume_fd = timerfd_create(CLOCK_REALTIME, TFD_CLOEXEC),
		.wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
		.lock = PTHREAD_MUTEX_INITIALIZER,
	};
	if (suspend->resume_fd >= 0 && suspend->wake_fd >= 0 &&
	    await_next_resume(suspend->resume_fd) &&
	    (errno = pthread_create(&suspend->thread, NULL, run, suspend)) == 0)
		return;
	log_errno("lease: the kernel keeps nothing, because the mount cannot "
		  "watch for a suspend");
	leases_pause(leases);
	close_events(suspend);
	suspend->leases = NULL;
}

void suspend_stop(struct suspend *suspend)
{
	if (suspend->leases == NULL)
		return;
	suspend->is_stopping = true;
	(void)eventfd_write(suspend->wake_fd, 1);
	pthread_join(suspend->thread, NULL);
	close_events(suspend);
	suspend->leases = NULL;
}
