/* Keeps one folder of each device open. */
#include "storaged/disk/disks.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "common/units.h"
#include "storaged/disk/disk.h"

#define CHUNKS_DIR "storaged/chunks"

static bool is_known(const struct disks *disks, int fd)
{
	struct stat st, known;

	for (uint32_t i = 0; i < disks->count; i++)
		if (fstat(fd, &st) == 0 &&
		    fstat(disks->list[i].fd, &known) == 0 &&
		    st.st_dev == known.st_dev)
			return true;
	return false;
}

static void measure(struct disks_entry *disk)
{
	struct statfs fs;

	if (fstatfs(disk->fd, &fs) == 0)
		cow_measure(&disk->cow, &fs);
}

static void add(struct disks *disks, int fd, const char *dir)
{
	struct disks_entry *disk = &disks->list[disks->count++];

	*disk = (struct disks_entry){.fd = fd, .dir = dir};
	measure(disk);
}

/* The sandbox allows O_PATH also for raftd's folders. A folder that does not
 * exist yet is no mount point. */
void disks_find(struct disks *disks, const char *dir, int dir_fd)
{
	static const char *const dirs[DISKS_MAX - 2] = {
		CHUNKS_DIR, "storaged/packs", "storaged/snapshots", "raftd",
		"raftd/wal"};
	const char *slash = strrchr(dir, '/');
	const int parent_bytes = slash ? (int)(slash + 1 - dir) : 0;
	char path[PATH_MAX];

	disks->count = 0;
	add(disks, dir_fd, "storaged");
	for (uint32_t i = 0; i < DISKS_MAX - 2; i++) {
		snprintf(path, sizeof(path), "%.*s%s", parent_bytes, dir,
			 dirs[i]);
		const int fd = open(path, O_PATH | O_CLOEXEC);

		if (fd >= 0 && is_known(disks, fd))
			close(fd);
		else if (fd >= 0)
			add(disks, fd, dirs[i]);
	}
}

void disks_set_chunk_dir(struct disks *disks, int fd)
{
	if (disks->count > 0 && disks->list[disks->count - 1].dir == NULL) {
		if (disks->list[disks->count - 1].fd == fd)
			return;
		disks->count--;
	}
	if (fd >= 0 && !is_known(disks, fd))
		add(disks, fd, NULL);
}

void disks_close(struct disks *disks)
{
	disks_set_chunk_dir(disks, -1);
	while (disks->count > 1)
		close(disks->list[--disks->count].fd);
}

void disks_measure(struct disks *disks)
{
	for (uint32_t i = 0; i < disks->count; i++)
		measure(&disks->list[i]);
}

const struct disks_entry *disks_of_chunks(const struct disks *disks)
{
	for (uint32_t i = disks->count - 1; i > 0; i--)
		if (disks->list[i].dir == NULL ||
		    strcmp(disks->list[i].dir, CHUNKS_DIR) == 0)
			return &disks->list[i];
	return disks->list;
}

bool disks_lack_blocks(const struct disks *disks)
{
	for (uint32_t i = 0; i < disks->count; i++) {
		const struct disks_entry *disk = &disks->list[i];

		if (disk->dir != NULL && disk->cow.largest_bytes > 0 &&
		    disk_unused_bytes(disk->fd) < MIB)
			return true;
	}
	return false;
}
