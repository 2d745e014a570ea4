/* Keeps control characters out of messages. An argument or a file name could
 * otherwise send commands to the reader's terminal, or forge a line of a log.
 *
 * The control characters of ASCII and Unicode become octal escapes (\ooo), as
 * in printf(1). Other bytes are unchanged. */
#ifndef RAFTFS_COMMON_OS_ESCAPE_H
#define RAFTFS_COMMON_OS_ESCAPE_H

#include <stddef.h>

/* Copies `text` to `line`, and escapes newlines and tabs too. The copy is cut
 * so that it fits into `bytes` with its NUL. Returns the number of bytes of
 * `text` that were consumed; that is at least one character if `bytes` is 9 or
 * more. Safe in a signal handler. */
size_t escape_line(const char *text, char *line, size_t bytes);

/* Replaces stderr by a stream that escapes all control characters except
 * newlines and tabs, and writes to descriptor 2. Afterwards fileno(stderr) is
 * -1. Each main() calls this first. If memory is short, stderr is not replaced.
 *
 * A progress line needs its control characters, so it is printed with
 * dprintf(3). If descriptor 2 is systemd's journal, this stream and the log
 * also give each line a priority (journal.h). */
void escape_stderr(void);

#endif
