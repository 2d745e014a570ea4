/* TCP's round trip to a peer, as the kernel measured it.
 *
 * It is the minimum of the last minutes, not the smoothed figure: on a connection
 * whose peer seldom answers, the smoothed one contains delayed acknowledgements (up
 * to 40 ms). The kernel has it since the TCP handshake, before the peer's process has
 * answered.
 */
#ifndef RAFTFS_RAFTD_LINKRTT_H
#define RAFTFS_RAFTD_LINKRTT_H

#include <stdint.h>

/* Of a connected socket; 0: not TCP, or nothing measured yet. One system call. */
int64_t linkrtt_least_ns(int fd);

/* The size of its full segments, TCP's header included; 0: not TCP. */
uint32_t linkrtt_segment_bytes(int fd);

#endif
