/* The meaning of exit codes and signals, and a daemon's last errors. */
#include "supervisor/exits.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sysexits.h>

#include "common/os/clock.h"
#include "common/os/escape.h"
#include "common/units.h"

#define RECENT_NS (10 * NS_PER_SEC)
/* Lines for one call, so that a child cannot hold the supervisor. */
#define READS_MAX 1024

bool exits_read_errors(struct exits_errors *errors, int channel_fd)
{
	for (int i = 0; i < READS_MAX; i++) {
		char text[2 * EXITS_LINE_BYTES];
		const ssize_t bytes =
			recv(channel_fd, text, sizeof(text) - 1, MSG_DONTWAIT);

		/* The child has left handouts unread. Its own lines follow. */
		if (bytes < 0 && errno == ECONNRESET)
			continue;
		if (bytes <= 0)
			return bytes < 0 && errno == EAGAIN;
		text[bytes] = '\0';
		memcpy(errors->line[0], errors->line[1], EXITS_LINE_BYTES);
		errors->raw_ns[0] = errors->raw_ns[1];
		escape_line(text, errors->line[1], EXITS_LINE_BYTES);
		errors->raw_ns[1] = clock_raw_ns();
	}
	return true;
}

static const char *line_if_recent(const struct exits_errors *errors, int i)
{
	return clock_raw_ns() - errors->raw_ns[i] < RECENT_NS ? errors->line[i]
							      : "";
}

void exits_recent_errors(const struct exits_errors *errors,
			 char text[EXITS_ERROR_BYTES])
{
	const char *last = line_if_recent(errors, 1);

	escape_line(line_if_recent(errors, 0), text,
		    EXITS_ERROR_BYTES - strlen("; ") - strlen(last));
	const size_t used = strlen(text);

	snprintf(text + used, EXITS_ERROR_BYTES - used, "%s%s",
		 used > 0 ? "; " : "", last);
}

/* The count is that of the whole host, because a daemon's cgroup seldom has the
 * memory controller. -1: not known. */
static long long read_oom_kills(void)
{
	static const char key[] = "oom_kill ";
	FILE *file = fopen("/proc/vmstat", "re");
	long long count = -1;
	char line[128];

	if (file == NULL)
		return -1;
	while (count < 0 && fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, key, strlen(key)) == 0)
			count = strtoll(line + strlen(key), NULL, 10);
	fclose(file);
	return count;
}

/* The older reading comes first. A large process needs seconds to end. */
static long long oom_kills[2] = {-1, -1};

void exits_watch_memory(void)
{
	const long long count = read_oom_kills();

	oom_kills[0] = oom_kills[1] < 0 ? count : oom_kills[1];
	oom_kills[1] = count;
}

static const char *meaning_of_status(int status)
{
	switch (status) {
	case EXIT_SUCCESS:
		return "";
	case EX_DATAERR:
		return " (its data is damaged)";
	case EX_IOERR:
		return " (its disk failed)";
	case EX_TEMPFAIL:
		return " (it gave up its log)";
	case 127:
		return " (not started)";
	default:
		return " (failure)";
	}
}

void exits_describe(const siginfo_t *info, const char *cause,
		    char text[EXITS_TEXT_BYTES])
{
	if (info->si_code == CLD_EXITED) {
		snprintf(text, EXITS_TEXT_BYTES, "exit %d%s", info->si_status,
			 meaning_of_status(info->si_status));
		return;
	}
	if (cause == NULL && info->si_status == SIGKILL && oom_kills[0] >= 0 &&
	    read_oom_kills() > oom_kills[0])
		cause = "out of memory";
	snprintf(text, EXITS_TEXT_BYTES, "signal %d (%s%s)%s%s",
		 info->si_status, strsignal(info->si_status),
		 info->si_code == CLD_DUMPED ? ", dumped" : "",
		 cause != NULL ? ", " : "", cause != NULL ? cause : "");
}
