/* TCP's round trip to a peer, as the kernel measured it.
 *
 * It is the minimum of the last minutes, not the smoothed value. If the peer
 * seldom answers, the smoothed value includes delayed acknowledgements (up to
 * 40 ms). The kernel knows the minimum from the TCP handshake on, before the
 * peer's process has answered.
 */
#ifndef RAFTFS_RAFTD_LINKRTT_H
#define RAFTFS_RAFTD_LINKRTT_H

#include <stdint.h>

/* Returns the least round trip of a connected socket; 0 if it is not TCP, or
 * nothing was measured yet. Makes one system call. */
int64_t linkrtt_least_ns(int fd);

/* Returns the size of the socket's full segments, including TCP's header; 0 if
 * it is not TCP. */
uint32_t linkrtt_segment_bytes(int fd);

#endif
