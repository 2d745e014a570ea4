/* Buffers, a running CRC-64, and the name that comes last. */
#include "client/cli/backup_file.h"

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
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/cli/quote.h"
#include "client/cli/tar_head.h"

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
	int fd;
	char path[PATH_MAX];
	char unfinished[PATH_MAX]; /* "": written under its own name */
	uint8_t *buffer;
	size_t used;
	uint64_t bytes;
	uint64_t crc64;
	bool failed;
};

/* The file that a signal has to remove; "" if there is none. */
static char to_remove[PATH_MAX];

static void on_signal(int number)
{
	if (to_remove[0] != '\0')
		unlink(to_remove);
	_exit(128 + number);
}

static void remove_on_signal(const char *path)
{
	const struct sigaction action = {.sa_handler = on_signal};

	snprintf(to_remove, sizeof(to_remove), "%s", path);
	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGHUP, &action, NULL);
}

/* The file may be what a killed backup left, or another one is writing it. That
 * one may also have renamed it since it was opened here. */
static bool is_ours_alone(const struct backup_out *out)
{
	struct stat named, opened;

	if (flock(out->fd, LOCK_EX | LOCK_NB) != 0) {
		if (errno == EWOULDBLOCK)
			errno = EBUSY;
		return false;
	}
	if (stat(out->unfinished, &named) != 0 || fstat(out->fd, &opened) != 0)
		return false;
	errno = EBUSY;
	return named.st_ino == opened.st_ino && named.st_dev == opened.st_dev &&
	       ftruncate(out->fd, 0) == 0;
}

