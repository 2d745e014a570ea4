/* The log on disk: writing it. Reading it back is wal_open.c. */
#include "raftd/disk/wal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/check.h"
#include "common/os/diskerr.h"
#include "common/os/log.h"
#include "common/os/probe.h"
#include "common/os/sectors.h"
#include "raftd/disk/wal_state.h"

static const uint8_t zeros[4 * WAL_PAGE_BYTES];

/* How many bytes of whole records fit into `room`. */
static size_t records_fitting(const uint8_t *records, size_t bytes,
			      uint64_t room)
{
	size_t fit = 0;

	while (fit < bytes) {
		size_t next = wal_record_bytes_at(records + fit);

		CHECK(next <= bytes - fit);
		if (fit + next > room)
			break;
		fit += next;
	}
	return fit;
}

void wal_span_follow(struct wal_span *span, enum wal_record_type type,
		     uint64_t index)
{
	if (type == WAL_RESET)
		*span = (struct wal_span){index, true};
	else if (index < span->first_index)
		span->first_index = index;
}

/* Apply the effect of a record to the log in memory. */
static void follow(struct wal *wal, const uint8_t *head)
{
	struct wal_segment *active = &wal->segments[wal->segment_count - 1];
	struct raft_floor last;
	struct reader r;

	reader_init(&r, head + 16, 16);
	last.index = reader_u64le(&r);
	last.term = reader_u64le(&r);
	wal_span_follow(&active->span, (enum wal_record_type)head[8],
			last.index);
	switch ((enum wal_record_type)head[8]) {
	case WAL_ENTRY:
		CHECK(last.index == wal->last_index + 1);
		wal->last_index = last.index;
		wal->latest = wal_later(wal->latest, last);
		break;
	case WAL_TRUNCATE:
		CHECK(last.index <= wal->last_index + 1);
		wal->last_index = last.index - 1;
		break;
	case WAL_RESET:
		wal->last_index = last.index;
		wal->latest = wal_later(wal->latest, last);
		for (size_t i = 0; i < wal->segment_count; i++)
			wal->segments[i].last_index = 0;
		break;
	}
	if (active->last_index < wal->last_index)
		active->last_index = wal->last_index;
}

/* Fill in the sums of a batch of whole records, and follow what they do. */
static void seal(struct wal *wal, uint8_t *records, size_t bytes)
{
	for (size_t at = 0; at < bytes;) {
		size_t length = wal_record_bytes_at(records + at);
		const struct wal_place place = {
			.log_id = wal->log_id,
			.seq = wal->segments[wal->segment_count - 1].seq,
			.offset = wal->at + at,
		};

		wal->sum = wal_record_seal(wal->sum, &place, wal->batch,
					   at + length == bytes, records + at,
					   length);
		follow(wal, records + at);
		at += length;
	}
	wal->batch++;
}

enum rfs_err wal_pwrite(int fd, const void *data, size_t bytes, uint64_t at)
{
	const uint8_t *from = data;

