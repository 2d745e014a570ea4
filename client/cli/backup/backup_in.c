/* Reads a backup file with a running CRC-64, and finds a sound copy of its end.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/cli/backup/backup_file.h"
#include "client/cli/backup/backup_packed.h"
#include "client/cli/backup/backup_stream.h"
#include "client/cli/backup/tar_head.h"
#include "client/cli/cli.h"
#include "client/cli/copy/transfer.h"
#include "client/tree/place.h"
#include "common/check.h"

#define BUFFER_BYTES	 (1024u * 1024)
#define CRC64_POLYNOMIAL UINT64_C(0xc96c5795d7870f42) /* reflected */

struct backup_in {
	struct handle file; /* its fd is -1 if the archive is missing */
	struct handle index_file;
	struct backup_seal seals[BACKUP_COPIES]; /* at 0: no such copy */
	bool has_sought_spare;
	bool has_bad_index; /* the main copy */
	uint64_t wrong_bit; /* its number in the archive; 0: none */
	bool has_loss;
	uint64_t failed_end; /* of the last read of a buffer that failed */
	bool has_said_error;
	char *path;
	struct transfer *transfer;
	bool sums_all;
	struct backup_end end;
	bool end_is_sound;     /* the last member, and the zeros */
	uint64_t summed_bytes; /* from the start */
	uint64_t crc64;	       /* of those */
	bool has_gap;	       /* the bytes after them cannot be read */
	uint8_t *buffer;
	uint64_t buffer_at;
	size_t buffer_bytes;
};

static bool read_at(int fd, void *data, size_t bytes, uint64_t offset)
{
	return pread(fd, data, bytes, (off_t)offset) == (ssize_t)bytes;
}

/* Earlier releases wrote no copy of this block. */
static bool parse_mended(char text[BACKUP_END_BYTES], struct backup_end *end)
{
	for (size_t bit = 0; bit < 8 * BACKUP_END_BYTES; bit++) {
		text[bit / 8] ^= (char)(1 << bit % 8);
		if (backup_end_parse(text, end))
			return true;
		text[bit / 8] ^= (char)(1 << bit % 8);
	}
	return false;
}

/* The tail says what a backup is; without it the file was cut off, or never
 * was one. */
static bool take_tail(struct backup_in *in)
{
	static const char zeros[BACKUP_TAIL_BYTES - 1024];
	char tail[BACKUP_TAIL_BYTES];
	const uint64_t size = in->file.attr.size;
	struct backup_end end;

	if (size < sizeof(tail) ||
	    !read_at(in->file.fd, tail, sizeof(tail), size - sizeof(tail)))
		return false;
	const bool is_parsed = backup_end_parse(tail + 512, &end);

	if ((!is_parsed && !parse_mended(tail + 512, &end)) ||
	    end.bytes != size - sizeof(tail) || end.manifest_at >= end.bytes)
		return false;
	const uint64_t checksum = tar_head_mtime(tail);

	in->end = end;
	in->end_is_sound = is_parsed &&
			   strncmp(tail, BACKUP_END_NAME, 100) == 0 &&
			   tar_head_is_sound(tail) &&
			   (checksum == 0 ||
			    checksum == backup_end_checksum(tail + 512)) &&
			   memcmp(tail + 1024, zeros, sizeof(zeros)) == 0;
	return true;
}

static enum rfs_err open_in(const char *path, struct handle *file)
{
	struct place place;
	enum rfs_err err = place_open(NULL, path, PLACE_FOLLOW, &place);

	if (err != RFS_ERR_OK)
		return err;
	if (!handle_is_open(&place.file))
		err = RFS_ERR_NOENT;
	else if (!S_ISREG(place.file.attr.mode))
		err = handle_refuse(RFS_ERR_INVALID,
				    "not a regular file; a backup is not read "
				    "in order, so copy it to one");
	else if (handle_is_open(&place.dir))
		err = place.dir.ops->open(&place.dir, place.name,
					  &place.file.attr, HANDLE_READ, file);
	else
		err = handle_reopen(&place.file, HANDLE_READ, file);
	place_close(&place);
	return err;
}

/* The second block has the cluster, the log index and the time. */
static bool begins_as_backup(const struct backup_in *in, uint64_t *first_crc64)
{
	char block[TAR_BLOCK_BYTES];

	if (!read_at(in->file.fd, block, sizeof(block), sizeof(block)))
		return false;
	*first_crc64 = backup_crc64(0, block, sizeof(block));
	return strncmp(block, MANIFEST_START, strlen(MANIFEST_START)) == 0;
}

