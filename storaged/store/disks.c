/* Keeps one folder of each device open. */
#include "storaged/store/disks.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storaged/store/disk.h"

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

/* The sandbox allows O_PATH also for raftd's folders. A folder that does not
 * exist yet is no mount point. */
void disks_find(struct disks *disks, const char *dir, int dir_fd)
{
	static const char *const dirs[DISKS_MAX - 2] = {
		"storaged/chunks", "storaged/packs", "storaged/snapshots",
		"raftd", "raftd/wal"};
	const char *slash = strrchr(dir, '/');
	const int parent_bytes = slash ? (int)(slash + 1 - dir) : 0;
	char path[PATH_MAX];

	*disks = (struct disks){1, {{dir_fd, "storaged"}}};
	for (uint32_t i = 0; i < DISKS_MAX - 2; i++) {
		snprintf(path, sizeof(path), "%.*s%s", parent_bytes, dir,
			 dirs[i]);
		const int fd = open(path, O_PATH | O_CLOEXEC);

		if (fd >= 0 && is_known(disks, fd))
			close(fd);
		else if (fd >= 0)
			disks->list[disks->count++] =
				(struct disks_entry){fd, dirs[i]};
	}
}

void disks_set_chunk_dir(struct disks *disks, int fd)
{
	if (disks->count > 0 && disks->list[disks->count - 1].dir == NULL)
		disks->count--;
	if (fd >= 0)
		disks->list[disks->count++] = (struct disks_entry){fd, NULL};
}

void disks_close(struct disks *disks)
{
	disks_set_chunk_dir(disks, -1);
	while (disks->count > 1)
		close(disks->list[--disks->count].fd);
}

const struct disks_entry *disks_fullest(const struct disks *disks)
{
	const struct disks_entry *fullest = disks->list;

	for (uint32_t i = 1; i < disks->count; i++)
		if (disk_free_bytes(disks->list[i].fd) <
		    disk_free_bytes(fullest->fd))
			fullest = &disks->list[i];
	return fullest;
}
