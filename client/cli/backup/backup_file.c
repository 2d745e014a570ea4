/* Buffered I/O of a backup file with a running CRC-64. A new file gets its name
 * only when it is complete. */
#include "client/cli/backup/backup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <isa-l/crc64.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/cli/copy/transfer.h"
#include "client/tree/place.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "client/cli/backup/tar_head.h"

#define BUFFER_BYTES (1024u * 1024)
#define END_FORMAT                                                             \
	"raftfs-end 1\nmanifest %020" PRIu64 "\nbytes %020" PRIu64             \
	"\ncrc64 %016" PRIx64 "\nmanifest-crc64 %016" PRIx64 "\n"

void backup_say(const char *file, const char *name, const char *what)
{
	fprintf(stderr, "raftfs: ");
	quote_print(stderr, file);
	fprintf(stderr, ": ");
	quote_print(stderr, name);
	fprintf(stderr, ": %s\n", what);
}

void backup_end_format(const struct backup_end *end,
		       char text[BACKUP_END_BYTES])
{
	memset(text, 0, BACKUP_END_BYTES);
	snprintf(text, BACKUP_END_BYTES, END_FORMAT, end->manifest_at,
		 end->bytes, end->crc64, end->manifest_crc64);
}

uint64_t backup_crc64(uint64_t crc64, const void *data, size_t bytes)
{
	return crc64_ecma_refl(crc64, data, bytes);
}

bool backup_end_parse(const char text[BACKUP_END_BYTES], struct backup_end *end)
{
	char again[BACKUP_END_BYTES];
	char copy[BACKUP_END_BYTES + 1];

	memcpy(copy, text, BACKUP_END_BYTES);
	copy[BACKUP_END_BYTES] = '\0';
	if (sscanf(copy,
		   "raftfs-end 1\nmanifest %" SCNu64 "\nbytes %" SCNu64
		   "\ncrc64 %" SCNx64 "\nmanifest-crc64 %" SCNx64,
		   &end->manifest_at, &end->bytes, &end->crc64,
		   &end->manifest_crc64) != 4)
		return false;
	/* Each byte counts, also those that sscanf() passes over. */
	backup_end_format(end, again);
	return memcmp(again, text, BACKUP_END_BYTES) == 0;
}

/* --- writing --- */

struct backup_out {
	struct handle file;
	char path[PATH_MAX];
	struct place place;
	char unfinished[RAFTFS_NAME_MAX + 1]; /* in place.dir; "": none */
	uint8_t *buffer;
	size_t used;
	size_t summed; /* the part of `used` that crc64 covers */
	uint64_t bytes;
	uint64_t crc64;
	bool failed;
	bool lacks_room;
};

/* The backup whose file a signal has to remove, or NULL. */
static const struct backup_out *_Atomic to_remove;

static void on_signal(int number)
{
	const struct backup_out *out = to_remove;

	if (out != NULL)
		unlinkat(out->place.dir.fd, out->unfinished, 0);
	_exit(128 + number);
}

/* A signal that is ignored, as under nohup(1), stays ignored. */
static void remove_on_signal(const struct backup_out *out)
{
	static const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
	const struct sigaction action = {.sa_handler = on_signal};
	struct sigaction before;

	to_remove = out;
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &before) == 0 &&
		    before.sa_handler != SIG_IGN)
			sigaction(numbers[i], &action, NULL);
}

/* A backup locks its file. Another one may have renamed or removed the file
 * before the lock was taken. */
static enum rfs_err lock_named(const struct handle *dir, const char *name,
			       const struct handle *file)
{
	struct handle named = {.ops = NULL};

	if (flock(file->fd, LOCK_EX | LOCK_NB) != 0) {
		if (errno != EWOULDBLOCK)
			return handle_error_of_host();
	} else if (dir->ops->open(dir, name, NULL, HANDLE_LOOK, &named) ==
		   RFS_ERR_OK) {
		const bool is_same = handle_is_same(file, &named);

		handle_close(&named);
		if (is_same)
			return RFS_ERR_OK;
	}
	return handle_refuse(RFS_ERR_BUSY, "another backup is writing it");
}

/* The file of a killed backup is never used again: somebody may have it open.
 * NFS locks only a file that is open for writing. */
static enum rfs_err remove_leftover(const struct handle *dir, const char *name)
{
	struct handle seen, file = {.ops = NULL};
	enum rfs_err err = dir->ops->open(dir, name, NULL, HANDLE_LOOK, &seen);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	if (!S_ISREG(seen.attr.mode) || seen.attr.uid != dir->who.uid)
		err = handle_refuse(RFS_ERR_EXIST,
				    "%s is not from a backup of this user; "
				    "remove it, or choose another name",
				    name);
	else
		err = dir->ops->open(dir, name, &seen.attr, HANDLE_WRITE,
				     &file);
	if (err == RFS_ERR_OK)
		err = lock_named(dir, name, &file);
	if (err == RFS_ERR_OK)
		err = dir->ops->remove(dir, name, false);
	handle_close(&file);
	handle_close(&seen);
	return err;
}

