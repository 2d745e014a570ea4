/* The one message of a unary request, as gRPC puts it into DATA frames:
 *
 *	u8 compressed | u32 length, big-endian | the message
 *
 * It may come in any pieces. Nothing is allocated, whatever length is claimed.
 */
#ifndef RAFTFS_SERVICES_GRPC_ENVELOPE_H
#define RAFTFS_SERVICES_GRPC_ENVELOPE_H

#include <stddef.h>
#include <stdint.h>

#define ENVELOPE_HEAD_BYTES 5u

struct envelope {
	size_t bytes; /* bytes received so far, including the head */
	uint8_t *image;
	size_t image_bytes;
};

enum envelope_fault {
	ENVELOPE_FINE,
	ENVELOPE_TOO_LARGE,
	ENVELOPE_COMPRESSED,
	ENVELOPE_BAD_FLAG, /* the byte `compressed` is neither 0 nor 1 */
	ENVELOPE_SECOND,   /* more than one message */
	/* the stream ended before the message was complete */
	ENVELOPE_CUT,
};

/* The envelope borrows the buffer `image`. The head and the message together
 * may have at most image_bytes. */
void envelope_init(struct envelope *envelope, uint8_t *image,
		   size_t image_bytes);

/* Appends received bytes. After a fault, the envelope must not be used. */
enum envelope_fault envelope_add(struct envelope *envelope, const uint8_t *data,
				 size_t bytes);

/* Call this at the end of the stream. After ENVELOPE_FINE, *body points into
 * the envelope's image. */
enum envelope_fault envelope_end(const struct envelope *envelope,
				 const uint8_t **body, size_t *body_bytes);

/* Writes the head that precedes an uncompressed outgoing message. */
void envelope_head(size_t body_bytes, uint8_t head[ENVELOPE_HEAD_BYTES]);

#endif
