/* A disk with bad sectors, which can also freeze or die.
 *
 *	ext4 -> loop device -> one FUSE file of this program -> IMAGE
 *
 * So programs meet the real errors of Linux: EIO from a read, from a write to a
 * part of a bad sector, and SIGBUS from a mapping. Writing a whole sector
 * repairs it, as on a real disk. Syncs do not reach the host's disk.
 *
 * The server ends after umount(8). It shares IMAGE.faults with the other verbs.
 */
#define FUSE_USE_VERSION 31

#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <limits.h>
#include <linux/fiemap.h>
#include <linux/loop.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* glibc allows this only after sys/mount.h. */
#include <linux/fs.h>

#include "common/os/clock.h"
#include "common/units.h"

#define SECTOR_BYTES 4096

static const char usage[] =
	"usage: sickdisk IMAGE VERB\n"
	"  mount DIR [OPTIONS]  mount the ext4 in IMAGE; its blocks have 4 "
	"KiB\n"
	"  spoil FILE OFFSET    make that sector unreadable; exit 1 for a "
	"hole\n"
	"  is-bad FILE          exit 0 if the file has an unreadable sector\n"
	"  freeze SECONDS       all requests wait that long; 0 ends it\n"
	"  die                  all requests fail\n"
	"  heal                 end all faults";

struct faults {
	/* A limit, so that a killed test leaves no process waiting for good. */
	_Atomic int64_t thaw_raw_ns;
	atomic_bool is_dead;
	atomic_bool is_bad[]; /* for each sector */
};

static struct faults *faults;
static int image_fd;
static off_t image_bytes;

static int must(int result, const char *what)
{
	if (result < 0)
		err(2, "%s", what);
	return result;
}

static void open_image(const char *image, bool is_new)
{
	char path[PATH_MAX];

	image_fd = must(open(image, O_RDWR), image);
	image_bytes = lseek(image_fd, 0, SEEK_END);
	snprintf(path, sizeof(path), "%s.faults", image);
	if (is_new)
		unlink(path);
	const off_t bytes = (off_t)sizeof(*faults) + image_bytes / SECTOR_BYTES;
	const int fd = must(open(path, O_RDWR | O_CREAT, 0600), path);

	must(ftruncate(fd, bytes), path);
	faults = mmap(NULL, (size_t)bytes, PROT_READ | PROT_WRITE, MAP_SHARED,
		      fd, 0);
	if (faults == MAP_FAILED)
		err(2, "%s", path);
	close(fd);
}

/* --- the server --- */

static bool answers(void)
{
	while (!faults->is_dead && clock_raw_ns() < faults->thaw_raw_ns)
		usleep(20000);
	return !faults->is_dead;
}

static bool has_bad_sector(uint64_t offset, uint64_t bytes)
{
	for (uint64_t at = offset; at < offset + bytes; at += SECTOR_BYTES)
		if (faults->is_bad[at / SECTOR_BYTES])
			return true;
	return false;
}

static void repair(uint64_t offset, uint64_t bytes)
{
	for (uint64_t at = offset; at < offset + bytes; at += SECTOR_BYTES)
		if (faults->is_bad[at / SECTOR_BYTES])
			faults->is_bad[at / SECTOR_BYTES] = false;
}

static int on_getattr(const char *path, struct stat *st,
		      struct fuse_file_info *file)
{
	(void)path, (void)file;
	return fstat(image_fd, st) == 0 ? 0 : -errno;
}

static int on_open(const char *path, struct fuse_file_info *file)
{
	(void)path;
	file->direct_io = 1;
	return 0;
}

static int on_read(const char *path, char *data, size_t bytes, off_t offset,
		   struct fuse_file_info *file)
{
	(void)path, (void)file;
	if (!answers() || has_bad_sector((uint64_t)offset, bytes) ||
	    pread(image_fd, data, bytes, offset) != (ssize_t)bytes)
		return -EIO;
	return (int)bytes;
}

static int on_write(const char *path, const char *data, size_t bytes,
		    off_t offset, struct fuse_file_info *file)
{
	(void)path, (void)file;
	if (!answers() ||
	    pwrite(image_fd, data, bytes, offset) != (ssize_t)bytes)
		return -EIO;
	repair((uint64_t)offset, bytes);
	return (int)bytes;
}

static int on_fsync(const char *path, int only_data,
		    struct fuse_file_info *file)
{
	(void)path, (void)only_data, (void)file;
	return answers() ? 0 : -EIO;
}

/* The FUSE file covers the image only until it is open. Several threads serve
 * it, because mount(8) examines the files of all loop devices, also frozen
 * ones. */
