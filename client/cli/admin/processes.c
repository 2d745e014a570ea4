/* Reads the processes of this machine from /proc. */
#include "client/cli/admin/processes.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"

#define POLL_US 10000

/* Linux shows the name's first 15 bytes. */
bool processes_is_program(pid_t pid, const char *program)
{
	char path[48], name[32] = "";

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	FILE *in = fopen(path, "re");

	if (in == NULL)
		return false;
	const bool is_read = fgets(name, sizeof(name), in) != NULL;

	fclose(in);
	name[strcspn(name, "\n")] = '\0';
	return is_read && strncmp(name, program, 15) == 0;
}

static struct process read_stat(pid_t pid, pid_t tid)
{
	struct process process = {.state = 'X'};
	char path[64], line[512];

	snprintf(path, sizeof(path), "/proc/%d/task/%d/stat", pid, tid);
	FILE *in = fopen(path, "re");

	if (in == NULL)
		return process;
	if (fgets(line, sizeof(line), in) != NULL) {
		/* "pid (any name) state ppid pgrp session" */
		char *after = strrchr(line, ')');

		if (after != NULL && strlen(after) > 4) {
			process.state = after[2];
			process.parent = (pid_t)strtol(after + 4, &after, 10);
			(void)strtol(after, &after, 10);
			process.session = (pid_t)strtol(after, NULL, 10);
		}
	}
	fclose(in);
	return process;
}

struct process processes_read(pid_t pid)
{
	return read_stat(pid, pid);
}

void processes_add(struct processes *processes, pid_t pid)
{
	for (size_t i = 0; i < processes->count; i++)
		if (processes->pid[i] == pid)
			return;
	if (pid > 1 && processes->count < PROCESSES_MAX)
		processes->pid[processes->count++] = pid;
}

/* 0 matches no process. */
static void add_all(struct processes *processes, pid_t parent, pid_t session)
{
	DIR *proc = parent > 1 || session > 1 ? opendir("/proc") : NULL;
	const struct dirent *entry;

	if (proc == NULL)
		return;
	while ((entry = readdir(proc)) != NULL) {
		const pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
		const struct process process = processes_read(pid);

		if ((parent > 1 && process.parent == parent) ||
		    (session > 1 && process.session == session))
			processes_add(processes, pid);
	}
	closedir(proc);
}

void processes_add_session(struct processes *processes, pid_t session)
{
	add_all(processes, 0, session);
}

void processes_add_family(struct processes *processes, pid_t parent)
{
	add_all(processes, parent, 0);
	processes_add(processes, parent);
}

/* The main thread may end or stop while another thread still writes. */
static bool all_threads_are(pid_t pid, const char *states)
{
	char path[48];
	const struct dirent *entry;
	bool all = true;

	snprintf(path, sizeof(path), "/proc/%d/task", pid);
	DIR *threads = opendir(path);

	if (threads == NULL)
		return true;
	while (all && (entry = readdir(threads)) != NULL) {
		const pid_t tid = (pid_t)strtol(entry->d_name, NULL, 10);

		all = strchr(states, read_stat(pid, tid).state) != NULL;
	}
	closedir(threads);
	return all;
}

bool processes_wait(struct processes *processes, const char *states,
		    int64_t limit_ns)
{
	const int64_t until_ns = clock_raw_ns() + limit_ns;

	for (;;) {
		const struct processes before = *processes;

		processes->count = 0;
		for (size_t i = 0; i < before.count; i++)
			if (!all_threads_are(before.pid[i], states))
				processes_add(processes, before.pid[i]);
		if (processes->count == 0 || clock_raw_ns() >= until_ns)
			return processes->count == 0;
		usleep(POLL_US);
	}
}

int processes_signal(const struct processes *processes, int signal)
{
	int reached = 0;

	for (size_t i = 0; i < processes->count; i++)
		reached += kill(processes->pid[i], signal) == 0;
	return reached;
}
