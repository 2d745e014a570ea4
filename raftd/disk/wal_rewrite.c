/* Putting back what has gone bad in a segment, in its place. */
#include "common/os/diskerr.h"
#include "common/os/sectors.h"
#include "raftd/disk/wal_scrub.h"

#include <fcntl.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/os/log.h"

static int open_segment(const char *dir, const struct wal_extent *extent)
{
	char name[WAL_NAME_BYTES];
	char path[WAL_PATH_BYTES];

	wal_segment_name(extent->seq, name);
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return open(path, O_RDWR | O_CLOEXEC);
}

/* After a failed sync the content on the disk is unknown. A write that failed at
 * once has changed nothing. */
static enum rfs_err write_back(const char *dir, const struct wal_extent *extent,
			       int fd, const uint8_t *data, size_t bytes,
			       uint64_t offset)
{
	if (wal_pwrite(fd, data, bytes, offset) != RFS_ERR_OK) {
		log_errno("wal: rewriting segment %016" PRIx64 " in %s",
			  extent->seq, dir);
		return RFS_ERR_CORRUPT;
	}
	if (fdatasync(fd) != 0) {
		if (diskerr() == RFS_ERR_NOSPC)
			return RFS_ERR_NOSPC;
		log_errno("wal: syncing segment %016" PRIx64 " in %s",
			  extent->seq, dir);
		return RFS_ERR_IO;
	}
	return RFS_ERR_OK;
}

enum rfs_err wal_rewrite_header(const char *dir,
				const struct wal_extent *extent)
{
	uint8_t page[WAL_PAGE_BYTES] = { 0 };
	enum rfs_err err;
	uint32_t sum;
	int fd;

	if (extent->header.log_id == 0)
		return RFS_ERR_CORRUPT;
	fd = open_segment(dir, extent);
	if (fd < 0)
		return RFS_ERR_CORRUPT;
	wal_header_encode(&extent->header, page, &sum);
	err = write_back(dir, extent, fd, page, sizeof(page), 0);
	close(fd);
	return err;
}

/* Does what stands at `offset` on the disk continue that running sum? */
static bool continues(int fd, const struct wal_extent *extent, uint64_t offset,
		      uint32_t sum)
{
	const struct wal_place place = {
		.log_id = extent->log_id,
		.seq = extent->seq,
		.offset = offset,
	};
	uint8_t image[WAL_RECORD_HEAD_BYTES];
	struct wal_record head;
	bool fits = false;
	uint8_t *record;
	size_t bytes;

	if (offset == extent->end)
		return sum == extent->end_sum;
	if (sectors_pread(fd, image, sizeof(image), (off_t)offset) !=
		    (ssize_t)sizeof(image) ||
	    !wal_record_head(image, extent->end - offset, &place, &head))
		return false;
	bytes = wal_record_bytes(head.body_bytes);
	record = malloc(bytes);
	if (record != NULL &&
	    sectors_pread(fd, record, bytes, (off_t)offset) == (ssize_t)bytes)
		fits = wal_record_sum(sum, record, bytes) == head.sum;
	free(record);
	return fits;
}

/* Seal records in their places until what follows on the disk fits. How many
 * bytes that takes; 0: it never does. */
static size_t seal_until_it_fits(int fd, const struct wal_extent *extent,
				 const struct wal_cursor *cursor,
				 uint8_t *records, size_t bytes)
{
	uint32_t sum = cursor->sum;

	for (size_t at = 0; at < bytes;) {
		const struct wal_place place = {
			.log_id = extent->log_id,
			.seq = extent->seq,
			.offset = cursor->offset + at,
		};
		size_t length = wal_record_bytes_at(records + at);

		if (place.offset + length > extent->end)
			return 0;
		sum = wal_record_seal(sum, &place, cursor->batch, true,
				      records + at, length);
		at += length;
		if (continues(fd, extent, cursor->offset + at, sum))
			return at;
	}
	return 0;
}

enum rfs_err wal_rewrite(const char *dir, const struct wal_extent *extent,
			 const struct wal_cursor *cursor, uint8_t *records,
			 size_t bytes)
{
	enum rfs_err err = RFS_ERR_CORRUPT;
	int fd = open_segment(dir, extent);
	size_t fit;

	if (fd < 0)
		return RFS_ERR_CORRUPT;
	fit = seal_until_it_fits(fd, extent, cursor, records, bytes);
	if (fit > 0)
		err = write_back(dir, extent, fd, records, fit,
				 cursor->offset);
	close(fd);
	return err;
}
