/* The death notice: a datagram by which a supervisor tells the raftd of each
 * peer that its own raftd has died.
 *
 * It is sent by UDP to each peer's raft_port, after raftd has been reaped and
 * its lease in shared memory has been revoked. From then on, that raftd cannot
 * act as leader, and the node's storaged cannot answer reads by its lease.
 *
 * The notice is only a hint: it may be lost, repeated or late. It names the
 * node and the incarnation, a number that identifies one run of raftd. The
 * receiver ignores a notice for another incarnation than the one that it knows,
 * so a replay is harmless.
 *
 * The format is little-endian, DEATH_BYTES in all:
 *
 *	 0  u32 magic "RFSX"		16  u64 incarnation
 *	 4  u32 node			24  u64 term_led
 *	 8  8 bytes cluster digest	32  i64 wall_ns
 *	40  64 bytes Ed25519 signature of the 40 bytes before, by node's key
 */
#ifndef RAFTFS_PROTO_DEATH_H
#define RAFTFS_PROTO_DEATH_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/os/keys.h"

#define DEATH_MAGIC	   0x58534652u /* "RFSX" */
#define DEATH_DIGEST_BYTES 8
#define DEATH_BYTES	   (40 + KEY_SIGNATURE_BYTES)

struct death {
	uint32_t node;			    /* id of the sender's node */
	uint8_t digest[DEATH_DIGEST_BYTES]; /* first bytes of config.digest */
	/* The number that identifies the dead raftd's run; 0 if that raftd
	 * never published one. */
	uint64_t incarnation;
	/* the Raft term in which raftd was leader when it died, or 0 */
	uint64_t term_led;
	/* wall time at which raftd was reaped; for display only */
	int64_t wall_ns;
};

void death_encode(const struct death *death, const struct node_key *key,
		  uint8_t image[DEATH_BYTES]);

/* Gets the node that a notice claims to come from, so that the caller can
 * choose the key. The notice is not verified yet. Returns INVALID if this is no
 * death notice. */
RFS_MUST_USE enum rfs_err death_peek(const void *image, size_t bytes,
				     uint32_t *node);

/* Verifies and parses a notice that a peer's raftd has died. Returns INVALID if
 * `image` is no such notice, and DENIED if it is not signed by public_key.
 * *death is written only on RFS_ERR_OK. The caller must still check that
 * death->digest names this cluster, and death->incarnation the peer's current
 * run. */
RFS_MUST_USE enum rfs_err
death_decode(const void *image, size_t bytes,
	     const uint8_t public_key[KEY_PUBLIC_BYTES], struct death *death);

#endif
