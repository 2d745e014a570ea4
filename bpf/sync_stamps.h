/* Finds the stamps in the messages of proto/time_sync.proto. For the probe
 * rtt_sync, which cannot call a protobuf library, and for its test. */
#ifndef RAFTFS_BPF_SYNC_STAMPS_H
#define RAFTFS_BPF_SYNC_STAMPS_H

#include <linux/types.h>

/* Fields come in the order of their numbers; so many are needed. */
#define SYNC_FIELDS	 18
#define SYNC_FIELD_BYTES 12 /* a tag of two bytes and the longest varint */

/* 0: not in the message. */
struct sync_stamps {
	/* Of a reply, on the peer's raw clock: */
	__u64 received_ns; /* by its kernel, if that makes stamps */
	__u64 sealed_ns;   /* by its daemon, before the MAC and sendmsg(2) */
	__u64 previous_nonce;
	__u64 previous_sent_ns; /* by its kernel, of the reply to that nonce */
	/* Of a request: */
	__u64 last_nonce;
	__u64 last_elapsed_ns; /* between this kernel's stamps of that exchange
				*/
};

struct sync_field {
	__u8 bytes[SYNC_FIELD_BYTES];
};

/* Take one field. Returns its length; 0: its type is not known. */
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
