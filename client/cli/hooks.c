/* Checks who can change a program, starts it in a session of its own, and ends
 * that session at the time limit. */
#include "client/cli/hooks.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <pwd.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/escape.h"
#include "common/output/json.h"
#include "common/output/show.h"
#include "common/units.h"
#include "health/findings.h"

/* From SIGTERM to SIGKILL, so that a program can remove its locks. */
#define GRACE_NS (5 * NS_PER_SEC)

#define SEARCH_PATH                                                            \
	"/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* --- finding --- */

static int may_be_program(const struct dirent *entry)
{
	static const char *const leftovers[] = {
		".*",	  "*~",	    "#*#",	"*.bak",  "*.old",
		"*.orig", "*.save", "*.dpkg-*", "*.rpm*", "*.disabled"};

	for (size_t i = 0; i < sizeof(leftovers) / sizeof(leftovers[0]); i++)
		if (fnmatch(leftovers[i], entry->d_name, 0) == 0)
			return false;
	return true;
}

static bool is_script(const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	char start[2];
	const bool is_true = fd >= 0 && read(fd, start, 2) == 2 &&
			     memcmp(start, "#!", 2) == 0;

	if (fd >= 0)
		close(fd);
	return is_true;
}

/* A sticky directory, such as /tmp, protects the entries that it has. */
static bool is_protected(const char *path, bool may_be_sticky)
{
	struct stat st;

	return stat(path, &st) == 0 &&
	       (st.st_uid == 0 || st.st_uid == geteuid()) &&
	       ((st.st_mode & (S_IWGRP | S_IWOTH)) == 0 ||
		(may_be_sticky && (st.st_mode & S_ISVTX) != 0));
}

/* Sets the flaw if another user can change the real path `start`, or a
 * directory above it. */
static void check_owners(const char *start, struct hook *hook)
{
	char path[PATH_MAX], shown[120];
	bool is_above = false;

	SAY(path, "%s", start);
	for (; is_protected(path, is_above); is_above = true) {
		char *slash = strrchr(path, '/');

		if (path[1] == '\0')
			return;
		slash[slash == path] = '\0';
	}
	escape_line(path, shown, sizeof(shown));
	SAY(hook->flaw,
	    "is not run, because other users than root can change %s", shown);
}

static int64_t changed_wall_ns(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? units_from_timespec(st.st_ctim) : 0;
}

/* Returns false if the entry is no program. */
static bool examine(const char *real_dir, const char *name, struct hook *hook)
{
	char path[PATH_MAX];
	struct stat st;

	*hook = (struct hook){};
	escape_line(name, hook->name, sizeof(hook->name));
	SAY(path, "%s/%s", real_dir, name);
	if (realpath(path, hook->path) == NULL || stat(hook->path, &st) != 0) {
		SAY(hook->flaw, "cannot be found: %s", strerror(errno));
		return true;
	}
	const bool is_executable = (st.st_mode & S_IXUSR) != 0;

	if (!S_ISREG(st.st_mode) || (!is_executable && !is_script(hook->path)))
		return false;
	if (!is_executable)
		SAY(hook->flaw, "is not executable; use chmod +x");
	check_owners(hook->path, hook);
	check_owners(real_dir, hook);
	hook->changed_wall_ns =
		MAX(changed_wall_ns(hook->path), changed_wall_ns(real_dir));
	return true;
}

static void add_program(struct hooks *hooks, const struct hook *hook)
{
	if (hooks->count < HOOKS_MAX)
		hooks->hook[hooks->count++] = *hook;
	else
		SAY(hooks->hook[HOOKS_MAX - 1].flaw,
		    "and all after it are not run, because the directory has "
		    "more than %d programs",
		    HOOKS_MAX);
}

void hooks_find(const struct config *config, const char *name,
		struct hooks *hooks)
{
	const char *slash = strrchr(config->path, '/');
	struct dirent **entries = NULL;
	char real[PATH_MAX];
	struct hook hook = {};

	hooks->count = 0;
	SAY(hooks->dir, "%.*s%s", slash ? (int)(slash + 1 - config->path) : 0,
	    config->path, name);
	const int count =
		realpath(hooks->dir, real) == NULL
			? -1
			: scandir(real, &entries, may_be_program, alphasort);

	hooks->has_dir = count >= 0 || errno != ENOENT;
	if (count < 0 && hooks->has_dir) {
		SAY(hook.flaw, "cannot be listed: %s", strerror(errno));
		SAY(hook.name, "%s/*", name);
		add_program(hooks, &hook);
	}
	for (int i = 0; i < count; i++) {
		if (examine(real, entries[i]->d_name, &hook))
			add_program(hooks, &hook);
		free(entries[i]);
	}
	free(entries);
}

/* --- signals --- */

/* The process groups that run. A removed program may still end beside the
 * present ones. */
static volatile pid_t groups[2 * HOOKS_MAX];
#define GROUP_COUNT (sizeof(groups) / sizeof(groups[0]))

static void replace_group(pid_t old, pid_t fresh)
{
	for (size_t i = 0; i < GROUP_COUNT; i++) {
		if (groups[i] == old) {
			groups[i] = fresh;
			return;
		}
	}
}

static void pass_signal_on(int number)
{
	for (size_t i = 0; i < GROUP_COUNT; i++)
		if (groups[i] != 0)
			kill(-groups[i], SIGTERM);
	raise(number);
}

static void catch_signals(void)
{
	static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
	const struct sigaction action = {.sa_handler = pass_signal_on,
					 .sa_flags = SA_RESETHAND};
	struct sigaction old;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &old) == 0 &&
		    old.sa_handler == SIG_DFL)
			sigaction(numbers[i], &action, NULL);
}

