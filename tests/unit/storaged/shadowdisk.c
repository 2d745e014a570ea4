/* Two tables, files and directories by inode, and the way back to a tree. */
#include "tests/unit/storaged/shadowdisk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/check.h"

#define PAGE	  4096u
#define INODES_MAX 4096u
#define NAMES_MAX  512u
#define PATH_SIZE  512u

struct name {
	char text[256];
	uint64_t ino;
	bool is_dir;
};

/* One file or directory. Its descriptor stays open, so that the number of the
 * inode is not given to another. */
struct inode {
	uint64_t ino;
	int fd;
	bool is_dir;
	/* Of a file: what the disk has, and which pages it will get. */
	uint8_t *durable;
	uint64_t durable_bytes;
	uint8_t *dirty; /* one byte a page */
	uint64_t pages; /* room in both */
	/* Of a directory: the names that are durable. */
	struct name *names;
	size_t name_count;
};

static struct {
	bool on;
	char dir[PATH_SIZE];
	uint64_t seed;
	struct inode inodes[INODES_MAX];
	size_t count;
	bool failing;
	unsigned int fail_after;
	int fail_errno;
	int write_errno; /* 0: none fails */
	void (*at_sync)(void);
	unsigned int at_sync_after;
} disk;

static uint64_t draw(void)
{
	disk.seed += 0x9e3779b97f4a7c15u;
	uint64_t x = disk.seed;

	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9u;
	x = (x ^ x >> 27) * 0x94d049bb133111ebu;
	return x ^ x >> 31;
}

/* --- what is noted --- */

static struct inode *find(uint64_t ino)
{
	for (size_t i = 0; i < disk.count; i++)
		if (disk.inodes[i].ino == ino)
			return &disk.inodes[i];
	return NULL;
}

static bool is_below_dir(int fd)
{
	char link[64];
	char path[PATH_SIZE];

	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	ssize_t n = readlink(link, path, sizeof(path) - 1);
	if (n < 0)
		return false;
	path[n] = '\0';
	return strncmp(path, disk.dir, strlen(disk.dir)) == 0;
}

/* NULL: not one of ours. */
static struct inode *note(int fd)
{
	struct stat st;

	if (!disk.on || fstat(fd, &st) != 0 ||
	    (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)))
		return NULL;
	struct inode *inode = find(st.st_ino);
	if (inode || !is_below_dir(fd))
		return inode;
	char link[64];

	CHECK(disk.count < INODES_MAX);
	inode = &disk.inodes[disk.count++];
	snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
	*inode = (struct inode){ .ino = st.st_ino,
				 .fd = open(link, S_ISDIR(st.st_mode)
							  ? O_RDONLY | O_CLOEXEC
							  : O_RDWR | O_CLOEXEC),
				 .is_dir = S_ISDIR(st.st_mode) };
	CHECK(inode->fd >= 0);
	return inode;
}

static void make_room(struct inode *inode, uint64_t bytes)
{
	uint64_t pages = (bytes + PAGE - 1) / PAGE;

	if (pages <= inode->pages)
		return;
	pages += pages / 2 + 16;
	inode->durable = realloc(inode->durable, pages * PAGE);
	inode->dirty = realloc(inode->dirty, pages);
	CHECK(inode->durable && inode->dirty);
	memset(inode->durable + inode->pages * PAGE, 0,
	       (pages - inode->pages) * PAGE);
	memset(inode->dirty + inode->pages, 0, pages - inode->pages);
	inode->pages = pages;
}

static void written(int fd, off_t offset, ssize_t bytes)
{
	struct inode *inode = bytes > 0 ? note(fd) : NULL;

	if (!inode)
		return;
	make_room(inode, (uint64_t)(offset + bytes));
	for (uint64_t page = (uint64_t)offset / PAGE;
	     page * PAGE < (uint64_t)(offset + bytes); page++)
		inode->dirty[page] = 1;
}

static uint64_t length_of(const struct inode *inode)
{
	struct stat st;

	CHECK(fstat(inode->fd, &st) == 0);
	return (uint64_t)st.st_size;
}

/* The disk gets what the cache has of that page. */
static void page_reaches_disk(struct inode *inode, uint64_t page)
{
	uint8_t *to = inode->durable + page * PAGE;

	memset(to, 0, PAGE);
	CHECK(pread(inode->fd, to, PAGE, (off_t)(page * PAGE)) >= 0);
}