static enum rfs_err open_new(struct backup_out *out)
{
	const struct raftfs_new as = {.mode = S_IFREG | 0600};
	const struct handle *dir = &out->place.dir;
	char name[sizeof(out->unfinished)];

	if (out->place.wants_dir)
		return RFS_ERR_NOTDIR;
	if (snprintf(name, sizeof(name), "%s.unfinished", out->place.name) >=
	    (int)sizeof(name))
		return RFS_ERR_NAMETOOLONG;
	enum rfs_err err = remove_leftover(dir, name);

	if (err == RFS_ERR_OK)
		err = dir->ops->make(dir, name, &as, NULL, &out->file);
	if (err == RFS_ERR_OK)
		err = lock_named(dir, name, &out->file);
	if (err != RFS_ERR_OK)
		return err;
	memcpy(out->unfinished, name, sizeof(name));
	remove_on_signal(out);
	return RFS_ERR_OK;
}

static enum rfs_err open_existing(struct backup_out *out)
{
	const struct handle *dir = &out->place.dir, *file = &out->place.file;

	if (S_ISREG(file->attr.mode) || S_ISDIR(file->attr.mode))
		return S_ISDIR(file->attr.mode) ? RFS_ERR_ISDIR : RFS_ERR_EXIST;
	/* Without a directory it is a descriptor of ours: /dev/stdout. */
	if (handle_is_open(dir) && file->attr.uid != dir->who.uid &&
	    file->attr.uid != 0 && !place_is_private(dir, dir->who.uid))
		return handle_refuse(RFS_ERR_ACCESS,
				     "it belongs to another user, who could "
				     "read the backup; redirect stdout if you "
				     "want that");
	return handle_reopen(file, HANDLE_WRITE, &out->file);
}

static enum rfs_err open_out(struct backup_out *out, const char *path)
{
	if (strcmp(path, "-") == 0)
		return isatty(STDOUT_FILENO)
			       ? handle_refuse(RFS_ERR_INVALID,
					       "a backup is not for a "
					       "terminal: redirect stdout")
			       : handle_open_stream(STDOUT_FILENO, &out->file);
	enum rfs_err err = place_open(NULL, path, PLACE_FOLLOW, &out->place);

	if (err != RFS_ERR_OK)
		return err;
	return handle_is_open(&out->place.file) ? open_existing(out)
						: open_new(out);
}

struct backup_out *backup_out_new(const char *path)
{
	struct backup_out *out = calloc(1, sizeof(*out));

	if (out == NULL) {
		cli_fail(path, RFS_ERR_NOMEM);
		return NULL;
	}
	snprintf(out->path, sizeof(out->path), "%s", path);
	out->buffer = malloc(BUFFER_BYTES);
	enum rfs_err err =
		out->buffer != NULL ? open_out(out, path) : RFS_ERR_NOMEM;

	if (err == RFS_ERR_OK)
		return out;
	cli_fail_handle(path, err);
	backup_out_free(out);
	return NULL;
}

static void flush(struct backup_out *out)
{
	size_t done = 0;

	(void)backup_out_crc64(out);
	while (done < out->used && !out->failed) {
		ssize_t part = write(out->file.fd, out->buffer + done,
				     out->used - done);

		if (part >= 0) {
			done += (size_t)part;
		} else if (errno != EINTR) {
			out->failed = true;
			out->lacks_room = errno == ENOSPC || errno == EDQUOT;
			cli_fail_errno(out->path);
		}
	}
	out->used = out->summed = 0;
}

bool backup_out_write(struct backup_out *out, const void *data, size_t bytes)
{
	const uint8_t *from = data;

	out->bytes += bytes;
	while (bytes > 0 && !out->failed) {
		size_t part = BUFFER_BYTES - out->used;

		if (part > bytes)
			part = bytes;
		memcpy(out->buffer + out->used, from, part);
		out->used += part;
		from += part;
		bytes -= part;
		if (out->used == BUFFER_BYTES)
			flush(out);
	}
	return !out->failed;
}

bool backup_out_lacks_room(const struct backup_out *out)
{
	return out->lacks_room;
}

uint64_t backup_out_bytes(const struct backup_out *out)
{
	return out->bytes;
}

uint64_t backup_out_crc64(struct backup_out *out)
{
	out->crc64 = backup_crc64(out->crc64, out->buffer + out->summed,
				  out->used - out->summed);
	out->summed = out->used;
	return out->crc64;
}

bool backup_out_rewind(struct backup_out *out, uint64_t bytes, uint64_t crc64)
{
	if (out->unfinished[0] == '\0')
		return false;
	flush(out);
	if (!out->failed && (ftruncate(out->file.fd, (off_t)bytes) != 0 ||
			     lseek(out->file.fd, (off_t)bytes, SEEK_SET) < 0)) {
		out->failed = true;
		cli_fail_errno(out->path);
	}
	out->bytes = bytes;
	out->crc64 = crc64;
	return !out->failed;
}

static void forget_unfinished(struct backup_out *out)
{
	to_remove = NULL;
	out->unfinished[0] = '\0';
}

/* A file that got this name meanwhile is kept. The name is durable once the
 * directory is. */
