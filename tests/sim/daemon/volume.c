/* The system calls of storaged/disk that tell of the disk, or can fail. */
#include "tests/sim/daemon/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <lmdb.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/check.h"
#include "common/config/chunk_label.h"
#include "storaged/disk/chunkfile.h"
#include "tests/sim/daemon/badsectors.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/replace.h"

#define BLOCK_BYTES  4096
#define TOTAL_BLOCKS (1u << 20)
#define PATH_BYTES   256
#define PACK_SUFFIX  ".pack"
#define CHUNK_SUFFIX ".chunk"
/* The fields of a chunk file's head, and the sum of its first block. */
#define HEAD_USED_BYTES 68

struct synced {
	struct table_link link;
	uint64_t ino;
	off_t bytes;
};

/* --- walking --- */

static int by_name(const FTSENT **a, const FTSENT **b)
{
	return strcmp((*a)->fts_name, (*b)->fts_name);
}

/* In the order of names, and a directory after its content. */
static void walk(const char *path, void (*call)(void *ctx, const FTSENT *entry),
		 void *ctx)
{
	char *const roots[] = {(char *)path, NULL};
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, by_name);
	const FTSENT *entry;

	CHECK(tree);
	while ((entry = fts_read(tree)))
		if (entry->fts_info != FTS_D)
			call(ctx, entry);
	fts_close(tree);
}

static void remove_entry(void *ctx, const FTSENT *entry)
{
	(void)ctx;
	remove(entry->fts_path);
}

static bool has_suffix(const char *name, const char *suffix)
{
	const char *dot = strrchr(name, '.');

	return dot && strcmp(dot, suffix) == 0;
}

/* --- for the simulator --- */

static void make_scratch(struct sim_result *result)
{
	const char *const parents[] = {"/dev/shm", getenv("TMPDIR"), "/tmp"};

	for (size_t i = 0; i < sizeof(parents) / sizeof(parents[0]); i++) {
		if (!parents[i])
			continue;
		snprintf(result->scratch, sizeof(result->scratch),
			 "%s/raftfs-sim.XXXXXX", parents[i]);
		if (mkdtemp(result->scratch))
			return;
	}
	result->scratch[0] = '\0';
	perror("raftfs-sim: cannot make a scratch directory");
	_exit(2);
}

void volume_make_chunk_dir(const char *path, bool is_accepted)
{
	char accept[PATH_BYTES];

	walk(path, remove_entry, NULL);
	CHECK(mkdir(path, 0700) == 0);
	snprintf(accept, sizeof(accept), "%s/" CHUNK_LABEL_ACCEPT, path);
	if (is_accepted)
		CHECK(mknod(accept, S_IFREG | 0600, 0) == 0);
}

void volume_init(struct volume *volume, struct node *node)
{
	struct sim_result *result = node->world->result;

	if (result->scratch[0] == '\0')
		make_scratch(result);
	snprintf(volume->path, sizeof(volume->path), "%s/n%u", result->scratch,
		 node->id);
	CHECK(mkdir(volume->path, 0700) == 0);
	const bool is_split = node->world->options.has_roles &&
			      world_chance(node->world, 0.7);

	snprintf(volume->chunks_path, sizeof(volume->chunks_path),
		 "%s/%s/" CHUNK_LABEL_CHUNKS, volume->path,
		 is_split ? VOLUME_CHUNK_DIR : "storaged");
	if (!is_split)
		return;
	snprintf(volume->chunk_dir, sizeof(volume->chunk_dir),
		 "%s/" VOLUME_CHUNK_DIR, volume->path);
	volume_make_chunk_dir(volume->chunk_dir, true);
}

void volume_remove_scratch(const char *path)
{
	if (path[0] != '\0')
		walk(path, remove_entry, NULL);
}

struct striking {
	struct volume *volume;
	struct world *world;
	const char *suffix; /* of the files to choose from */
	uint32_t seen;
	char chosen[PATH_BYTES];
};

