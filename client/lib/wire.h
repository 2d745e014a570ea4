/* Requests and replies as bytes. Bulk data is copied in neither direction. */
#ifndef RAFTFS_CLIENT_LIB_WIRE_H
#define RAFTFS_CLIENT_LIB_WIRE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "common/err.h"
#include "proto/files.pb-c.h"
#include "proto/frame.h"

/* Everything of a request but its data: names, numbers, note and groups. */
#define WIRE_NOTE_MAX_BYTES 2048u
#define WIRE_GROUPS_MAX	    1024u
#define WIRE_HEAD_BYTES_MAX (1360u + WIRE_NOTE_MAX_BYTES + 4u * WIRE_GROUPS_MAX)

/* Encode into head; parts[0] is then the head, parts[1] the request's own data
 * (borrowed; maybe 0 bytes). Names must not be longer than 255 bytes. */
void wire_encode(const DistributedFs__FileRequest *request,
		 uint8_t head[WIRE_HEAD_BYTES_MAX], struct iovec parts[2]);

/* Memory that receives the data of a reply, instead of the message. */
struct wire_sink {
	void *data;
	size_t bytes;
	/* If this is set, large data is not copied. The link's buffer that has
	 * the data is exchanged with the spare instead (link_trade()). */
	struct link_buffer *spare;
	const void *found; /* in `data` or `spare`, once the call has ended */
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
