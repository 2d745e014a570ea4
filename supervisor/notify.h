/* The socket on which children speak the readiness protocol of sd_notify(3).
 *
 * The kernel attaches the sender's credentials to each datagram. Only datagrams
 * from a child's own process are accepted.
 */
#ifndef RAFTFS_SUPERVISOR_NOTIFY_H
#define RAFTFS_SUPERVISOR_NOTIFY_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"
#include "common/os/host.h"

#define NOTIFY_FILE	  "notify.sock" /* the socket's file name in run_dir */
#define NOTIFY_STATUS_MAX 160

struct notify {
	pid_t pid; /* the sender's pid, in the supervisor's namespace */
	bool ready;
	bool stopping;
	bool watchdog;
	/* From "X_MEMBERS=7": raftd wrote members.conf as of this log entry. 0
	 * if absent. */
	uint64_t members_index;
	/* From "X_LOOKUP=": a host name to look up. "" if absent. */
	char lookup[HOST_BYTES];
	/* From "X_CONFIG=3": the serial number of the configuration that the
	 * child has last handled. 0 if absent. */
	uint64_t config_generation;
	/* From "X_FAULT=": why the child cannot apply that configuration. "" if
	 * it has applied it. */
	char config_fault[NOTIFY_STATUS_MAX];
	bool has_status;
	/* the text of "STATUS=", reduced to one printable line */
	char status[NOTIFY_STATUS_MAX];
	/* From "X_REFUSED=": the system calls that the child's sandbox refused.
	 * "" if absent. */
	char refused[NOTIFY_STATUS_MAX];
};

/* Returns a non-blocking socket that is bound to `path`. The socket file is
 * given to `user`, unless that is "". On failure, logs the reason and returns
 * -1. */
int notify_listen(const char *path, const char *user);

/* Receives and parses one datagram from the socket. Returns BUSY if no datagram
 * waits. Returns INVALID if a datagram was dropped, because it had no
 * credentials or was too long. */
RFS_MUST_USE enum rfs_err notify_receive(int fd, struct notify *notify);

/* Parses the text of one datagram, for notify_receive() and tests. */
void notify_parse(char *text, struct notify *notify);

#endif
