/* Bodies of time packets: our structs to protobuf and back.
 *
 * Packing never allocates; unpacking does, and only after the MAC was checked.
 */
#ifndef RAFTFS_TIMESYNCD_NET_PACKET_H
#define RAFTFS_TIMESYNCD_NET_PACKET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/timepacket.h"
#include "timesyncd/core/meshdate.h"
#include "timesyncd/core/timesync.h"

/* The fields of a received TimeRequest that the server acts on. */
struct packet_flags {
	bool follow_up, warns, unsynced;
	uint32_t reader_s; /* core/polling.h */
	bool has_ballot;
	struct meshdate_ballot ballot;
};

/* Writes the header and a TimeRequest into `packet`, with padding but without
 * the MAC. `ballot`, the vote on the date, may be NULL. */
void packet_request(uint8_t packet[TIMEPACKET_BYTES],
		    struct timepacket_head *head, int64_t cluster_ns,
		    uint64_t last_nonce, int64_t last_elapsed_ns,
		    bool follow_up, bool warns, uint32_t reader_s,
		    const struct meshdate_ballot *ballot);

/* Writes a follow-up packet, without the MAC. t3_ns is the kernel's departure
 * stamp of the reply that had head's nonce. */
void packet_follow_up(uint8_t packet[TIMEPACKET_BYTES],
		      struct timepacket_head *head, int64_t t3_ns);

/* Writes a packet that has no body, such as a HELLO or WELCOME, without the
 * MAC. */
void packet_bare(uint8_t packet[TIMEPACKET_BYTES],
		 struct timepacket_head *head);

/* The content of a reply, for packet_reply(). If has_utc is set, cluster_ns and
 * rtt_ns are not sent. */
struct packet_answer {
	int64_t t2_ns;
	int64_t t3_ns;
	int64_t cluster_ns; /* 0 if the server is not synchronised */
	int64_t rtt_ns;	    /* round trip to the asker; 0 if never measured */
	struct timesync_clock clock;
	bool has_utc;
	/* Only the low 16 bits of utc.disruptions are sent. */
	struct timesync_clock utc;
	/* Bits that say which nodes the server hears (core/carrier.h), and how
	 * its wall clock compares with the cluster's time (core/standing.h). */
	uint32_t hears;
	/* previous_t3_ns is the kernel's departure stamp of the earlier reply
	 * that had previous_nonce; 0 if it is unknown. */
	uint64_t previous_nonce;
	int64_t previous_t3_ns;
	/* These fields describe an earlier exchange in the opposite direction,
	 * in which the server was the asker. They are its nonce (0 if there was
	 * none), the time T1 at which its request left, and the time from T1
	 * until its reply arrived. */
	uint64_t asked_nonce;
	int64_t asked_t1_ns;
	uint32_t asked_elapsed_ns; /* T4 - T1 */
};
void packet_reply(uint8_t packet[TIMEPACKET_BYTES],
		  struct timepacket_head *head,
		  const struct packet_answer *answer);

/* These return INVALID if the body does not hold the expected message. */
RFS_MUST_USE enum rfs_err packet_parse_request(const uint8_t *packet,
					       const struct timepacket_head *head,
					       struct packet_flags *flags);
RFS_MUST_USE enum rfs_err
packet_parse_follow_up(const uint8_t *packet,
		       const struct timepacket_head *head, int64_t *t3_ns);
RFS_MUST_USE enum rfs_err packet_parse_reply(const uint8_t *packet,
					     const struct timepacket_head *head,
					     struct packet_answer *answer);

#endif