static bool open_new(struct backup_out *out)
{
	int bytes = snprintf(out->unfinished, sizeof(out->unfinished),
			     "%s.unfinished", out->path);

	if (bytes >= (int)sizeof(out->unfinished)) {
		errno = ENAMETOOLONG;
		return false;
	}
	out->fd = open(out->unfinished,
		       O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (out->fd < 0)
		return false;
	if (!is_ours_alone(out)) {
		int why = errno;

		close(out->fd);
		out->fd = -1;
		errno = why;
		return false;
	}
	remove_on_signal(out->unfinished);
	return true;
}

static bool open_out(struct backup_out *out)
{
	struct stat st;

	if (strcmp(out->path, "-") == 0) {
		if (isatty(STDOUT_FILENO)) {
			fprintf(stderr, "raftfs: a backup is not for a "
					"terminal: redirect stdout\n");
			return false;
		}
		out->fd = dup(STDOUT_FILENO);
	} else if (stat(out->path, &st) != 0) {
		(void)!open_new(out);
	} else if (S_ISREG(st.st_mode) || S_ISDIR(st.st_mode)) {
		errno = S_ISDIR(st.st_mode) ? EISDIR : EEXIST;
	} else {
		out->fd = open(out->path, O_WRONLY | O_CLOEXEC);
	}
	if (out->fd < 0 && errno == EBUSY)
		backup_say("backup", out->path, "another backup is writing it");
	else if (out->fd < 0)
		cli_fail_errno(out->path);
	return out->fd >= 0;
}

struct backup_out *backup_out_new(const char *path)
{
	struct backup_out *out = calloc(1, sizeof(*out));

	if (out == NULL) {
		cli_fail(path, RFS_ERR_NOMEM);
		return NULL;
	}
	out->fd = -1;
	snprintf(out->path, sizeof(out->path), "%s", path);
	out->buffer = malloc(BUFFER_BYTES);
	if (out->buffer != NULL && open_out(out))
		return out;
	backup_out_free(out);
	return NULL;
}

static void flush(struct backup_out *out)
{
	size_t done = 0;

	out->crc64 = backup_crc64(out->crc64, out->buffer, out->used);
	while (done < out->used && !out->failed) {
		ssize_t part =
			write(out->fd, out->buffer + done, out->used - done);

		if (part >= 0) {
			done += (size_t)part;
		} else if (errno != EINTR) {
			out->failed = true;
			cli_fail_errno(out->path);
		}
	}
	out->used = 0;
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

uint64_t backup_out_bytes(const struct backup_out *out)
{
	return out->bytes;
}

uint64_t backup_out_crc64(const struct backup_out *out)
{
	return backup_crc64(out->crc64, out->buffer, out->used);
}

/* The name is durable once the directory is. */
static bool sync_dir_of(const char *path)
{
	char dir[PATH_MAX];
	char *slash;

	snprintf(dir, sizeof(dir), "%s", path);
	slash = strrchr(dir, '/');
	if (slash == NULL)
		snprintf(dir, sizeof(dir), ".");
	else
		slash[slash == dir ? 1 : 0] = '\0';
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool ok = fd >= 0 && fsync(fd) == 0;

	if (fd >= 0)
		close(fd);
	return ok;
}

/* Keeps a file that got this name meanwhile, if the file system can. */
static bool give_name(const struct backup_out *out)
{
	if (renameat2(AT_FDCWD, out->unfinished, AT_FDCWD, out->path,
		      RENAME_NOREPLACE) == 0)
		return true;
	return errno == EINVAL && rename(out->unfinished, out->path) == 0;
}

bool backup_out_finish(struct backup_out *out)
{
	flush(out);
	if (out->failed)
		return false;
	if (out->unfinished[0] == '\0') {
		int fd = out->fd;

		out->fd = -1;
		if (close(fd) == 0)
			return true;
	} else if (fsync(out->fd) == 0 && give_name(out)) {
		out->unfinished[0] = '\0';
		to_remove[0] = '\0';
		if (sync_dir_of(out->path))
			return true;
	}
	out->failed = true;
	cli_fail_errno(out->path);
	return false;
}

void backup_out_free(struct backup_out *out)
{
	if (out == NULL)
		return;
	if (out->fd >= 0)
		close(out->fd);
	if (out->fd >= 0 && out->unfinished[0] != '\0') {
		unlink(out->unfinished);
		to_remove[0] = '\0';
	}
	free(out->buffer);
	free(out);
}

/* --- reading --- */

struct backup_in {
	int fd;
	const char *path;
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
	struct stat st;

	if (fstat(in->fd, &st) != 0)
		return false;
	if (!S_ISREG(st.st_mode)) {
		errno = ESPIPE;
		return false;
	}
	const uint64_t size = (uint64_t)st.st_size;

	errno = 0;
	if (size < sizeof(tail) ||
	    !read_at(in->fd, tail, sizeof(tail), size - sizeof(tail)))
		return false;
	in->end_is_sound = strncmp(tail, BACKUP_END_NAME, 100) == 0 &&
			   tar_head_is_sound(tail) &&
			   memcmp(tail + 1024, zeros, sizeof(zeros)) == 0;
	return backup_end_parse(tail + 512, &in->end) &&
	       in->end.bytes == size - sizeof(tail) &&
	       in->end.manifest_at < in->end.bytes;
}

struct backup_in *backup_in_open(const char *path)
{
	struct backup_in *in = calloc(1, sizeof(*in));

	if (in == NULL) {
		cli_fail(path, RFS_ERR_NOMEM);
		return NULL;
	}
	in->path = path;
	in->buffer = malloc(BUFFER_BYTES);
	in->fd = open(path, O_RDONLY | O_CLOEXEC);
	if (in->buffer != NULL && in->fd >= 0 && take_tail(in))
		return in;
	if (in->fd < 0 || errno != 0)
		cli_fail_errno(path);
	else
		fprintf(stderr,
			"raftfs: %s: not a complete backup: its end is missing "
			"or damaged\n",
			path);
	backup_in_close(in);
	return NULL;
}

void backup_in_close(struct backup_in *in)
{
	if (in == NULL)
		return;
	if (in->fd >= 0)
		close(in->fd);
	free(in->buffer);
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

	do
		got = pread(in->fd, in->buffer, BUFFER_BYTES, (off_t)offset);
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
	}
}

ssize_t backup_in_read(struct backup_in *in, uint64_t offset, const void **data)
{
	/* A reader of the manifest alone must not wait for the whole file. */
	if (offset < in->end.manifest_at)
		sum_up_to(in, offset + 1);
	if (offset < in->buffer_at ||
	    offset - in->buffer_at >= in->buffer_bytes) {
		ssize_t got = fill(in, offset);

		if (got <= 0)
			return got;
	}
	*data = in->buffer + (offset - in->buffer_at);
	return (ssize_t)(in->buffer_bytes - (offset - in->buffer_at));
}

bool backup_in_is_sound(struct backup_in *in)
{
	sum_up_to(in, in->end.bytes);
	return !in->has_gap && in->crc64 == in->end.crc64 && in->end_is_sound;
}
