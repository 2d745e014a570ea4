/* Neighbours are the eight directories that share a byte of durable_dirs. They
 * are made together, so that they share the syncs of their names. */
#include "storaged/disk/chunk_names.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "storaged/disk/disk.h"

void chunk_names_init(struct chunk_names *names, int top_fd)
{
	names->top_fd = top_fd;
	pthread_mutex_init(&names->lock, NULL);
}

uint32_t chunk_dir_number(uint64_t id)
{
	return (uint32_t)(id >> 8 & (CHUNK_DIRS - 1));
}

void chunk_dir_path(uint32_t number, char path[CHUNK_PATH_BYTES])
{
	snprintf(path, CHUNK_PATH_BYTES, "%02x/%03x", number / CHUNK_INNER_DIRS,
		 number % CHUNK_INNER_DIRS);
}

void chunk_file_path(uint64_t id, char path[CHUNK_PATH_BYTES])
{
	const uint32_t number = chunk_dir_number(id);

	snprintf(path, CHUNK_PATH_BYTES, "%02x/%03x/%016" PRIx64 ".chunk",
		 number / CHUNK_INNER_DIRS, number % CHUNK_INNER_DIRS, id);
}

static uint8_t bit_of(uint32_t number)
{
	return (uint8_t)(1u << number % 8);
}

/* False sets errno. */
static bool make_dir(const struct chunk_names *names, uint32_t number)
{
	char path[CHUNK_PATH_BYTES];

	chunk_dir_path(number, path);
	const char outer[3] = {path[0], path[1], 0};

	return (mkdirat(names->top_fd, outer, 0700) == 0 || errno == EEXIST) &&
	       (mkdirat(names->top_fd, path, 0700) == 0 || errno == EEXIST);
}

enum rfs_err chunk_names_give(struct chunk_names *names, int from_fd,
			      const char *from, uint64_t id,
			      int (*call)(int, const char *, int, const char *))
{
	const uint32_t number = chunk_dir_number(id);
	char path[CHUNK_PATH_BYTES];
	enum rfs_err err = RFS_ERR_OK;

	chunk_file_path(id, path);
	if (call(from_fd, from, names->top_fd, path) == 0)
		return RFS_ERR_OK;
	if (errno != ENOENT)
		return rfs_err_from_errno(errno);
	/* The new directory must not be pruned while it is empty. */
	pthread_mutex_lock(&names->lock);
	names->durable_dirs[number / 8] &= (uint8_t)~bit_of(number);
	if (!make_dir(names, number) ||
	    call(from_fd, from, names->top_fd, path) != 0)
		err = rfs_err_from_errno(errno);
	pthread_mutex_unlock(&names->lock);
	return err;
}

/* Closes fd, which is the result of open_dir(). */
static enum rfs_err sync_opened(struct chunk_names *names, int fd,
				const char *path)
{
	const bool is_synced = fd >= 0 && fsync(fd) == 0;

	if (!is_synced) {
		names->failed_syncs++;
		log_errno("chunks: sync %s", path);
	}
	if (fd >= 0)
		close(fd);
	return is_synced ? RFS_ERR_OK : RFS_ERR_IO;
}

static int open_dir(const struct chunk_names *names, const char *path)
{
	return openat(names->top_fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

enum rfs_err chunk_names_sync_top(struct chunk_names *names)
{
	return sync_opened(names, open_dir(names, "."), ".");
}

/* Returns the bits of those that exist. */
static uint8_t make_neighbours(const struct chunk_names *names, uint32_t number)
{
	const bool makes_all = disk_has_spare_inodes(names->top_fd);
	uint8_t bits = 0;

	for (uint32_t i = number / 8 * 8; i / 8 == number / 8; i++)
		if ((makes_all || i == number) && make_dir(names, i))
			bits |= bit_of(i);
	return bits;
}

/* Once for each directory. One that is pruned meanwhile may be made again after
 * these syncs, so they then count for no later call. */
static enum rfs_err sync_parents(struct chunk_names *names, uint32_t number)
{
	char outer[CHUNK_PATH_BYTES];

	pthread_mutex_lock(&names->lock);
	const bool is_durable =
		names->durable_dirs[number / 8] & bit_of(number);
	const uint64_t removed_count = names->removed_count;

	pthread_mutex_unlock(&names->lock);
	if (is_durable)
		return RFS_ERR_OK;
	const uint8_t bits = make_neighbours(names, number);

	chunk_dir_path(number, outer);
	outer[2] = '\0';
	if (sync_opened(names, open_dir(names, outer), outer) != RFS_ERR_OK ||
	    chunk_names_sync_top(names) != RFS_ERR_OK)
		return RFS_ERR_IO;
	pthread_mutex_lock(&names->lock);
	if (names->removed_count == removed_count)
		names->durable_dirs[number / 8] |= bits;
	pthread_mutex_unlock(&names->lock);
	return RFS_ERR_OK;
}

enum rfs_err chunk_names_sync(struct chunk_names *names, uint64_t id)
{
	char path[CHUNK_PATH_BYTES];

	chunk_dir_path(chunk_dir_number(id), path);
	const int fd = open_dir(names, path);

	if (fd < 0 && errno == ENOENT) /* all its chunks were deleted */
		return RFS_ERR_OK;
	if (sync_opened(names, fd, path) != RFS_ERR_OK)
		return RFS_ERR_IO;
	return sync_parents(names, chunk_dir_number(id));
}

static bool remove_if_empty(struct chunk_names *names, uint32_t number)
{
	char path[CHUNK_PATH_BYTES];

	chunk_dir_path(number, path);
	pthread_mutex_lock(&names->lock);
	const bool is_removed =
		unlinkat(names->top_fd, path, AT_REMOVEDIR) == 0;

	if (is_removed) {
		names->durable_dirs[number / 8] &= (uint8_t)~bit_of(number);
		names->removed_count++;
	}
	pthread_mutex_unlock(&names->lock);
	return is_removed;
}

void chunk_names_prune(struct chunk_names *names, uint32_t number)
{
	if (!remove_if_empty(names, number))
		return;
	for (uint32_t i = number / 8 * 8; i / 8 == number / 8; i++)
		(void)remove_if_empty(names, i);
}
