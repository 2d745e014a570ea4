/* A preloaded shim for a disk that loses a write: when the file FAILSYNC_FILE
 * appears, the next fdatasync() of a log segment fails with EIO once. As on ext4,
 * what was last written to it stays readable, is not on the disk, and no later
 * sync writes it unless somebody writes it again. FAILSYNC_FILE.lost says where
 * ("SEGMENT OFFSET BYTES") for as long as a power cut would lose it. That
 * descriptor then takes syncs as if nothing had been; each is noted in
 * FAILSYNC_FILE.retried. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "allow.h"

__attribute__((constructor)) static void widen_sandbox(void)
{
	allow("@access:@readlink");
	allow_beside("FAILSYNC_FILE");
}

static struct {
	int fd;
	off_t at;
	size_t bytes;
} last = { .fd = -1 }; /* records not synced yet */
static int failed_fd = -1;
static int healing_fd = -1; /* has written again what is lost */

static ssize_t real_pwrite(int fd, const void *data, size_t bytes, off_t at)
{
	static ssize_t (*real)(int, const void *, size_t, off_t);

	if (!real)
		real = (ssize_t (*)(int, const void *, size_t, off_t))dlsym(
			RTLD_NEXT, "pwrite");
	return real(fd, data, bytes, at);
}

static bool is_segment(int fd, char path[512])
{
	char link[64];
	ssize_t length;

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	length = readlink(link, path, 511);
	if (length < 4)
		return false;
	path[length] = '\0';
	return strcmp(path + length - 4, ".wal") == 0;
}

static FILE *open_lost(const char *mode)
{
	const char *trigger = getenv("FAILSYNC_FILE");
	char path[512];

	snprintf(path, sizeof(path), "%s.lost", trigger ? trigger : "");
	return trigger ? fopen(path, mode) : NULL;
}

static bool is_lost_within(const char *segment, off_t at, size_t bytes)
{
	FILE *lost = open_lost("r");
	char path[512];
	long from, count;
	bool within;

	if (!lost)
		return false;
	within = fscanf(lost, "%511s %ld %ld", path, &from, &count) == 3 &&
		 strcmp(path, segment) == 0 && at <= from &&
		 from + count <= at + (long)bytes;
	fclose(lost);
	return within;
}

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t at)
{
	char path[512];

	/* Records, not marks. */
	if (at >= 12288 && is_segment(fd, path)) {
		last.fd = fd;
		last.at = at;
		last.bytes = bytes;
		if (is_lost_within(path, at, bytes))
			healing_fd = fd;
	}
	return real_pwrite(fd, data, bytes, at);
}

static void lose_last(const char *segment)
{
	FILE *lost = open_lost("w");

	if (!lost)
		return;
	fprintf(lost, "%s %ld %zu\n", segment, (long)last.at, last.bytes);
	fclose(lost);
}

static void forget_lost(const char *trigger)
{
	char path[512];

	snprintf(path, sizeof(path), "%s.lost", trigger);
	unlink(path);
	healing_fd = -1;
}

static void note_retry(const char *trigger)
{
	char path[512];
	int fd;

	snprintf(path, sizeof(path), "%s.retried", trigger);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd >= 0)
		close(fd);
}

int fdatasync(int fd)
{
	static int (*real)(int);
	const char *trigger = getenv("FAILSYNC_FILE");
	char path[512];
	int result;

	if (!real)
		real = (int (*)(int))dlsym(RTLD_NEXT, "fdatasync");
	if (trigger && fd == failed_fd)
		note_retry(trigger);
	if (!trigger || fd != last.fd || !is_segment(fd, path) ||
	    unlink(trigger) != 0) {
		result = real(fd);
		if (trigger && fd == healing_fd && result == 0)
			forget_lost(trigger);
		if (fd == last.fd && result == 0)
			last.fd = -1; /* no later failure can lose it */
		return result;
	}
	lose_last(path);
	failed_fd = fd;
	errno = EIO;
	return -1;
}