static bool restore_dir_of(const char *path)
{
	char dir[PATH_BYTES];

	snprintf(dir, sizeof(dir), "%s", path);
	*strrchr(dir, '/') = '\0';
	return mkdir(dir, 0700) == 0 || errno == EEXIST;
}

/* A deleted chunk waits in the node's directory, with ':' for each '/' of its
 * path. */
static void undo_delete(struct striking *cut, const FTSENT *entry)
{
	char path[PATH_BYTES];
	char *colon;

	snprintf(path, sizeof(path), "%s/%s", cut->volume->chunks_path,
		 entry->fts_name);
	while ((colon = strchr(path + strlen(cut->volume->path), ':')))
		*colon = '/';
	if (world_chance(cut->world, 0.1) && restore_dir_of(path) &&
	    link(entry->fts_path, path) == 0)
		world_cover(cut->world, COVER_DELETES_UNDONE);
	unlink(entry->fts_path);
}

static void lose_tail(void *ctx, const FTSENT *entry)
{
	struct striking *cut = ctx;

	if (entry->fts_info != FTS_F)
		return;
	if (entry->fts_level == 1) {
		undo_delete(cut, entry);
		return;
	}
	const struct synced *synced =
		table_find(&cut->volume->synced, entry->fts_statp->st_ino);
	const off_t least = synced ? synced->bytes : 0;
	const off_t bytes = entry->fts_statp->st_size;

	/* The kernel may have written one file back, and not another. */
	if (bytes <= least || world_chance(cut->world, 0.3))
		return;
	const off_t kept = world_chance(cut->world, 0.5)
				   ? least
				   : world_between(cut->world, least, bytes);

	CHECK(truncate(entry->fts_path, kept) == 0);
	world_cover(cut->world, COVER_TAILS_LOST);
}

void volume_cut_power(struct volume *volume, struct world *world)
{
	chunk_cache_forget(&volume->chunks);
	walk(volume->path, lose_tail,
	     &(struct striking){.volume = volume, .world = world});
}

static void lose_tree(struct volume *volume, struct world *world,
		      const char *path)
{
	chunk_cache_forget(&volume->chunks);
	walk(path, remove_entry, NULL);
	volume->damaged_ns = world->now_ns;
}

void volume_replace_chunk_dir(struct volume *volume, struct world *world)
{
	lose_tree(volume, world, volume->chunk_dir);
	volume_make_chunk_dir(volume->chunk_dir, true);
}

void volume_wipe(struct volume *volume, struct world *world)
{
	lose_tree(volume, world, volume->path);
	CHECK(mkdir(volume->path, 0700) == 0);
	if (volume->chunk_dir[0] != '\0')
		volume_make_chunk_dir(volume->chunk_dir, true);
}

static void choose_file(void *ctx, const FTSENT *entry)
{
	struct striking *rot = ctx;

	if (entry->fts_level > 1 && has_suffix(entry->fts_name, rot->suffix) &&
	    entry->fts_statp->st_size > 0 &&
	    world_between(rot->world, 0, rot->seen++) == 0)
		snprintf(rot->chosen, sizeof(rot->chosen), "%s",
			 entry->fts_path);
}

static void change_byte(int fd, off_t at)
{
	uint8_t byte;

	CHECK(pread(fd, &byte, 1, at) == 1);
	byte++;
	CHECK(pwrite(fd, &byte, 1, at) == 1);
}

struct bundle_slot volume_slot(int fd, uint64_t id)
{
	return bundle_used_slot(fd, id, (uint64_t)lseek(fd, 0, SEEK_END));
}