/* Another backup may have got the archive's name since the seal was written. */
static bool is_sealed_by(const struct backup_in *in,
			 const struct backup_seal *seal)
{
	uint64_t first_crc64;

	if (in->end.bytes != 0)
		return in->end.crc64 == seal->end.crc64 ||
		       (!in->end_is_sound &&
			in->end.manifest_crc64 == seal->end.manifest_crc64);
	return !begins_as_backup(in, &first_crc64) ||
	       first_crc64 == seal->first_crc64;
}

/* The file stays open if it is this archive's, or too damaged to tell. */
static bool take_index_file(struct backup_in *in)
{
	struct handle *file = &in->index_file;
	char *real = realpath(in->path, NULL);
	char *path = backup_index_path(real != NULL ? real : in->path);
	const enum rfs_err err = open_in(path, file);
	struct backup_seal seal;

	free(path);
	free(real);
	if (err != RFS_ERR_OK)
		return false;
	if (!handle_is_open(&in->file) || file->attr.uid == in->file.attr.uid ||
	    file->attr.uid == 0) {
		if (!backup_seal_read(file->fd,
				      file->attr.size - BACKUP_SEAL_BYTES,
				      &seal))
			return false;
		if (is_sealed_by(in, &seal)) {
			in->seals[BACKUP_COPY_BESIDE] = seal;
			return true;
		}
	}
	handle_close(file);
	return false;
}

static bool take_spare(struct backup_in *in)
{
	struct backup_seal seal;
	uint64_t first_crc64;

	if (!in->has_sought_spare &&
	    (in->end.bytes != 0 || begins_as_backup(in, &first_crc64)) &&
	    backup_index_find_spare(in->file.fd, in->file.attr.size, &seal))
		in->seals[BACKUP_COPY_SPARE] = seal;
	in->has_sought_spare = true;
	return in->seals[BACKUP_COPY_SPARE].at != 0;
}

static bool find_end(struct backup_in *in)
{
	if (!take_tail(in) && backup_packed_state(in->path) != NULL)
		return false;
	if (take_index_file(in))
		in->end = in->seals[BACKUP_COPY_BESIDE].end;
	else if (!in->end_is_sound && take_spare(in))
		in->end = in->seals[BACKUP_COPY_SPARE].end;
	return in->end.bytes != 0;
}

static struct backup_in *new_in(const char *path, enum rfs_err *err)
{
	struct backup_in *in = calloc(1, sizeof(*in));

	CHECK(in != NULL);
	in->path = strdup(path);
	CHECK(in->path != NULL);
	in->file.fd = -1;
	*err = open_in(backup_stream_path(path), &in->file);
	return in;
}

static void say_no_end(const struct backup_in *in)
{
	const uint64_t size = in->file.attr.size;
	char last;

	if (backup_packed_say(in->path))
		return;
	errno = ENOENT;
	if (!handle_is_open(&in->file) ||
	    (size > 0 && pread(in->file.fd, &last, 1, (off_t)size - 1) < 0))
		cli_fail_errno(in->path);
	else
		backup_say(in->path, "not a complete backup",
			   "its end is missing or damaged, and no copy of its "
			   "index is found; tar(1) may still unpack files");
}

struct backup_in *backup_in_open(const char *path)
{
	enum rfs_err err;
	struct backup_in *in = new_in(path, &err);

	if (err != RFS_ERR_OK && err != RFS_ERR_NOENT)
		cli_fail_handle(path, err);
	else if (find_end(in))
		return in;
	else
		say_no_end(in);
	backup_in_close(in);
	return NULL;
}

struct backup_in *backup_in_open_bare(const char *path)
{
	enum rfs_err err;
	struct backup_in *in = new_in(path, &err);
	uint64_t first_crc64;

	if (err == RFS_ERR_OK &&
	    (in->file.attr.size == 0 || begins_as_backup(in, &first_crc64)))
		return in;
	backup_in_close(in);
	return NULL;
}

bool backup_in_has_crc64(const char *path, uint64_t crc64)
{
	enum rfs_err err;
	struct backup_in *in = new_in(path, &err);
	const bool has = (err == RFS_ERR_OK || err == RFS_ERR_NOENT) &&
			 find_end(in) && in->end.crc64 == crc64;

	backup_in_close(in);
	return has;
}

