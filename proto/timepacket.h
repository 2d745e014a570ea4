/* The datagram of an exchange: a fixed header, one message of time_sync.proto,
 * padding, and a MAC over all of it. Every kind has the same size, so a node's
 * answers cannot amplify an attack.
 *
 *	HELLO    who are you?    -> WELCOME    this is my boot id
 *	REQUEST  what time is it? -> REPLY     T2, T3, my clock
 *	                         or WELCOME    I do not know your boot id (yet)
 *	         after a REPLY:     FOLLOW_UP  the kernel's T3 of that REPLY
 *	SHIFT_ASK                -> SHIFT      common/shiftline.h
 *	PLEDGE_ASK               -> PLEDGE     timesyncd/core/pledge.h
 *
 * A FOLLOW_UP is sent once, and only for a fresh, authentic REQUEST that asks
 * for it. A sender without the key cannot cause one.
 *
 * The key of each direction comes from the two nodes' shared secret, the
 * cluster's id, and the ids and boot ids as the header names them (a HELLO has
 * zeros for the boot id it asks for). `nonce` is the asker's, new for each
 * packet, and echoed.
 */
#ifndef RAFTFS_PROTO_TIMEPACKET_H
#define RAFTFS_PROTO_TIMEPACKET_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define TIMEPACKET_BYTES      256u
#define TIMEPACKET_MAC_BYTES  16u
#define TIMEPACKET_BOOT_BYTES 16u
#define TIMEPACKET_BODY_AT    72u
#define TIMEPACKET_BODY_MAX                                                    \
	(TIMEPACKET_BYTES - TIMEPACKET_BODY_AT - TIMEPACKET_MAC_BYTES)
#define TIMEPACKET_MAGIC   0x52465354u /* "RFST" */
#define TIMEPACKET_VERSION 1u

enum timepacket_kind {
	TIMEPACKET_HELLO = 1,
	TIMEPACKET_WELCOME = 2,
	TIMEPACKET_REQUEST = 3,
	TIMEPACKET_REPLY = 4,
	TIMEPACKET_FOLLOW_UP = 5,
	TIMEPACKET_SHIFT_ASK = 7,
	TIMEPACKET_SHIFT = 8, /* body: shiftline_guarantee_encode() */
	TIMEPACKET_PLEDGE_ASK = 16,
	TIMEPACKET_PLEDGE = 17, /* body: pledge_tell() */
};

/* Offsets in the datagram, little-endian; bpf/ reads the nonce by offset. */
#define TIMEPACKET_NONCE_AT 56u

struct timepacket_head {
	uint8_t kind;	     /* at offset 5; magic is at 0, version at 4 */
	uint16_t body_bytes; /* at 6 */
	uint32_t from;	     /* at 8; the sender's node id */
	uint32_t to;	     /* at 12; the receiver's node id */
	uint8_t from_boot[TIMEPACKET_BOOT_BYTES]; /* at 16 */
	uint8_t to_boot[TIMEPACKET_BOOT_BYTES];	  /* at 32; zeros if unknown */
	/* At offset 48. It counts the packets sent since the sender's boot. */
	uint64_t counter;
	uint64_t nonce;				  /* at 56 */
	/* The header ends with eight zero bytes at offset 64. The body follows.
	 */
};

void timepacket_head_encode(const struct timepacket_head *head,
			    uint8_t packet[TIMEPACKET_BYTES]);

/* Decodes only the header, and checks neither kind nor size. This is for the
 * packets of hosts that only follow the cluster's clock. Those have kinds 9 to
 * 15 and another size (timesyncd/tiers/tierpacket.h). Returns INVALID for a
 * wrong magic, and VERSION for another version. */
RFS_MUST_USE enum rfs_err
timepacket_head_read(const uint8_t packet[TIMEPACKET_BODY_AT],
		     struct timepacket_head *head);

/* Decodes the header of a whole datagram. Returns INVALID for a wrong magic,
 * kind or size, and VERSION for another version. */
RFS_MUST_USE enum rfs_err
timepacket_head_decode(const uint8_t *packet, size_t bytes,
		       struct timepacket_head *head);

#endif
