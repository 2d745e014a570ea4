/* Operations that programs expect of a whole file system.
 *
 *	whole HERE THERE
 *
 * HERE is a folder of a mount, THERE the same one through another node; the
 * environment names the cluster for libraftfs. Prints one line a property; exit
 * 0 if all held.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>

#include "client/lib/raftfs.h"
#include "tests/system/programs/property.h"

#define MIB ((off_t)1 << 20)

static int at(const char *folder, const char *name, int flags)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return open(path, flags | O_CLOEXEC, 0644);
}

static bool look(const char *folder, const char *name, struct stat *st)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return lstat(path, st) == 0;
}

static bool reads(int fd, off_t offset, const char *text)
{
	char got[64] = "";
	ssize_t bytes = (ssize_t)strlen(text);

	return pread(fd, got, (size_t)bytes, offset) == bytes &&
	       memcmp(got, text, (size_t)bytes) == 0;
}

static int give_name(int fd, const char *name)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return linkat(AT_FDCWD, path, AT_FDCWD, name, AT_SYMLINK_FOLLOW);
}

static bool unnamed(const char *there)
{
	int fd = open(".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0640);
	int never = open(".", O_TMPFILE | O_EXCL | O_RDWR | O_CLOEXEC, 0640);
	struct stat st;

	if (fd < 0 || never < 0 || write(fd, "hello", 5) != 5 ||
	    write(never, "hello", 5) != 5 || fstat(fd, &st) != 0 ||
	    st.st_nlink != 0 || st.st_size != 5)
		return false;
	/* For longer than the cluster keeps what nobody has open. */
	sleep(3);
	if (!reads(never, 0, "hello") || give_name(never, "never") == 0 ||
	    give_name(fd, "f") != 0 || close(fd) != 0 || close(never) != 0)
		return false;
	fd = at(there, "f", O_RDONLY);
	return reads(fd, 0, "hello") && look(there, "f", &st) &&
	       st.st_nlink == 1 && (st.st_mode & 0777) == 0640 &&
	       close(fd) == 0;
}

