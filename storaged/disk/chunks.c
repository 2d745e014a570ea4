/* Write aside, sync, rename, sync the directory; verify whatever is read. */
#include "storaged/disk/chunks.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "storaged/disk/blanks.h"
#include "storaged/disk/chunk_names.h"
#include "storaged/disk/direct.h"
#include "storaged/disk/disk.h"

#define WALK_FILES 4096u
#define RECENT_MAX 16384u

struct chunks {
	struct blanks blanks;
	struct chunk_names names;
	_Atomic uint64_t uses;
	_Atomic bool is_out;
	bool is_tmp_durable;
	int dir_fd;
	int tmp_fd;
	_Atomic uint64_t tmp_next;
	struct direct direct;
	_Atomic bool has_links; /* a hard link has worked */
	/* A file has replaced another, and the sync of its name has failed. */
	_Atomic bool has_doubtful_name;
	_Atomic int64_t bytes;
	_Atomic uint32_t walked_dirs; /* by chunks_walk(); they hold: */
	_Atomic int64_t walked_bytes;
	_Atomic uint64_t recent_puts[RECENT_MAX]; /* put_tag(), by id */
};

static void recover_blanks(struct chunks *chunks);
static void release_blanks(struct chunks *chunks);

static void empty_dir(int dir_fd)
{
	DIR *dir = disk_list(dir_fd);
	struct dirent *entry;

	while (dir && (entry = readdir(dir)))
		if (entry->d_name[0] != '.' &&
		    strncmp(entry->d_name, BLANK_NAME, strlen(BLANK_NAME)) != 0)
			unlinkat(dir_fd, entry->d_name, 0);
	if (dir)
		closedir(dir);
}

enum rfs_err chunks_open(const char *dir, struct chunks **out)
{
	struct chunks *chunks = calloc(1, sizeof(*chunks));
	enum rfs_err err = RFS_ERR_NOMEM;

	if (!chunks)
		return err;
	chunks->dir_fd = chunks->tmp_fd = -1;
	chunks->is_out = dir == NULL;
	if (chunks->is_out) {
		*out = chunks;
		return RFS_ERR_OK;
	}
	err = disk_open_dir(AT_FDCWD, dir, &chunks->dir_fd);
	if (err != RFS_ERR_OK) {
		free(chunks);
		return err;
	}
	err = disk_open_dir(chunks->dir_fd, "tmp", &chunks->tmp_fd);
	if (err != RFS_ERR_OK) {
		chunks_close(chunks);
		return err;
	}
	empty_dir(chunks->tmp_fd);
	direct_init(&chunks->direct, chunks->tmp_fd);
	chunk_names_init(&chunks->names, chunks->dir_fd);
	blanks_init(&chunks->blanks, chunks->tmp_fd);
	recover_blanks(chunks);
	*out = chunks;
	return RFS_ERR_OK;
}

void chunks_close(struct chunks *chunks)
{
	if (!chunks)
		return;
	if (!chunks->is_out)
		release_blanks(chunks);
	if (chunks->tmp_fd >= 0)
		close(chunks->tmp_fd);
	if (chunks->dir_fd >= 0)
		close(chunks->dir_fd);
	direct_fini(&chunks->direct);
	free(chunks);
}

int chunks_dir_fd(const struct chunks *chunks)
{
	return chunks->is_out ? -1 : chunks->dir_fd;
}

void chunks_set_out(struct chunks *chunks, bool is_out)
{
	CHECK(is_out || chunks->dir_fd >= 0);
	chunks->is_out = is_out;
}

bool chunks_are_out(const struct chunks *chunks)
{
	return chunks->is_out;
}

uint64_t chunks_uses(const struct chunks *chunks)
{
	return chunks->uses;
}

static uint64_t size_of(int fd)
{
	struct stat st;

	return fd >= 0 && fstat(fd, &st) == 0 ? (uint64_t)st.st_size : 0;
}

static struct bundle_slot slot_in(int fd, uint64_t id)
{
	return bundle_slot_of(id, size_of(fd));
}

/* A deletion empties a slot under its readers. That is no damage. */
static enum rfs_err unless_deleted(struct chunks *chunks, uint64_t id,
				   enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		chunks->uses++;
	return err == RFS_ERR_CORRUPT && !chunks_has(chunks, id) ? RFS_ERR_NOENT
								 : err;
}

/* Open for reading and decode the head. */
static enum rfs_err open_chunk(struct chunks *chunks, uint64_t id, int *out,
			       struct chunkfile *file)
{
	uint8_t head[CHUNKFILE_HEAD_BYTES];
	char path[CHUNK_PATH_BYTES];

