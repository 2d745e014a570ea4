/* Encode, decode and verify the records of a pack; write them again. */
#include "storaged/disk/packrecord.h"

#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/crc32c.h"
#include "common/os/sectors.h"
#include "storaged/disk/disk.h"

#define RECORD_MAGIC 0x52465052u /* "RFPR" */
/* More suggest an outage of the disk, which must not empty its packs. */
#define BAD_READS_MAX 64u

uint64_t packrecord_bytes(uint32_t data_bytes)
{
	uint64_t all = PACKRECORD_HEAD_BYTES + (uint64_t)data_bytes;

	return (all + PACKRECORD_ALIGN - 1) / PACKRECORD_ALIGN *
	       PACKRECORD_ALIGN;
}

static uint32_t data_sum(uint64_t id, const void *data, uint32_t bytes)
{
	uint8_t name[8];
	struct writer w;

	writer_init(&w, name, sizeof(name));
	writer_u64le(&w, id);
	return crc32c(crc32c(0, name, sizeof(name)), data, bytes);
}

void packrecord_make(uint8_t *image, uint64_t id, const void *data,
		     uint32_t bytes)
{
	struct writer w;

	writer_init(&w, image, PACKRECORD_HEAD_BYTES);
	writer_u32le(&w, RECORD_MAGIC);
	writer_u32le(&w, bytes);
	writer_u64le(&w, id);
	writer_u32le(&w, data_sum(id, data, bytes));
	writer_u32le(&w, crc32c(0, image, PACKRECORD_HEAD_BYTES - 4));
	CHECK(!w.bad);
	memcpy(image + PACKRECORD_HEAD_BYTES, data, bytes);
}

bool packrecord_head(const uint8_t image[PACKRECORD_HEAD_BYTES],
		     struct packrecord_head *head)
{
	struct reader r;

	reader_init(&r, image, PACKRECORD_HEAD_BYTES);
	uint32_t magic = reader_u32le(&r);
	head->bytes = reader_u32le(&r);
	head->id = reader_u64le(&r);
	head->data_crc = reader_u32le(&r);
	return magic == RECORD_MAGIC && head->bytes > 0 &&
	       head->bytes <= PACKRECORD_DATA_MAX &&
	       reader_u32le(&r) == crc32c(0, image, PACKRECORD_HEAD_BYTES - 4);
}

bool packrecord_is_sound(const uint8_t *image, uint64_t id, uint32_t bytes)
{
	struct packrecord_head head;

	return packrecord_head(image, &head) && head.id == id &&
	       head.bytes == bytes &&
	       head.data_crc ==
		       data_sum(id, image + PACKRECORD_HEAD_BYTES, bytes);
}

/* The head at offset, out of a piece of the file that holds several. */
static enum rfs_err read_head(struct packrecord_reader *reader, uint64_t offset,
			      uint64_t end, const uint8_t **head)
{
	enum rfs_err err = RFS_ERR_OK;

	if (offset < reader->offset ||
	    offset + PACKRECORD_HEAD_BYTES > reader->offset + reader->bytes) {
		uint64_t left = end - offset;

		reader->offset = offset;
		reader->bytes = left < sizeof(reader->piece)
					? left
					: sizeof(reader->piece);
		if (sectors_read_remains(reader->fd, reader->piece, reader->bytes,
					 (off_t)offset, &reader->bad_count) !=
			    (ssize_t)reader->bytes ||
		    reader->bad_count > BAD_READS_MAX)
			err = RFS_ERR_IO;
	}
	*head = reader->piece + (offset - reader->offset);
	return err;
}

enum rfs_err packrecord_find(struct packrecord_reader *reader, uint64_t *offset,
			     uint64_t end, struct packrecord_head *head)
{
	const uint8_t *image;

	for (; *offset + PACKRECORD_HEAD_BYTES <= end;
	     *offset += PACKRECORD_ALIGN) {
		enum rfs_err err = read_head(reader, *offset, end, &image);

		if (err != RFS_ERR_OK)
			return err;
		if (packrecord_head(image, head) &&
		    *offset + packrecord_bytes(head->bytes) <= end)
			return RFS_ERR_OK;
	}
	return RFS_ERR_NOENT;
}

enum rfs_err packrecord_rewrite(int fd, uint64_t from, uint64_t to,
				uint64_t *sound)
{
	struct packrecord_reader reader = { .fd = fd };
	uint8_t *image = malloc(packrecord_bytes(PACKRECORD_DATA_MAX));
	enum rfs_err err = image ? RFS_ERR_OK : RFS_ERR_NOMEM;
	struct packrecord_head head;

	*sound = 0;
	while (err == RFS_ERR_OK) {
		err = packrecord_find(&reader, &from, to, &head);
		if (err != RFS_ERR_OK)
			break;
		uint64_t all = packrecord_bytes(head.bytes);
		err = disk_read(fd, image, all, from);
		if (err == RFS_ERR_OK &&
		    packrecord_is_sound(image, head.id, head.bytes)) {
			(*sound)++;
			err = disk_write(fd, image, all, from);
		}
		from += all;
	}
	free(image);
	return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
}
