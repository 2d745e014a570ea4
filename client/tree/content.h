/* Copies the content of one open file (struct handle) to another. Holes are not
 * read. They are written as zeros only if the destination is a stream. */
#ifndef RAFTFS_CLIENT_TREE_CONTENT_H
#define RAFTFS_CLIENT_TREE_CONTENT_H

#include "client/tree/handle.h"

#define CONTENT_PARTS_MAX 256u

/* A source file that is read once, in pieces, until the reads reach its end. */
struct content {
	const struct handle *from; /* borrowed */
	/* A progress counter to which the copied bytes are added, holes
	 * included. May be NULL. */
	_Atomic uint64_t *done_bytes;
	/* what this file has added to *done_bytes */
	uint64_t counted_bytes;
	bool has_failed; /* the error came from the source */

	struct raftfs_stretch *map; /* the data ranges of a file with holes */
	size_t map_count, map_index;
	bool has_holes;

	uint8_t *buffer;
	size_t room_bytes;
	struct raftfs_stretch parts[CONTENT_PARTS_MAX];
	struct handle_data piece; /* data that was read, but not written yet */
	uint64_t offset;	  /* the file offset up to which all was read */
	bool has_ended;
};

void content_begin(struct content *content, const struct handle *from,
		   _Atomic uint64_t *done_bytes);
void content_end(struct content *content);

/* Reads the whole file if it has at most RAFTFS_WINDOW_BYTES. *data is NULL if
 * the file is larger, or has holes and `keeps_holes` is set. *data is valid
 * until the next call. content_copy_to() may follow in any case. */
RFS_MUST_USE enum rfs_err content_peek(struct content *content,
				       bool keeps_holes, const uint8_t **data,
				       size_t *bytes);

/* Makes the content of `to` equal to the source's; to->attr.size must be up to
 * date. If both files are in the cluster, they share the data. With `yields`, a
 * termination signal ends the copy early (interrupt.h). */
RFS_MUST_USE enum rfs_err content_copy_to(struct content *content,
					  struct handle *to, bool yields);

/* Copies a whole file in one call: content_begin(), content_copy_to() and
 * content_end(). */
RFS_MUST_USE enum rfs_err content_copy_file(const struct handle *from,
					    struct handle *to, bool yields);

#endif