static enum rfs_err give_name(struct backup_out *out)
{
	const struct handle *dir = &out->place.dir;
	enum rfs_err err = out->file.ops->sync(&out->file);

	if (err == RFS_ERR_OK)
		err = dir->ops->rename(dir, out->unfinished, out->place.name,
				       false);
	if (err != RFS_ERR_OK)
		return err;
	forget_unfinished(out);
	return dir->ops->sync(dir);
}

bool backup_out_finish(struct backup_out *out)
{
	enum rfs_err err = RFS_ERR_OK;

	flush(out);
	if (out->failed)
		return false;
	if (out->unfinished[0] != '\0') {
		err = give_name(out);
	} else {
		/* A tape reports errors at the last close. */
		out->file.ops = NULL;
		if (close(out->file.fd) != 0)
			err = handle_error_of_host();
	}
	out->failed = err != RFS_ERR_OK;
	out->lacks_room = err == RFS_ERR_NOSPC || err == RFS_ERR_DQUOT;
	if (out->failed)
		cli_fail_handle(out->path, err);
	return !out->failed;
}

void backup_out_free(struct backup_out *out)
{
	if (out == NULL)
		return;
	if (out->unfinished[0] != '\0') {
		(void)out->place.dir.ops->remove(&out->place.dir,
						 out->unfinished, false);
		forget_unfinished(out);
	}
	handle_close(&out->file);
	place_close(&out->place);
	free(out->buffer);
	free(out);
}

/* --- reading --- */

struct backup_in {
	struct handle file;
	char *path;
	struct transfer *transfer;
	bool sums_all;
	struct backup_end end;
	bool end_is_sound; /* the header of the last member, and the zeros */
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

/* The tail says what a backup is; without it the file was cut off, or never
 * was one. */
static bool take_tail(struct backup_in *in)
{
	static const char zeros[BACKUP_TAIL_BYTES - 1024];
	char tail[BACKUP_TAIL_BYTES];
	const uint64_t size = in->file.attr.size;

	errno = 0;
	if (size < sizeof(tail) ||
	    !read_at(in->file.fd, tail, sizeof(tail), size - sizeof(tail)))
		return false;
	in->end_is_sound = strncmp(tail, BACKUP_END_NAME, 100) == 0 &&
			   tar_head_is_sound(tail) &&
			   memcmp(tail + 1024, zeros, sizeof(zeros)) == 0;
	return backup_end_parse(tail + 512, &in->end) &&
	       in->end.bytes == size - sizeof(tail) &&
	       in->end.manifest_at < in->end.bytes;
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

struct backup_in *backup_in_open(const char *path)
{
	struct backup_in *in = calloc(1, sizeof(*in));

	if (in == NULL) {
		cli_fail(path, RFS_ERR_NOMEM);
		return NULL;
	}
	in->path = strdup(path);
	enum rfs_err err =
		in->path != NULL ? open_in(path, &in->file) : RFS_ERR_NOMEM;

	if (err == RFS_ERR_OK && take_tail(in))
		return in;
	if (err != RFS_ERR_OK)
		cli_fail_handle(path, err);
	else if (errno != 0)
		cli_fail_errno(path);
	else
		fprintf(stderr,
			"raftfs: %s: not a complete backup: its end is missing "
			"or damaged\n",
			path);
	backup_in_close(in);
	return NULL;
}

bool backup_in_has_crc64(const char *path, uint64_t crc64)
{
	struct backup_in in = {.path = NULL};
	const bool has = open_in(path, &in.file) == RFS_ERR_OK &&
			 take_tail(&in) && in.end.crc64 == crc64;

	handle_close(&in.file);
	return has;
}

void backup_in_close(struct backup_in *in)
{
	if (in == NULL)
		return;
	handle_close(&in->file);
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

static ssize_t fill(struct backup_in *in, uint64_t offset)
{
	ssize_t got;

	if (in->buffer == NULL)
		in->buffer = malloc(BUFFER_BYTES);
	CHECK(in->buffer != NULL);
	do
		got = pread(in->file.fd, in->buffer, BUFFER_BYTES,
			    (off_t)offset);
	while (got < 0 && errno == EINTR);
	if (got < 0)
		cli_fail_errno(in->path);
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
};

static ssize_t read_stream(void *cookie, char *data, size_t bytes)
{
	struct stream *stream = cookie;

	bytes = MIN(bytes, stream->left_bytes);
	if (bytes > 0 && !read_at(stream->fd, data, bytes, stream->offset))
		return -1;
	stream->offset += bytes;
	stream->left_bytes -= bytes;
	return (ssize_t)bytes;
}

static int close_stream(void *cookie)
{
	free(cookie);
	return 0;
}

FILE *backup_in_stream(struct backup_in *in, uint64_t offset, uint64_t bytes)
{
	const cookie_io_functions_t calls = {.read = read_stream,
					     .close = close_stream};
	struct stream *stream = malloc(sizeof(*stream));

	CHECK(stream != NULL);
	*stream = (struct stream){in->file.fd, offset, bytes};
	FILE *file = fopencookie(stream, "r", calls);

	CHECK(file != NULL);
	return file;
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