	while (bytes > 0) {
		ssize_t n = sectors_pwrite(fd, from, bytes, (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? diskerr() : RFS_ERR_IO;
		from += n;
		bytes -= (size_t)n;
		at += (uint64_t)n;
	}
	return RFS_ERR_OK;
}

/* Say that everything before wal->durable is durable. Not synced here: the mark
 * speaks of the past and may itself be lost. */
static enum rfs_err write_mark(struct wal *wal)
{
	const struct wal_mark_image mark = {
		.count = ++wal->mark_count,
		.durable = wal->durable,
		.latest = wal->durable_latest,
	};
	uint8_t image[WAL_MARK_BYTES];

	wal_mark_encode(wal->log_id,
			wal->segments[wal->segment_count - 1].seq, &mark,
			image);
	wal->marked = wal->durable;
	return wal_pwrite(wal->fd, image, sizeof(image),
			  WAL_PAGE_BYTES * wal_mark_slot(mark.count));
}

/* A full disk is not a broken one: the caller writes again once there is room. The
 * mark may be lost as well, so the next sync writes a new one. */
static enum rfs_err failed(struct wal *wal, const char *doing)
{
	if (diskerr() == RFS_ERR_NOSPC) {
		wal->marked = 0;
		return RFS_ERR_NOSPC;
	}
	log_errno("wal: %s segment %016jx in %s failed; what is on the disk is "
		  "unknown",
		  doing, (uintmax_t)wal->segments[wal->segment_count - 1].seq,
		  wal->dir);
	return RFS_ERR_IO;
}

enum rfs_err wal_sync(struct wal *wal)
{
	/* Within one page the mark would say little and cost a second page
	 * in every sync. */
	if (wal->durable / WAL_PAGE_BYTES != wal->marked / WAL_PAGE_BYTES &&
	    write_mark(wal) != RFS_ERR_OK)
		return failed(wal, "marking");
	wal->sync_count++;
	PROBE2(sync_start, wal->last_index, wal->at - wal->durable);
	if (fdatasync(wal->fd) != 0)
		return failed(wal, "syncing");
	PROBE1(sync_done, wal->last_index);
	wal->durable = wal->at;
	wal->durable_latest = wal->latest;
	return RFS_ERR_OK;
}

static struct wal_header next_header(const struct wal *wal)
{
	return (struct wal_header){
		.log_id = wal->log_id,
		.seq = wal->segments[wal->segment_count - 1].seq + 1,
		.prev_end = wal->at,
		.prev_sum = wal->sum,
		.last_index = wal->last_index,
		.latest = wal->latest,
	};
}

/* Make the spare the active segment. The old one must be durable. */
static enum rfs_err rotate(struct wal *wal)
{
	const struct wal_header header = next_header(wal);

	CHECK(wal->durable == wal->at);
	if (wal->spare_fd < 0)
		return RFS_ERR_FULL;
	return wal_activate_spare(wal, &header);
}

/* wal->fd has this header now, and no record. */
static void begin_segment(struct wal *wal, const struct wal_header *header,
			  uint32_t sum)
{
	wal->at = wal->durable = wal->marked = WAL_DATA_OFFSET;
	wal->durable_latest = wal->latest;
	wal->mark_count = 0;
	wal->sum = sum;
	wal->batch = 1;
	wal->segments[wal->segment_count++] = (struct wal_segment){
		.seq = header->seq,
		.bytes = wal->active_bytes,
		.last_index = header->last_index,
		.header = *header,
		.span.first_index = header->last_index + 1,
	};
}

/* May be repeated after NOSPC. */
static enum rfs_err name_spare(struct wal *wal, const char *name)
{
	if (!wal->spare_named &&
	    renameat(wal->dir_fd, "spare", wal->dir_fd, name) != 0)
		return diskerr();
	wal->spare_named = true;
	return fsync(wal->dir_fd) == 0 ? RFS_ERR_OK : diskerr();
}

enum rfs_err wal_activate_spare(struct wal *wal,
				const struct wal_header *header)
{
	uint8_t image[WAL_HEADER_BYTES];
	char name[WAL_NAME_BYTES];
	int fd = wal->spare_fd;
	struct wal_segment *grown;
	enum rfs_err err;
	uint32_t sum;

	grown = reallocarray(wal->segments, wal->segment_count + 1,
			     sizeof(*grown));
	if (grown == NULL)
		return RFS_ERR_NOMEM;
	wal->segments = grown;

	wal_segment_name(header->seq, name);
	wal_header_encode(header, image, &sum);
	err = name_spare(wal, name);
	if (err == RFS_ERR_OK)
		err = wal_pwrite(fd, image, sizeof(image), 0);
	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = diskerr();
	if (err == RFS_ERR_IO)
		log_errno("wal: beginning %s/%s", wal->dir, name);
	if (err != RFS_ERR_OK)
		return err;

	if (wal->segment_count > 0) {
		struct wal_segment *old =
			&wal->segments[wal->segment_count - 1];

		old->end = wal->at;
		old->end_sum = wal->sum;
	}
	if (wal->fd >= 0)
		close(wal->fd);
	wal->fd = fd;
	wal->spare_fd = -1;
	wal->spare_named = false;
	wal->active_bytes = wal->segment_bytes;
	begin_segment(wal, header, sum);
	return RFS_ERR_OK;
}

enum rfs_err wal_erase(int fd, bool header)
{
	const size_t from = header ? 0 : WAL_PAGE_BYTES;
	enum rfs_err err = wal_pwrite(
		fd, zeros, WAL_DATA_OFFSET + WAL_PAGE_BYTES - from, from);

	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = diskerr();
	return err;
}

enum rfs_err wal_renumber(const struct wal *wal, int fd,
			  const struct wal_header *header, uint32_t *sum)
{
	uint8_t image[WAL_HEADER_BYTES];
	enum rfs_err err =
		fsync(wal->dir_fd) == 0 ? wal_erase(fd, false) : diskerr();

	wal_header_encode(header, image, sum);
	if (err == RFS_ERR_OK)
		err = wal_pwrite(fd, image, sizeof(image), 0);
	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = diskerr();
	return err;
}

static enum rfs_err finish_wrap(struct wal *wal)
{
	const struct wal_header header = next_header(wal);
	uint32_t sum;

	if (wal_renumber(wal, wal->fd, &header, &sum) != RFS_ERR_OK)
		return failed(wal, "reusing");
	wal->wrapping = false;
	wal->segment_count = 0;
	begin_segment(wal, &header, sum);
	return RFS_ERR_OK;
}

/* The name changes first. A start that finds the old header under the new name
 * finishes the work. */
enum rfs_err wal_wrap(struct wal *wal, uint64_t compact_to)
{
	char from[WAL_NAME_BYTES], to[WAL_NAME_BYTES];

	if (wal->wrapping)
		return finish_wrap(wal);
	if (wal->segment_count > 1 || wal->spare_fd >= 0 ||
	    wal->sealed_bytes > 0 || wal->at < wal->active_bytes / 2 ||
	    wal->last_index > compact_to)
		return RFS_ERR_NOENT;
	wal_segment_name(wal->segments[0].seq, from);
	wal_segment_name(wal->segments[0].seq + 1, to);
	if (renameat(wal->dir_fd, from, wal->dir_fd, to) != 0)
		return failed(wal, "renaming");
	wal->wrapping = true;
	return finish_wrap(wal);
}

size_t wal_segments(const struct wal *wal)
{
	return wal->segment_count;
}

struct wal_extent wal_extent_of(const struct wal *wal, size_t i)
{
	const struct wal_segment *segment = &wal->segments[i];
	bool live = i + 1 == wal->segment_count;

	return (struct wal_extent){
		.seq = segment->seq,
		.header = segment->header,
		.log_id = wal->log_id,
		.end = live ? wal->durable : segment->end,
		.end_sum = live ? wal->sum : segment->end_sum,
		.live = live,
		.span = segment->span,
	};
}

enum rfs_err wal_remark(struct wal *wal)
{
	enum rfs_err err = write_mark(wal);

	if (err == RFS_ERR_OK)
		err = write_mark(wal);
	wal->sync_count++;
	if (err != RFS_ERR_OK || fdatasync(wal->fd) != 0)
		return failed(wal, "marking");
	return RFS_ERR_OK;
}

/* Zero the page in which a batch will end, if that is a new one. The kernel then
 * need not read its old content, and a start sees where the records end. */
static enum rfs_err clear_last_page(const struct wal *wal)
{
	const uint64_t end = wal->at + wal->sealed_bytes;
	const uint64_t page = end - end % WAL_PAGE_BYTES;

	if (page <= wal->at || page >= wal->active_bytes)
		return RFS_ERR_OK;
	return wal_pwrite(wal->fd, zeros, WAL_PAGE_BYTES, page);
}

/* Write and sync one batch. NOSPC: it is unknown how much of the batch is on the disk,
 * so the next call writes all of it again. */
static enum rfs_err write_sealed(struct wal *wal, const uint8_t *records)
{
	enum rfs_err err;

	if (clear_last_page(wal) != RFS_ERR_OK ||
	    wal_pwrite(wal->fd, records, wal->sealed_bytes, wal->at) !=
		    RFS_ERR_OK)
		return failed(wal, "writing");
	wal->at += wal->sealed_bytes;
	err = wal_sync(wal);
	if (err == RFS_ERR_OK)
		wal->sealed_bytes = 0;
	else
		wal->at -= wal->sealed_bytes;
	return err;
}

enum rfs_err wal_write(struct wal *wal, uint8_t *records, size_t bytes,
		       size_t *done_bytes)
{
	CHECK(!wal->damaged);
	*done_bytes = 0;
	for (;;) {
		uint8_t *rest = records + *done_bytes;
		size_t fit = wal->sealed_bytes;
		enum rfs_err err = wal->wrapping ? finish_wrap(wal) : RFS_ERR_OK;

		if (err != RFS_ERR_OK)
			return err;
		if (fit == 0) {
			fit = records_fitting(rest, bytes - *done_bytes,
					      wal->active_bytes - wal->at);
			if (fit > 0)
				seal(wal, rest, fit);
			wal->sealed_bytes = fit;
		}
		if (fit > 0)
			err = write_sealed(wal, rest);
		if (err != RFS_ERR_OK)
			return err;
		*done_bytes += fit;
		if (*done_bytes == bytes)
			return RFS_ERR_OK;
		err = rotate(wal);
		if (err != RFS_ERR_OK)
			return err;
	}
}

enum rfs_err wal_mark(struct wal *wal, bool *synced)
{
	*synced = wal->marked != wal->durable && !wal->wrapping;
	if (!*synced)
		return RFS_ERR_OK;
	wal->sync_count++;
	if (write_mark(wal) != RFS_ERR_OK || fdatasync(wal->fd) != 0)
		return failed(wal, "marking");
	return RFS_ERR_OK;
}

void wal_give_spare(struct wal *wal, int fd)
{
	CHECK(wal->spare_fd < 0);
	CHECK(fd >= 0);
	wal->spare_fd = fd;
}

bool wal_has_spare(const struct wal *wal)
{
	return wal->spare_fd >= 0;
}

uint64_t wal_room_bytes(const struct wal *wal)
{
	uint64_t room = wal->active_bytes - wal->at;

	if (wal->spare_fd >= 0)
		room += wal->segment_bytes - WAL_DATA_OFFSET;
	return room;
}

bool wal_drop_segment(struct wal *wal, uint64_t compact_to, uint64_t *seq)
{
	if (wal->segment_count < 2 || wal->segments[0].last_index > compact_to)
		return false;
	*seq = wal->segments[0].seq;
	wal->segment_count--;
	memmove(wal->segments, wal->segments + 1,
		wal->segment_count * sizeof(wal->segments[0]));
	return true;
}

enum rfs_err wal_remove_segment(const char *dir, uint64_t seq)
{
	char name[WAL_NAME_BYTES];
	char path[WAL_PATH_BYTES];

	wal_segment_name(seq, name);
	snprintf(path, sizeof(path), "%s/%s", dir, name);
	if (unlink(path) != 0) {
		log_errno("wal: removing %s", path);
		return RFS_ERR_IO;
	}
	return RFS_ERR_OK;
}

uint64_t wal_syncs(const struct wal *wal)
{
	return wal->sync_count;
}

uint64_t wal_bytes(const struct wal *wal)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < wal->segment_count; i++)
		bytes += wal->segments[i].bytes;
	return bytes;
}

