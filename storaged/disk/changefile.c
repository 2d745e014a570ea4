/* Reads and writes frames and notes. Numbers are little-endian.
 *
 *	state   index, records, sum, live bytes, dead bytes (u64 each)
 *	frame   CRC32C u32, length u32, index before u64, state, records
 *	note    CRC32C u32, version u32, file u64, offset u64, state,
 *	        length u32, meta record, zeros to the end of the page
 *
 * Each checksum covers all that follows it.
 */
#include "storaged/disk/changefile.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/crc32c.h"
#include "common/os/sectors.h"
#include "storaged/disk/disk.h"

#define VERSION	   1u
#define NAME_BYTES 32
#define CRC_BYTES  4u
#define NOTE_BYTES (CHANGEFILE_HEAD_BYTES / 2)

/* --- files --- */

static void make_name(uint64_t file, char name[NAME_BYTES])
{
	snprintf(name, NAME_BYTES, "%016" PRIx64 ".changes", file);
}

/* False: the listing has no further change file. */
static bool next_file(DIR *dir, uint64_t *file, char name[NAME_BYTES])
{
	const struct dirent *entry;

	while ((entry = readdir(dir))) {
		*file = strtoull(entry->d_name, NULL, 16);
		make_name(*file, name);
		if (strcmp(name, entry->d_name) == 0)
			return true;
	}
	return false;
}

struct changefile_mark changefile_start(uint64_t index, uint64_t base_bytes)
{
	return (struct changefile_mark){.file = index,
					.offset = CHANGEFILE_HEAD_BYTES,
					.index = index,
					.live_bytes = base_bytes};
}

enum rfs_err changefile_open(int dir_fd, uint64_t file, int flags, int *fd)
{
	static const uint8_t zeros[CHANGEFILE_HEAD_BYTES];
	enum rfs_err err = RFS_ERR_OK;
	char name[NAME_BYTES];

	make_name(file, name);
	const int opened =
		openat(dir_fd, name, O_RDWR | O_CLOEXEC | flags, 0600);

	if (opened < 0)
		return rfs_err_from_errno(errno);
	if (flags & O_CREAT &&
	    lseek(opened, 0, SEEK_END) < (off_t)sizeof(zeros))
		err = disk_write(opened, zeros, sizeof(zeros), 0);
	if (err == RFS_ERR_OK) {
		*fd = opened;
		return err;
	}
	close(opened);
	unlinkat(dir_fd, name, 0);
	return err;
}

void changefile_keep(int dir_fd, uint64_t first, uint64_t last)
{
	DIR *dir = disk_list(dir_fd);
	char name[NAME_BYTES];
	uint64_t file;

	if (!dir)
		return;
	while (next_file(dir, &file, name))
		if (file < first || file > last)
			unlinkat(dir_fd, name, 0);
	closedir(dir);
}

/* --- frames --- */

static void put_state(struct writer *w, const struct changefile_mark *mark)
{
	writer_u64le(w, mark->index);
	writer_u64le(w, mark->totals.records);
	writer_u64le(w, mark->totals.sum);
	writer_u64le(w, mark->live_bytes);
	writer_u64le(w, mark->dead_bytes);
}

static void get_state(struct reader *r, struct changefile_mark *mark)
{
	mark->index = reader_u64le(r);
	mark->totals.records = reader_u64le(r);
	mark->totals.sum = reader_u64le(r);
	mark->live_bytes = reader_u64le(r);
	mark->dead_bytes = reader_u64le(r);
}

static uint32_t frame_crc(const uint8_t head[CHANGEFILE_FRAME_HEAD_BYTES],
			  struct bytes records)
{
	return crc32c(crc32c(VERSION, head + CRC_BYTES,
			     CHANGEFILE_FRAME_HEAD_BYTES - CRC_BYTES),
		      records.data, records.bytes);
}

