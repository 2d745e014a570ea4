/* A table of frame types, with the message that each carries and its handler.
 *
 *	static const struct dispatch handlers[] = {
 *		DISPATCH(FRAME_STORAGE_FORWARD, storage_forward, on_forward),
 *		DISPATCH_KEEP(FRAME_STORAGE_CHUNK_PUT, chunk_put, on_chunk_put),
 *		DISPATCH_END,
 *	};
 *
 * The most frequent types come first.
 */
#ifndef RAFTFS_PROTO_DISPATCH_H
#define RAFTFS_PROTO_DISPATCH_H

#include <stdbool.h>

#include "proto/conn.h"

struct dispatch {
	enum frame_type type;
	const ProtobufCMessageDescriptor *descriptor;
	/* The handler. `message` has the type that `descriptor` describes. The
	 * message is freed when take() returns, unless `keeps` is set. With
	 * `keeps`, take() owns the message and must call frame_free(). */
	void (*take)(void *ctx, void *message);
	bool keeps;
};

/* Makes one row of the table. `message` is the name of the protobuf message in
 * lower case. */
#define DISPATCH(frame, message, function)                                     \
	{.type = (frame),                                                      \
	 .descriptor = &distributed_fs__##message##__descriptor,               \
	 .take = (function)}
#define DISPATCH_KEEP(frame, message, function)                                \
	{.type = (frame),                                                      \
	 .descriptor = &distributed_fs__##message##__descriptor,               \
	 .take = (function),                                                   \
	 .keeps = true}
#define DISPATCH_END {.take = NULL}

/* Unpacks the frame and calls the function for its type. Returns NOENT if the
 * table has no such type, and INVALID if the body is not such a message or
 * memory is lacking. */
RFS_MUST_USE enum rfs_err dispatch_frame(const struct dispatch *table,
					 void *ctx, const struct frame *frame);

#endif
