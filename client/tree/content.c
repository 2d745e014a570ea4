/* Copies the data extents of a file, and skips holes and zeros. */
#include "client/tree/content.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/pipeline.h"
#include "client/tree/interrupt.h"

/* The part of a large file that is in memory at a time. */
#define PIECE_BYTES (4u * 1024 * 1024)
/* Stretches this close are read in one request. */
#define GAP_BYTES_MAX (UINT64_C(32) * 1024)

void content_begin(struct content *content, const struct handle *from,
		   _Atomic uint64_t *done_bytes)
{
	*content = (struct content){.from = from, .done_bytes = done_bytes};
}

void content_end(struct content *content)
{
	free(content->map);
	free(content->buffer);
}

static void count(struct content *content, uint64_t bytes)
{
	content->counted_bytes += bytes;
	if (content->done_bytes != NULL)
		*content->done_bytes += bytes;
}

/* --- reading --- */

/* As in cp(1), the number of blocks says whether to look for holes. A file of
 * /sys has no blocks, and its map shows data only. */
static enum rfs_err find_holes(struct content *c)
{
	const struct handle *from = c->from;

	if (from->is_stream || from->attr.blocks * S_BLKSIZE >= from->attr.size)
		return RFS_ERR_OK;
	enum rfs_err err = from->ops->map(from, &c->map, &c->map_count);

	c->has_holes = err == RFS_ERR_OK &&
		       (c->map_count != 1 || c->map[0].start != 0 ||
			c->map[0].end < from->attr.size);
	return err == RFS_ERR_NOTSUP || err == RFS_ERR_INVALID ? RFS_ERR_OK
							       : err;
}

static enum rfs_err grow_buffer(struct content *c, size_t bytes)
{
	uint8_t *more = realloc(c->buffer, bytes);

	if (more == NULL)
		return RFS_ERR_NOMEM;
	c->buffer = more;
	c->room_bytes = bytes;
	return RFS_ERR_OK;
}

/* One byte more than expected shows the end in one read. */
static enum rfs_err read_dense(struct content *c)
{
	const struct handle *from = c->from;
	enum rfs_err err = RFS_ERR_OK;
	size_t bytes = 0, got = 0;

	if (c->buffer == NULL && !from->is_stream)
		err = grow_buffer(c, MIN(from->attr.size + 1, PIECE_BYTES));
	while (err == RFS_ERR_OK && !c->has_ended && bytes < PIECE_BYTES) {
		if (bytes == c->room_bytes)
			err = grow_buffer(c, PIECE_BYTES);
		if (err == RFS_ERR_OK)
			err = from->ops->read(from, c->offset + bytes,
					      c->buffer + bytes,
					      c->room_bytes - bytes, &got);
		bytes += got;
		c->has_ended = bytes < c->room_bytes;
	}
	c->parts[0] = (struct raftfs_stretch){c->offset, c->offset + bytes};
	c->piece.count = bytes > 0;
	c->offset += bytes;
	return err;
}

/* Move the next stretches from the map to the piece. */
static void choose_parts(struct content *c)
{
	const uint64_t limit = c->map[c->map_index].start + c->room_bytes;
	uint64_t end = c->map[c->map_index].start;

	while (c->map_index < c->map_count &&
	       c->piece.count < CONTENT_PARTS_MAX) {
		struct raftfs_stretch *next = &c->map[c->map_index];

		if (next->start >= limit || next->start - end > GAP_BYTES_MAX)
			break;
		end = MIN(next->end, limit);
		c->parts[c->piece.count++] =
			(struct raftfs_stretch){next->start, end};
		next->start = end;
		c->map_index += end == next->end;
	}
}

static enum rfs_err read_sparse(struct content *c)
{
	const struct handle *from = c->from;
	enum rfs_err err = RFS_ERR_OK;
	size_t got;

