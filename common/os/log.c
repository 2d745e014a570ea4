/* One formatted line, one write. */
#include "common/os/log.h"

#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/escape.h"
#include "common/os/journal.h"
#include "common/ratelimit.h"

static const char *log_program = "raftfs";
static const char *log_node;
static enum log_level log_level = LOG_LEVEL_NOTICE;
static bool log_to_syslog;
static int copy_fd = -1;
static pid_t copy_pid;

static const char *const level_names[] = { "error", "warn", "notice", "info",
					   "debug" };

static void report_check(const char *file, int line, const char *fact)
{
	log_error("bug: %s:%d: CHECK(%s) failed", file, line, fact);
}

void log_init(const char *program, const char *node)
{
	log_program = program;
	log_node = node;
	check_report = report_check;
}

void log_set_node(const char *node)
{
	log_node = node;
}

void log_set_level(enum log_level level)
{
	log_level = level;
}

void log_use_syslog(void)
{
	openlog(log_program, LOG_PID, LOG_DAEMON);
	log_to_syslog = true;
}

void log_copy_errors(int fd)
{
	copy_pid = getpid();
	copy_fd = fd;
}

bool log_level_parse(const char *text, enum log_level *level)
{
	for (int i = 0; i <= LOG_LEVEL_DEBUG; i++) {
		if (strcasecmp(text, level_names[i]) == 0) {
			*level = (enum log_level)i;
			return true;
		}
	}
	return false;
}

/* The address of the format string identifies a place in the code. */
static struct ratelimit limit;
static pthread_mutex_t limit_lock = PTHREAD_MUTEX_INITIALIZER;

static void report_left_out(const char *format, uint64_t lines);

/* False: there were too many lines of this format. *left_out: how many of them were
 * suppressed since the last one that passed. Also reports the count of one other
 * format that has been silent for a while. */
static bool passes(enum log_level level, const char *format, uint64_t *left_out)
{
	const char *ended;
	uint64_t lines;
	bool pass;

	*left_out = 0;
	if (level == LOG_LEVEL_DEBUG)
		return true;
	pthread_mutex_lock(&limit_lock);
	pass = ratelimit_pass(&limit, format, clock_raw_ns(), left_out);
	ended = ratelimit_overdue(&limit, clock_raw_ns(), &lines);
	pthread_mutex_unlock(&limit_lock);
	if (ended != NULL)
		report_left_out(ended, lines);
	return pass;
}

static int priority_of(enum log_level level)
{
	return LOG_ERR + (int)level;
}

/* Writes the date, the name and the level. Returns their length. */
static size_t print_head(enum log_level level, char *line, size_t bytes)
{
	struct timespec now;
	struct tm utc;

	clock_gettime(CLOCK_REALTIME, &now);
	gmtime_r(&now.tv_sec, &utc);
	const size_t used = strftime(line, bytes, "%Y-%m-%dT%H:%M:%S", &utc);

	snprintf(line + used, bytes - used, ".%03ldZ %s%s%s%s %s: ",
		 now.tv_nsec / 1000000, log_program, log_node ? "[" : "",
		 log_node ? log_node : "", log_node ? "]" : "",
		 level_names[level]);
	return strlen(line);
}

static void emit(enum log_level level, const char *suffix, const char *format,
		 va_list args)
{
	char line[1024], escaped[1024];
	const size_t head = log_to_syslog || journal_is_stderr()
				    ? 0
				    : print_head(level, line, sizeof(line));
	size_t used;

	vsnprintf(line + head, sizeof(line) - head, format, args);
	used = strlen(line);
	snprintf(line + used, sizeof(line) - used, "%s", suffix);
	if (level == LOG_LEVEL_ERROR && copy_fd >= 0 && getpid() == copy_pid)
		(void)send(copy_fd, line + head, strlen(line + head),
			   MSG_DONTWAIT | MSG_NOSIGNAL);
	escape_line(line, escaped, sizeof(escaped) - 1);
	if (log_to_syslog) {
		syslog(priority_of(level), "%s%s%s", log_node ? log_node : "",
		       log_node ? ": " : "", escaped);
		return;
	}
	used = strlen(escaped);
	escaped[used++] = '\n';
	escaped[used] = '\0';
	if (journal_is_stderr())
		journal_line(priority_of(level), escaped);
	else if (write(STDERR_FILENO, escaped, used) < 0)
		return; /* nowhere left to say it */
}

static void emit_line(enum log_level level, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

static void emit_line(enum log_level level, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	emit(level, "", format, args);
	va_end(args);
}

static void report_left_out(const char *format, uint64_t lines)
{
	emit_line(LOG_LEVEL_NOTICE,
		  "%" PRIu64 " more lines of this kind were left out: \"%s\"",
		  lines, format);
}

static void emit_limited(enum log_level level, const char *suffix,
			 const char *format, va_list args)
{
	uint64_t left_out;

	if (!passes(level, format, &left_out))
		return;
	if (left_out > 0)
		report_left_out(format, left_out);
	emit(level, suffix, format, args);
}

void log_line(enum log_level level, const char *format, ...)
{
	va_list args;
	int saved = errno;

	if (level > log_level)
		return;
	va_start(args, format);
	emit_limited(level, "", format, args);
	va_end(args);
	errno = saved;
}

void log_unlimited(enum log_level level, const char *format, ...)
{
	va_list args;
	int saved = errno;

	va_start(args, format);
	if (level <= log_level)
		emit(level, "", format, args);
	va_end(args);
	errno = saved;
}

void log_plain(enum log_level level, const char *format, ...)
{
	char text[2048];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	flockfile(stderr);
	journal_set_next(priority_of(level));
	fprintf(stderr, "%s\n", text);
	funlockfile(stderr);
}

void log_errno(const char *format, ...)
{
	va_list args;
	int saved = errno;
	char suffix[128];

	snprintf(suffix, sizeof(suffix), ": %s", strerror(saved));
	va_start(args, format);
	emit_limited(LOG_LEVEL_ERROR, suffix, format, args);
	va_end(args);
	errno = saved;
}