const char *backup_in_damage(const struct backup_in *in)
{
	if (!handle_is_open(&in->file))
		return "the archive is missing, and only its index file is "
		       "left";
	if (in->end.bytes == 0)
		return "it has no index";
	if (in->file.attr.size < in->end.bytes + BACKUP_TAIL_BYTES)
		return "the archive is cut off";
	if (!in->end_is_sound)
		return "its end has changed";
	return in->has_bad_index ? "its index has changed" : NULL;
}

void backup_in_note_loss(struct backup_in *in)
{
	in->has_loss = true;
}

bool backup_in_has_loss(const struct backup_in *in)
{
	return in->has_loss;
}

bool backup_in_has_bad_index_file(const struct backup_in *in)
{
	const struct backup_seal *seal = &in->seals[BACKUP_COPY_BESIDE];

	return handle_is_open(&in->index_file) &&
	       (seal->at == 0 ||
		!backup_index_is_sound(in->index_file.fd, seal));
}

void backup_in_close(struct backup_in *in)
{
	if (in == NULL)
		return;
	handle_close(&in->file);
	handle_close(&in->index_file);
	free(in->buffer);
	free(in->path);
	free(in);
}

const struct backup_end *backup_in_end(const struct backup_in *in)
{
	return &in->end;
}

const char *backup_in_path(const struct backup_in *in)
{
	return in->path;
}

/* A bad sector may fail a large read as a whole. Its neighbours are then read
 * one by one. */
static ssize_t read_some(struct backup_in *in, uint64_t offset)
{
	if (offset >= in->failed_end ||
	    offset + BUFFER_BYTES < in->failed_end) {
		const ssize_t got = TEMP_FAILURE_RETRY(pread(
			in->file.fd, in->buffer, BUFFER_BYTES, (off_t)offset));

		if (got >= 0)
			return got;
		in->failed_end = offset + BUFFER_BYTES;
	}
	return TEMP_FAILURE_RETRY(pread(
		in->file.fd, in->buffer,
		TAR_BLOCK_BYTES - offset % TAR_BLOCK_BYTES, (off_t)offset));
}

static ssize_t fill(struct backup_in *in, uint64_t offset)
{
	if (in->buffer == NULL)
		in->buffer = malloc(BUFFER_BYTES);
	CHECK(in->buffer != NULL);
	const ssize_t got =
		handle_is_open(&in->file) ? read_some(in, offset) : 0;

	if (got < 0 && !in->has_said_error)
		cli_fail_errno(in->path);
	in->has_said_error |= got < 0;
	in->buffer_at = offset;
	in->buffer_bytes = got > 0 ? (size_t)got : 0;
	return got;
}

/* Extend the CRC at least to this offset. */
static void sum_up_to(struct backup_in *in, uint64_t offset)
{
	while (in->summed_bytes < offset && !in->has_gap) {
		const uint64_t left = in->end.bytes - in->summed_bytes;

		in->has_gap = fill(in, in->summed_bytes) <= 0;
		const size_t part =
			in->buffer_bytes < left ? in->buffer_bytes : left;

		in->crc64 = backup_crc64(in->crc64, in->buffer, part);
		in->summed_bytes += part;
		if (in->transfer != NULL)
			transfer_add_done(in->transfer, part);
	}
}

/* A reader of some parts must not wait for the whole file. */
static void sum_before_read(struct backup_in *in, uint64_t offset)
{
	if (in->sums_all && offset < in->end.manifest_at)
		sum_up_to(in, offset + 1);
}

static bool is_buffered(const struct backup_in *in, uint64_t offset)
{
	return offset >= in->buffer_at &&
	       offset - in->buffer_at < in->buffer_bytes;
}

ssize_t backup_in_read(struct backup_in *in, uint64_t offset, const void **data)
{
	sum_before_read(in, offset);
	if (!is_buffered(in, offset)) {
		ssize_t got = fill(in, offset);

		if (got <= 0)
			return got;
	}
	*data = in->buffer + (offset - in->buffer_at);
	return (ssize_t)(in->buffer_bytes - (offset - in->buffer_at));
}

