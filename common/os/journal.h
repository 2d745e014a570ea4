/* Writes log lines when standard error is a stream to systemd's journal.
 *
 * The journal adds the date and the stream's name to each line. It reads the
 * line's priority from a prefix such as "<4>" (sd-daemon(3)).
 *
 * A program under the supervisor has two such streams. Standard error is the
 * program's own stream, has the program's name, and never blocks. Standard
 * output is the stream of the systemd unit, which has a far larger buffer.
 * Lines go to standard output when standard error is full.
 */
#ifndef RAFTFS_COMMON_OS_JOURNAL_H
#define RAFTFS_COMMON_OS_JOURNAL_H

#include <stdbool.h>

/* The environment variable in which the supervisor identifies the program's own
 * journal stream, in the format of JOURNAL_STREAM. It is empty if the
 * supervisor could not open a stream. */
#define JOURNAL_OWN_VARIABLE "RAFTFS_JOURNAL_STREAM"

/* Finds out whether standard error is the journal. Call it before threads
 * start. */
void journal_detect(void);

bool journal_is_stderr(void);

/* Writes the prefix for a syslog(3) priority, and then `text`, which may or may
 * not end the line. Errors are ignored. Safe in a signal handler. */
void journal_line(int priority, const char *text);

/* Writes text that was meant for a terminal to the journal, and derives its
 * priority from its words. The text may come in pieces of any size. A line that
 * begins with a program's name, as in "raftfs: ", is logged as an error,
 * without that name. If "warning: " follows, it is a warning. Further lines of
 * the same piece have the same priority. The caller holds the lock of stderr.
 */
void journal_message(const char *text);

/* Sets the priority of the text in the next journal_message(), whatever its
 * words are. */
void journal_set_next(int priority);

/* Sets the priority of messages that do not begin with a program's name. The
 * default is LOG_ERR. */
void journal_set_unnamed(int priority);

#endif