/* Data at 1 and at 5 MiB, 8 MiB in all. */
static bool holes(const char *there)
{
	int fd = open("f", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	int far;

	if (pwrite(fd, "one", 3, MIB) != 3 ||
	    pwrite(fd, "five", 4, 5 * MIB) != 4 || ftruncate(fd, 8 * MIB) != 0)
		return false;
	far = at(there, "f", O_RDONLY);
	for (int i = 0; i < 2; i++, fd = far)
		if (lseek(fd, 0, SEEK_DATA) != MIB ||
		    lseek(fd, 0, SEEK_HOLE) != 0 ||
		    lseek(fd, MIB + 1, SEEK_DATA) != MIB + 1 ||
		    lseek(fd, MIB, SEEK_HOLE) != MIB + 3 ||
		    lseek(fd, MIB + 3, SEEK_DATA) != 5 * MIB ||
		    lseek(fd, 5 * MIB, SEEK_HOLE) != 5 * MIB + 4 ||
		    lseek(fd, 6 * MIB, SEEK_DATA) != -1 || errno != ENXIO ||
		    lseek(fd, 8 * MIB, SEEK_HOLE) != -1 || errno != ENXIO)
			return false;
	return close(far) == 0;
}

static bool copied(const char *there)
{
	int from = open("a", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	int to = open("b", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	loff_t from_offset = 1, to_offset = 10;
	char *data = malloc(3 * MIB), *copy = malloc(3 * MIB);
	bool well;
	int far;

	for (off_t i = 0; i < 3 * MIB; i++)
		data[i] = (char)(i * i >> 7);
	well = write(from, data, 3 * MIB) == 3 * MIB &&
	       copy_file_range(from, &from_offset, to, &to_offset, 9 * MIB,
			       0) == 3 * MIB - 1 &&
	       pwrite(from, "changed", 7, 0) == 7;
	far = at(there, "b", O_RDONLY);
	well = well && pread(far, copy, 3 * MIB, 10) == 3 * MIB - 1 &&
	       memcmp(copy, data + 1, 3 * MIB - 1) == 0;
	free(data);
	free(copy);
	return well && close(from) == 0 && close(to) == 0 && close(far) == 0;
}

static bool moved(const char *there)
{
	const struct raftfs_who root = {0, 0};
	int fd = open("f", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	struct raftfs *fs;
	struct stat st;
	bool well;

	if (write(fd, "0123456789", 10) != 10 || fsync(fd) != 0 ||
	    fstat(fd, &st) != 0 || raftfs_open(NULL, &fs) != RFS_ERR_OK)
		return false;
	well = raftfs_fallocate(fs, root, st.st_ino, 2, 3,
				FALLOC_FL_COLLAPSE_RANGE) == RFS_ERR_OK &&
	       raftfs_fallocate(fs, root, st.st_ino, 1, 2,
				FALLOC_FL_INSERT_RANGE) == RFS_ERR_OK;
	raftfs_close(fs);
	close(fd);
	fd = at(there, "f", O_RDONLY);
	return well && fstat(fd, &st) == 0 && st.st_size == 9 &&
	       reads(fd, 0, "0") && reads(fd, 3, "156789") && close(fd) == 0;
}

static bool whiteout(const char *there)
{
	int fd = open("a", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	struct stat st;

	return close(fd) == 0 &&
	       renameat2(AT_FDCWD, "a", AT_FDCWD, "b", RENAME_WHITEOUT) == 0 &&
	       look(there, "b", &st) && S_ISREG(st.st_mode) &&
	       look(there, "a", &st) && S_ISCHR(st.st_mode) && st.st_rdev == 0;
}

/* The working directory is gone: it is empty and stays so. */
static bool is_void(void)
{
	struct stat st;
	DIR *dir = opendir(".");
	int names = 0;

	if (dir == NULL || stat(".", &st) != 0 || !S_ISDIR(st.st_mode))
		return false;
	while (readdir(dir) != NULL)
		names++;
	closedir(dir);
	return names == 0 && st.st_nlink == 0 &&
	       open("f", O_WRONLY | O_CREAT | O_CLOEXEC, 0644) == -1 &&
	       errno == ENOENT && chdir("..") == 0;
}

static bool removed(const char *there)
{
	char path[4096];

	snprintf(path, sizeof(path), "%s/d", there);
	for (int i = 0; i < 2; i++) {
		if (fork() != 0)
			continue;
		if (mkdir(i ? "e" : "d", 0755) != 0 || chdir(i ? "e" : "d") ||
		    rmdir(i ? "../e" : path) != 0)
			_exit(1);
		/* Until the cluster has forgotten it. */
		sleep(5);
		_exit(!is_void());
	}
	return all_exit_well(2);
}

static bool accessed(const char *there)
{
	int fd = open("f", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	struct timespec old[2] = {{1000, 0}, {2000, 0}};
	struct stat st, later;

	if (write(fd, "hello", 5) != 5 || futimens(fd, old) != 0 ||
	    close(fd) != 0 || !look(there, "f", &st) ||
	    st.st_atim.tv_sec != 1000)
		return false;
	fd = open("f", O_RDONLY | O_CLOEXEC);
	if (!reads(fd, 0, "hello") || close(fd) != 0)
		return false;
	for (int i = 0; i < 600 && st.st_atim.tv_sec == 1000; i++) {
		usleep(50000);
		if (!look(there, "f", &st))
			return false;
	}
	/* That was after the last change, so reading again is not noted. */
	fd = open("f", O_RDONLY | O_CLOEXEC);
	if (!reads(fd, 0, "hello") || close(fd) != 0)
		return false;
	sleep(2);
	return look(there, "f", &later) && st.st_atim.tv_sec > 2000 &&
	       later.st_atim.tv_sec == st.st_atim.tv_sec &&
	       later.st_atim.tv_nsec == st.st_atim.tv_nsec &&
	       st.st_mtim.tv_sec == 2000;
}

static bool far_times(const char *there)
{
	const struct timespec known[2] = {{9000000000, 0}, {-9000000000, 5}};
	const struct timespec unknown[2] = {{9300000000, 0}, {0, 0}};
	int fd = open("f", O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	struct stat st;

	return futimens(fd, known) == 0 && futimens(fd, unknown) == -1 &&
	       errno == EOVERFLOW && close(fd) == 0 && look(there, "f", &st) &&
	       st.st_atim.tv_sec == 9000000000 &&
	       st.st_mtim.tv_sec == -9000000000 && st.st_mtim.tv_nsec == 5;
}

static const struct property properties[] = {
	{"a file made without a name gets one, and stays as long as it is open",
	 unnamed},
	{"holes and data are found", holes},
	{"a copied range is the same, and stays so", copied},
	{"ranges are taken out and put in", moved},
	{"a whiteout takes the place of a renamed file", whiteout},
	{"a program can be in a directory that was removed", removed},
	{"reading sets the access time, once after each change", accessed},
	{"times up to 2262 are kept, others refused", far_times},
};

int main(int argc, char **argv)
{
	if (argc != 3) {
		fprintf(stderr, "usage: whole HERE THERE\n");
		return 2;
	}
	return properties_check(properties,
				sizeof(properties) / sizeof(properties[0]),
				argv[1], argv[2]);
}
