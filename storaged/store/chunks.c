/* Write aside, sync, rename, sync the directory; verify whatever is read. */
#include "storaged/store/chunks.h"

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
#include "storaged/store/direct.h"
#include "storaged/store/disk.h"

#define INNER_DIRS 4096u
#define DIRS	   (256u * INNER_DIRS)
#define WALK_FILES 4096u
#define RECENT_MAX 16384u

struct chunks {
	int dir_fd;
	int tmp_fd;
	_Atomic uint64_t tmp_next;
	struct direct direct;
	_Atomic int64_t bytes;
	_Atomic uint32_t walked_dirs; /* by chunks_walk(); they hold: */
	_Atomic int64_t walked_bytes;
	/* Directories whose own names this process has made durable: one that
	 * is found may stem from a process that died before it could. */
	_Atomic uint8_t durable_dirs[DIRS / 8];
	_Atomic uint64_t recent_puts[RECENT_MAX]; /* put_tag(), by id */
};

#define PATH_BYTES 64

/* Consecutive ids, which one writer makes, land in one directory: a batch
 * mostly needs one directory sync. */
static void path_dir(uint64_t id, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%02x/%03x", (unsigned)(id >> 20 & 0xff),
		 (unsigned)(id >> 8 & 0xfff));
}

static void path_file(uint64_t id, char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%02x/%03x/%016" PRIx64 ".chunk",
		 (unsigned)(id >> 20 & 0xff), (unsigned)(id >> 8 & 0xfff), id);
}

static void empty_dir(int dir_fd)
{
	DIR *dir = fdopendir(dup(dir_fd));
	struct dirent *entry;

	while (dir && (entry = readdir(dir)))
		if (entry->d_name[0] != '.')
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
	chunks->tmp_fd = -1;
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
	*out = chunks;
	return RFS_ERR_OK;
}

void chunks_close(struct chunks *chunks)
{
	if (!chunks)
		return;
	if (chunks->tmp_fd >= 0)
		close(chunks->tmp_fd);
	close(chunks->dir_fd);
	direct_fini(&chunks->direct);
	free(chunks);
}

int chunks_dir_fd(const struct chunks *chunks)
{
	return chunks->dir_fd;
}

/* Open for reading and decode the head. */
static enum rfs_err open_chunk(struct chunks *chunks, uint64_t id, int *out,
			       struct chunkfile *file)
{
	uint8_t head[CHUNKFILE_HEAD_BYTES];
	char path[PATH_BYTES];

	path_file(id, path);
	int fd = openat(chunks->dir_fd, path, O_RDONLY | O_CLOEXEC);
	if (fd < 0 && errno == ENOENT)
		return RFS_ERR_NOENT;
	if (fd < 0) {
		log_errno("chunks: open %s", path);
		return RFS_ERR_IO;
	}
	enum rfs_err err = disk_read(fd, head, sizeof(head), 0);
	if (err == RFS_ERR_OK)
		err = chunkfile_decode(head, id, file);
	if (err != RFS_ERR_OK) {
		close(fd);
		return err;
	}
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
				     CHUNKFILE_HEAD_BYTES + start);
	if (err == RFS_ERR_OK)
		err = chunkfile_check(file, first, blocks, end - start);
	if (!bounces)
		return err;
	if (err == RFS_ERR_OK)
		memcpy(data, blocks + (offset - start), bytes);
	free(blocks);
	return err;
}

