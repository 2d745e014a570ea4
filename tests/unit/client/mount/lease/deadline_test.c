/* Messages to the kernel that are late. A pipe stands for /dev/fuse. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <linux/fuse.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/mount/lease/deadline.h"
#include "common/os/clock.h"
#include "common/units.h"

#define FAR_NS	(3600 * NS_PER_SEC)
#define SOON_NS (100 * NS_PER_MS)

static const struct fuse_attr_out lent_attr = {
	.attr_valid = 1, .attr_valid_nsec = 2, .attr.ino = 5};
static const struct fuse_entry_out lent_entry = {.nodeid = 5,
						 .entry_valid = 1,
						 .attr_valid = 1,
						 .entry_valid_nsec = 2,
						 .attr_valid_nsec = 2};
static const struct fuse_entry_out bare_entry = {.nodeid = 5};
static int ends[2];

static int set_up(void **state)
{
	(void)state;
	return pipe(ends);
}

static int tear_down(void **state)
{
	(void)state;
	return close(ends[0]) | close(ends[1]);
}

static bool send_by(int64_t boot_ns, enum deadline_kind kind, void *payload,
		    size_t bytes)
{
	struct fuse_out_header head = {.unique = 1};
	struct iovec parts[] = {{&head, sizeof(head)}, {payload, bytes}};

	return deadline_write(ends[1], parts, 2, kind, boot_ns) ==
	       (ssize_t)(sizeof(head) + bytes);
}

static void receive(void *payload, size_t bytes)
{
	struct fuse_out_header head;

	assert_int_equal(read(ends[0], &head, sizeof(head)), sizeof(head));
	assert_int_equal(head.unique, 1);
	assert_int_equal(read(ends[0], payload, bytes), bytes);
}

static void pass_late(enum deadline_kind kind, void *payload, size_t bytes)
{
	assert_true(send_by(clock_boot_ns(), kind, payload, bytes));
	receive(payload, bytes);
}

static void assert_is_bare(const struct fuse_attr_out *attr)
{
	assert_int_equal(attr->attr_valid + attr->attr_valid_nsec, 0);
	assert_int_equal(attr->attr.ino, lent_attr.attr.ino);
}

static void a_reply_in_time_keeps_its_timeout(void **state)
{
	struct fuse_attr_out attr = lent_attr;

	(void)state;
	assert_true(send_by(clock_boot_ns() + FAR_NS, DEADLINE_ATTR, &attr,
			    sizeof(attr)));
	receive(&attr, sizeof(attr));
	assert_memory_equal(&attr, &lent_attr, sizeof(attr));
}

static void a_late_message_loses_only_its_timeouts(void **state)
{
	struct fuse_notify_inval_inode_out drop = {.ino = 5, .off = -1};
	struct fuse_entry_out entry = lent_entry;
	struct fuse_attr_out attr = lent_attr;

	(void)state;
	pass_late(DEADLINE_ATTR, &attr, sizeof(attr));
	assert_is_bare(&attr);
	pass_late(DEADLINE_ENTRY, &entry, sizeof(entry));
	assert_memory_equal(&entry, &bare_entry, sizeof(entry));
	pass_late(DEADLINE_DROP, &drop, sizeof(drop));
	assert_int_equal(drop.ino, 0);
}

static void a_late_listing_loses_all_timeouts(void **state)
{
	struct fuse_direntplus *entries[3];
	char *listing = calloc(1, 1024);
	size_t bytes = 0;

	(void)state;
	assert_non_null(listing);
	for (size_t i = 0; i < 3; i++) {
		entries[i] = (void *)(listing + bytes);
		entries[i]->entry_out = lent_entry;
		entries[i]->dirent.namelen = (uint32_t)(1 + 8 * i);
		bytes += FUSE_DIRENTPLUS_SIZE(entries[i]);
	}
	pass_late(DEADLINE_LISTING, listing, bytes);
	for (size_t i = 0; i < 3; i++) {
		assert_memory_equal(&entries[i]->entry_out, &bare_entry,
				    sizeof(bare_entry));
		assert_int_equal(entries[i]->dirent.namelen, 1 + 8 * i);
	}
	free(listing);
}

static void sleep_until(int64_t boot_ns)
{
	while (clock_boot_ns() < boot_ns)
		usleep(1000);
}

/* glibc's other name for sigaction(), which no sanitizer intercepts. */
int libc_sigaction(int number, const struct sigaction *action,
		   struct sigaction *old) __asm__("__sigaction");

/* ThreadSanitizer queues a signal until the intercepted writev() returns. The
 * kernel restarts that call first, so the message would leave unchanged. This
 * gives the handler to the kernel itself, as in a build without a sanitizer. */
static bool deliver_signals_at_once(void)
{
	struct fuse_attr_out attr = lent_attr;
	struct iovec parts[] = {{NULL, 0}, {&attr, sizeof(attr)}};
	struct sigaction action;

	/* The first write installs the handler, also if that write fails. */
	(void)deadline_write(-1, parts, 2, DEADLINE_ATTR,
			     clock_boot_ns() + FAR_NS);
	for (int number = SIGRTMIN; number <= SIGRTMAX; number++)
		if (sigaction(number, NULL, &action) == 0 &&
		    (action.sa_flags & SA_SIGINFO))
			return libc_sigaction(number, &action, NULL) == 0;
	return false;
}

/* A full pipe keeps the child between its look at the clock and its write. This
 * test runs first, because a child does not inherit its parent's timer. */
static void a_stopped_process_sends_no_timeout(void **state)
{
	const int bytes = fcntl(ends[1], F_SETPIPE_SZ, 1);
	char *filling = calloc(1, (size_t)bytes);
	struct fuse_attr_out attr = lent_attr;
	int status;

	(void)state;
	assert_int_equal(write(ends[1], filling, (size_t)bytes), bytes);
	const int64_t deadline_ns = clock_boot_ns() + SOON_NS;
	const pid_t child = fork();

	assert_true(child >= 0);
	if (child == 0)
		_exit(!deliver_signals_at_once() ||
		      !send_by(deadline_ns, DEADLINE_ATTR, &attr,
			       sizeof(attr)));
	sleep_until(deadline_ns - SOON_NS / 2);
	assert_int_equal(kill(child, SIGSTOP), 0);
	assert_int_equal(waitpid(child, &status, WUNTRACED), child);
	sleep_until(deadline_ns + SOON_NS);
	assert_int_equal(read(ends[0], filling, (size_t)bytes), bytes);
	assert_int_equal(kill(child, SIGCONT), 0);
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
	receive(&attr, sizeof(attr));
	assert_is_bare(&attr);
	free(filling);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_stopped_process_sends_no_timeout),
		TEST(a_reply_in_time_keeps_its_timeout),
		TEST(a_late_message_loses_only_its_timeouts),
		TEST(a_late_listing_loses_all_timeouts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