/* A bundle is not cut, because the callers count one damaged chunk. */
static void damage_chunk_file(struct world *world, int fd, uint64_t id)
{
	const struct bundle_slot slot = volume_slot(fd, id);
	const off_t start = (off_t)slot.offset, last = (off_t)slot.bytes - 1;
	const int64_t kind = world_between(world, slot.is_shared ? 2 : 0, 5);

	if (kind == 0)
		CHECK(ftruncate(fd, 0) == 0);
	else if (kind == 1)
		CHECK(ftruncate(fd, world_between(world, 0, last)) == 0);
	else if (kind == 2)
		change_byte(fd, start + world_between(world, 0,
						      HEAD_USED_BYTES - 1) %
						(last + 1));
	else
		change_byte(
			fd,
			start + last -
				world_between(
					world, 0,
					last > CHUNKFILE_HEAD_BYTES
						? last - CHUNKFILE_HEAD_BYTES
						: 0));
}

bool volume_damage_chunk(struct volume *volume, struct world *world)
{
	const bool packed = world_chance(world, 0.5);
	struct striking rot = {.volume = volume,
			       .world = world,
			       .suffix = packed ? PACK_SUFFIX : CHUNK_SUFFIX};

	walk(volume->path, choose_file, &rot);
	if (rot.seen == 0)
		return false;
	const int fd = open(rot.chosen, O_RDWR | O_CLOEXEC);

	CHECK(fd >= 0);
	const off_t last = lseek(fd, 0, SEEK_END) - 1;

	/* The newest records of a pack are most likely in use. */
	if (packed)
		change_byte(fd, last - world_exponential(world, 2 * KIB) %
						(last + 1));
	else
		damage_chunk_file(
			world, fd,
			strtoull(strrchr(rot.chosen, '/') + 1, NULL, 16));
	close(fd);
	volume->damaged_ns = world->now_ns;
	return true;
}

static void path_of_copy(const struct volume *volume, uint64_t id,
			 char path[PATH_BYTES])
{
	snprintf(path, PATH_BYTES, "%s/%02x/%03x/%016" PRIx64 CHUNK_SUFFIX,
		 volume->chunks_path, (unsigned int)(id >> 20 & 0xff),
		 (unsigned int)(id >> 8 & 0xfff), id);
}

int volume_open_copy(const struct volume *volume, uint64_t id)
{
	char path[PATH_BYTES];

	path_of_copy(volume, id, path);
	return open(path, O_RDWR | O_CLOEXEC);
}

void volume_damage_copy(struct volume *volume, struct world *world, uint64_t id)
{
	const int fd = volume_open_copy(volume, id);

	CHECK(fd >= 0);
	const off_t bytes = lseek(fd, 0, SEEK_END);

	if (bytes > 0)
		damage_chunk_file(world, fd, id);
	close(fd);
}

void volume_delete_copy(struct volume *volume, uint64_t id)
{
	char path[PATH_BYTES];

	path_of_copy(volume, id, path);
	CHECK(unlink(path) == 0);
	chunk_cache_forget(&volume->chunks);
}

void volume_damage_byte(int fd, uint64_t offset)
{
	char path[32];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	const int writable = open(path, O_RDWR | O_CLOEXEC);

	CHECK(writable >= 0);
	if ((off_t)offset < lseek(writable, 0, SEEK_END))
		change_byte(writable, (off_t)offset);
	close(writable);
}

bool volume_is_durable(const struct volume *volume, int fd, uint64_t end)
{
	struct stat st;

	CHECK(fstat(fd, &st) == 0);
	const struct synced *synced = table_find(&volume->synced, st.st_ino);

	return synced && synced->bytes >= (off_t)end;
}

/* --- for the product --- */

REPLACE(fsync, sync_file);
REPLACE(fdatasync, sync_file_data);
REPLACE(mdb_env_sync, sync_state);
REPLACE(mdb_txn_commit, commit_state);
REPLACE(openat, open_file);
REPLACE(unlinkat, delete_file);
REPLACE(pwrite, write_file);
REPLACE(preadv2, read_without_waiting);
REPLACE(fstatvfs, report_space);
ORIGINAL(mdb_txn_commit, real_commit);
ORIGINAL(openat, real_openat);
ORIGINAL(unlinkat, real_unlinkat);
ORIGINAL(pwrite, real_pwrite);

