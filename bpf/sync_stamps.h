/* Finds the timestamps in the messages of proto/time_sync.proto. The probe
 * rtt_sync needs this because it cannot call a protobuf library. The probe's
 * test uses it too. */
#ifndef RAFTFS_BPF_SYNC_STAMPS_H
#define RAFTFS_BPF_SYNC_STAMPS_H

#include <linux/types.h>

/* The probe parses at most this many protobuf fields of a message. That is
 * enough to find all timestamps, because fields are encoded in the order of
 * their numbers. */
#define SYNC_FIELDS	 18
#define SYNC_FIELD_BYTES 12 /* a tag of two bytes and the longest varint */

/* The timestamps found in one message of the clock synchronization. A field is
 * 0 if the message does not contain it. */
struct sync_stamps {
	/* The next four fields come from a reply. Their times are of the peer's
	 * CLOCK_MONOTONIC_RAW. */
	/* When the peer received the request, by its kernel's timestamp if the
	 * kernel makes timestamps. */
	__u64 received_ns;
	/* When the peer's daemon finished building the reply, just before it
	 * computed the MAC and called sendmsg(2). */
	__u64 sealed_ns;
	__u64 previous_nonce;
	/* When the peer's kernel sent an earlier reply: the reply to the
	 * request whose nonce is previous_nonce. */
	__u64 previous_sent_ns;
	/* The next two fields come from a request, and describe an earlier
	 * exchange. */
	__u64 last_nonce;
	/* For the exchange with the nonce last_nonce: the time from sending the
	 * request to receiving the reply (T4 - T1), by this host's kernel
	 * timestamps. */
	__u64 last_elapsed_ns;
};

struct sync_field {
	__u8 bytes[SYNC_FIELD_BYTES];
};

/* Parses one protobuf field into *stamps. Returns the field's length in bytes,
 * or 0 if its wire type is unknown. */
static inline __u32 sync_stamps_take(struct sync_stamps *stamps,
				     const struct sync_field *field)
{
	const __u8 *bytes = field->bytes;
	__u32 tag = bytes[0];
	__u32 length = 1;
	__u64 value;

	if (tag & 0x80)
		tag = (tag & 0x7f) | (__u32)bytes[length++] << 7;
	switch (tag & 7) {
	case 0: /* varint */
		while (length < SYNC_FIELD_BYTES - 1 && (bytes[length] & 0x80))
			length++;
		return length + 1;
	case 5: /* fixed32 */
		return length + 4;
	case 1: /* fixed64 */
		break;
	default:
		return 0;
	}
	__builtin_memcpy(&value, bytes + length, sizeof(value));
	if (tag >> 3 == 4)
		stamps->received_ns = value;
	else if (tag >> 3 == 5)
		stamps->sealed_ns = value;
	else if (tag >> 3 == 17)
		stamps->previous_nonce = value;
	else if (tag >> 3 == 18)
		stamps->previous_sent_ns = value;
	else if (tag >> 3 == 210)
		stamps->last_nonce = value;
	else if (tag >> 3 == 211)
		stamps->last_elapsed_ns = value;
	return length + 8;
}

#endif
