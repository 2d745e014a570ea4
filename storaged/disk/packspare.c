/* Allocates the spare, and renames it. */
#include "storaged/disk/packspare.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storaged/disk/disk.h"
#include "storaged/disk/packsync.h"

#define NAME "spare"

/* It has records if a power cut has undone its rename. */
uint64_t packspare_bytes(int dir_fd)
{
	struct stat st;

	if (fstatat(dir_fd, NAME, &st, 0) != 0 || st.st_size > 0)
		return 0;
	return (uint64_t)st.st_blocks * 512;
}

void packspare_keep(int dir_fd, uint64_t bytes)
{
	uint64_t room_end = packspare_bytes(dir_fd);

	if (room_end == 0)
		unlinkat(dir_fd, NAME, 0);
	const int fd = openat(dir_fd, NAME, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	room_end -= room_end % (bytes / DISK_ROOM_STEPS);
	disk_keep_room(fd, 0, bytes, &room_end);
	close(fd);
}

bool packspare_take(int dir_fd, uint32_t number)
{
	char name[32];

	packsync_name(number, name);
	return renameat(dir_fd, NAME, dir_fd, name) == 0;
}
