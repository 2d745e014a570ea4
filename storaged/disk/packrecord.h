/* The format of one record in a pack file.
 *
 *	head	magic, bytes, id, CRC32C of id and data, CRC32C of the head
 *	data	padded with zeros to a multiple of 8 bytes
 *
 * Pure, but for packrecord_rewrite(). Any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_PACKRECORD_H
#define RAFTFS_STORAGED_DISK_PACKRECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define PACKRECORD_HEAD_BYTES 24u
#define PACKRECORD_ALIGN      8u
#define PACKRECORD_DATA_MAX   (1024u * 1024)

struct packrecord_head {
	uint32_t bytes; /* length of the data: 1..PACKRECORD_DATA_MAX */
	uint64_t id;
	uint32_t data_crc;
};

/* Returns the size in the file of a record that has data_bytes of data. */
uint64_t packrecord_bytes(uint32_t data_bytes);

/* Encodes a record, with head and data, into `image`. `image` must have
 * packrecord_bytes(bytes) bytes, all zero. */
void packrecord_make(uint8_t *image, uint64_t id, const void *data,
		     uint32_t bytes);

/* Decodes a record's head. Returns false if `image` is not a valid head. */
bool packrecord_head(const uint8_t image[PACKRECORD_HEAD_BYTES],
		     struct packrecord_head *head);

/* Returns true if head and data are what was written for this id. */
bool packrecord_is_sound(const uint8_t *image, uint64_t id, uint32_t bytes);

/* A read buffer for packrecord_find(), which scans a pack file for record
 * heads. Set `fd`, and zero the other fields. */
struct packrecord_reader {
	int fd;
	uint32_t bad_count; /* reads of a sector that failed */
	uint64_t offset;    /* file offset of `piece` */
	size_t bytes;
	uint8_t piece[8192];
};

/* Finds the first record at or after *offset that ends before `end`. Sets *head
 * to its head and *offset to its place. Records are aligned, so damaged parts
 * and unreadable sectors can be skipped. Returns NOENT if there is no such
 * record, and IO if many sectors are unreadable. */
RFS_MUST_USE enum rfs_err packrecord_find(struct packrecord_reader *reader,
					  uint64_t *offset, uint64_t end,
					  struct packrecord_head *head);

/* Write all records in [from, to) of the file once more, with the same bytes at
 * the same place. After a failed sync, Linux treats the bytes in its cache as
 * written; this call makes the next sync really write them. *sound counts the
 * records that were still whole. Blocks. IO, NOSPC, NOMEM (not logged). */
RFS_MUST_USE enum rfs_err packrecord_rewrite(int fd, uint64_t from, uint64_t to,
					     uint64_t *sound);

#endif
