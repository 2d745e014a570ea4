/* Finds a process's descriptors of directories, and parses their fdinfo. */
#include "client/mount/lock/flock_probe.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/mount/base/mountstate.h"
#include "common/crc32c.h"

static void close_file(struct flock_probe_file *file)
{
	if (file->process != 0)
		close(file->fd);
	file->process = 0;
}

void flock_probe_fini(struct flock_probe *probe)
{
	for (size_t i = 0; i < FLOCK_PROBE_FILES; i++)
		close_file(&probe->files[i]);
}

size_t flock_probe_scan(pid_t process,
			void (*found)(void *ctx, int number, uint64_t ino),
			void *ctx)
{
	const struct dirent *entry;
	size_t count = 0;
	struct statx st;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)process);
	DIR *dir = opendir(path);

	if (dir == NULL)
		return 0;
	while ((entry = readdir(dir)) != NULL) {
		if (entry->d_name[0] == '.')
			continue;
		count++;
		if (statx(dirfd(dir), entry->d_name, AT_STATX_DONT_SYNC,
			  STATX_TYPE | STATX_INO, &st) == 0 &&
		    S_ISDIR(st.stx_mode) &&
		    makedev(st.stx_dev_major, st.stx_dev_minor) ==
			    mountstate->head.device)
			found(ctx, (int)strtol(entry->d_name, NULL, 10),
			      st.stx_ino);
	}
	closedir(dir);
	return count;
}

/* A file that was kept open may belong to an ended process with the same id. */
static ssize_t read_fdinfo(struct flock_probe *probe, pid_t process, int number,
			   char *text, size_t room)
{
	struct flock_probe_file *file =
		&probe->files[((size_t)process * 7 + (size_t)number) %
			      FLOCK_PROBE_FILES];
	ssize_t bytes;
	char path[48];

	if (file->process == process && file->number == number &&
	    (bytes = pread(file->fd, text, room, 0)) > 0)
		return bytes;
	close_file(file);
	snprintf(path, sizeof(path), "/proc/%d/fdinfo/%d", (int)process,
		 number);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	*file = (struct flock_probe_file){process, number, fd};
	return pread(fd, text, room, 0);
}

/* The text has the lines "pos", "flags", "mnt_id" and, since Linux 5.14, "ino".
 * Then comes a line for each lock, such as
 * "lock:	1: FLOCK  ADVISORY  WRITE 4711 00:2d:5 0 EOF". */
bool flock_probe_read(struct flock_probe *probe, pid_t process,
		      struct flock_fd *fd, enum flock_mode *mode)
{
	char text[512];
	const ssize_t bytes =
		read_fdinfo(probe, process, fd->number, text, sizeof(text) - 1);

	if (bytes <= 0)
		return false;
	text[bytes] = '\0';
	const char *first = strchrnul(text, '\n');
	const char *locks = strstr(first, "lock:");
	const size_t head_bytes =
		locks != NULL ? (size_t)(locks - first) : strlen(first);
	const uint32_t identity = crc32c(0, first, head_bytes) | 1;

	if (fd->identity != 0 && fd->identity != identity)
		return false;
	fd->identity = identity;
	*mode = strstr(first, "FLOCK  ADVISORY  WRITE")	 ? FLOCK_EXCLUSIVE
		: strstr(first, "FLOCK  ADVISORY  READ") ? FLOCK_SHARED
							 : FLOCK_NONE;
	return true;
}
