/* Recognises the journal's streams, and gives lines their priority. */
#include "common/os/journal.h"

#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

static bool has_stream;	     /* on standard error */
static bool has_unit_stream; /* on standard output */
static int unnamed_priority = LOG_ERR;
static int next_priority = -1;

/* A process inherits the variable even if its output goes elsewhere. */
static bool is_stream(int fd, const char *variable)
{
	const char *value = getenv(variable);
	struct stat status;
	char wanted[48];

	if (value == NULL || fstat(fd, &status) != 0)
		return false;
	snprintf(wanted, sizeof(wanted), "%ju:%ju", (uintmax_t)status.st_dev,
		 (uintmax_t)status.st_ino);
	return strcmp(value, wanted) == 0;
}

static bool write_all(int fd, const char *text, size_t bytes)
{
	while (bytes > 0) {
		const ssize_t done = write(fd, text, bytes);

		if (done == 0 || (done < 0 && errno != EINTR))
			return false;
		text += done > 0 ? done : 0;
		bytes -= done > 0 ? (size_t)done : 0;
	}
	return true;
}

void journal_detect(void)
{
	has_unit_stream = getenv(JOURNAL_OWN_VARIABLE) != NULL &&
			  is_stream(STDOUT_FILENO, "JOURNAL_STREAM");
	has_stream =
		is_stream(STDERR_FILENO, has_unit_stream ? JOURNAL_OWN_VARIABLE
							 : "JOURNAL_STREAM");
	/* journald drops an empty line, but notes the unit of its writer. */
	if (has_stream && has_unit_stream)
		(void)write_all(STDERR_FILENO, "\n", 1);
}

bool journal_is_stderr(void)
{
	return has_stream || has_unit_stream;
}

/* One write for each line, so that lines of several threads do not mix. */
static bool put(int fd, int priority, const char *name, const char *text,
		size_t bytes)
{
	char line[PIPE_BUF + NAME_MAX];
	const int length =
		snprintf(line, sizeof(line), "<%d>%.64s%s%.*s", priority, name,
			 name[0] != '\0' ? ": " : "",
			 (int)(bytes < PIPE_BUF ? bytes : PIPE_BUF), text);

	return write_all(fd, line, (size_t)length);
}

/* Returns the descriptor that has taken the text. */
static int begin_line(int priority, const char *text, size_t bytes)
{
	if ((has_stream && put(STDERR_FILENO, priority, "", text, bytes)) ||
	    !has_unit_stream)
		return STDERR_FILENO;
	(void)put(STDOUT_FILENO, priority, program_invocation_short_name, text,
		  bytes);
	return STDOUT_FILENO;
}

void journal_line(int priority, const char *text)
{
	begin_line(priority, text, strlen(text));
}

static bool skip(const char **text, const char *words)
{
	if (strncmp(*text, words, strlen(words)) != 0)
		return false;
	*text += strlen(words);
	return true;
}

/* Moves *text past the words that the priority replaces. */
static int take_priority(const char **text, int otherwise)
{
	const char *rest = *text;

	if (!skip(&rest, "raftfs"))
		return otherwise;
	rest += strspn(rest, "-abcdefghijklmnopqrstuvwxyz");
	if (!skip(&rest, ": "))
		return otherwise;
	*text = rest;
	return skip(text, "warning: ") ? LOG_WARNING : LOG_ERR;
}

void journal_message(const char *text)
{
	static int open_fd = -1; /* has a line without its end */
	int priority = unnamed_priority;

	while (*text != '\0') {
		if (open_fd < 0)
			priority = take_priority(&text, priority);
		if (next_priority >= 0)
			priority = next_priority;
		const char *end = strchrnul(text, '\n');
		const size_t bytes = (size_t)(end - text) + (*end == '\n');

		if (open_fd < 0)
			open_fd = begin_line(priority, text, bytes);
		else
			(void)write_all(open_fd, text, bytes);
		if (*end == '\n')
			open_fd = -1;
		text += bytes;
	}
	next_priority = -1;
}

void journal_set_next(int priority)
{
	next_priority = priority;
}

void journal_set_unnamed(int priority)
{
	unnamed_priority = priority;
}