	if (c->map_index == c->map_count) {
		if (c->offset < from->attr.size)
			c->offset = from->attr.size;
		c->has_ended = true;
		return RFS_ERR_OK;
	}
	if (c->buffer == NULL)
		err = grow_buffer(c, MIN(from->attr.size, PIECE_BYTES));
	if (err != RFS_ERR_OK)
		return err;
	choose_parts(c);
	const uint64_t start = c->parts[0].start;
	const size_t bytes = c->parts[c->piece.count - 1].end - start;

	err = from->ops->read(from, start, c->buffer, bytes, &got);
	c->offset = start + bytes;
	if (err == RFS_ERR_OK && got < bytes)
		return handle_refuse(RFS_ERR_STALE,
				     "it was cut while it was read; try again");
	return err;
}

static enum rfs_err read_piece(struct content *c)
{
	enum rfs_err err =
		c->buffer == NULL && !c->has_holes ? find_holes(c) : RFS_ERR_OK;

	c->piece.count = 0;
	if (err == RFS_ERR_OK)
		err = c->has_holes ? read_sparse(c) : read_dense(c);
	c->piece.bytes = c->buffer;
	c->piece.parts = c->parts;
	c->has_failed = err != RFS_ERR_OK;
	return err;
}

enum rfs_err content_peek(struct content *c, bool keeps_holes,
			  const uint8_t **data, size_t *bytes)
{
	enum rfs_err err = RFS_ERR_OK;

	*data = NULL;
	if (!c->from->is_stream && c->from->attr.size > RAFTFS_WINDOW_BYTES)
		return RFS_ERR_OK;
	if (keeps_holes)
		err = find_holes(c);
	if (err == RFS_ERR_OK && !c->has_holes)
		err = read_dense(c);
	c->piece.bytes = c->buffer;
	c->piece.parts = c->parts;
	c->has_failed = err != RFS_ERR_OK;
	if (c->has_ended && c->offset <= RAFTFS_WINDOW_BYTES) {
		*data = c->buffer;
		*bytes = c->offset;
	}
	return err;
}

/* --- writing --- */

struct output {
	struct handle *to;
	uint64_t offset; /* all before it is done */
	uint64_t size;	 /* of the file now */
};

static enum rfs_err write_zeros(const struct handle *to,
				struct raftfs_stretch hole)
{
	const uint64_t room = RAFTFS_WINDOW_BYTES;
	uint8_t *zeros = calloc(1, room);
	enum rfs_err err = zeros != NULL ? RFS_ERR_OK : RFS_ERR_NOMEM;

	for (uint64_t at = hole.start; at < hole.end && err == RFS_ERR_OK;
	     at += room) {
		const struct raftfs_stretch part = {at,
						    MIN(at + room, hole.end)};

		err = to->ops->write(to,
				     &(struct handle_data){zeros, &part, 1});
	}
	free(zeros);
	return err;
}

/* A file needs nothing for a hole beyond its end. */
static enum rfs_err skip_to(struct output *out, uint64_t offset)
{
	const struct handle *to = out->to;
	const struct raftfs_stretch hole = {
		out->offset, to->is_stream ? offset : MIN(offset, out->size)};
	enum rfs_err err = RFS_ERR_NOTSUP;

	out->offset = offset;
	if (hole.start >= hole.end)
		return RFS_ERR_OK;
	if (!to->is_stream)
		err = to->ops->punch(to, hole);
	return err == RFS_ERR_NOTSUP ? write_zeros(to, hole) : err;
}

static enum rfs_err write_parts(struct output *out,
				const struct handle_data *data)
{
	enum rfs_err err = skip_to(out, data->parts[0].start);

	if (err == RFS_ERR_OK)
		err = out->to->ops->write(out->to, data);
	out->offset = data->parts[data->count - 1].end;
	if (out->size < out->offset)
		out->size = out->offset;
	return err;
}

static bool is_all_zeros(const uint8_t *data, size_t bytes)
{
	return bytes > 0 && data[0] == 0 &&
	       memcmp(data, data + 1, bytes - 1) == 0;
}