/* --- running --- */

/* A file in memory needs no disk, and never blocks its writer. NULL: errno. */
static FILE *make_input(const struct hook_field *event)
{
	const int fd = memfd_create("event", MFD_CLOEXEC);
	FILE *input = fd >= 0 ? fdopen(fd, "w+") : NULL;
	struct json json;

	if (input == NULL) {
		if (fd >= 0)
			close(fd);
		return NULL;
	}
	json_init(&json, input);
	json_open(&json, NULL, '{');
	for (const struct hook_field *field = event; field->key; field++)
		json_text(&json, field->key, field->text);
	json_close(&json, '}');
	if (fflush(input) == 0 && lseek(fd, 0, SEEK_SET) == 0)
		return input;
	fclose(input);
	return NULL;
}

static char *make_variable(const char *prefix, const char *key,
			   const char *text)
{
	char *variable;

	CHECK(asprintf(&variable, "%s%s=%s", prefix, key, text) > 0);
	for (char *at = variable; *at != '='; at++)
		*at = (char)toupper((unsigned char)*at);
	return variable;
}

/* `variables` is zeroed. The caller frees each. */
static void make_variables(const struct hook_field *event,
			   char *variables[HOOKS_FIELDS_MAX + 3])
{
	const struct passwd *user = getpwuid(geteuid());

	variables[0] = make_variable("", "PATH", SEARCH_PATH);
	variables[1] = make_variable("", "HOME", user ? user->pw_dir : "/");
	for (size_t i = 0; event[i].key != NULL; i++) {
		CHECK(i < HOOKS_FIELDS_MAX);
		variables[2 + i] =
			make_variable("RAFTFS_", event[i].key, event[i].text);
	}
}

/* Returns an error number. */
static int spawn(const char *path, int input_fd, char **variables, pid_t *pid)
{
	char *const words[] = {(char *)path, NULL};
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	sigset_t all;

	sigfillset(&all);
	posix_spawnattr_init(&attr);
	posix_spawnattr_setsigdefault(&attr, &all);
	posix_spawnattr_setflags(&attr,
				 POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, input_fd, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&files, STDERR_FILENO, STDOUT_FILENO);
	posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
	posix_spawn_file_actions_addchdir_np(&files, "/");
	const int error =
		posix_spawn(pid, path, &files, &attr, words, variables);

	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attr);
	return error;
}

/* The file exists, so these two errors are about its first line. */
static const char *explain_start(int error)
{
	if (error == ENOENT)
		return "the program in its first line is missing, or that line "
		       "ends with CR LF";
	if (error == ENOEXEC)
		return "its first two bytes are not #!, as in #!/bin/sh";
	return strerror(error);
}

void hooks_start(const struct hook *hook, const struct hook_field *event,
		 int64_t limit_ns, struct hook_run *run)
{
	char *variables[HOOKS_FIELDS_MAX + 3] = {};
	pid_t pid = 0;

	*run = (struct hook_run){.limit_ns = limit_ns,
				 .began_raw_ns = clock_raw_ns()};
	SAY(run->failure, "%s", hook->flaw);
	if (hook->flaw[0] != '\0')
		return;
	catch_signals();
	make_variables(event, variables);
	FILE *input = make_input(event);
	const int error =
		input ? spawn(hook->path, fileno(input), variables, &pid)
		      : errno;

	if (error == 0) {
		run->pid = pid;
		replace_group(0, pid);
	} else {
		SAY(run->failure, "cannot start: %s", explain_start(error));
	}
	if (input != NULL)
		fclose(input);
	for (size_t i = 0; variables[i] != NULL; i++)
		free(variables[i]);
}

static void note_end(struct hook_run *run, const siginfo_t *end)
{
	char limit[SHOW_SPAN_BYTES];

	if (run->is_late)
		SAY(run->failure, "did not end within %s",
		    show_span(run->limit_ns, limit));
	else if (end->si_code != CLD_EXITED)
		SAY(run->failure, "died of signal %d", end->si_status);
	else if (end->si_status != 0)
		SAY(run->failure, "failed with exit status %d", end->si_status);
}

/* What a successful program leaves behind, such as a mail's delivery, goes on.
 * A program that even SIGKILL cannot end is given up. */
bool hooks_has_ended(struct hook_run *run)
{
	const int64_t late_ns =
		clock_raw_ns() - run->began_raw_ns - run->limit_ns;
	siginfo_t end = {};

	if (run->pid == 0)
		return true;
	/* As long as the program is not reaped, no other group gets its id. */
	CHECK(waitid(P_PID, (id_t)run->pid, &end,
		     WEXITED | WNOHANG | WNOWAIT) == 0);
	if (end.si_pid == 0 && late_ns >= 0 && !run->is_late) {
		run->is_late = true;
		kill(-run->pid, SIGTERM);
	}
	if (run->is_late && late_ns >= GRACE_NS)
		kill(-run->pid, SIGKILL);
	if (run->is_late ? late_ns < GRACE_NS + NS_PER_SEC : end.si_pid == 0)
		return false;
	note_end(run, &end);
	replace_group(run->pid, 0);
	(void)waitpid(run->pid, NULL, WNOHANG);
	run->pid = 0;
	return true;
}

bool hooks_run(const struct hook *hook, const struct hook_field *event,
	       int64_t limit_ns, struct hook_run *run)
{
	hooks_start(hook, event, limit_ns, run);
	while (!hooks_has_ended(run))
		usleep(HOOKS_POLL_US);
	return run->failure[0] == '\0';
}
