/* Writes to standard error where that is a stream to systemd's journal.
 *
 * The journal adds the date and the stream's name to each line, and reads the
 * line's priority from a prefix such as "<4>" (sd-daemon(3)).
 *
 * A supervised program has two streams. Standard error is its own, under its
 * own name, and never blocks. Standard output is that of the unit, which has a
 * far larger buffer. Lines go there when standard error is full.
 */
#ifndef RAFTFS_COMMON_OS_JOURNAL_H
#define RAFTFS_COMMON_OS_JOURNAL_H

#include <stdbool.h>

/* Set by the supervisor, in the form of JOURNAL_STREAM; empty if it could not
 * open a stream. */
#define JOURNAL_OWN_VARIABLE "RAFTFS_JOURNAL_STREAM"

/* Finds out whether standard error is the journal. Call it before threads
 * start. */
void journal_detect(void);

bool journal_is_stderr(void);

/* Begins a line with a priority of syslog(3); the text may end it. Errors are
 * ignored. Safe in a signal handler. */
void journal_line(int priority, const char *text);

/* Writes text that was meant for a terminal, in pieces of any size. A line that
 * begins with a program's name, as in "raftfs: ", is an error and loses that
 * name; after "warning: " it is a warning. Further lines of the same piece have
 * the same priority. The caller holds the lock of stderr. */
void journal_message(const char *text);

/* Sets the priority of the next piece, whatever its words are. */
void journal_set_next(int priority);

/* Sets the priority of messages that begin with no name; at first LOG_ERR. */
void journal_set_unnamed(int priority);

#endif
