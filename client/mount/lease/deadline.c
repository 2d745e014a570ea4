/* A timer for each thread, and the handler of its signal. */
#include "client/mount/lease/deadline.h"

#include <errno.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/vmclock.h"
#include "common/units.h"

#define LATE_SIGNAL (SIGRTMIN + 1)

/* A timer signals one thread. The thread keeps it, because a new one for each
 * write would cost 2.5 us more. The signal carries this record. */
struct outgoing {
	timer_t timer;
	enum deadline_kind kind;
	const struct iovec *volatile payload; /* NULL: no write is due */
};

static pthread_key_t timer_key;

static void expire_entry(struct fuse_entry_out *entry)
{
	entry->entry_valid = entry->attr_valid = 0;
	entry->entry_valid_nsec = entry->attr_valid_nsec = 0;
}

static void expire_listing(char *entries, size_t bytes)
{
	for (size_t at = 0; at < bytes;) {
		struct fuse_direntplus *entry = (void *)(entries + at);

		expire_entry(&entry->entry_out);
		at += FUSE_DIRENTPLUS_SIZE(entry);
	}
}

static void expire(enum deadline_kind kind, const struct iovec *payload)
{
	struct fuse_attr_out *attr = payload->iov_base;
	struct fuse_notify_inval_inode_out *drop = payload->iov_base;

	switch (kind) {
	case DEADLINE_ATTR:
		attr->attr_valid = attr->attr_valid_nsec = 0;
		break;
	case DEADLINE_ENTRY:
		expire_entry(payload->iov_base);
		break;
	case DEADLINE_LISTING:
		expire_listing(payload->iov_base, payload->iov_len);
		break;
	case DEADLINE_DROP:
		drop->ino = 0;
		break;
	}
}

static void on_late(int number, siginfo_t *info, void *context)
{
	const struct outgoing *outgoing = info->si_value.sival_ptr;

	(void)number;
	(void)context;
	if (info->si_code == SI_TIMER && outgoing->payload != NULL)
		expire(outgoing->kind, outgoing->payload);
}

static void delete_timer(void *own)
{
	timer_delete(((struct outgoing *)own)->timer);
	free(own);
}

static void install(void)
{
	const struct sigaction action = {.sa_sigaction = on_late,
					 .sa_flags = SA_RESTART | SA_SIGINFO};

	CHECK(sigaction(LATE_SIGNAL, &action, NULL) == 0);
	CHECK(pthread_key_create(&timer_key, delete_timer) == 0);
}

static struct outgoing *new_timer(void)
{
	struct outgoing *outgoing = calloc(1, sizeof(*outgoing));
	struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID,
				 .sigev_signo = LATE_SIGNAL,
				 .sigev_value.sival_ptr = outgoing};
	sigset_t late;

	event._sigev_un._tid = gettid();
	sigemptyset(&late);
	sigaddset(&late, LATE_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &late, NULL);
	if (outgoing == NULL ||
	    timer_create(CLOCK_BOOTTIME, &event, &outgoing->timer) != 0) {
		free(outgoing);
		return NULL;
	}
	(void)pthread_setspecific(timer_key, outgoing);
	return outgoing;
}

/* The kernel has no timer on a raw clock. Its clock is read first, so a pause
 * here makes the timer early. A slew can make it late by a ninth (K7). */
static int64_t on_kernel_clock(int64_t boot_ns)
{
	const int64_t slewed_ns = clock_slewed_boot_ns();
	const int64_t kernel_ns = slewed_ns - vmclock_leap_ns();

	return kernel_ns + (boot_ns - clock_boot_ns());
}

/* 0 stops it. */
static bool set_timer(timer_t timer, int64_t boot_ns)
{
	const struct itimerspec when = {
		.it_value = {boot_ns / NS_PER_SEC, boot_ns % NS_PER_SEC}};

	return timer_settime(timer, TIMER_ABSTIME, &when, NULL) == 0;
}

ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (count < 2) /* an error */
		return writev(fd, parts, count);
	pthread_once(&once, install);
	struct outgoing *outgoing = pthread_getspecific(timer_key);

	if (outgoing == NULL && (outgoing = new_timer()) == NULL) {
		expire(kind, &parts[1]);
		return writev(fd, parts, count);
	}
	outgoing->kind = kind;
	atomic_signal_fence(memory_order_seq_cst);
	outgoing->payload = &parts[1];
	if (!set_timer(outgoing->timer, on_kernel_clock(boot_ns)) ||
	    clock_boot_ns() >= boot_ns)
		expire(kind, &parts[1]);
	const ssize_t bytes = writev(fd, parts, count);
	const int failure = errno;

	outgoing->payload = NULL;
	(void)set_timer(outgoing->timer, 0);
	errno = failure;
	return bytes;
}
