/* Log lines: "2026-01-02T03:04:05.678Z raftfs-raftd[n1] warn: text".
 *
 * To stderr, one write(2) a line, so that lines of several processes do not
 * mix; or to syslog. The journal gets only the priority and the text. Never
 * call from a hot path: a full pipe blocks. Messages from one place in the code
 * are rate-limited (common/ratelimit.h), and the lines that were left out are
 * counted in the log; LOG_LEVEL_DEBUG is not limited.
 *
 * A normal start or stop logs no warning and no error.
 */
#ifndef RAFTFS_COMMON_OS_LOG_H
#define RAFTFS_COMMON_OS_LOG_H

#include <stdbool.h>

enum log_level {
	LOG_LEVEL_ERROR = 0,
	LOG_LEVEL_WARN = 1,
	LOG_LEVEL_NOTICE = 2, /* default: what an operator wants to know */
	LOG_LEVEL_INFO = 3,
	LOG_LEVEL_DEBUG = 4,
};

/* program and node are borrowed for ever; node may be NULL. Also installs
 * check_report so that a failed CHECK leaves a line. */
void log_init(const char *program, const char *node);
void log_set_node(const char *node);
void log_set_level(enum log_level level);

/* From now on lines go to syslog(3) instead of stderr, as "raftfs-mount[PID]:
 * node: text" with the facility daemon. Call it before other threads start. */
void log_use_syslog(void);

/* From now on this process also sends the text of each error to a socket, as
 * one packet and without waiting. Processes that it forks do not. */
void log_copy_errors(int fd);

/* Parses the name of a level, from "error" to "debug". Returns false for any
 * other text. */
bool log_level_parse(const char *text, enum log_level *level);

void log_line(enum log_level level, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* Like log_line(), but without the rate limit and its lock, so that the handler
 * of SIGSYS can call it. */
void log_unlimited(enum log_level level, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#define log_error(...)  log_line(LOG_LEVEL_ERROR, __VA_ARGS__)
#define log_warn(...)   log_line(LOG_LEVEL_WARN, __VA_ARGS__)
#define log_notice(...) log_line(LOG_LEVEL_NOTICE, __VA_ARGS__)
#define log_info(...)   log_line(LOG_LEVEL_INFO, __VA_ARGS__)
#define log_debug(...)  log_line(LOG_LEVEL_DEBUG, __VA_ARGS__)

/* Prints a line to stderr for the user of a command. The line has no date or
 * program name, and is never filtered by level. `level` only sets the priority
 * if stderr is systemd's journal. */
void log_plain(enum log_level level, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* An error with errno's text appended; errno is left as it was. */
void log_errno(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
