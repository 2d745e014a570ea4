/* Writes a backup file with a running CRC-64. A new file gets its name
 * only when it is complete. */
#include "client/cli/backup/backup_file.h"

#include <errno.h>
#include <fcntl.h>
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
#include "client/tree/place.h"
#include "common/check.h"
#include "common/output/quote.h"
#include "client/cli/backup/tar_head.h"

#define BUFFER_BYTES (1024u * 1024)

void backup_say(const char *file, const char *name, const char *what)
{
	fprintf(stderr, "raftfs: ");
	quote_print(stderr, file);
	fprintf(stderr, ": ");
	quote_print(stderr, name);
	fprintf(stderr, ": %s\n", what);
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
	char start[2 * TAR_BLOCK_BYTES];
	bool is_in_spare;
	struct backup_seal seal;
	struct backup_out *index; /* the file beside this archive, or NULL */
	const struct backup_out *archive; /* of an index file */
};

/* The backup whose file a signal has to remove, or NULL. */
static const struct backup_out *_Atomic to_remove;

static void on_signal(int number)
{
	for (const struct backup_out *out = to_remove; out; out = out->archive)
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

/* A share may map owners, so only a new file shows which owner ours have. */
static bool is_own(const struct handle *dir, const struct handle *file)
{
	const struct raftfs_new as = {.mode = S_IFREG | 0600};
	struct handle probe;
	char name[40];

	if (file->attr.uid == dir->who.uid)
		return true;
	snprintf(name, sizeof(name), ".raftfs-owner-%d", getpid());
	if (dir->ops->make(dir, name, &as, NULL, &probe) != RFS_ERR_OK)
		return false;
	const bool is_same = probe.attr.uid == file->attr.uid;

	handle_close(&probe);
	(void)dir->ops->remove(dir, name, false);
	return is_same;
}

/* The file of a killed backup is never used again: somebody may have it open.
 * NFS locks only a file that is open for writing. */
static enum rfs_err remove_leftover(const struct handle *dir, const char *name)
{
	struct handle seen, file = {.ops = NULL};
	enum rfs_err err = dir->ops->open(dir, name, NULL, HANDLE_LOOK, &seen);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	if (!S_ISREG(seen.attr.mode) || !is_own(dir, &seen))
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

static bool append(struct backup_out *out, const void *data, size_t bytes)
{
	const uint8_t *from = data;

	if (out->bytes < sizeof(out->start))
		memcpy(out->start + out->bytes, data,
		       MIN(bytes, sizeof(out->start) - out->bytes));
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

bool backup_out_write(struct backup_out *out, const void *data, size_t bytes)
{
	if (out->is_in_spare) {
		out->seal.index_bytes += bytes;
		out->seal.index_crc64 =
			backup_crc64(out->seal.index_crc64, data, bytes);
		if (out->index != NULL && !append(out->index, data, bytes))
			out->failed = true;
	}
	return append(out, data, bytes);
}

/* The archive's name is free, so an index file there is of an earlier one. */
static enum rfs_err open_index_file(const struct backup_out *out,
				    struct backup_out *index)
{
	const struct handle *dir = &out->place.dir;
	char *name = backup_index_new_path(out->place.name);
	const int bytes = snprintf(index->place.name, sizeof(index->place.name),
				   "%s", name);

	free(name);
	if (bytes >= (int)sizeof(index->place.name))
		return RFS_ERR_NAMETOOLONG;
	const enum rfs_err err =
		backup_index_remove(dir->fd, out->place.name) == 0
			? handle_copy(dir, &index->place.dir)
			: handle_error_of_host();

	return err == RFS_ERR_OK ? open_new(index) : err;
}

void backup_out_begin_spare(struct backup_out *out)
{
	out->is_in_spare = true;
	out->seal.first_crc64 =
		backup_crc64(0, out->start + TAR_BLOCK_BYTES, TAR_BLOCK_BYTES);
	if (out->unfinished[0] == '\0')
		return;
	struct backup_out *index = calloc(1, sizeof(*index));
	char *path = backup_index_new_path(out->path);

	CHECK(index != NULL);
	snprintf(index->path, sizeof(index->path), "%s", path);
	free(path);
	index->archive = out;
	index->buffer = malloc(BUFFER_BYTES);
	CHECK(index->buffer != NULL);
	const enum rfs_err err = open_index_file(out, index);

	if (err == RFS_ERR_OK) {
		out->index = index;
		return;
	}
	cli_fail_handle(index->path, err);
	backup_say("backup", out->path, "it gets no index file beside it");
	backup_out_free(index);
}

static bool append_seal(struct backup_out *out, struct backup_seal seal,
			struct backup_end end)
{
	char text[BACKUP_SEAL_BYTES];

	seal.at = out->bytes;
	seal.end = end;
	backup_seal_format(&seal, text);
	return append(out, text, sizeof(text));
}

bool backup_out_seal_spare(struct backup_out *out, struct backup_end end)
{
	out->is_in_spare = false;
	return append_seal(out, out->seal, end);
}

bool backup_out_seal_index_file(struct backup_out *out, struct backup_end end)
{
	if (out->index == NULL)
		return true;
	append_seal(out->index, out->seal, end);
	flush(out->index);
	return !out->index->failed;
}

uint64_t backup_out_disk_bytes(const struct backup_out *out)
{
	return out->bytes + out->seal.index_bytes + BACKUP_SEAL_BYTES;
}

bool backup_out_lacks_room(const struct backup_out *out)
{
	return out->lacks_room ||
	       (out->index != NULL && out->index->lacks_room);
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
	to_remove = out->index;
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

/* An index file without its archive would count as a lost backup. */
static enum rfs_err give_names(struct backup_out *out)
{
	struct backup_out *index = out->index;
	enum rfs_err err = index != NULL ? index->file.ops->sync(&index->file)
					 : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = give_name(out);
	if (err != RFS_ERR_OK || index == NULL)
		return err;
	backup_index_unhide(out->place.dir.fd, out->file.attr.uid);
	err = give_name(index);
	if (err != RFS_ERR_OK)
		cli_fail_handle(index->path, err);
	return RFS_ERR_OK;
}

bool backup_out_finish(struct backup_out *out)
{
	enum rfs_err err = RFS_ERR_OK;

	flush(out);
	if (out->failed)
		return false;
	if (out->unfinished[0] != '\0') {
		err = give_names(out);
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

static void discard(struct backup_out *out)
{
	if (out->unfinished[0] != '\0') {
		(void)out->place.dir.ops->remove(&out->place.dir,
						 out->unfinished, false);
		forget_unfinished(out);
	}
	handle_close(&out->file);
	place_close(&out->place);
	free(out->buffer);
}

void backup_out_free(struct backup_out *out)
{
	if (out == NULL)
		return;
	discard(out);
	if (out->index != NULL)
		discard(out->index);
	free(out->index);
	free(out);
}