/* NULL: the caller is no storaged. */
static struct volume *own_volume(void)
{
	const struct task *task = task_current();

	if (!task || !task->node || task != daemon_of(task->node)->task)
		return NULL;
	return &daemon_of(task->node)->volume;
}

static bool is_full(struct volume *volume)
{
	if (!volume || volume->full_until_ns <= task_current()->world->now_ns)
		return false;
	world_cover(task_current()->world, COVER_WRITES_REFUSED);
	volume->had_errors = true;
	errno = ENOSPC;
	return true;
}

static void note_length(struct volume *volume, int fd)
{
	struct stat st;

	CHECK(fstat(fd, &st) == 0);
	struct synced *synced = table_find(&volume->synced, st.st_ino);

	if (!synced) {
		synced = calloc(1, sizeof(*synced));
		CHECK(synced);
		synced->ino = st.st_ino;
		CHECK(table_add(&volume->synced, synced, &synced->link,
				&synced->ino));
	}
	synced->bytes = st.st_size;
}

/* Holes stay holes: a damaged file can have hundreds of MiB of them. */
static void copy_content(int in, int out)
{
	char block[16 * BLOCK_BYTES];
	ssize_t bytes;

	for (off_t at = 0; (at = lseek(in, at, SEEK_DATA)) >= 0; at += bytes) {
		bytes = read(in, block, sizeof(block));
		CHECK(bytes > 0 && lseek(out, at, SEEK_SET) == at);
		CHECK(write(out, block, (size_t)bytes) == bytes);
	}
	CHECK(errno == ENXIO && ftruncate(out, lseek(in, 0, SEEK_END)) == 0);
}

/* The copies count as synced on the volume, if one is given. */
static void copy_tree(const char *from, const char *to, struct volume *volume)
{
	char *const roots[] = {(char *)from, NULL};
	FTS *tree = fts_open(roots, FTS_PHYSICAL | FTS_NOCHDIR, by_name);
	char path[2 * PATH_BYTES];
	const FTSENT *entry;

	CHECK(tree);
	while ((entry = fts_read(tree))) {
		snprintf(path, sizeof(path), "%s%s", to,
			 entry->fts_path + strlen(from));
		if (entry->fts_info == FTS_D)
			CHECK(mkdir(path, 0700) == 0 || errno == EEXIST);
		if (entry->fts_info != FTS_F)
			continue;
		const int in = open(entry->fts_path, O_RDONLY | O_CLOEXEC);
		const int out = creat(path, 0600);

		CHECK(in >= 0 && out >= 0);
		copy_content(in, out);
		if (volume)
			note_length(volume, out);
		close(in);
		close(out);
	}
	fts_close(tree);
}

void volume_save(struct volume *volume, const char *image)
{
	walk(image, remove_entry, NULL);
	copy_tree(volume->path, image, NULL);
}

void volume_put_back(struct volume *volume, struct world *world,
		     const char *image)
{
	lose_tree(volume, world, volume->path);
	copy_tree(image, volume->path, volume);
	/* The operator replaces a disk that was dead in the image. */
	if (volume->chunk_dir[0] != '\0' &&
	    !chunk_label_dir_has(volume->chunk_dir, CHUNK_LABEL_FILE))
		volume_make_chunk_dir(volume->chunk_dir, true);
}

void volume_put_back_part(struct volume *volume, struct world *world,
			  const char *image, const char *name)
{
	char from[PATH_BYTES], to[PATH_BYTES];

	snprintf(from, sizeof(from), "%s/%s", image, name);
	snprintf(to, sizeof(to), "%s/%s", volume->path, name);
	lose_tree(volume, world, to);
	copy_tree(from, to, volume);
}

static struct volume *opening; /* in volume_open_chunks() */

struct chunks *volume_open_chunks(struct volume *volume)
{
	struct chunks *chunks = NULL;

	opening = volume;
	const enum rfs_err err = chunks_open(volume->chunks_path, &chunks);

	opening = NULL;
	return err == RFS_ERR_OK ? chunks : NULL;
}

