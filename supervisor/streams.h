/* Gives each child a stream to the journal, under the child's name.
 *
 * journald finds the unit of a line in /proc, when it reads the line. If the
 * writer is gone by then, `journalctl -u` misses its last words. So a child
 * that has ended stays a zombie until journald has read its stream.
 */
#ifndef RAFTFS_SUPERVISOR_STREAMS_H
#define RAFTFS_SUPERVISOR_STREAMS_H

#include <signal.h>
#include <stdbool.h>

/* Connects to the socket that standard error is connected to. Never blocks, and
 * neither does the stream. On failure, logs the reason and returns -1. */
int streams_open(const char *program);

/* Takes over the supervisor's copy of a child's stream. */
void streams_keep(pid_t pid, int fd);

/* Use this instead of waitid(2) for every child. Returns false if the child
 * still runs. */
bool streams_take_exit(int pidfd, siginfo_t *info);

/* Reaps the children whose streams journald has read. To be called often. */
void streams_reap(void);

#endif
