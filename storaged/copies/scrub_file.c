/* Encodes and decodes the file of the scrub. */
#include "storaged/copies/scrub_file.h"

#include <stdlib.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/crc32c.h"

#define MAGIC	0x52465343u /* "RFSC" */
#define VERSION 1u

size_t scrub_file_encode(const struct pass *pass,
			 const struct bad_chunks *bad_chunks,
			 uint8_t image[SCRUB_FILE_MAX_BYTES])
{
	uint64_t *ids = calloc(bad_chunks_count(bad_chunks) + 1, sizeof(*ids));
	struct id_spans others = bad_chunks->overflow;
	struct writer w;

	if (ids == NULL)
		return 0;
	const size_t count = bad_chunks_list(bad_chunks, false, ids);

	writer_init(&w, image, SCRUB_FILE_MAX_BYTES);
	writer_u32le(&w, MAGIC);
	writer_u32le(&w, VERSION);
	writer_u32le(&w, pass->state);
	writer_u32le(&w, pass->has_ended);
	writer_u64le(&w, pass->number);
	writer_u64le(&w, pass->cursor);
	writer_u64le(&w, pass->done_bytes);
	writer_u64le(&w, pass->bad_count);
	writer_u64le(&w, (uint64_t)pass->began_wall_ns);
	writer_u64le(&w, (uint64_t)pass->ended_wall_ns);
	writer_u64le(&w, (uint64_t)pass->last_took_ns);
	writer_u64le(&w, pass->last_bytes);
	writer_u64le(&w, pass->last_bad_count);
	id_spans_join(&others, &bad_chunks->rereading);
	writer_u64le(&w, others.count);
	writer_u64le(&w, count);
	for (size_t i = 0; i < count; i++)
		writer_u64le(&w, ids[i]);
	if (others.count > 0)
		id_spans_encode(&others, &w);
	writer_u32le(&w, crc32c(0, image, writer_bytes(&w)));
	CHECK(!w.bad);
	free(ids);
	return writer_bytes(&w);
}

static bool has_right_sum(const uint8_t *image, size_t bytes)
{
	struct reader r;

	if (bytes < sizeof(uint32_t))
		return false;
	bytes -= sizeof(uint32_t);
	reader_init(&r, image + bytes, sizeof(uint32_t));
	return reader_u32le(&r) == crc32c(0, image, bytes);
}

bool scrub_file_decode(const uint8_t *image, size_t bytes, struct pass *pass,
		       struct bad_chunks *bad_chunks)
{
	struct pass found = {.state = PASS_IDLE};
	struct reader r;

	reader_init(&r, image, bytes);
	if (!has_right_sum(image, bytes) || reader_u32le(&r) != MAGIC ||
	    reader_u32le(&r) != VERSION)
		return false;
	const uint32_t state = reader_u32le(&r);

	found.has_ended = reader_u32le(&r) != 0;
	found.number = reader_u64le(&r);
	found.cursor = reader_u64le(&r);
	found.done_bytes = reader_u64le(&r);
	found.bad_count = reader_u64le(&r);
	found.began_wall_ns = (int64_t)reader_u64le(&r);
	found.ended_wall_ns = (int64_t)reader_u64le(&r);
	found.last_took_ns = (int64_t)reader_u64le(&r);
	found.last_bytes = reader_u64le(&r);
	found.last_bad_count = reader_u64le(&r);
	const uint64_t overflows = reader_u64le(&r);
	const uint64_t count = reader_u64le(&r);

	if (r.bad || state > PASS_HURRIED || count > bytes / sizeof(uint64_t))
		return false;
	found.state = (enum pass_state)state;
	*pass = found;
	for (uint64_t i = 0; i < count; i++)
		bad_chunks_note(bad_chunks, reader_u64le(&r));
	if (overflows > 0)
		id_spans_decode(&bad_chunks->overflow, &r);
	return true;
}