int sync_file(int fd)
{
	struct volume *volume = own_volume();

	if (opening)
		note_length(opening, fd);
	if (!volume)
		return 0;
	if (!volume->fails_sync) {
		note_length(volume, fd);
		return 0;
	}
	world_cover(task_current()->world, COVER_SYNCS_REFUSED);
	volume->fails_sync = false;
	volume->had_errors = true;
	errno = EIO;
	return -1;
}

int sync_file_data(int fd)
{
	return sync_file(fd);
}

int sync_state(MDB_env *env, int force)
{
	int fd;

	(void)force;
	CHECK(mdb_env_get_fd(env, &fd) == MDB_SUCCESS);
	return sync_file(fd) == 0 ? MDB_SUCCESS : errno;
}

int commit_state(MDB_txn *txn)
{
	if (!is_full(own_volume()))
		return real_commit(txn);
	mdb_txn_abort(txn);
	return ENOSPC;
}

/* A new file may get the inode number of one that was synced. */
int open_file(int dir_fd, const char *name, int flags, ...)
{
	struct volume *volume = own_volume();
	va_list args;

	va_start(args, flags);
	const mode_t mode = flags & O_CREAT ? va_arg(args, mode_t) : 0;

	va_end(args);
	const int fd = real_openat(dir_fd, name, flags, mode);

	if (volume && fd >= 0 && flags & O_CREAT && lseek(fd, 0, SEEK_END) == 0)
		note_length(volume, fd);
	if (fd >= 0 && flags & O_CREAT)
		lseek(fd, 0, SEEK_SET);
	return fd;
}

int delete_file(int dir_fd, const char *name, int flags)
{
	const struct volume *volume = own_volume();
	char path[PATH_BYTES];
	char *slash;

	if (!volume || !has_suffix(name, CHUNK_SUFFIX))
		return real_unlinkat(dir_fd, name, flags);
	snprintf(path, sizeof(path), "%s/%s", volume->path, name);
	while ((slash = strchr(path + strlen(volume->path) + 1, '/')))
		*slash = ':';
	/* A rename onto another name of the same file would do nothing. */
	if (faccessat(dir_fd, name, F_OK, 0) == 0)
		unlink(path);
	return renameat(dir_fd, name, AT_FDCWD, path);
}

ssize_t write_file(int fd, const void *data, size_t bytes, off_t offset)
{
	struct volume *volume = own_volume();
	struct stat st;

	if (volume && volume->full_until_ns > 0 && fstat(fd, &st) == 0 &&
	    offset + (off_t)bytes > st.st_size && is_full(volume))
		return -1;
	if (badsectors_refuse_write(fd, bytes, offset))
		return -1;
	return real_pwrite(fd, data, bytes, offset);
}

/* Some records are not in the page cache. */
ssize_t read_without_waiting(int fd, const struct iovec *parts, int count,
			     off_t offset, int flags)
{
	CHECK(flags == RWF_NOWAIT);
	if (!own_volume() || !world_chance(task_current()->world, 0.1))
		return preadv(fd, parts, count, offset);
	errno = EAGAIN;
	return -1;
}

/* The checks open chunks and packs too, and always have room. */
int report_space(int fd, struct statvfs *space)
{
	struct volume *volume = own_volume();

	if (fd < 0) {
		errno = EBADF;
		return -1;
	}
	*space = (struct statvfs){.f_frsize = BLOCK_BYTES,
				  .f_blocks = TOTAL_BLOCKS};
	if (!volume || volume->low_until_ns <= task_current()->world->now_ns)
		space->f_bavail = TOTAL_BLOCKS / 2;
	if (volume && volume->small_bytes) {
		space->f_blocks = volume->small_bytes / BLOCK_BYTES;
		space->f_bavail = volume->free_bytes / BLOCK_BYTES;
	}
	if (volume && space->f_bavail != TOTAL_BLOCKS / 2)
		volume->was_short = true;
	return 0;
}
