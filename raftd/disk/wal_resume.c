/* Taking up a log that was read back: its end is made durable, then appended to.
 *
 * A record that reads back well may exist in the page cache alone. After a failed sync
 * the kernel marks the pages clean: they stay readable, the next sync does not
 * write them, and a power cut loses them. Only what stands before a mark is
 * proven to be on the disk. So all that follows the newest mark is written again
 * from memory and synced, before anybody votes or answers with it.
 *
 * Every byte is written over itself. A crash half-way therefore leaves records
 * that were durable as they are, in whichever order the disk takes the sectors.
 */
#include "raftd/disk/wal_read.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/os/log.h"

/* Zero what follows the last good record, so that it is gone for good. */
static enum rfs_err cut_tail(struct wal_reading *reading)
{
	const struct wal_image *image = &reading->images[reading->end.segment];
	uint64_t end = reading->end.offset;
	uint64_t last = wal_survey_torn_end(reading);
	struct wal *wal = reading->wal;
	uint8_t *zeros;
	enum rfs_err err;

	if (last <= end)
		return RFS_ERR_OK;

	reading->log->cut_bytes = last - end;
	log_warn("wal: %s/%s: cutting %" PRIu64
		 " bytes of a torn write at offset %" PRIu64
		 "; they were never acknowledged",
		 wal->dir, image->name, last - end, end);
	zeros = calloc(1, last - end);
	if (zeros == NULL)
		return RFS_ERR_NOMEM;
	err = wal_pwrite(wal->fd, zeros, last - end, end);
	free(zeros);
	return err;
}

/* The header too: its sync may have been the one that failed. Whole pages, for
 * the part of a page that was durable may have been lost with the rest. */
static enum rfs_err write_unproven_again(const struct wal_reading *reading)
{
	const struct wal_image *image = &reading->images[reading->end.segment];
	const struct wal *wal = reading->wal;
	uint64_t from = wal->marked / WAL_PAGE_BYTES * WAL_PAGE_BYTES;
	enum rfs_err err = RFS_ERR_OK;

	if (image->header_fault == NULL)
		err = wal_pwrite(wal->fd, image->data, WAL_HEADER_BYTES, 0);
	if (err == RFS_ERR_OK && reading->end.offset > from)
		err = wal_pwrite(wal->fd, image->data + from,
				 reading->end.offset - from, from);
	return err;
}

enum rfs_err wal_resume(struct wal_reading *reading)
{
	const struct wal_image *image = &reading->images[reading->end.segment];
	const struct wal_end *end = &reading->end;
	struct wal *wal = reading->wal;
	enum rfs_err err;

	wal->fd = openat(wal->dir_fd, image->name, O_RDWR | O_CLOEXEC);
	if (wal->fd < 0) {
		log_errno("wal: opening %s/%s", wal->dir, image->name);
		return RFS_ERR_IO;
	}
	wal->active_bytes = image->bytes;
	wal->at = end->offset;
	wal->sum = end->sum;
	/* A batch whose end was cut off goes on with new records: see was_durable(). */
	wal->batch = end->batch_ends ? end->batch + 1 : end->batch;
	err = write_unproven_again(reading);
	if (err == RFS_ERR_OK)
		err = cut_tail(reading);
	if (err != RFS_ERR_OK) {
		log_errno("wal: writing the end of %s/%s again", wal->dir,
			  image->name);
		return err;
	}
	/* The newest mark may be in the page cache alone, too: write a new one. */
	wal->durable = wal->marked;
	wal->marked = 0;
	return wal_sync(wal);
}
