/* Bounds-checked reading and writing of little- and big-endian fields.
 *
 * Big-endian is for keys (sorts as numbers do); little-endian for records. A
 * reader or writer that has run out of bytes sets `bad` permanently, and a
 * reader then yields zeros, so a parser checks once at its end.
 */
#ifndef RAFTFS_COMMON_BYTES_H
#define RAFTFS_COMMON_BYTES_H

#include <endian.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* A borrowed view; data may be NULL when bytes is 0. */
struct bytes {
	const uint8_t *data;
	size_t bytes;
};

/* Returns a view of the text, without its NUL. */
static inline struct bytes bytes_of_text(const char *text)
{
	return (struct bytes){(const uint8_t *)text, strlen(text)};
}

/* Returns true if the view equals the text, without its NUL. */
static inline bool bytes_is_text(struct bytes view, const char *text)
{
	return view.bytes == strlen(text) &&
	       memcmp(view.data, text, view.bytes) == 0;
}

struct reader {
	const uint8_t *at;
	const uint8_t *end;
	bool bad;
};

struct writer {
	uint8_t *start;
	uint8_t *at;
	uint8_t *end;
	bool bad;
};

static inline void reader_init(struct reader *r, const void *data, size_t bytes)
{
	r->at = data;
	r->end = bytes ? r->at + bytes : r->at;
	r->bad = false;
}

static inline size_t reader_left(const struct reader *r)
{
	return (size_t)(r->end - r->at);
}

/* Consumes `bytes` bytes, and returns a pointer to them in the input. If fewer
 * are left, it sets r->bad and returns NULL. */
static inline const uint8_t *reader_take(struct reader *r, size_t bytes)
{
	const uint8_t *at = r->at;

	if (r->bad || reader_left(r) < bytes) {
		r->bad = true;
		return NULL;
	}
	r->at += bytes;
	return at;
}

static inline void reader_copy(struct reader *r, void *v, size_t bytes)
{
	const uint8_t *at = reader_take(r, bytes);

	if (at)
		memcpy(v, at, bytes);
}

static inline uint8_t reader_u8(struct reader *r)
{
	uint8_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return v;
}

static inline uint16_t reader_u16le(struct reader *r)
{
	uint16_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return le16toh(v);
}

static inline uint32_t reader_u32le(struct reader *r)
{
	uint32_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return le32toh(v);
}

static inline uint64_t reader_u64le(struct reader *r)
{
	uint64_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return le64toh(v);
}

static inline uint16_t reader_u16be(struct reader *r)
{
	uint16_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return be16toh(v);
}

static inline uint32_t reader_u32be(struct reader *r)
{
	uint32_t v = 0;

	reader_copy(r, &v, sizeof(v));
	return be32toh(v);
}

static inline void writer_init(struct writer *w, void *data, size_t bytes)
{
	w->start = w->at = data;
	w->end = bytes ? w->at + bytes : w->at;
	w->bad = false;
}

static inline size_t writer_bytes(const struct writer *w)
{
	return (size_t)(w->at - w->start);
}

static inline void writer_put(struct writer *w, const void *data, size_t bytes)
{
	if (w->bad || (size_t)(w->end - w->at) < bytes) {
		w->bad = true;
		return;
	}
	if (bytes)
		memcpy(w->at, data, bytes);
	w->at += bytes;
}

static inline void writer_u8(struct writer *w, uint8_t v)
{
	writer_put(w, &v, sizeof(v));
}

static inline void writer_u16le(struct writer *w, uint16_t v)
{
	v = htole16(v);
	writer_put(w, &v, sizeof(v));
}

static inline void writer_u32le(struct writer *w, uint32_t v)
{
	v = htole32(v);
	writer_put(w, &v, sizeof(v));
}

static inline void writer_u64le(struct writer *w, uint64_t v)
{
	v = htole64(v);
	writer_put(w, &v, sizeof(v));
}

static inline void writer_u16be(struct writer *w, uint16_t v)
{
	v = htobe16(v);
	writer_put(w, &v, sizeof(v));
}

static inline void writer_u32be(struct writer *w, uint32_t v)
{
	v = htobe32(v);
	writer_put(w, &v, sizeof(v));
}

#endif
