/* Handouts: file descriptors that the supervisor sends to its child daemons, at
 * their start or later.
 *
 * Each child starts with one end of a SOCK_SEQPACKET socketpair as descriptor
 * HANDOUT_FD. The supervisor sends one datagram for each descriptor
 * (SCM_RIGHTS). At the start, it sends the configuration and the shared memory
 * pages. It sends descriptors again when another child was restarted, or the
 * configuration was reloaded. End of file means that the supervisor is gone,
 * and the child then stops cleanly.
 *
 * In the other direction, a child sends the text of each error that it logs.
 * The child reports readiness to NOTIFY_SOCKET, as in sd_notify(3).
 */
#ifndef RAFTFS_PROTO_HANDOUT_H
#define RAFTFS_PROTO_HANDOUT_H

#include <stdint.h>

#include "common/err.h"

#define HANDOUT_FD 3

/* The kinds of descriptor that the supervisor sends. The brackets say which
 * daemons receive one, and when.
 *
 * A descriptor may depend on a daemon that starts later than the receiver. It
 * then comes after HANDOUT_START. This applies to the first HANDOUT_LINK for
 * raftd, and to the first HANDOUT_CONS_READER for timesyncd.
 */
enum handout_kind {
	/* [all, first] raftfs.conf, validated, read-only */
	HANDOUT_CONFIG = 1,
	/* [timesyncd, start] The shared memory in which timesyncd publishes the
	 * clock. timesyncd maps it, and then seals it. */
	HANDOUT_CLOCK_WRITER,
	/* [raftd, storaged; start and each restart] The shared memory with
	 * timesyncd's clock, for reading. */
	HANDOUT_CLOCK_READER,
	/* [raftd, start] The shared memory in which raftd publishes its Raft
	 * state. */
	HANDOUT_CONS_WRITER,
	/* [timesyncd, storaged; start and restarts] The shared memory with
	 * raftd's Raft state, for reading. */
	HANDOUT_CONS_READER,
	/* [raftd, storaged] A stream socket between these two daemons. When one
	 * of them has restarted, a new socket replaces the old one. */
	HANDOUT_LINK,
	/* [all] Ends the first batch of handouts. It has no descriptor. */
	HANDOUT_START,
	/* [timesyncd; once the BPF probes work, and whenever timesyncd starts
	 * after that] The round-trip times of TCP connections, as those probes
	 * measure them; read-only (bpf/path_rtt.h). */
	HANDOUT_PATHS,
	/* [raftd, start] The configuration, with the nodes as they are written
	 * in raftfs.conf. In HANDOUT_CONFIG, the present members from
	 * members.conf replace those nodes. */
	HANDOUT_WRITTEN,
	/* [storaged, start] The shared memory in which storaged publishes the
	 * offset from the internal time scale to cluster time
	 * (shm/shiftpage.h). */
	HANDOUT_SHIFT_WRITER,
	/* [timesyncd; start and restarts] The shared memory of
	 * HANDOUT_SHIFT_WRITER, for reading. */
	HANDOUT_SHIFT_READER,
	/* [raftd, storaged; when a daemon's state changes] The supervisor's
	 * status, to be passed on to other nodes: SupervisorStatus of
	 * control.proto, read-only. */
	HANDOUT_STATUS = 20,
	/* [all; at the start and at each change] The addresses that the
	 * configured host names resolve to, if there are such names
	 * (common/config/names.h). */
	HANDOUT_NAMES = 30,
	/* [storaged, timesyncd] A stream socket on which storaged tells
	 * timesyncd the members and clients (timesyncd/tiers/rollfeed.h). */
	HANDOUT_ROLL = 40,
	/* [all; when the device appears] The hypervisor's clock device that the
	 * option time_sync.vmclock names. */
	HANDOUT_VMCLOCK = 50,
	HANDOUT_LOG = 210,	/* [all, after a rotation] the new log file */
};

/* The datagram. Native byte order: both ends are on one host. */
struct handout {
	uint32_t kind; /* enum handout_kind */
	uint32_t reserved;
	/* The generation number of a shared memory page, or the number of
	 * reloads of the configuration. */
	uint64_t generation;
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
