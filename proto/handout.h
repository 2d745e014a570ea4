/* Handouts: descriptors that the supervisor sends to its children, by name, at
 * any time.
 *
 * Each child is exec'ed with one SOCK_SEQPACKET socketpair on descriptor
 * HANDOUT_FD. The supervisor sends one datagram per descriptor (SCM_RIGHTS):
 * the configuration and the pages at start, again whenever a sibling was
 * restarted or the configuration reloaded. End of file on the channel means
 * the supervisor is gone: the child stops cleanly. In the other direction a
 * child sends the text of each error that it logs. It speaks the readiness
 * protocol of sd_notify(3) to NOTIFY_SOCKET.
 */
#ifndef RAFTFS_PROTO_HANDOUT_H
#define RAFTFS_PROTO_HANDOUT_H

#include <stdint.h>

#include "common/err.h"

#define HANDOUT_FD 3

/* The brackets say who receives the handout, and when. A handout that depends
 * on a sibling which starts later (raftd's first LINK, timesyncd's first
 * CONS_READER) comes after START. */
enum handout_kind {
	HANDOUT_CONFIG = 1,	/* [all, first] raftfs.conf, validated, read-only */
	HANDOUT_CLOCK_WRITER,	/* [timesyncd, start] unsealed: map, then seal */
	HANDOUT_CLOCK_READER,	/* [raftd, storaged; start and each restart] */
	HANDOUT_CONS_WRITER,	/* [raftd, start] */
	HANDOUT_CONS_READER,	/* [timesyncd, storaged; start and restarts] */
	HANDOUT_LINK,		/* [raftd, storaged] stream socket to each other;
				 * a new one replaces the old (one side restarted) */
	HANDOUT_START,		/* [all, last of the first batch] no descriptor */
	HANDOUT_PATHS,		/* [timesyncd, when the probes count, and each
				 * start then] TCP's round trips, read-only:
				 * bpf/path_rtt.h */
	HANDOUT_WRITTEN,	/* [raftd, start] like CONFIG, but with the node
				 * sections of raftfs.conf, not of members.conf */
	HANDOUT_SHIFT_WRITER,	/* [storaged, start] shm/shiftpage.h */
	HANDOUT_SHIFT_READER,	/* [timesyncd; start and restarts] */
	HANDOUT_STATUS = 20,	/* [raftd, storaged; when a daemon's state changes]
				 * the supervisor's status for other nodes:
				 * SupervisorStatus of control.proto, read-only */
	HANDOUT_NAMES = 30,	/* [all; at the start and each change, if there are
				 * any] addresses of names: common/config/names.h */
	HANDOUT_ROLL = 40,	/* [storaged, timesyncd] like LINK, for the members
				 * and clients: timesyncd/tiers/rollfeed.h */
	HANDOUT_VMCLOCK = 50,	/* [all, when it appears] time_sync.vmclock */
	HANDOUT_LOG = 210,	/* [all, after a rotation] the new log file */
};

/* The datagram. Native byte order: both ends are on one host. */
struct handout {
	uint32_t kind; /* enum handout_kind */
	uint32_t reserved;
	uint64_t generation; /* page generation, or reload count */
};

/* Sends one handout. fd is borrowed, or -1 for none. Returns BUSY if the queue
 * is full, and CLOSED if the child is gone. */
RFS_MUST_USE enum rfs_err handout_send(int channel_fd,
				       const struct handout *handout, int fd);

/* Receives one handout. The caller owns *fd, which is -1 if no descriptor came.
 * Errors: BUSY if nothing waits on a non-blocking channel; CLOSED if the
 * supervisor is gone; INVALID. */
RFS_MUST_USE enum rfs_err handout_receive(int channel_fd,
					  struct handout *handout, int *fd);

#endif
