/* Reads systemd's note of the last end, and keeps the times of crashes. */
#include "supervisor/crashes.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"

#define TIMES_SUFFIX ".times"

static bool find_path(const char *suffix, char path[PATH_MAX])
{
	const char *base = getenv("RAFTFS_LAST_END");

	return base != NULL && base[0] != '\0' &&
	       snprintf(path, PATH_MAX, "%s%s", base, suffix) < PATH_MAX;
}

bool crashes_has_unit(void)
{
	char path[PATH_MAX];

	return find_path("", path);
}

/* Reads and removes a file. Returns the number of bytes; 0 without a file. */
static size_t take_file(const char *suffix, void *data, size_t max_bytes)
{
	char path[PATH_MAX];
	const int fd = find_path(suffix, path)
			       ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW)
			       : -1;

	if (fd < 0)
		return 0;
	const ssize_t bytes = read(fd, data, max_bytes);

	close(fd);
	(void)unlink(path);
	return bytes > 0 ? (size_t)bytes : 0;
}

static void save_times(const int64_t *raw_ns, size_t count)
{
	const size_t bytes = count * sizeof(*raw_ns);
	char path[PATH_MAX];

	if (!find_path(TIMES_SUFFIX, path))
		return;
	const int fd =
		open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, raw_ns, bytes) != (ssize_t)bytes)
		log_errno("cannot record the supervisor's crash in %s", path);
	if (fd >= 0)
		close(fd);
}

/* The results are those of systemd.exec(5). NULL: the supervisor was asked to
 * stop, or has refused to start. */
static const char *cause_of(const char *result)
{
	if (strcmp(result, "watchdog") == 0)
		return ", from systemd's watchdog";
	if (strcmp(result, "oom-kill") == 0)
		return ", out of memory";
	if (strcmp(result, "signal") == 0 || strcmp(result, "core-dump") == 0)
		return "";
	return NULL;
}

void crashes_recall(struct child *child)
{
	int64_t raw_ns[SUPERVISE_RESTARTS_MAX]; /* the latest comes first */
	char note[64] = "", result[16] = "", status[16] = "unknown";
	const size_t earlier_bytes = take_file(
		TIMES_SUFFIX, raw_ns + 1, sizeof(raw_ns) - sizeof(*raw_ns));
	const size_t count = 1 + earlier_bytes / sizeof(*raw_ns);

	take_file("", note, sizeof(note) - 1);
	(void)sscanf(note, "%15[a-z-] %15[A-Z0-9+]", result, status);
	const char *cause = cause_of(result);

	if (cause == NULL)
		return;
	raw_ns[0] = clock_raw_ns();
	save_times(raw_ns, count);
	for (size_t i = count; i-- > 0;)
		if (raw_ns[i] > 0 && raw_ns[i] <= raw_ns[0])
			supervise_note_failure(&child->life, raw_ns[i]);
	snprintf(child->last_exit, sizeof(child->last_exit),
		 "its supervisor died (%s%s)", status, cause);
	log_warn("the previous supervisor died (%s%s), and all daemons with it",
		 status, cause);
}

void crashes_forget(void)
{
	char path[PATH_MAX];

	if (find_path(TIMES_SUFFIX, path))
		(void)unlink(path);
}
