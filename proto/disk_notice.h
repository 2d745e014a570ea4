/* The disk notice: a datagram by which a supervisor tells the raftd of each
 * peer that its disk takes no writes. raftd and storaged cannot run without
 * that disk, so the node has no link for its status.
 *
 * The supervisor repeats the notice to each peer's raft_port while the fault
 * lasts. Only the status uses it. It is signed, but not encrypted.
 *
 *	 0  u32 magic "RFSK"		16  i64 wall_ns
 *	 4  u32 node			24  a packed SupervisorStatus
 *	 8  8 bytes cluster digest
 *
 * The format is little-endian, and ends with the node's Ed25519 signature of
 * all bytes before.
 */
#ifndef RAFTFS_PROTO_DISK_NOTICE_H
#define RAFTFS_PROTO_DISK_NOTICE_H

#include "common/config/config.h"
#include "common/os/keys.h"
#include "common/units.h"
#include "proto/control.pb-c.h"

#define DISK_NOTICE_BYTES_MAX 1200
/* A receiver shows a notice for so long. */
#define DISK_NOTICE_LIFE_NS (7 * NS_PER_SEC)
/* A receiver drops a notice whose time is further from its own wall clock, so
 * that a recorded notice cannot be used in a later outage. */
#define DISK_NOTICE_SKEW_NS (600 * NS_PER_SEC)

/* Returns the length of the notice, or 0 if `status` is too large. */
size_t disk_notice_encode(const struct config *config,
			  const struct node_key *key, int64_t wall_ns,
			  const DistributedFs__SupervisorStatus *status,
			  uint8_t image[DISK_NOTICE_BYTES_MAX]);

/* Gets the node that a notice claims to come from, without verifying it.
 * Returns false if this is no disk notice. */
bool disk_notice_peek(const uint8_t *image, size_t bytes, uint32_t *node);

/* Returns the status, which has a disk_failure and which the caller frees.
 * Returns NULL unless public_key has signed it for this cluster, near wall_ns.
 */
DistributedFs__SupervisorStatus *
disk_notice_decode(const struct config *config,
		   const uint8_t public_key[KEY_PUBLIC_BYTES], int64_t wall_ns,
		   const uint8_t *image, size_t bytes);

#endif
