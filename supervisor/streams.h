/* Gives each child its own log stream to journald, under the child's name.
 *
 * journald looks up a line's systemd unit in /proc when it reads the line. If
 * the writer is gone by then, `journalctl -u` misses the writer's last lines.
 * So a child that has ended stays a zombie until journald has read its stream.
 */
#ifndef RAFTFS_SUPERVISOR_STREAMS_H
#define RAFTFS_SUPERVISOR_STREAMS_H

#include <signal.h>
#include <stdbool.h>

/* Opens a new log stream under the name `program`, to the journald socket that
 * standard error is connected to. Returns the stream's descriptor, which is
 * non-blocking; the call does not block either. On failure, logs the reason and
 * returns -1. */
int streams_open(const char *program);

/* Takes over `fd`, the supervisor's copy of the log stream of the child `pid`.
 * It shows when journald has read all of that child's lines. */
void streams_keep(pid_t pid, int fd);

/* Gets a child's exit status into *info; use it instead of waitid(2) for every
 * child. The child stays a zombie until journald has read its log stream.
 * Returns false if the child still runs. */
bool streams_take_exit(int pidfd, siginfo_t *info);

/* Reaps the children whose streams journald has read. To be called often. */
void streams_reap(void);

#endif