/* The kernel makes a folio of the page cache as large as the write that first
 * fills it, and visits all its blocks at each later write and sync. So the
 * zeros are written in small pieces. */
static enum rfs_err write_zeros(int fd, uint64_t bytes)
{
	/* One long sync would hold up those of the log. */
	const uint64_t sync_bytes = 64 * sizeof(zeros);
	enum rfs_err err = RFS_ERR_OK;

	for (uint64_t at = 0; at < bytes && err == RFS_ERR_OK;) {
		size_t piece =
			bytes - at < sizeof(zeros) ? bytes - at : sizeof(zeros);

		err = wal_pwrite(fd, zeros, piece, at);
		at += piece;
		if (err == RFS_ERR_OK && at % sync_bytes == 0 &&
		    fdatasync(fd) != 0)
			err = rfs_err_from_errno(errno);
	}
	return err;
}

enum rfs_err wal_create_spare(const char *dir, uint64_t segment_bytes,
			      int *spare_fd)
{
	char temporary[WAL_PATH_BYTES];
	char final[WAL_PATH_BYTES];
	enum rfs_err err;
	int fd;

	snprintf(temporary, sizeof(temporary), "%s/spare.tmp", dir);
	snprintf(final, sizeof(final), "%s/spare", dir);
	fd = open(temporary, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0) {
		if (diskerr() == RFS_ERR_NOSPC)
			return RFS_ERR_NOSPC;
		log_errno("wal: creating %s", temporary);
		return RFS_ERR_IO;
	}
	err = write_zeros(fd, segment_bytes);
	if (err == RFS_ERR_OK && (fsync(fd) != 0 || rename(temporary, final)))
		err = rfs_err_from_errno(errno);
	if (err == RFS_ERR_OK) {
		*spare_fd = fd;
		return RFS_ERR_OK;
	}
	if (err != RFS_ERR_NOSPC)
		log_errno("wal: writing %s", temporary);
	close(fd);
	unlink(temporary);
	return err;
}

void wal_close(struct wal *wal)
{
	bool synced;

	if (wal == NULL)
		return;
	if (wal->fd >= 0 && !wal->damaged &&
	    wal_mark(wal, &synced) != RFS_ERR_OK)
		log_warn("wal: closed without its last mark");
	if (wal->fd >= 0)
		close(wal->fd);
	if (wal->spare_fd >= 0)
		close(wal->spare_fd);
	if (wal->dir_fd >= 0)
		close(wal->dir_fd);
	free(wal->segments);
	free(wal);
}