/* The gaps between parts need no care beyond the end of a file. */
static enum rfs_err write_piece(struct output *out,
				const struct handle_data *piece)
{
	const uint64_t start = piece->parts[0].start;
	enum rfs_err err = RFS_ERR_OK;

	if (!out->to->is_stream &&
	    is_all_zeros(piece->bytes,
			 piece->parts[piece->count - 1].end - start))
		return RFS_ERR_OK;
	if (!out->to->is_stream && start >= out->size)
		return write_parts(out, piece);
	for (size_t i = 0; i < piece->count && err == RFS_ERR_OK; i++) {
		const struct raftfs_stretch *part = &piece->parts[i];
		const struct handle_data one = {
			piece->bytes + (part->start - start), part, 1};

		err = write_parts(out, &one);
	}
	return err;
}

static enum rfs_err transmit(struct content *c, struct output *out, bool yields)
{
	enum rfs_err err = RFS_ERR_OK;
	uint64_t counted = 0;

	while (err == RFS_ERR_OK) {
		if (yields && interrupt_is_pending())
			return RFS_ERR_BUSY;
		if (c->piece.count > 0)
			err = write_piece(out, &c->piece);
		if (err != RFS_ERR_OK)
			break;
		count(c, c->offset - counted);
		counted = c->offset;
		if (c->has_ended)
			return skip_to(out, c->offset);
		err = read_piece(c);
	}
	return err;
}

/* Pieces stay in flight while the next ones are read. */
static enum rfs_err upload(struct content *c, struct output *out, bool yields)
{
	struct handle *to = out->to;
	struct pipeline pipeline = {.fs = to->fs,
				    .who = to->who,
				    .ino = to->attr.ino,
				    .copies = true};

	to->pipeline = &pipeline;
	enum rfs_err err = transmit(c, out, yields);

	to->pipeline = NULL;
	if (err == RFS_ERR_OK)
		err = handle_error_of_cluster(pipeline_drain(&pipeline));
	pipeline_fini(&pipeline);
	return err;
}

static enum rfs_err share(struct content *c, struct output *out)
{
	struct handle from = *c->from;
	struct raftfs_copy copy = {.from_ino = from.attr.ino,
				   .ino = out->to->attr.ino};
	enum rfs_err err = from.ops->refresh(&from);
	uint64_t copied = 1;

	while (err == RFS_ERR_OK && copied > 0 &&
	       copy.offset < from.attr.size) {
		copy.bytes = from.attr.size - copy.offset;
		copied = 0;
		err = handle_error_of_cluster(raftfs_copy_range(
			from.fs, out->to->who, &copy, &copied));
		copy.from_offset = copy.offset += copied;
	}
	count(c, copy.offset);
	c->has_failed =
		err == RFS_ERR_ACCESS; /* `to` is known to be writable */
	if (err != RFS_ERR_OK)
		return err;
	c->offset = copy.offset;
	if (out->size < c->offset)
		out->size = c->offset;
	return RFS_ERR_OK;
}

enum rfs_err content_copy_to(struct content *c, struct handle *to, bool yields)
{
	struct output out = {.to = to, .size = to->attr.size};
	enum rfs_err err;

	if (to->fs != NULL && to->fs == c->from->fs)
		err = share(c, &out);
	else
		err = to->fs != NULL ? upload(c, &out, yields)
				     : transmit(c, &out, yields);
	if (err != RFS_ERR_OK || to->is_stream || out.size == c->offset)
		return err;
	return to->ops->set(to, &(struct raftfs_attr){.size = c->offset},
			    RAFTFS_SET_SIZE);
}

enum rfs_err content_copy_file(const struct handle *from, struct handle *to,
			       bool yields)
{
	struct content content;

	content_begin(&content, from, NULL);
	const enum rfs_err err = content_copy_to(&content, to, yields);

	content_end(&content);
	return err;
}
