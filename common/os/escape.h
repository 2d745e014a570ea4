/* Keeps control characters out of messages. An argument or a file name could
 * otherwise command the reader's terminal, or forge a line of a log.
 *
 * The controls of ASCII and Unicode become \ooo, as in printf(1). Other bytes
 * stay.
 */
#ifndef RAFTFS_COMMON_OS_ESCAPE_H
#define RAFTFS_COMMON_OS_ESCAPE_H

#include <stddef.h>

/* Copies the text as one line: newlines and tabs are escaped too. The copy is
 * cut to fit into `bytes` with its NUL. Returns how much of the text it has
 * taken, which is at least one character if `bytes` is 9 or more. Safe in a
 * signal handler. */
size_t escape_line(const char *text, char *line, size_t bytes);

/* Replaces stderr by a stream that escapes all but newlines and tabs, and
 * writes to descriptor 2; fileno(stderr) is -1 then. Each main() calls this
 * first. Without memory, stderr stays as it is. A progress line needs its
 * control characters, so it uses dprintf(3). Where descriptor 2 is the journal,
 * the stream and the log also give each line a priority (journal.h). */
void escape_stderr(void);

#endif
