/* The part of the packs' sync that runs on a worker. */
#include "storaged/disk/packsync.h"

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
#include "common/os/log.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packrecord.h"

#define MARK_NAME  "synced"
#define MARK_BYTES 36u /* with the 0 behind it */
#define FILE_BYTES 512u
#define SUM_AT	   (FILE_BYTES - 4)
#define VERSION	   1u

static void mark_print(const struct packsync_mark *mark, char text[MARK_BYTES])
{
	int at = snprintf(text, MARK_BYTES, "%08" PRIx32 " %016" PRIx64 " ",
			  mark->number, mark->bytes);

	snprintf(text + at, MARK_BYTES - (size_t)at, "%08" PRIx32 "\n",
		 crc32c(0, text, (size_t)at));
}

static bool decode_rest(const char image[FILE_BYTES],
			struct packsync_mark *mark)
{
	struct reader r;

	reader_init(&r, image + SUM_AT, FILE_BYTES - SUM_AT);
	if (reader_u32le(&r) != crc32c(0, image, SUM_AT))
		return false;
	reader_init(&r, image + MARK_BYTES, SUM_AT - MARK_BYTES);
	if (reader_u32le(&r) != VERSION)
		return false;
	mark->total_bytes = reader_u64le(&r);
	mark->note.store_mode_index = reader_u64le(&r);
	mark->note.chunk_file_bytes = reader_u64le(&r);
	mark->note.swept_wall_ns = (int64_t)reader_u64le(&r);
	id_spans_decode(&mark->note.unproven, &r);
	return true;
}

static bool decode_line(const char *image, struct packsync_mark *mark)
{
	char sound[MARK_BYTES];

	if (sscanf(image, "%8" SCNx32 " %16" SCNx64, &mark->number,
		   &mark->bytes) != 2)
		return false;
	mark_print(mark, sound);
	return strcmp(image, sound) == 0;
}

bool packsync_load(int dir_fd, struct packsync_mark *mark)
{
	struct packsync_mark found = {0};
	char image[FILE_BYTES + 1] = "";
	size_t bytes = 0;
	struct stat st;

	*mark = found;
	if (fstatat(dir_fd, MARK_NAME, &st, 0) != 0)
		return false;
	found.has_rest = st.st_size == FILE_BYTES;
	if (!disk_load(dir_fd, MARK_NAME, image, FILE_BYTES, &bytes) &&
	    decode_line(image, &found) &&
	    (!found.has_rest || decode_rest(image, &found))) {
		*mark = found;
		return true;
	}
	log_warn("packs: the file " MARK_NAME
		 " is damaged; looking for all chunks");
	if (!found.has_rest)
		return false;
	mark->has_rest = mark->is_damaged = true;
	id_spans_add_all(&mark->note.unproven);
	return true;
}

static void encode_mark(const struct packsync_mark *mark,
			char image[FILE_BYTES])
{
	struct writer w;

	mark_print(mark, image);
	writer_init(&w, image + MARK_BYTES, SUM_AT - MARK_BYTES);
	writer_u32le(&w, VERSION);
	writer_u64le(&w, mark->total_bytes);
	writer_u64le(&w, mark->note.store_mode_index);
	writer_u64le(&w, mark->note.chunk_file_bytes);
	writer_u64le(&w, (uint64_t)mark->note.swept_wall_ns);
	id_spans_encode(&mark->note.unproven, &w);
	CHECK(!w.bad);
	writer_init(&w, image + SUM_AT, FILE_BYTES - SUM_AT);
	writer_u32le(&w, crc32c(0, image, SUM_AT));
}

enum rfs_err packsync_store(int dir_fd, const struct packsync_mark *mark)
{
	char image[FILE_BYTES] = "";
	const int fd = openat(dir_fd, MARK_NAME, O_RDWR | O_CLOEXEC);

	encode_mark(mark, image);
	if (fd < 0)
		return disk_replace(dir_fd, MARK_NAME, image, FILE_BYTES);
	enum rfs_err err = disk_write(fd, image, FILE_BYTES, 0);

	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = rfs_err_from_errno(errno);
	close(fd);
	return err;
}

