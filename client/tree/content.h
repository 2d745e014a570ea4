/* Copies the content of a file between handles. Holes are not read, and are
 * written only to a stream. */
#ifndef RAFTFS_CLIENT_TREE_CONTENT_H
#define RAFTFS_CLIENT_TREE_CONTENT_H

#include "client/tree/handle.h"

#define CONTENT_PARTS_MAX 256u

/* A source file that is read once, in pieces, until the reads reach its end. */
struct content {
	const struct handle *from;    /* borrowed */
	_Atomic uint64_t *done_bytes; /* counts holes too; may be NULL */
	/* what this file has added to *done_bytes */
	uint64_t counted_bytes;
	bool has_failed; /* the error came from the source */

	struct raftfs_stretch *map; /* the data ranges of a file with holes */
	size_t map_count, map_index;
	bool has_holes;

	uint8_t *buffer;
	size_t room_bytes;
	struct raftfs_stretch parts[CONTENT_PARTS_MAX];
	struct handle_data piece; /* read, and not written yet */
	uint64_t offset;	  /* the end of all that was read */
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

/* Make `to` equal to the source; to->attr.size must be up to date. Within the
 * cluster both files share the data. With `yields`, a signal ends the work
 * (interrupt.h). */
RFS_MUST_USE enum rfs_err content_copy_to(struct content *content,
					  struct handle *to, bool yields);

/* Begin, copy and end. */
RFS_MUST_USE enum rfs_err content_copy_file(const struct handle *from,
					    struct handle *to, bool yields);

#endif
