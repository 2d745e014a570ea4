/* Says why a daemon has ended, for the log and for `raftfs status`. */
#ifndef RAFTFS_SUPERVISOR_EXITS_H
#define RAFTFS_SUPERVISOR_EXITS_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

#define EXITS_LINE_BYTES  256
#define EXITS_ERROR_BYTES 300
#define EXITS_TEXT_BYTES  96

/* The latest two errors that a process has logged, the older one first. Two are
 * kept because the last error is often only a consequence of the one before. */
struct exits_errors {
	char line[2][EXITS_LINE_BYTES];
	int64_t raw_ns[2];
};

/* Reads into *errors the error lines that a child has copied to its socket to
 * the supervisor (log_copy_errors()). Never blocks. Returns false if no more
 * errors can come. */
bool exits_read_errors(struct exits_errors *errors, int channel_fd);

/* Joins the errors of the last ten seconds into `text`, which is "" if there
 * are none. The older error is cut to fit. */
void exits_recent_errors(const struct exits_errors *errors,
			 char text[EXITS_ERROR_BYTES]);

/* Notes how many processes the kernel has killed for lack of memory. To be
 * called every few seconds. */
void exits_watch_memory(void);

/* Writes a text such as "exit 74 (its disk failed)" or "signal 9 (Killed), out
 * of memory". `cause` says why the supervisor sent a signal, and is NULL if it
 * sent none. */
void exits_describe(const siginfo_t *info, const char *cause,
		    char text[EXITS_TEXT_BYTES]);

#endif
