/* One sector: a magic line, the fields in little endian, and a CRC32C. */
#include "common/config/chunk_label.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/crc32c.h"
#include "common/os/directory.h"
#include "common/os/sectors.h"

#define MAGIC	   "raftfs chunks 1\n"
#define PATH_BYTES (CONFIG_PATH_MAX + 64)

struct image {
	char magic[16];
	uint64_t owner, disk, serial;
	char cluster[32], name[32];
	uint32_t node;
	uint32_t crc; /* of all before it */
};

_Static_assert(sizeof(struct image) == 112 && CONFIG_NAME_MAX == 32,
	       "the label is stored");

static uint32_t crc_of(const struct image *image)
{
	return htole32(crc32c(0, image, offsetof(struct image, crc)));
}

static void close_keeping_errno(int fd)
{
	const int why = errno;

	close(fd);
	errno = why;
}

enum rfs_err chunk_label_load(const char *dir, const char *file,
			      struct chunk_label *label)
{
	char path[PATH_BYTES];
	struct image image;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return errno == ENOENT ? RFS_ERR_NOENT : RFS_ERR_IO;
	const ssize_t bytes = sectors_pread(fd, &image, sizeof(image), 0);

	close_keeping_errno(fd);
	if (bytes != sizeof(image) || image.crc != crc_of(&image) ||
	    memcmp(image.magic, MAGIC, sizeof(image.magic)) != 0)
		return RFS_ERR_CORRUPT;
	*label = (struct chunk_label){.owner = le64toh(image.owner),
				      .disk = le64toh(image.disk),
				      .serial = le64toh(image.serial),
				      .node = le32toh(image.node)};
	memcpy(label->cluster, image.cluster, CONFIG_NAME_MAX - 1);
	memcpy(label->name, image.name, CONFIG_NAME_MAX - 1);
	return RFS_ERR_OK;
}

enum rfs_err chunk_label_store(const char *dir, const char *file,
			       const struct chunk_label *label)
{
	struct image image = {.owner = htole64(label->owner),
			      .disk = htole64(label->disk),
			      .serial = htole64(label->serial),
			      .node = htole32(label->node)};
	const bool is_new = !chunk_label_dir_has(dir, file);
	char path[PATH_BYTES];

	memcpy(image.magic, MAGIC, sizeof(image.magic));
	memcpy(image.cluster, label->cluster, sizeof(image.cluster));
	memcpy(image.name, label->name, sizeof(image.name));
	image.crc = crc_of(&image);
	snprintf(path, sizeof(path), "%s/%s", dir, file);
	const int fd =
		open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	const bool is_done =
		fd >= 0 &&
		sectors_pwrite(fd, &image, sizeof(image), 0) == sizeof(image) &&
		fdatasync(fd) == 0 && (!is_new || directory_sync_of(path) == 0);

	if (fd >= 0)
		close_keeping_errno(fd);
	if (is_done)
		return RFS_ERR_OK;
	return errno == ENOSPC || errno == EDQUOT ? RFS_ERR_NOSPC : RFS_ERR_IO;
}

bool chunk_label_names(const struct chunk_label *label,
		       const struct config *config)
{
	return label->node == config_self(config)->id &&
	       strcmp(label->cluster, config->cluster_id) == 0;
}

bool chunk_label_dir_has(const char *dir, const char *name)
{
	char path[PATH_BYTES];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	return access(path, F_OK) == 0;
}
