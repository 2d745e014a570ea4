/* A timer for each thread, and the handler of its signal. */
#include "client/mount/lease/deadline.h"

#include <errno.h>
#include <linux/fuse.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/vmclock.h"
#include "common/units.h"

#define LATE_SIGNAL (SIGRTMIN + 1)

static _Thread_local struct outgoing {
	bool has_timer;
	timer_t timer;
	enum deadline_kind kind;
	const struct iovec *volatile payload; /* NULL: no write is due */
} outgoing;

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

static void on_late(int number)
{
	const struct iovec *payload = outgoing.payload;

	(void)number;
	if (payload == NULL)
		return;
	struct fuse_attr_out *attr = payload->iov_base;
	struct fuse_notify_inval_inode_out *drop = payload->iov_base;

	switch (outgoing.kind) {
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

static void delete_timer(void *own)
{
	timer_delete(((struct outgoing *)own)->timer);
}

static void install(void)
{
	const struct sigaction action = {.sa_handler = on_late,
					 .sa_flags = SA_RESTART};

	CHECK(sigaction(LATE_SIGNAL, &action, NULL) == 0);
	CHECK(pthread_key_create(&timer_key, delete_timer) == 0);
}

static bool make_timer(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID,
				 .sigev_signo = LATE_SIGNAL};
	sigset_t late;

	pthread_once(&once, install);
	event._sigev_un._tid = gettid();
	sigemptyset(&late);
	sigaddset(&late, LATE_SIGNAL);
	pthread_sigmask(SIG_UNBLOCK, &late, NULL);
	if (timer_create(CLOCK_BOOTTIME, &event, &outgoing.timer) != 0)
		return false;
	(void)pthread_setspecific(timer_key, &outgoing);
	return true;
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
static bool set_timer(int64_t boot_ns)
{
	const struct itimerspec when = {
		.it_value = {boot_ns / NS_PER_SEC, boot_ns % NS_PER_SEC}};

	if (!outgoing.has_timer)
		outgoing.has_timer = make_timer();
	return outgoing.has_timer &&
	       timer_settime(outgoing.timer, TIMER_ABSTIME, &when, NULL) == 0;
}

ssize_t deadline_write(int fd, struct iovec *parts, int count,
		       enum deadline_kind kind, int64_t boot_ns)
{
	if (count < 2) /* an error */
		return writev(fd, parts, count);
	outgoing.kind = kind;
	atomic_signal_fence(memory_order_seq_cst);
	outgoing.payload = &parts[1];
	if (!set_timer(on_kernel_clock(boot_ns)) || clock_boot_ns() >= boot_ns)
		on_late(LATE_SIGNAL);
	const ssize_t bytes = writev(fd, parts, count);
	const int failure = errno;

	outgoing.payload = NULL;
	(void)set_timer(0);
	errno = failure;
	return bytes;
}