	if (chunks->is_out)
		return RFS_ERR_NOENT;
	chunk_file_path(id, path);
	int fd = openat(chunks->dir_fd, path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	if (fd < 0) {
		log_errno("chunks: open %s", path);
		chunks->uses++;
		return RFS_ERR_IO;
	}
	const uint64_t offset = slot_in(fd, id).offset;
	enum rfs_err err = disk_read(fd, head, sizeof(head), offset);
	if (err == RFS_ERR_OK)
		err = chunkfile_decode(head, id, file);
	if (err != RFS_ERR_OK) {
		close(fd);
		return unless_deleted(chunks, id, err);
	}
	file->data_offset = (uint32_t)offset + CHUNKFILE_HEAD_BYTES;
	*out = fd;
	return RFS_ERR_OK;
}

/* The blocks that cover [offset, offset + bytes); through a bounce buffer if the
 * first or last reaches beyond what was asked for. */
static enum rfs_err read_blocks(int fd, const struct chunkfile *file,
				uint32_t offset, uint32_t bytes, void *data)
{
	uint32_t first = offset / CHUNKFILE_BLOCK_BYTES;
	uint32_t start = first * CHUNKFILE_BLOCK_BYTES;
	uint32_t end = offset + bytes + CHUNKFILE_BLOCK_BYTES - 1;

	end -= end % CHUNKFILE_BLOCK_BYTES;
	if (end > file->bytes)
		end = file->bytes;
	const bool bounces = end - start != bytes;
	uint8_t *blocks = bounces ? malloc(end - start) : data;

	if (!blocks)
		return RFS_ERR_NOMEM;
	enum rfs_err err = disk_read(fd, blocks, end - start,
				     (uint64_t)file->data_offset + start);
	if (err == RFS_ERR_OK)
		err = chunkfile_check(file, first, blocks, end - start);
	if (!bounces)
		return err;
	if (err == RFS_ERR_OK)
		memcpy(data, blocks + (offset - start), bytes);
	free(blocks);
	return err;
}

enum rfs_err chunks_read_lent(struct chunks *chunks, int fd,
			      const struct chunkfile *file, uint32_t offset,
			      uint32_t bytes, void *data)
{
	if (offset > file->bytes || bytes > file->bytes - offset)
		return RFS_ERR_CORRUPT;
	if (bytes == 0)
		return RFS_ERR_OK;
	return unless_deleted(chunks, file->id,
			      read_blocks(fd, file, offset, bytes, data));
}

enum rfs_err chunks_read(struct chunks *chunks, uint64_t id,
			 const uint8_t *sha256, uint32_t offset, uint32_t bytes,
			 void *data)
{
	struct chunkfile file;
	int fd;
	enum rfs_err err = open_chunk(chunks, id, &fd, &file);

	if (err != RFS_ERR_OK)
		return err;
	if (sha256 && memcmp(file.sha256, sha256, HASH_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	else
		err = chunks_read_lent(chunks, fd, &file, offset, bytes, data);
	close(fd);
	return err;
}

enum rfs_err chunks_lend(struct chunks *chunks, uint64_t id,
			 const uint8_t sha256[HASH_BYTES],
			 struct chunkfile *file, int *fd)
{
	int opened;
	enum rfs_err err = open_chunk(chunks, id, &opened, file);

	if (err != RFS_ERR_OK)
		return err;
	if (memcmp(file->sha256, sha256, HASH_BYTES) != 0) {
		close(opened);
		return RFS_ERR_CORRUPT;
	}
	*fd = opened;
	return RFS_ERR_OK;
}

enum rfs_err chunks_stat(struct chunks *chunks, uint64_t id, uint32_t *bytes,
			 uint8_t sha256[HASH_BYTES])
{
	struct chunkfile file;
	int fd;
	enum rfs_err err = open_chunk(chunks, id, &fd, &file);

	if (err != RFS_ERR_OK)
		return err;
	close(fd);
	*bytes = file.bytes;
	memcpy(sha256, file.sha256, HASH_BYTES);
	return RFS_ERR_OK;
}

int chunks_open_raw(const struct chunks *chunks, uint64_t id,
		    struct bundle_slot *slot)
{
	char path[CHUNK_PATH_BYTES];

	if (chunks->is_out) {
		*slot = (struct bundle_slot){.bytes = 0};
		errno = ENOENT;
		return -1;
	}
	chunk_file_path(id, path);
	const int fd = disk_open_uncached(chunks->dir_fd, path);

	*slot = bundle_used_slot(fd, id, size_of(fd));
	return fd;
}

static uint64_t put_tag(uint64_t id, const uint8_t sha256[HASH_BYTES])
{
	uint64_t words[HASH_BYTES / sizeof(uint64_t)];

	memcpy(words, sha256, HASH_BYTES);
	return id ^ words[0] ^ words[1] ^ words[2] ^ words[3];
}

bool chunks_was_put(const struct chunks *chunks, uint64_t id,
		    const uint8_t sha256[HASH_BYTES])
{
	return !chunks->is_out &&
	       chunks->recent_puts[id % RECENT_MAX] == put_tag(id, sha256);
}

bool chunks_has(struct chunks *chunks, uint64_t id)
{
	char path[CHUNK_PATH_BYTES];

	chunk_file_path(id, path);
	return !chunks->is_out && faccessat(chunks->dir_fd, path, F_OK, 0) == 0;
}

/* False: there is no such file. */
static bool measure(int dir_fd, const char *path, uint64_t id, uint64_t *bytes)
{
	struct stat st;

	if (fstatat(dir_fd, path, &st, 0) != 0)
		return false;
	const int fd = bundle_is_mixed((uint64_t)st.st_size)
			       ? openat(dir_fd, path, O_RDONLY | O_CLOEXEC)
			       : -1;

	*bytes = bundle_used_slot(fd, id, (uint64_t)st.st_size).bytes;
	if (fd >= 0)
		close(fd);
	return true;
}

uint64_t chunks_file_bytes(struct chunks *chunks, uint64_t id)
{
	char path[CHUNK_PATH_BYTES];
	uint64_t bytes;

	chunk_file_path(id, path);
	if (chunks->is_out || !measure(chunks->dir_fd, path, id, &bytes))
		return 0;
	return bytes;
}

static void count_bytes(struct chunks *chunks, uint64_t id, int64_t bytes)
{
	chunks->bytes += bytes;
	if (chunk_dir_number(id) < chunks->walked_dirs)
		chunks->walked_bytes += bytes;
}

uint64_t chunks_bytes(const struct chunks *chunks)
{
	const int64_t bytes = chunks->bytes;

	return bytes > 0 ? (uint64_t)bytes : 0;
}

void chunks_set_bytes(struct chunks *chunks, uint64_t bytes)
{
	chunks->bytes = (int64_t)bytes;
}

/* Call this before a name is removed or replaced. -1: no other name keeps its
 * file, so its blocks go by themselves. */
static int open_if_shared(const struct chunks *chunks, uint64_t id)
{
	char path[CHUNK_PATH_BYTES];
	struct stat st;

	chunk_file_path(id, path);
	if (fstatat(chunks->dir_fd, path, &st, 0) != 0 || st.st_nlink < 2)
		return -1;
	return openat(chunks->dir_fd, path, O_WRONLY | O_CLOEXEC);
}

static void free_slot(int fd, uint64_t id)
{
	const struct bundle_slot slot = slot_in(fd, id);

	if (slot.is_shared && !bundle_free_slot(fd, slot))
		log_errno("chunks: free the blocks of %016" PRIx64, id);
}

static bool remove_name(struct chunks *chunks, uint64_t id)
{
	const uint64_t bytes = chunks_file_bytes(chunks, id);
	char path[CHUNK_PATH_BYTES];

	chunk_file_path(id, path);
	if (unlinkat(chunks->dir_fd, path, 0) == 0) {
		count_bytes(chunks, id, -(int64_t)bytes);
		return true;
	}
	if (errno != ENOENT)
		log_errno("chunks: delete %s", path);
	return false;
}

void chunks_delete(struct chunks *chunks, uint64_t id)
{
	if (chunks->is_out)
		return;
	const int fd = open_if_shared(chunks, id);

	if (remove_name(chunks, id))
		free_slot(fd, id);
	if (fd >= 0)
		close(fd);
	chunk_names_prune(&chunks->names, chunk_dir_number(id));
}

/* OK: this very content is here, whole, and durable once its directory is.
 * NOENT: write it (again). EXIST: this id is another content's. */
static enum rfs_err already_here(struct chunks *chunks,
				 const struct chunk_put *put)
{
	struct chunkfile file = {.bytes = 0};
	int fd = -1;
	enum rfs_err err = open_chunk(chunks, put->id, &fd, &file);

	if (err != RFS_ERR_OK)
		return RFS_ERR_NOENT;
	/* A damaged file may have the last sound blocks, and the put may be
	 * garbled (E2). */
	if (memcmp(file.sha256, put->sha256, HASH_BYTES) != 0) {
		close(fd);
		return RFS_ERR_EXIST;
	}
	/* Only another rename makes the next sync write such a name (D2). */
	if (chunks->has_doubtful_name) {
		close(fd);
		return RFS_ERR_NOENT;
	}
	uint8_t *data = malloc(file.bytes);
	err = data ? disk_read(fd, data, file.bytes, file.data_offset)
		   : RFS_ERR_NOMEM;
	if (err == RFS_ERR_OK)
		err = chunkfile_check(&file, 0, data, file.bytes);
	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = RFS_ERR_IO;
	free(data);
	close(fd);
	return err == RFS_ERR_OK ? err : RFS_ERR_NOENT;
}

struct aside {
	int fd; /* closed once it has its name; -1: nothing to rename */
	int old_fd; /* of the bundle whose chunk it replaces, or -1 */
	bool is_new; /* no file had the chunk's name before */
	char name[40];
};

static enum rfs_err open_aside(struct chunks *chunks, uint64_t id,
			       struct aside *aside)
{
	snprintf(aside->name, sizeof(aside->name), "%016" PRIx64 ".%" PRIu64,
		 id, atomic_fetch_add(&chunks->tmp_next, 1));
	aside->fd = openat(chunks->tmp_fd, aside->name,
			   O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return aside->fd < 0 ? rfs_err_from_errno(errno) : RFS_ERR_OK;
}

static enum rfs_err write_image(struct chunks *chunks,
				const struct chunk_put *put,
				const struct chunkfile *file, int fd,
				uint64_t offset)
{
	uint8_t head[CHUNKFILE_HEAD_BYTES];
	enum rfs_err err = RFS_ERR_NOTSUP;

	chunkfile_encode(file, head);
	if (put->uncached)
		err = direct_write(&chunks->direct, fd,
				   (struct bytes){head, sizeof(head)},
				   (struct bytes){put->data, put->bytes}, offset);
	if (err != RFS_ERR_NOTSUP)
		return err;
	err = disk_write(fd, head, sizeof(head), offset);
	if (err == RFS_ERR_OK)
		err = disk_write(fd, put->data, put->bytes,
				 offset + CHUNKFILE_HEAD_BYTES);
	/* Start the disk now, so that the sync has little to wait for. */
	if (err == RFS_ERR_OK)
		sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	return err;
}

/* True: the head that came with the put confirms its data. */
static bool describe(struct chunk_put *put, struct chunkfile *file)
{
	const bool is_confirmed =
		chunkfile_adopt(file, put->head, put->id, put->data,
				put->bytes) == RFS_ERR_OK;

	if (!is_confirmed)
		chunkfile_describe(file, put->id, put->data, put->bytes);
	memcpy(put->sha256, file->sha256, HASH_BYTES);
	return is_confirmed;
}

static void put_write(struct chunks *chunks, struct chunk_put *put,
		      struct aside *aside)
{
	struct chunkfile file;
	const bool is_confirmed = describe(put, &file);

	aside->fd = aside->old_fd = -1;
	put->err = put->replaces ? RFS_ERR_NOENT : already_here(chunks, put);
	if (put->err == RFS_ERR_NOENT ||
	    (put->err == RFS_ERR_EXIST && put->supersedes && is_confirmed))
		put->err = open_aside(chunks, put->id, aside);
	if (aside->fd >= 0)
		put->err = write_image(chunks, put, &file, aside->fd, 0);
}

static int link_at(int from_fd, const char *from, int to_fd, const char *to)
{
	return linkat(from_fd, from, to_fd, to, 0);
}

/* call: renameat() or link_at(). */
static enum rfs_err give_name(struct chunks *chunks, const char *aside,
			      uint64_t id,
			      int (*call)(int, const char *, int, const char *))
{
	return chunk_names_give(&chunks->names, chunks->tmp_fd, aside, id, call);
}

/* Unlike !chunks_has(), this is false if the disk cannot tell. */
static bool is_absent(const struct chunks *chunks, uint64_t id)
{
	char path[CHUNK_PATH_BYTES];

	chunk_file_path(id, path);
	return faccessat(chunks->dir_fd, path, F_OK, 0) != 0 && errno == ENOENT;
}

static void put_name(struct chunks *chunks, struct chunk_put *put,
		     struct aside *aside)
{
	if (aside->fd < 0)
		return;
	const int64_t old_bytes = (int64_t)chunks_file_bytes(chunks, put->id);

	if (old_bytes > 0)
		aside->old_fd = open_if_shared(chunks, put->id);
	if (put->err == RFS_ERR_OK && fdatasync(aside->fd) != 0)
		put->err = rfs_err_from_errno(errno);
	aside->is_new = is_absent(chunks, put->id);
	if (put->err == RFS_ERR_OK)
		put->err = give_name(chunks, aside->name, put->id, renameat);
	if (put->err == RFS_ERR_OK) {
		chunks->recent_puts[put->id % RECENT_MAX] = 0;
		count_bytes(chunks, put->id,
			    CHUNKFILE_HEAD_BYTES + put->bytes - old_bytes);
	} else {
		log_warn("chunks: store %016" PRIx64 ": %s", put->id,
			 rfs_err_text(put->err));
		unlinkat(chunks->tmp_fd, aside->name, 0);
	}
	close(aside->fd);
}

enum rfs_err chunks_sync_names(struct chunks *chunks, const uint64_t *ids,
			       size_t count)
{
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < count && err == RFS_ERR_OK; i++)
		if (i == 0 ||
		    chunk_dir_number(ids[i]) != chunk_dir_number(ids[i - 1]))
			err = chunk_names_sync(&chunks->names, ids[i]);
	return err;
}

/* Neighbours in a batch mostly share their directory: sync each run once. A
 * new name whose sync failed is taken back: the next sync could succeed
 * without having written it. A replacement stays, because the old file is gone,
 * and this node may have answered for that copy. */
static void sync_dirs(struct chunks *chunks, struct chunk_put *const *puts,
		      const struct aside *asides, uint32_t count)
{
	uint32_t synced = UINT32_MAX;
	enum rfs_err result = RFS_ERR_OK;

	for (uint32_t i = 0; i < count; i++) {
		if (puts[i]->err != RFS_ERR_OK)
			continue;
		if (chunk_dir_number(puts[i]->id) != synced)
			result = chunk_names_sync(&chunks->names, puts[i]->id);
		synced = chunk_dir_number(puts[i]->id);
		puts[i]->err = result;
		if (result == RFS_ERR_OK || asides[i].fd < 0)
			continue;
		if (asides[i].is_new)
			chunks_delete(chunks, puts[i]->id);
		else
			chunks->has_doubtful_name = true;
	}
}

static void put_end(struct chunks *chunks, const struct chunk_put *put,
		    const struct aside *aside)
{
	if (put->err == RFS_ERR_OK) {
		chunks->recent_puts[put->id % RECENT_MAX] =
			put_tag(put->id, put->sha256);
		free_slot(aside->old_fd, put->id);
	}
	if (aside->old_fd >= 0)
		close(aside->old_fd);
}

void chunks_put(struct chunks *chunks, struct chunk_put *const *puts,
		uint32_t count)
{
	const bool is_out = chunks->is_out;
	struct aside *asides =
		is_out ? NULL : calloc(count ? count : 1, sizeof(*asides));

	chunks->uses += count;
	for (uint32_t i = 0; i < count; i++) {
		puts[i]->err = is_out ? RFS_ERR_IO : RFS_ERR_NOMEM;
		if (asides)
			put_write(chunks, puts[i], &asides[i]);
	}
	for (uint32_t i = 0; asides && i < count; i++)
		put_name(chunks, puts[i], &asides[i]);
	if (asides)
		sync_dirs(chunks, puts, asides, count);
	for (uint32_t i = 0; asides && i < count; i++)
		put_end(chunks, puts[i], &asides[i]);
	free(asides);
}

/* --- blanks (D20) --- */

/* NULL: there is none. */
static struct blank *take_blank(struct chunks *chunks, struct aside *aside)
{
	struct blank *blank = blanks_take(&chunks->blanks, &aside->fd);

	if (blank) {
		blank->failed_syncs = chunks->names.failed_syncs;
		memcpy(aside->name, blank->name, sizeof(blank->name));
	}
	return blank;
}

/* A sync counts only for bundles that were sealed before it. After a failed
 * one, the next could succeed without having written their names. */
static void release_blanks(struct chunks *chunks)
{
	const uint32_t sealed = blanks_in(&chunks->blanks, BLANK_SEALED);
	uint32_t synced = UINT32_MAX;

	for (uint32_t i = 0; i < BLANKS; i++) {
		struct blank *blank = &chunks->blanks.list[i];

		if (!(sealed >> i & 1))
			continue;
		if (chunk_dir_number(blank->named) != synced)
			(void)chunk_names_sync(&chunks->names, blank->named);
		synced = chunk_dir_number(blank->named);
		if (blank->failed_syncs == chunks->names.failed_syncs)
			blanks_remove(&chunks->blanks, blank);
		else
			blank->state = BLANK_TAKEN;
	}
}

bool chunks_lack_blanks(const struct chunks *chunks)
{
	return !chunks->is_out &&
	       __builtin_popcount(blanks_in(&chunks->blanks, BLANK_READY)) <
		       (int)BLANKS / 2;
}

void chunks_renew_blanks(struct chunks *chunks)
{
	if (!chunks->is_out)
		release_blanks(chunks);
	if (!chunks_lack_blanks(chunks))
		return;
	if (!chunks->is_tmp_durable)
		chunks->is_tmp_durable =
			chunk_names_sync_top(&chunks->names) == RFS_ERR_OK;
	if (chunks->is_tmp_durable)
		blanks_make(&chunks->blanks);
}

/* Returns the id of the whole chunk in this slot, or 0. *slot gets its length. */
static uint64_t read_slot(int fd, struct bundle_slot *slot, uint8_t *image)
{
	const uint64_t offset = slot->offset;
	uint8_t *data = image + CHUNKFILE_HEAD_BYTES;
	struct chunkfile file;

	if (disk_read(fd, image, CHUNKFILE_HEAD_BYTES, offset) ||
	    chunkfile_decode(image, chunkfile_id(image), &file))
		return 0;
	*slot = bundle_used_slot(fd, file.id, size_of(fd));
	if (slot->bytes != (uint64_t)CHUNKFILE_HEAD_BYTES + file.bytes ||
	    slot->offset != offset ||
	    disk_read(fd, data, file.bytes, offset + CHUNKFILE_HEAD_BYTES) ||
	    chunkfile_check(&file, 0, data, file.bytes))
		return 0;
	return file.id;
}

static bool is_name_of(const struct chunks *chunks, uint64_t id, int fd)
{
	struct stat named, opened;
	char path[CHUNK_PATH_BYTES];

	chunk_file_path(id, path);
	return fstatat(chunks->dir_fd, path, &named, 0) == 0 &&
	       fstat(fd, &opened) == 0 && named.st_ino == opened.st_ino;
}

/* Lists the chunks that this bundle must name. One without a name is written
 * again, because its sync may have failed (D2). */
static bool find_slots(struct chunks *chunks, int fd,
		       uint64_t ids[BUNDLE_WIDE_SLOTS])
{
	uint8_t *image = malloc(CHUNKFILE_HEAD_BYTES + CHUNKFILE_DATA_MAX);
	bool is_done = image != NULL;

	for (uint32_t i = 0; is_done && i < BUNDLE_WIDE_SLOTS; i++) {
		struct bundle_slot slot = slot_in(fd, i);

		if (slot.bytes == 0 || (i > 0 && slot.offset == 0))
			break;
		const uint64_t id = read_slot(fd, &slot, image);

		if (id != 0 && !chunks_has(chunks, id))
			is_done =
				!disk_write(fd, image, slot.bytes, slot.offset);
		else if (id == 0 || !is_name_of(chunks, id, fd))
			continue;
		ids[i] = id;
	}
	free(image);
	return is_done;
}

/* Existing names are made again, in case their sync has failed. */
static bool recover_bundle(struct chunks *chunks, struct blank *blank, int fd)
{
	uint64_t ids[BUNDLE_WIDE_SLOTS] = {0};

	if (!find_slots(chunks, fd, ids))
		return false;
	for (uint32_t i = 0; i < BUNDLE_WIDE_SLOTS; i++) {
		if (ids[i] == 0)
			continue;
		if (blank->named == 0 && fdatasync(fd) != 0)
			return false;
		blank->named = ids[i];
		(void)remove_name(chunks, ids[i]);
		if (give_name(chunks, blank->name, ids[i], link_at))
			return false;
		count_bytes(chunks, ids[i],
			    (int64_t)chunks_file_bytes(chunks, ids[i]));
	}
	return true;
}

static void recover_blanks(struct chunks *chunks)
{
	for (uint32_t i = 0; i < BLANKS; i++) {
		struct blank *blank = &chunks->blanks.list[i];
		const int fd =
			openat(chunks->tmp_fd, blank->name, O_RDWR | O_CLOEXEC);

		if (fd < 0 && errno == ENOENT)
			continue;
		blank->state = BLANK_TAKEN;
		if (fd < 0 || !recover_bundle(chunks, blank, fd))
			log_errno("chunks: tmp/%s stays until the next start",
				  blank->name);
		else if (blank->named == 0)
			blanks_remove(&chunks->blanks, blank);
		else
			blank->state = BLANK_SEALED;
		if (fd >= 0)
			close(fd);
	}
	release_blanks(chunks);
}

/* --- bundles --- */

struct chunk_bundle {
	struct blank *blank; /* or NULL */
	struct aside aside;
	struct bundle_plan plan;
	uint32_t unsynced_count;
	bool has_failed; /* a sync; no later one writes its pages (D2) */
	struct staged {
		uint64_t id; /* 0: the slot is empty */
		uint64_t tag;
		uint32_t bytes;
	} slots[BUNDLE_WIDE_SLOTS];
};

static void close_bundle(const struct chunks *chunks, struct chunk_bundle *bundle)
{
	if (bundle->blank && bundle->blank->named != 0)
		bundle->blank->state = BLANK_SEALED;
	else if (bundle->blank)
		blanks_remove(&chunks->blanks, bundle->blank);
	else if (bundle->aside.fd >= 0)
		unlinkat(chunks->tmp_fd, bundle->aside.name, 0);
	if (bundle->aside.fd >= 0)
		close(bundle->aside.fd);
	free(bundle);
}

static bool can_link(struct chunks *chunks, const char *name)
{
	if (!chunks->has_links &&
	    link_at(chunks->tmp_fd, name, chunks->tmp_fd, "link") == 0) {
		chunks->has_links = true;
		unlinkat(chunks->tmp_fd, "link", 0);
	}
	return chunks->has_links;
}

/* NULL also if the file system has no holes or no hard links. The file begins at
 * its greatest size, because XFS allocates ahead of a file that grows. */
static struct chunk_bundle *open_bundle(struct chunks *chunks,
					const struct chunk_put *put)
{
	struct chunk_bundle *bundle = calloc(1, sizeof(*bundle));

	if (!bundle)
		return NULL;
	bundle->plan = bundle_plan_for(put->id, put->bytes, put->may_be_wide);
	const uint64_t bytes = bundle_file_bytes_max(&bundle->plan);

	bundle->blank = take_blank(chunks, &bundle->aside);
	if ((bundle->blank ||
	     open_aside(chunks, put->id, &bundle->aside) == RFS_ERR_OK) &&
	    bundle_free_slot(bundle->aside.fd,
			     bundle_slot_of(put->id, bytes)) &&
	    can_link(chunks, bundle->aside.name) &&
	    ftruncate(bundle->aside.fd, (off_t)bytes) == 0)
		return bundle;
	close_bundle(chunks, bundle);
	return NULL;
}

static void sync_bundle(struct chunk_bundle *bundle)
{
	bundle->unsynced_count = 0;
	if (fdatasync(bundle->aside.fd) == 0)
		return;
	log_errno("chunks: sync tmp/%s", bundle->aside.name);
	bundle->has_failed = true;
}

void chunks_stage(struct chunks *chunks, struct chunk_bundle **bundle,
		  struct chunk_put *put)
{
	struct chunkfile file;

	chunks->uses++;
	if (!*bundle && !chunks->is_out)
		*bundle = open_bundle(chunks, put);
	if (!*bundle || chunks->is_out || chunks_has(chunks, put->id) ||
	    !bundle_plan_add(&(*bundle)->plan, put->id, put->bytes)) {
		chunks_put(chunks, &put, 1);
		return;
	}
	struct staged *staged = &(*bundle)->slots[put->id % BUNDLE_WIDE_SLOTS];
	const int fd = (*bundle)->aside.fd;
	const struct bundle_slot slot =
		bundle_slot_of(put->id, bundle_file_bytes(&(*bundle)->plan));

	if ((*bundle)->unsynced_count == CHUNKS_UNSYNCED_MAX)
		sync_bundle(*bundle);
	(*bundle)->unsynced_count++;
	(void)describe(put, &file);
	put->err = write_image(chunks, put, &file, fd, slot.offset);
	*staged = (struct staged){put->id, put_tag(put->id, put->sha256),
				  put->bytes};
	if (put->err == RFS_ERR_OK)
		return;
	log_warn("chunks: store %016" PRIx64 ": %s", put->id,
		 rfs_err_text(put->err));
	staged->id = 0;
	free_slot(fd, put->id);
}

/* A chunk that was fetched meanwhile keeps its own file. Returns one of the ids
 * that got a name, or 0. */
static uint64_t name_slots(struct chunks *chunks, struct chunk_bundle *bundle)
{
	const struct aside *aside = &bundle->aside;
	uint64_t named = 0;

	for (uint32_t i = 0; i < BUNDLE_WIDE_SLOTS; i++) {
		const uint64_t id = bundle->slots[i].id;

		if (id == 0)
			continue;
		if (give_name(chunks, aside->name, id, link_at) == RFS_ERR_OK) {
			count_bytes(chunks, id,
				    CHUNKFILE_HEAD_BYTES + bundle->slots[i].bytes);
			named = id;
		} else {
			free_slot(aside->fd, id);
			bundle->slots[i].id = 0;
		}
	}
	return named;
}

/* All slots have one directory. Its failure is treated as in sync_dirs(). A put
 * may have replaced a name during that sync, and then keeps it. */
void chunks_seal(struct chunks *chunks, struct chunk_bundle *bundle)
{
	uint64_t named = 0;

	if (!bundle)
		return;
	/* Its name stays until the next start. */
	if (chunks->is_out) {
		close(bundle->aside.fd);
		free(bundle);
		return;
	}
	const off_t bytes = (off_t)bundle_file_bytes(&bundle->plan);

	if (ftruncate(bundle->aside.fd, bytes) == 0) {
		sync_bundle(bundle);
		named = bundle->has_failed ? 0 : name_slots(chunks, bundle);
	} else {
		log_errno("chunks: truncate tmp/%s", bundle->aside.name);
	}
	if (bundle->blank)
		bundle->blank->named = named;
	const bool is_durable =
		bundle->blank ||
		(named != 0 &&
		 chunk_names_sync(&chunks->names, named) == RFS_ERR_OK);

	for (uint32_t i = 0; named != 0 && i < BUNDLE_WIDE_SLOTS; i++) {
		const struct staged *staged = &bundle->slots[i];

		if (staged->id != 0 && is_durable)
			chunks->recent_puts[staged->id % RECENT_MAX] = staged->tag;
		else if (staged->id != 0 &&
			 is_name_of(chunks, staged->id, bundle->aside.fd))
			(void)remove_name(chunks, staged->id);
	}
	close_bundle(chunks, bundle);
}

/* --- walks --- */

struct walk {
	bool (*call)(void *ctx, uint64_t id, uint64_t file_bytes);
	void *ctx;
	bool stopped;
};

static void walk_file(int dir_fd, const char *name, struct walk *walk)
{
	uint64_t id, bytes;
	char end;

	if (sscanf(name, "%16" SCNx64 ".chun%c", &id, &end) != 2 ||
	    !measure(dir_fd, name, id, &bytes))
		return;
	walk->stopped = !walk->call(walk->ctx, id, bytes);
}

static void walk_dir(int parent_fd, const char *name, int depth,
		     struct walk *walk)
{
	int fd = openat(parent_fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	struct dirent *entry;

	if (!dir) {
		if (fd >= 0)
			close(fd);
		return;
	}
	while (!walk->stopped && (entry = readdir(dir))) {
		if (entry->d_name[0] == '.' || strcmp(entry->d_name, "tmp") == 0)
			continue;
		if (depth > 0)
			walk_dir(fd, entry->d_name, depth - 1, walk);
		else
			walk_file(fd, entry->d_name, walk);
	}
	closedir(dir);
}

void chunks_each(struct chunks *chunks,
		 bool (*call)(void *ctx, uint64_t id, uint64_t file_bytes),
		 void *ctx)
{
	struct walk walk = { .call = call, .ctx = ctx };

	if (!chunks->is_out)
		walk_dir(chunks->dir_fd, ".", 2, &walk);
}

struct counting {
	struct chunks *chunks;
	void (*call)(void *ctx, uint64_t id);
	void *ctx;
	uint32_t count;
};

static bool count_file(void *ctx, uint64_t id, uint64_t file_bytes)
{
	struct counting *counting = ctx;

	counting->count++;
	counting->chunks->walked_bytes += (int64_t)file_bytes;
	counting->call(counting->ctx, id);
	return true;
}

/* Walks inside one outer directory, and returns where to go on. */
static uint32_t walk_outer(struct counting *counting, uint32_t from)
{
	struct chunks *chunks = counting->chunks;
	struct walk walk = { .call = count_file, .ctx = counting };
	const uint32_t end = (from / CHUNK_INNER_DIRS + 1) * CHUNK_INNER_DIRS;
	bool exists[CHUNK_INNER_DIRS] = { false };
	struct dirent **names;
	char path[CHUNK_PATH_BYTES];

	snprintf(path, sizeof(path), "%02x", from / CHUNK_INNER_DIRS);
	const int count = scandirat(chunks->dir_fd, path, &names, NULL, NULL);

	if (count < 0)
		return end;
	for (int i = 0; i < count; i++) {
		exists[strtoul(names[i]->d_name, NULL, 16) % CHUNK_INNER_DIRS] =
			true;
		free(names[i]);
	}
	free(names);
	for (; from < end && counting->count < WALK_FILES; from++) {
		if (!exists[from % CHUNK_INNER_DIRS])
			continue;
		chunk_names_prune(&chunks->names, from);
		chunk_dir_path(from, path);
		walk_dir(chunks->dir_fd, path, 0, &walk);
		counting->count++;
		chunks->walked_dirs = from + 1;
	}
	return from;
}

uint32_t chunks_walk(struct chunks *chunks, uint32_t from,
		     void (*call)(void *ctx, uint64_t id), void *ctx)
{
	struct counting counting = { chunks, call, ctx, 0 };

	if (chunks->is_out)
		return 0;
	if (from == 0) {
		chunks->walked_dirs = 0;
		chunks->walked_bytes = 0;
	}
	while (from < CHUNK_DIRS && counting.count < WALK_FILES)
		chunks->walked_dirs = from = walk_outer(&counting, from);
	if (from < CHUNK_DIRS)
		return from;
	chunks->bytes = chunks->walked_bytes;
	return 0;
}