enum rfs_err changefile_write(int fd, const struct changefile_mark *from,
			      struct bytes records, struct changefile_mark *to)
{
	uint8_t head[CHANGEFILE_FRAME_HEAD_BYTES];
	struct writer w;

	CHECK(records.bytes > 0 && records.bytes <= UINT32_MAX);
	writer_init(&w, head + CRC_BYTES, sizeof(head) - CRC_BYTES);
	writer_u32le(&w, (uint32_t)records.bytes);
	writer_u64le(&w, from->index);
	put_state(&w, to);
	writer_init(&w, head, CRC_BYTES);
	writer_u32le(&w, frame_crc(head, records));
	to->file = from->file;
	to->offset = from->offset + sizeof(head) + records.bytes;

	const enum rfs_err err =
		disk_write(fd, head, sizeof(head), from->offset);

	return err ? err
		   : disk_write(fd, records.data, records.bytes,
				from->offset + sizeof(head));
}

/* Completes a frame of which fd and from are set. Its records are in *buffer.
 */
static enum rfs_err read_frame(struct changefile_frame *frame, uint8_t **buffer)
{
	uint8_t head[CHANGEFILE_FRAME_HEAD_BYTES];
	const uint64_t start = frame->from.offset + sizeof(head);
	enum rfs_err err =
		disk_read(frame->fd, head, sizeof(head), frame->from.offset);
	struct reader r;

	if (err != RFS_ERR_OK)
		return err;
	reader_init(&r, head, sizeof(head));
	const uint32_t crc = reader_u32le(&r);
	const uint32_t bytes = reader_u32le(&r);

	if (reader_u64le(&r) != frame->from.index || bytes == 0 ||
	    (off_t)(start + bytes) > lseek(frame->fd, 0, SEEK_END))
		return RFS_ERR_CORRUPT;
	frame->to = (struct changefile_mark){.file = frame->from.file,
					     .offset = start + bytes};
	get_state(&r, &frame->to);
	free(*buffer);
	*buffer = malloc(bytes);
	if (!*buffer)
		return RFS_ERR_NOMEM;
	frame->records = (struct bytes){*buffer, bytes};
	err = disk_read(frame->fd, *buffer, bytes, start);
	return err == RFS_ERR_OK && crc != frame_crc(head, frame->records)
		       ? RFS_ERR_CORRUPT
		       : err;
}

/* NOENT: the file has no further sound frame. */
static enum rfs_err walk_file(int dir_fd, struct changefile_mark *at,
			      uint64_t index, changefile_visit *visit,
			      void *ctx)
{
	struct changefile_frame frame = {.fd = -1};
	enum rfs_err err = changefile_open(dir_fd, at->file, 0, &frame.fd);
	uint8_t *buffer = NULL;

	if (err != RFS_ERR_OK)
		return err;
	sectors_drop_cache(frame.fd);
	while (err == RFS_ERR_OK && at->index < index) {
		frame.from = *at;
		err = read_frame(&frame, &buffer);
		if (err == RFS_ERR_CORRUPT)
			err = RFS_ERR_NOENT;
		if (err == RFS_ERR_OK && visit)
			err = visit(ctx, &frame);
		if (err == RFS_ERR_OK)
			*at = frame.to;
	}
	free(buffer);
	close(frame.fd);
	return err;
}

enum rfs_err changefile_walk(int dir_fd, struct changefile_mark *at,
			     uint64_t index, changefile_visit *visit, void *ctx)
{
	while (at->index < index) {
		const enum rfs_err err =
			walk_file(dir_fd, at, index, visit, ctx);

		if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
			return err;
		if (err == RFS_ERR_OK || at->file == at->index)
			break;
		at->file = at->index;
		at->offset = CHANGEFILE_HEAD_BYTES;
	}
	return at->index == index ? RFS_ERR_OK : RFS_ERR_CORRUPT;
}

/* --- notes --- */

