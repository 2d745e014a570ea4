/* Finds each daemon by its cgroup, and its program by /proc. */
#include "bpf/points.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "bpf/pins.h"
#include "common/os/clock.h"
#include "common/os/probe.h"

#define CALIBRATION_HITS 2000

static const struct {
	const char *name;
	const char *points[POINTS_MAX];
} daemons[POINTS_DAEMONS] = {
	/* Ends first: a phase that began must not miss its end. */
	{"raftd",
	 {"commit", "replicated", "sync_done", "sync_start", "append"}},
	{"storaged", {"apply_done", "apply_start"}},
};

static struct bpf_link *attach(const struct points *points, pid_t pid,
			       const char *point)
{
	char name[32];
	char path[32];

	snprintf(name, sizeof(name), "on_%s", point);
	snprintf(path, sizeof(path), "/proc/%d/exe", (int)pid);
	return bpf_program__attach_usdt(
		bpf_object__find_program_by_name(points->programs, name), pid,
		path, "raftfs", point, NULL);
}

static void detach(struct points_process *process)
{
	for (int i = POINTS_MAX - 1; i >= 0; i--)
		bpf_link__destroy(process->links[i]);
	*process = (struct points_process){0};
}

/* 0: it does not run. */
static pid_t pid_of(const char *cgroup, const char *daemon)
{
	char path[PINS_PATH_MAX + 32];
	char line[16];
	pid_t pid = 0;
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s/cgroup.procs", cgroup, daemon);
	file = fopen(path, "re");
	if (file == NULL)
		return 0;
	if (fgets(line, sizeof(line), file) != NULL)
		pid = (pid_t)strtol(line, NULL, 10);
	fclose(file);
	return pid;
}

/* Before its exec(2) a new process has no points; the next call tries again. */
static void follow(struct points *points, int daemon, pid_t pid)
{
	struct points_process *process = &points->processes[daemon];
	const char *const *names = daemons[daemon].points;

	if (pid == process->pid)
		return;
	detach(process);
	if (pid <= 0)
		return;
	for (int i = 0; i < POINTS_MAX && names[i] != NULL; i++) {
		process->links[i] = attach(points, pid, names[i]);
		if (process->links[i] == NULL) {
			detach(process);
			return;
		}
	}
	process->pid = pid;
}

unsigned int points_follow(struct points *points, const char *cgroup)
{
	unsigned int missing = 0;

	for (int i = 0; i < POINTS_DAEMONS; i++) {
		follow(points, i, pid_of(cgroup, daemons[i].name));
		missing += points->processes[i].pid == 0;
	}
	return missing;
}

void points_detach(struct points *points)
{
	for (int i = 0; i < POINTS_DAEMONS; i++)
		detach(&points->processes[i]);
}

int64_t points_trap_ns(const struct points *points)
{
	struct bpf_link *link = attach(points, getpid(), "calibrate");
	int64_t used_ns = -clock_process_ns();

	if (link == NULL)
		return -1;
	for (int i = 0; i < CALIBRATION_HITS; i++)
		PROBE1(calibrate, i);
	used_ns += clock_process_ns();
	bpf_link__destroy(link);
	return used_ns / CALIBRATION_HITS;
}
