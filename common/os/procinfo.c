/* A process's CPU-time clock, and its files in /proc. */
#include "common/os/procinfo.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/units.h"

/* Without the newline; "" if the file cannot be read. */
static void read_line(pid_t pid, const char *file, char *line, size_t size)
{
	char path[64];
	ssize_t bytes = 0;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, file);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0) {
		bytes = read(fd, line, size);
		close(fd);
	}
	line[bytes > 0 ? bytes - 1 : 0] = '\0';
}

int64_t procinfo_cpu_ns(pid_t pid)
{
	struct timespec used;
	clockid_t id;

	if (pid <= 0 || clock_getcpuclockid(pid, &id) != 0 ||
	    clock_gettime(id, &used) != 0)
		return -1;
	return units_from_timespec(used);
}

/* The state follows the name, which may itself contain a parenthesis. */
static bool is_runnable(pid_t pid, const char *thread)
{
	char file[40], line[128];

	snprintf(file, sizeof(file), "task/%.16s/stat", thread);
	read_line(pid, file, line, sizeof(line));
	const char *end = strrchr(line, ')');

	return end != NULL && strncmp(end, ") R", 3) == 0;
}

bool procinfo_is_busy(pid_t pid)
{
	const struct dirent *entry;
	bool is_busy = false;
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/task", (int)pid);
	DIR *threads = opendir(path);

	if (threads == NULL)
		return false;
	while (!is_busy && (entry = readdir(threads)) != NULL)
		is_busy = entry->d_name[0] != '.' &&
			  is_runnable(pid, entry->d_name);
	closedir(threads);
	return is_busy;
}

uint64_t procinfo_resident_bytes(pid_t pid)
{
	char line[128];
	const char *pages;

	read_line(pid, "statm", line, sizeof(line));
	pages = strchr(line, ' ');
	if (pages == NULL)
		return 0;
	return strtoull(pages, NULL, 10) * (uint64_t)sysconf(_SC_PAGESIZE);
}

void procinfo_name(pid_t pid, char *name, size_t size)
{
	read_line(pid, "comm", name, size);
}