struct packs_sync *packsync_new(int dir_fd, size_t count)
{
	struct packs_sync *sync = calloc(1, sizeof(*sync));

	if (!sync)
		return NULL;
	sync->dir_err = RFS_ERR_BUSY;
	sync->files = calloc(count + 1, sizeof(*sync->files));
	sync->tasks = calloc(count + 1, sizeof(*sync->tasks));
	sync->dir_fd = dup(dir_fd);
	if (!sync->files || !sync->tasks || sync->dir_fd < 0) {
		packsync_free(sync);
		return NULL;
	}
	return sync;
}

void packsync_free(struct packs_sync *sync)
{
	for (size_t i = 0; i < sync->count; i++)
		if (sync->files[i].fd >= 0)
			close(sync->files[i].fd);
	if (sync->dir_fd >= 0)
		close(sync->dir_fd);
	for (size_t i = 0; i < sync->task_count; i++) {
		free(sync->tasks[i].deletions);
		free(sync->tasks[i].places);
	}
	free(sync->tasks);
	free(sync->files);
	free(sync);
}

void packsync_name(uint32_t number, char name[32])
{
	snprintf(name, 32, "%08" PRIx32 ".pack", number);
}

static enum rfs_err sync_open_file(const struct packsync_file *file)
{
	uint64_t sound = 0;

	if (file->again) {
		enum rfs_err err = packrecord_rewrite(file->fd, file->from,
						      file->to, &sound);

		if (err != RFS_ERR_OK)
			return err;
		if (sound < file->records)
			return RFS_ERR_CORRUPT;
	}
	return fdatasync(file->fd) == 0 ? RFS_ERR_OK
					: rfs_err_from_errno(errno);
}

static enum rfs_err sync_file(int dir_fd, struct packsync_file *file)
{
	char name[32];
	bool opened = file->fd < 0;

	packsync_name(file->number, name);
	if (opened)
		file->fd = openat(dir_fd, name, O_RDWR | O_CLOEXEC);
	if (file->fd < 0)
		return rfs_err_from_errno(errno);
	enum rfs_err err = sync_open_file(file);
	if (opened) {
		close(file->fd);
		file->fd = -1;
	}
	return err;
}

static enum rfs_err run_task(int dir_fd, struct packsync_task *task)
{
	if (!task->deletions)
		return indexfile_write(dir_fd, task->number, task->pack_bytes,
				       task->places, task->count);
	indexfile_write_deletions(dir_fd, task->deletions);
	return RFS_ERR_OK;
}

enum rfs_err packsync_run(struct packs_sync *sync)
{
	enum rfs_err result = sync->partial ? RFS_ERR_BUSY : RFS_ERR_OK;

	if (sync->frees_blocks && syncfs(sync->dir_fd) != 0)
		log_errno("packs: sync the file system");
	for (size_t i = 0; i < sync->count; i++) {
		struct packsync_file *file = &sync->files[i];

		file->err = sync_file(sync->dir_fd, file);
		if (file->err == RFS_ERR_OK)
			continue;
		result = file->err;
		/* Usual after a power cut. */
		if (result == RFS_ERR_CORRUPT)
			log_notice("packs: %08" PRIx32 ".pack holds records "
				   "that were never synced; copying the others",
				   file->number);
		else
			log_error("packs: sync %08" PRIx32 ".pack: %s; its "
				  "records will be copied to a new pack",
				  file->number, rfs_err_text(result));
	}
	sync->dir_err = fsync(sync->dir_fd) == 0 ? RFS_ERR_OK
						 : rfs_err_from_errno(errno);
	if (sync->dir_err != RFS_ERR_OK) {
		log_errno("packs: sync the directory");
		result = sync->dir_err;
	}
	/* Without the mark the next start writes more again than it has to. */
	if (result == RFS_ERR_OK &&
	    packsync_store(sync->dir_fd, &sync->mark) != RFS_ERR_OK)
		log_warn("packs: the mark of this sync is not written");
	for (size_t i = 0; result == RFS_ERR_OK && i < sync->task_count; i++)
		sync->tasks[i].err = run_task(sync->dir_fd, &sync->tasks[i]);
	return result;
}
