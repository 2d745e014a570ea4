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

/* If the log was renamed or removed, continue at the noted path. Returns true
 * if standard error is another file now. An error is logged to the old file. */
bool logfile_reopen(void);

/* Make fd, which is borrowed, standard error. Standard output follows if it was
 * the same file. Other threads may log meanwhile. */
void logfile_adopt(int fd);

#endif
