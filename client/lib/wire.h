/* Encodes requests and decodes replies. File data is not copied in either
 * direction. */
#ifndef RAFTFS_CLIENT_LIB_WIRE_H
#define RAFTFS_CLIENT_LIB_WIRE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/err.h"
#include "proto/file_op.h"
#include "proto/frame.h"

/* Limits for the head of a request, which is all but its file data: names,
 * numbers, the note about locking processes, and the caller's groups. */
#define WIRE_NOTE_MAX_BYTES 2048u
#define WIRE_GROUPS_MAX	    1024u
#define WIRE_HEAD_BYTES_MAX (1392u + WIRE_NOTE_MAX_BYTES + 4u * WIRE_GROUPS_MAX)

/* The name of OP_VERSIONS is a path. It takes the room of the note, which that
 * op does not have. */
static inline size_t wire_name_bytes_max(DistributedFs__FileOp op)
{
	return (op & ~FILE_OP_AS_CALLER) == DISTRIBUTED_FS__FILE_OP__OP_VERSIONS
		       ? WIRE_NOTE_MAX_BYTES
		       : 255;
}

/* Encodes the request, except for its file data, into `head`, and adds this
 * program's release. parts[0] then describes the head, and parts[1] the
 * request's data, which is borrowed and may be empty. Names must not be longer
 * than wire_name_bytes_max(), and target_name than 255 bytes. */
void wire_encode(const DistributedFs__FileRequest *request,
		 uint8_t head[WIRE_HEAD_BYTES_MAX], struct iovec parts[2]);

/* A buffer of the caller that receives the file data of a reply. The decoded
 * message then does not contain that data. */
struct wire_sink {
	void *data;
	size_t bytes;
	/* If this is set, large data is not copied. Instead, the connection's
	 * receive buffer, which has the data, is swapped with this buffer
	 * (link_trade()). */
	struct link_buffer *spare;
	/* Where the received data is once the call has ended: in `data` or in
	 * `spare`. */
	const void *found;
	size_t got;
};

/* The id of a reply, found without decoding it; 0 when it has none. */
uint64_t wire_reply_id(const uint8_t *body, size_t bytes);

/* Decode a reply. With a sink, the data stays in the body, where sink->found
 * and sink->got describe it; otherwise the message has it. Returns NULL if the
 * body is not a reply, if it has more data than the sink holds, or if memory is
 * lacking. Free the result with distributed_fs__file_reply__free_unpacked(). */
DistributedFs__FileReply *wire_decode(const uint8_t *body, size_t bytes,
				      struct wire_sink *sink);

#endif