static int open_served(char *image)
{
	static const struct fuse_operations operations = {.getattr = on_getattr,
							  .open = on_open,
							  .read = on_read,
							  .write = on_write,
							  .fsync = on_fsync};
	struct fuse_args args = FUSE_ARGS_INIT(1, &image);
	struct fuse *fuse =
		fuse_new(&args, &operations, sizeof(operations), NULL);

	if (!fuse || fuse_mount(fuse, image) != 0)
		errx(2, "cannot mount on %s", image);
	if (must(fork(), "fork") == 0) {
		must(daemon(0, 0), "daemon");
		/* Its writes must not wait for the dirty pages above it. */
		(void)prctl(PR_SET_IO_FLUSHER, 1, 0, 0, 0);
		_exit(fuse_loop_mt(fuse, 0) != 0);
	}
	const int fd = open(image, O_RDWR);

	/* The loop device of Linux 6.12 takes the size that FUSE has cached. */
	(void)lseek(fd, 0, SEEK_END);
	must(umount2(image, MNT_DETACH), image);
	return must(fd, image);
}

static void mount_disk(char *image, const char *dir, const char *options)
{
	const struct loop_config config = {.fd = (uint32_t)open_served(image),
					   .block_size = SECTOR_BYTES,
					   .info.lo_flags = LO_FLAGS_AUTOCLEAR};
	const int control = must(open("/dev/loop-control", O_RDWR), "loop");
	char device[32];
	int result;

	/* Another process may take the free device first. */
	do {
		snprintf(device, sizeof(device), "/dev/loop%d",
			 must(ioctl(control, LOOP_CTL_GET_FREE), "loop"));
		result = ioctl(must(open(device, O_RDWR), device),
			       LOOP_CONFIGURE, &config);
	} while (result < 0 && errno == EBUSY);
	must(result, device);
	must(mount(device, dir, "ext4", 0, options), dir);
}

/* --- the sectors of a file --- */

/* The first extent that ends behind the offset. False: there is none. */
static bool find_extent(int fd, uint64_t offset, struct fiemap_extent *extent)
{
	struct fiemap *map = calloc(1, sizeof(*map) + sizeof(*extent));

	if (!map)
		err(2, "calloc");
	map->fm_start = offset;
	map->fm_length = FIEMAP_MAX_OFFSET;
	map->fm_flags = FIEMAP_FLAG_SYNC;
	map->fm_extent_count = 1;
	must(ioctl(fd, FS_IOC_FIEMAP, map), "FIEMAP");
	*extent = map->fm_extents[0];
	free(map);
	return extent->fe_length > 0;
}

static bool is_on_disk(const struct fiemap_extent *extent)
{
	return !(extent->fe_flags &
		 (FIEMAP_EXTENT_UNKNOWN | FIEMAP_EXTENT_UNWRITTEN));
}

/* Pages that a process has mapped stay in the cache. */
static bool spoil(const char *path, uint64_t offset)
{
	const int fd = must(open(path, O_RDONLY), path);
	struct fiemap_extent extent;

	if (!find_extent(fd, offset, &extent) || extent.fe_logical > offset ||
	    !is_on_disk(&extent))
		return false;
	offset += extent.fe_physical - extent.fe_logical;
	faults->is_bad[offset / SECTOR_BYTES] = true;
	return posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED) == 0;
}

static bool is_bad(const char *path)
{
	const int fd = must(open(path, O_RDONLY), path);
	struct fiemap_extent extent = {0};

	while (find_extent(fd, extent.fe_logical + extent.fe_length, &extent))
		if (is_on_disk(&extent) &&
		    has_bad_sector(extent.fe_physical, extent.fe_length))
			return true;
	return false;
}

int main(int argc, char **argv)
{
	if (argc < 3)
		errx(2, "%s", usage);
	const char *verb = argv[2];

	open_image(argv[1], strcmp(verb, "mount") == 0);
	if (strcmp(verb, "spoil") == 0 && argc == 5)
		return !spoil(argv[3], strtoull(argv[4], NULL, 0));
	if (strcmp(verb, "is-bad") == 0 && argc == 4)
		return !is_bad(argv[3]);
	if (strcmp(verb, "mount") == 0 && argc >= 4) {
		mount_disk(argv[1], argv[3],
			   argv[4] ? argv[4] : "errors=remount-ro");
	} else if (strcmp(verb, "freeze") == 0 && argc == 4) {
		faults->thaw_raw_ns =
			clock_raw_ns() + strtol(argv[3], NULL, 10) * NS_PER_SEC;
	} else if (strcmp(verb, "die") == 0) {
		faults->is_dead = true;
	} else if (strcmp(verb, "heal") == 0) {
		repair(0, (uint64_t)image_bytes);
		faults->is_dead = false;
		faults->thaw_raw_ns = 0;
	} else {
		errx(2, "%s", usage);
	}
	return 0;
}
