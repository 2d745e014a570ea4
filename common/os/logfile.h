/* Follows a log file through its rotation.
 *
 * The log is standard error, opened by whoever started the process. The
 * supervisor opens the new file and hands it to the daemons, which have no
 * right to open it.
 */
#ifndef RAFTFS_COMMON_OS_LOGFILE_H
#define RAFTFS_COMMON_OS_LOGFILE_H

#include <stdbool.h>

/* At start: note the path of standard error, if that is a regular file. */
void logfile_remember(void);

/* If the log file was renamed or removed, opens the path that
 * logfile_remember() has noted, as the new standard error. Returns true if
 * standard error is another file now. An error is logged to the old file. */
bool logfile_reopen(void);

/* Redirects standard error to `fd`, which is borrowed. Standard output is
 * redirected too if it was the same file. Other threads may log meanwhile. */
void logfile_adopt(int fd);

#endif