/* One that fails leaves a part of its pages unwritten. */
static void sync_file(struct inode *inode, bool ok)
{
	uint64_t bytes = length_of(inode);

	make_room(inode, bytes);
	for (uint64_t page = 0; page < inode->pages; page++) {
		if (inode->dirty[page] && (ok || draw() % 2))
			page_reaches_disk(inode, page);
		inode->dirty[page] = 0;
	}
	if (ok)
		inode->durable_bytes = bytes;
}

static size_t list(const struct inode *inode, struct name *names)
{
	int fd = openat(inode->fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	struct dirent *entry;
	size_t count = 0;

	/* The directory itself may have been removed. */
	while (dir && (entry = readdir(dir))) {
		struct name *name = &names[count];

		if (strcmp(entry->d_name, ".") == 0 ||
		    strcmp(entry->d_name, "..") == 0)
			continue;
		CHECK(count < NAMES_MAX);
		snprintf(name->text, sizeof(name->text), "%s", entry->d_name);
		name->ino = entry->d_ino;
		name->is_dir = entry->d_type == DT_DIR;
		count++;
		/* To close a descriptor of LMDB's lock file drops its locks. */
		if (strstr(name->text, "-lock"))
			continue;
		/* Known from now on, or its number may go to another. */
		int known = openat(inode->fd, name->text, O_RDONLY | O_CLOEXEC);
		if (known >= 0) {
			note(known);
			close(known);
		}
	}
	if (dir)
		closedir(dir);
	return count;
}

static void sync_dir(struct inode *inode)
{
	if (!inode->names)
		inode->names = calloc(NAMES_MAX, sizeof(*inode->names));
	CHECK(inode->names != NULL);
	inode->name_count = list(inode, inode->names);
}

/* --- the system calls --- */

ssize_t shadow_pwrite(int fd, const void *data, size_t bytes, off_t offset)
{
	if (disk.on && disk.write_errno != 0) {
		errno = disk.write_errno;
		disk.write_errno = 0;
		return -1;
	}
	ssize_t n = syscall(SYS_pwrite64, fd, data, bytes, offset);

	written(fd, offset, n);
	return n;
}

ssize_t shadow_write(int fd, const void *data, size_t bytes)
{
	ssize_t n = syscall(SYS_write, fd, data, bytes);

	if (disk.on && n > 0)
		written(fd, lseek(fd, 0, SEEK_CUR) - n, n);
	return n;
}

ssize_t shadow_writev(int fd, const struct iovec *iov, int count)
{
	ssize_t n = syscall(SYS_writev, fd, iov, count);

	if (disk.on && n > 0)
		written(fd, lseek(fd, 0, SEEK_CUR) - n, n);
	return n;
}

int shadow_ftruncate(int fd, off_t bytes)
{
	note(fd);
	return (int)syscall(SYS_ftruncate, fd, bytes);
}

int shadow_fsync(int fd)
{
	struct inode *inode = note(fd);
	bool fails = inode && disk.failing && disk.fail_after-- == 0;

	if (!inode)
		return 0;
	if (disk.at_sync && disk.at_sync_after-- == 0) {
		void (*call)(void) = disk.at_sync;

		disk.at_sync = NULL;
		call();
	}
	if (fails)
		disk.failing = false;
	if (!inode->is_dir)
		sync_file(inode, !fails);
	else if (!fails)
		sync_dir(inode);
	errno = fails ? disk.fail_errno : errno;
	return fails ? -1 : 0;
}

/* --- the test's side --- */

/* All that is there is durable. */
static void adopt(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct inode *inode = note(fd);

	CHECK(inode != NULL);
	sync_dir(inode);
	close(fd);
	for (size_t i = 0; i < inode->name_count; i++) {
		const struct name *name = &inode->names[i];
		char below[PATH_SIZE + 256];

		snprintf(below, sizeof(below), "%s/%s", path, name->text);
		struct inode *child = find(name->ino);
		if (name->is_dir) {
			adopt(below);
		} else if (child) {
			make_room(child, length_of(child));
			if (child->pages > 0)
				memset(child->dirty, 1, child->pages);
			sync_file(child, true);
		}
	}
}

void shadowdisk_begin(const char *dir, uint64_t seed)
{
	shadowdisk_end();
	snprintf(disk.dir, sizeof(disk.dir), "%s", dir);
	disk.seed = seed;
	disk.on = true;
	adopt(dir);
}

void shadowdisk_end(void)
{
	disk.on = false;
	disk.failing = false;
	disk.at_sync = NULL;
	disk.write_errno = 0;
	for (size_t i = 0; i < disk.count; i++) {
		close(disk.inodes[i].fd);
		free(disk.inodes[i].durable);
		free(disk.inodes[i].dirty);
		free(disk.inodes[i].names);
	}
	disk.count = 0;
}

void shadowdisk_fail_sync(unsigned int after, int eno)
{
	disk.failing = true;
	disk.fail_after = after;
	disk.fail_errno = eno;
}

void shadowdisk_fail_write(int eno)
{
	disk.write_errno = eno;
}

void shadowdisk_at_sync(unsigned int after, void (*call)(void))
{
	disk.at_sync = call;
	disk.at_sync_after = after;
}

bool shadowdisk_has_failed(void)
{
	return !disk.failing;
}

void shadowdisk_drop_cache(void)
{
	for (size_t i = 0; i < disk.count; i++) {
		struct inode *inode = &disk.inodes[i];
		uint64_t bytes = inode->is_dir ? 0 : length_of(inode);

		for (uint64_t page = 0; page * PAGE < bytes; page++) {
			uint64_t left = bytes - page * PAGE;

			make_room(inode, bytes);
			if (!inode->dirty[page])
				syscall(SYS_pwrite64, inode->fd,
					inode->durable + page * PAGE,
					left < PAGE ? left : PAGE, page * PAGE);
		}
	}
}

static void cut_file(struct inode *inode, const char *to)
{
	static const uint8_t hole[PAGE];
	uint64_t bytes = length_of(inode);
	int fd = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	CHECK(fd >= 0);
	make_room(inode, bytes);
	bool longer = bytes > inode->durable_bytes && draw() % 4 != 0;
	if (!longer && bytes > inode->durable_bytes)
		bytes = inode->durable_bytes;
	for (uint64_t page = 0; page * PAGE < bytes; page++) {
		uint64_t left = bytes - page * PAGE;

		if (inode->dirty[page] && draw() % 2 == 0)
			page_reaches_disk(inode, page);
		if (left > PAGE &&
		    memcmp(inode->durable + page * PAGE, hole, PAGE) == 0)
			continue;
		CHECK(syscall(SYS_pwrite64, fd, inode->durable + page * PAGE,
			      left < PAGE ? left : PAGE, page * PAGE) > 0);
	}
	close(fd);
}

static const struct name *named(const struct name *names, size_t count,
				const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(names[i].text, text) == 0)
			return &names[i];
	return NULL;
}