enum rfs_err chunks_read_lent(int fd, const struct chunkfile *file,
			      uint32_t offset, uint32_t bytes, void *data)
{
	if (offset > file->bytes || bytes > file->bytes - offset)
		return RFS_ERR_CORRUPT;
	return bytes ? read_blocks(fd, file, offset, bytes, data) : RFS_ERR_OK;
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
		err = chunks_read_lent(fd, &file, offset, bytes, data);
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

int chunks_open_raw(const struct chunks *chunks, uint64_t id)
{
	char path[PATH_BYTES];

	path_file(id, path);
	return disk_open_uncached(chunks->dir_fd, path);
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
	return chunks->recent_puts[id % RECENT_MAX] == put_tag(id, sha256);
}

bool chunks_has(struct chunks *chunks, uint64_t id)
{
	char path[PATH_BYTES];

	path_file(id, path);
	return faccessat(chunks->dir_fd, path, F_OK, 0) == 0;
}

uint64_t chunks_file_bytes(struct chunks *chunks, uint64_t id)
{
	char path[PATH_BYTES];
	struct stat st;

	path_file(id, path);
	return fstatat(chunks->dir_fd, path, &st, 0) == 0 ? (uint64_t)st.st_size
							  : 0;
}

/* The number of the directory that holds id. */
static uint32_t dir_number(uint64_t id)
{
	return (uint32_t)(id >> 8 & (DIRS - 1));
}

static void count_bytes(struct chunks *chunks, uint64_t id, int64_t bytes)
{
	chunks->bytes += bytes;
	if (dir_number(id) < chunks->walked_dirs)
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

void chunks_delete(struct chunks *chunks, uint64_t id)
{
	const uint64_t bytes = chunks_file_bytes(chunks, id);
	char path[PATH_BYTES];

	path_file(id, path);
	if (unlinkat(chunks->dir_fd, path, 0) == 0)
		count_bytes(chunks, id, -(int64_t)bytes);
	else if (errno != ENOENT)
		log_errno("chunks: delete %s", path);
}

/* OK: this very content is here, whole, and durable once its directory is.
 * NOENT: write it (again). EXIST: this id is another content's. */
static enum rfs_err already_here(struct chunks *chunks,
				 const struct chunk_put *put)
{
	struct chunkfile file;
	int fd;
	enum rfs_err err = open_chunk(chunks, put->id, &fd, &file);

	if (err != RFS_ERR_OK)
		return RFS_ERR_NOENT;
	uint8_t *data = malloc(file.bytes);
	err = data ? disk_read(fd, data, file.bytes, CHUNKFILE_HEAD_BYTES)
		   : RFS_ERR_NOMEM;
	if (err == RFS_ERR_OK)
		err = chunkfile_check(&file, 0, data, file.bytes);
	if (err == RFS_ERR_OK &&
	    memcmp(file.sha256, put->sha256, HASH_BYTES) != 0)
		err = RFS_ERR_EXIST;
	if (err == RFS_ERR_OK && fdatasync(fd) != 0)
		err = RFS_ERR_IO;
	free(data);
	close(fd);
	return err == RFS_ERR_OK || err == RFS_ERR_EXIST ? err : RFS_ERR_NOENT;
}

struct aside {
	int fd; /* closed once it has its name; -1: nothing to rename */
	char name[40];
};

static enum rfs_err write_aside(struct chunks *chunks,
				const struct chunk_put *put,
				const struct chunkfile *file,
				struct aside *aside)
{
	uint8_t head[CHUNKFILE_HEAD_BYTES];

	snprintf(aside->name, sizeof(aside->name), "%016" PRIx64 ".%" PRIu64,
		 put->id, atomic_fetch_add(&chunks->tmp_next, 1));
	aside->fd = openat(chunks->tmp_fd, aside->name,
			   O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (aside->fd < 0)
		return rfs_err_from_errno(errno);
	chunkfile_encode(file, head);
	enum rfs_err err = RFS_ERR_NOTSUP;

	if (put->uncached)
		err = direct_write(&chunks->direct, aside->fd,
				   (struct bytes){head, sizeof(head)},
				   (struct bytes){put->data, put->bytes});
	if (err != RFS_ERR_NOTSUP)
		return err;
	err = disk_write(aside->fd, head, sizeof(head), 0);
	if (err == RFS_ERR_OK)
		err = disk_write(aside->fd, put->data, put->bytes,
				 CHUNKFILE_HEAD_BYTES);
	/* Start the disk now, so that the syncs of a batch overlap. */
	if (err == RFS_ERR_OK)
		sync_file_range(aside->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	return err;
}

static void put_write(struct chunks *chunks, struct chunk_put *put,
		      struct aside *aside)
{
	struct chunkfile *file = malloc(sizeof(*file));

	aside->fd = -1;
	if (!file) {
		put->err = RFS_ERR_NOMEM;
		return;
	}
	const bool is_confirmed =
		chunkfile_adopt(file, put->head, put->id, put->data,
				put->bytes) == RFS_ERR_OK;

	if (!is_confirmed)
		chunkfile_describe(file, put->id, put->data, put->bytes);
	memcpy(put->sha256, file->sha256, HASH_BYTES);
	put->err = put->replaces ? RFS_ERR_NOENT : already_here(chunks, put);
	if (put->err == RFS_ERR_NOENT ||
	    (put->err == RFS_ERR_EXIST && put->supersedes && is_confirmed))
		put->err = write_aside(chunks, put, file, aside);
	free(file);
}

static enum rfs_err make_dirs(struct chunks *chunks, const char *path)
{
	char outer[3] = { path[0], path[1], 0 };
	int outer_fd;
	int inner_fd;
	enum rfs_err err = disk_open_dir(chunks->dir_fd, outer, &outer_fd);

	if (err != RFS_ERR_OK)
		return err;
	err = disk_open_dir(outer_fd, path + 3, &inner_fd);
	if (err == RFS_ERR_OK)
		close(inner_fd);
	close(outer_fd);
	return err;
}

static enum rfs_err rename_in(struct chunks *chunks, const char *aside,
			      uint64_t id)
{
	char dir[PATH_BYTES];
	char path[PATH_BYTES];

	path_dir(id, dir);
	path_file(id, path);
	if (renameat(chunks->tmp_fd, aside, chunks->dir_fd, path) == 0)
		return RFS_ERR_OK;
	if (errno != ENOENT)
		return rfs_err_from_errno(errno);
	enum rfs_err err = make_dirs(chunks, dir);
	if (err != RFS_ERR_OK)
		return err;
	if (renameat(chunks->tmp_fd, aside, chunks->dir_fd, path) != 0)
		return rfs_err_from_errno(errno);
	return RFS_ERR_OK;
}

static void put_name(struct chunks *chunks, struct chunk_put *put,
		     struct aside *aside)
{
	if (aside->fd < 0)
		return;
	const int64_t old_bytes = (int64_t)chunks_file_bytes(chunks, put->id);

	if (put->err == RFS_ERR_OK && fdatasync(aside->fd) != 0)
		put->err = rfs_err_from_errno(errno);
	if (put->err == RFS_ERR_OK)
		put->err = rename_in(chunks, aside->name, put->id);
	if (put->err == RFS_ERR_OK) {
		chunks->recent_puts[put->id % RECENT_MAX] =
			put_tag(put->id, put->sha256);
		count_bytes(chunks, put->id,
			    CHUNKFILE_HEAD_BYTES + put->bytes - old_bytes);
	} else {
		log_warn("chunks: store %016" PRIx64 ": %s", put->id,
			 rfs_err_text(put->err));
		unlinkat(chunks->tmp_fd, aside->name, 0);
	}
	close(aside->fd);
}

static enum rfs_err sync_dir(struct chunks *chunks, const char *path)
{
	int fd = openat(chunks->dir_fd, path,
			O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 || fsync(fd) != 0) {
		log_errno("chunks: sync %s", path);
		if (fd >= 0)
			close(fd);
		return RFS_ERR_IO;
	}
	close(fd);
	return RFS_ERR_OK;
}

/* The directory that holds id, and once also those that hold its name. */
static enum rfs_err sync_dir_of(struct chunks *chunks, uint64_t id)
{
	uint32_t number = dir_number(id);
	uint8_t bit = (uint8_t)(1u << number % 8);
	char path[PATH_BYTES];

	path_dir(id, path);
	enum rfs_err err = sync_dir(chunks, path);
	if (err != RFS_ERR_OK ||
	    atomic_load(&chunks->durable_dirs[number / 8]) & bit)
		return err;
	path[2] = '\0';
	err = sync_dir(chunks, path);
	if (err == RFS_ERR_OK)
		err = sync_dir(chunks, ".");
	if (err == RFS_ERR_OK)
		atomic_fetch_or(&chunks->durable_dirs[number / 8], bit);
	return err;
}

/* Neighbours in a batch mostly share their directory: sync each run once. A
 * new name whose sync failed is taken back: the next sync could succeed
 * without having written it. A replacement stays, because the old file is gone. */
static void sync_dirs(struct chunks *chunks, struct chunk_put *const *puts,
		      const struct aside *asides, uint32_t count)
{
	uint32_t synced = UINT32_MAX;
	enum rfs_err result = RFS_ERR_OK;

	for (uint32_t i = 0; i < count; i++) {
		if (puts[i]->err != RFS_ERR_OK)
			continue;
		if (dir_number(puts[i]->id) != synced)
			result = sync_dir_of(chunks, puts[i]->id);
		synced = dir_number(puts[i]->id);
		puts[i]->err = result;
		if (result != RFS_ERR_OK && asides[i].fd >= 0 &&
		    !puts[i]->replaces)
			chunks_delete(chunks, puts[i]->id);
	}
}

void chunks_put(struct chunks *chunks, struct chunk_put *const *puts,
		uint32_t count)
{
	struct aside *asides = calloc(count ? count : 1, sizeof(*asides));

	for (uint32_t i = 0; i < count; i++) {
		puts[i]->err = RFS_ERR_NOMEM;
		if (asides)
			put_write(chunks, puts[i], &asides[i]);
	}
	for (uint32_t i = 0; asides && i < count; i++)
		put_name(chunks, puts[i], &asides[i]);
	if (asides)
		sync_dirs(chunks, puts, asides, count);
	free(asides);
}

struct walk {
	bool (*call)(void *ctx, uint64_t id, uint64_t file_bytes);
	void *ctx;
	bool stopped;
};

static void walk_file(int dir_fd, const char *name, struct walk *walk)
{
	uint64_t id;
	char end;
	struct stat st;

	if (sscanf(name, "%16" SCNx64 ".chun%c", &id, &end) != 2 ||
	    fstatat(dir_fd, name, &st, 0) != 0)
		return;
	walk->stopped = !walk->call(walk->ctx, id, (uint64_t)st.st_size);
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
	const uint32_t end = (from / INNER_DIRS + 1) * INNER_DIRS;
	bool exists[INNER_DIRS] = { false };
	struct dirent **names;
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%02x", from / INNER_DIRS);
	const int count = scandirat(chunks->dir_fd, path, &names, NULL, NULL);

	if (count < 0)
		return end;
	for (int i = 0; i < count; i++) {
		exists[strtoul(names[i]->d_name, NULL, 16) % INNER_DIRS] = true;
		free(names[i]);
	}
	free(names);
	for (; from < end && counting->count < WALK_FILES; from++) {
		if (!exists[from % INNER_DIRS])
			continue;
		path_dir((uint64_t)from << 8, path);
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

	if (from == 0) {
		chunks->walked_dirs = 0;
		chunks->walked_bytes = 0;
	}
	while (from < DIRS && counting.count < WALK_FILES)
		chunks->walked_dirs = from = walk_outer(&counting, from);
	if (from < DIRS)
		return from;
	chunks->bytes = chunks->walked_bytes;
	return 0;
}