static uint32_t note_crc(const uint8_t page[NOTE_BYTES])
{
	return crc32c(0, page + CRC_BYTES, NOTE_BYTES - CRC_BYTES);
}

enum rfs_err changefile_save_note(int fd, const struct changefile_note *note,
				  unsigned int *copy)
{
	uint8_t page[NOTE_BYTES] = {0};
	struct writer w;

	writer_init(&w, page + CRC_BYTES, sizeof(page) - CRC_BYTES);
	writer_u32le(&w, VERSION);
	writer_u64le(&w, note->mark.file);
	writer_u64le(&w, note->mark.offset);
	put_state(&w, &note->mark);
	writer_u32le(&w, note->meta_bytes);
	writer_put(&w, note->meta, note->meta_bytes);
	writer_init(&w, page, CRC_BYTES);
	writer_u32le(&w, note_crc(page));
	for (int i = 0; i < 2; i++) {
		const enum rfs_err err = disk_write(fd, page, sizeof(page),
						    *copy * sizeof(page));

		if (err != RFS_ERR_OK)
			return err;
		if (fdatasync(fd) != 0)
			return rfs_err_from_errno(errno);
		*copy = !*copy;
	}
	return RFS_ERR_OK;
}

static bool read_note(int fd, uint64_t file, unsigned int copy,
		      struct changefile_note *note)
{
	uint8_t page[NOTE_BYTES];
	struct reader r;

	if (disk_read(fd, page, sizeof(page), copy * sizeof(page)) !=
	    RFS_ERR_OK)
		return false;
	reader_init(&r, page, sizeof(page));
	if (reader_u32le(&r) != note_crc(page) || reader_u32le(&r) != VERSION)
		return false;
	note->mark.file = reader_u64le(&r);
	note->mark.offset = reader_u64le(&r);
	get_state(&r, &note->mark);
	note->meta_bytes = reader_u32le(&r);
	reader_copy(&r, note->meta, sizeof(note->meta));
	return note->mark.file == file &&
	       note->meta_bytes <= sizeof(note->meta);
}

static bool is_later(const struct changefile_mark *a,
		     const struct changefile_mark *b)
{
	return a->index != b->index ? a->index > b->index : a->file > b->file;
}

enum rfs_err changefile_load_note(int dir_fd, uint64_t first,
				  struct changefile_note *note,
				  unsigned int *copy)
{
	DIR *dir = disk_list(dir_fd);
	enum rfs_err err = RFS_ERR_NOENT;
	struct changefile_note found;
	char name[NAME_BYTES];
	uint64_t file;
	int fd = -1;

	if (!dir)
		return RFS_ERR_IO;
	while (next_file(dir, &file, name)) {
		if (file < first)
			continue;
		if (changefile_open(dir_fd, file, 0, &fd) != RFS_ERR_OK) {
			err = RFS_ERR_IO;
			break;
		}
		for (unsigned int i = 0; i < 2; i++) {
			if (!read_note(fd, file, i, &found) ||
			    (err == RFS_ERR_OK &&
			     !is_later(&found.mark, &note->mark)))
				continue;
			*note = found;
			*copy = !i;
			err = RFS_ERR_OK;
		}
		close(fd);
	}
	closedir(dir);
	return err;
}

bool changefile_has_bad_note(int dir_fd, uint64_t first, uint64_t index)
{
	struct changefile_note note;
	unsigned int copy;
	int fd = -1;

	if (changefile_load_note(dir_fd, first, &note, &copy) != RFS_ERR_OK ||
	    note.mark.index != index ||
	    changefile_open(dir_fd, note.mark.file, 0, &fd) != RFS_ERR_OK)
		return false;
	const uint64_t file = note.mark.file;

	sectors_drop_cache(fd);
	const bool is_sound =
		read_note(fd, file, 0, &note) && read_note(fd, file, 1, &note);

	close(fd);
	return !is_sound;
}