static void cut_dir(struct inode *inode, const char *to);

static void cut_name(const struct name *name, const char *to)
{
	struct inode *inode = find(name->ino);
	char path[PATH_SIZE + 256];

	if (!inode)
		return; /* a lock file */
	snprintf(path, sizeof(path), "%s/%s", to, name->text);
	if (inode->is_dir)
		cut_dir(inode, path);
	else
		cut_file(inode, path);
}

/* Each name is as it was at the last sync of its directory, or as it is. */
static void cut_dir(struct inode *inode, const char *to)
{
	struct name *now = calloc(NAMES_MAX, sizeof(*now));

	CHECK(now != NULL);
	CHECK(mkdir(to, 0700) == 0 || errno == EEXIST);
	size_t count = list(inode, now);
	for (size_t i = 0; i < inode->name_count; i++) {
		const struct name *old = &inode->names[i];
		const struct name *new = named(now, count, old->text);

		if (new && new->ino == old->ino)
			cut_name(old, to);
		else if (draw() % 2 == 0)
			cut_name(old, to);
		else if (new)
			cut_name(new, to);
	}
	for (size_t i = 0; i < count; i++)
		if (!named(inode->names, inode->name_count, now[i].text) &&
		    draw() % 2 == 0)
			cut_name(&now[i], to);
	free(now);
}

void shadowdisk_cut(const char *to)
{
	int fd = open(disk.dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct inode *root = note(fd);

	CHECK(root != NULL);
	close(fd);
	cut_dir(root, to);
}