bool backup_in_copy(struct backup_in *in, uint64_t offset, void *data,
		    size_t bytes)
{
	while (bytes > 0) {
		sum_before_read(in, offset);
		if (!is_buffered(in, offset))
			return read_at(in->file.fd, data, bytes, offset);
		const size_t at = offset - in->buffer_at;
		const size_t part = MIN(bytes, in->buffer_bytes - at);

		data = mempcpy(data, in->buffer + at, part);
		offset += part;
		bytes -= part;
	}
	return true;
}

struct stream {
	int fd;
	uint64_t offset;
	uint64_t left_bytes;
	uint64_t wrong_bit;
};

static ssize_t read_stream(void *cookie, char *data, size_t bytes)
{
	struct stream *stream = cookie;

	bytes = MIN(bytes, stream->left_bytes);
	if (bytes > 0 && !read_at(stream->fd, data, bytes, stream->offset))
		return -1;
	const uint64_t wrong_at = stream->wrong_bit / 8 - stream->offset;

	if (stream->wrong_bit != 0 && wrong_at < bytes)
		((uint8_t *)data)[wrong_at] ^=
			(uint8_t)(1u << stream->wrong_bit % 8);
	stream->offset += bytes;
	stream->left_bytes -= bytes;
	return (ssize_t)bytes;
}

static int close_stream(void *cookie)
{
	free(cookie);
	return 0;
}

FILE *backup_in_stream(struct backup_in *in, enum backup_copy copy,
		       uint64_t offset, uint64_t bytes)
{
	if (copy == BACKUP_COPY_SPARE)
		take_spare(in);
	if (copy == BACKUP_COPY_BESIDE || copy == BACKUP_COPY_SPARE) {
		in->has_bad_index = true;
		if (in->seals[copy].at == 0)
			return NULL;
		offset -= in->end.bytes - in->seals[copy].at;
	}
	const int fd =
		copy == BACKUP_COPY_BESIDE ? in->index_file.fd : in->file.fd;
	const cookie_io_functions_t calls = {.read = read_stream,
					     .close = close_stream};
	struct stream *stream = malloc(sizeof(*stream));

	CHECK(stream != NULL);
	*stream = (struct stream){fd, offset, bytes, in->wrong_bit};
	in->wrong_bit = 0;
	FILE *file = fopencookie(stream, "r", calls);

	CHECK(file != NULL);
	return file;
}

/* A CRC is linear, so the effect of a bit depends only on its distance from the
 * end. Other damage to 1 GiB passes for one bit with a chance of 1 in 2^31. */
bool backup_in_mend(struct backup_in *in, uint64_t offset, uint64_t bytes,
		    uint64_t difference)
{
	uint64_t effect = 1;

	for (uint64_t bit = 8 * bytes; bit-- > 0;) {
		effect = (effect >> 1) ^ (CRC64_POLYNOMIAL * (effect & 1));
		if (effect == difference) {
			in->wrong_bit = 8 * offset + bit;
			return true;
		}
	}
	return false;
}

void backup_in_sum_all(struct backup_in *in, struct transfer *transfer)
{
	in->sums_all = true;
	in->transfer = transfer;
}

bool backup_in_is_sound(struct backup_in *in)
{
	sum_up_to(in, in->end.bytes);
	return !in->has_gap && in->crc64 == in->end.crc64 && in->end_is_sound;
}

/* The command that writes a stream may have failed, and a pipe hides its exit
 * status. So a stream counts only if every byte is right. */
static bool is_whole_stream(const char *operand)
{
	const char *packed = backup_packed_state(backup_stream_path(operand));
	enum rfs_err err;
	struct backup_in *in = new_in(operand, &err);
	const bool is_whole =
		err == RFS_ERR_OK && take_tail(in) && backup_in_is_sound(in);

	if (err != RFS_ERR_OK)
		cli_fail_handle(operand, err);
	else if (in->file.attr.size == 0)
		backup_say(operand, "not used",
			   "the stream is empty; check the command that "
			   "writes it");
	else if (!is_whole && packed != NULL)
		backup_say(
			operand, packed,
			"unpack the stream first, as in: age -d -i KEY FILE | "
			"raftfs ...");
	else if (!is_whole)
		backup_say(operand, "not used",
			   "the stream is cut off, damaged, or no backup; to "
			   "get what is left, write it into a file and name "
			   "that file");
	backup_in_close(in);
	return is_whole;
}

bool backup_in_take_streams(char *const *operands, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (backup_stream_is(operands[i]) &&
		    !(backup_stream_save(operands[i]) &&
		      is_whole_stream(operands[i])))
			return false;
	return true;
}
