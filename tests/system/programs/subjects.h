/* The test cases ("subjects") of lookers.c, which changes something through one
 * mount and reads it through another. Each subject has a directory of its own,
 * and counts its changes there: change() stores the next number, and look()
 * reads it back by one kind of system call.
 *
 * At first the directory has the files "f" and "d/f", both empty, "e/f" of one
 * byte, "count" of eight zero bytes, and the symbolic link "link" to "0".
 */
#ifndef RAFTFS_TESTS_SYSTEM_PROGRAMS_SUBJECTS_H
#define RAFTFS_TESTS_SYSTEM_PROGRAMS_SUBJECTS_H

#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#define STRANGER 65534
#define CLOSED	 (-1)
#define MAPPED	 O_RDWR
#define ENDLESS	 INT32_MAX

/* The directory of one test case, opened through one mount. */
struct view {
	int dir;
	int count_fd; /* -1 unless the subject keeps "count" open */
	void *count_map;
};

struct subject {
	const char *name;
	bool (*change)(const struct view *view, long number);
	/* Reads back the number that change() has stored, modulo `period`.
	 * Returns -1 with errno set on an error. */
	long (*look)(const struct view *view);
	long period;
	/* The path that the test expects in the kernel's cache before a change.
	 * Otherwise the test could not find a stale answer. */
	const char *lent;
	int count_flags; /* open flags for keeping "count" open, or CLOSED */
};

/* --- changes --- */

static bool closed_well(int fd, bool done)
{
	return fd >= 0 && close(fd) == 0 && done;
}

static bool make_sized(int dir, const char *path, long bytes)
{
	int fd = openat(dir, path, O_CREAT | O_WRONLY, 0644);

	return closed_well(fd, bytes == 0 || ftruncate(fd, bytes) == 0);
}

static bool append(const struct view *view, long number)
{
	int fd = openat(view->dir, "f", O_WRONLY | O_APPEND);

	(void)number;
	return closed_well(fd, write(fd, "x", 1) == 1);
}

static bool resize(const struct view *view, long number)
{
	return make_sized(view->dir, "d/f", number);
}

static bool set_mode(const struct view *view, long number)
{
	return fchmodat(view->dir, "f", (mode_t)(0644 + number) & 0777, 0) == 0;
}

static bool set_owner(const struct view *view, long number)
{
	return fchownat(view->dir, "count", (uid_t)number, (gid_t)-1, 0) == 0;
}

static bool overwrite(const struct view *view, long number)
{
	int fd = openat(view->dir, "count", O_WRONLY);

	return closed_well(fd, write(fd, &number, sizeof(number)) ==
				       sizeof(number));
}

static bool overwrite_and_sync(const struct view *view, long number)
{
	return pwrite(view->count_fd, &number, sizeof(number), 0) ==
		       sizeof(number) &&
	       fsync(view->count_fd) == 0;
}

static bool create_or_unlink(const struct view *view, long number)
{
	return number % 2 ? make_sized(view->dir, "new", 0)
			  : unlinkat(view->dir, "new", 0) == 0;
}

static bool mkdir_or_rmdir(const struct view *view, long number)
{
	return (number % 2 ? mkdirat(view->dir, "new", 0755)
			   : unlinkat(view->dir, "new", AT_REMOVEDIR)) == 0;
}

static bool link_or_unlink(const struct view *view, long number)
{
	return (number % 2 ? linkat(view->dir, "d/f", view->dir, "new", 0)
			   : unlinkat(view->dir, "new", 0)) == 0;
}

static bool replace_file(const struct view *view, long number)
{
	return make_sized(view->dir, "new", number) &&
	       renameat(view->dir, "new", view->dir, "d/f") == 0;
}

static bool replace_link(const struct view *view, long number)
{
	char target[24];

	snprintf(target, sizeof(target), "%ld", number);
	return symlinkat(target, view->dir, "new") == 0 &&
	       renameat(view->dir, "new", view->dir, "link") == 0;
}

static bool move(int dir, const char *home, const char *away, long number)
{
	return (number % 2 ? renameat(dir, home, dir, away)
			   : renameat(dir, away, dir, home)) == 0;
}

static bool move_file(const struct view *view, long number)
{
	return move(view->dir, "d/f", "new", number);
}

static bool move_directory(const struct view *view, long number)
{
	return move(view->dir, "d", "e/d", number);
}

static bool exchange(const struct view *view, long number)
{
	(void)number;
	return renameat2(view->dir, "d", view->dir, "e", RENAME_EXCHANGE) == 0;
}

static bool bar_by_mode(const struct view *view, long number)
{
	return fchmodat(view->dir, "d", number % 2 ? 0700 : 0755, 0) == 0;
}

/* Denies the user STRANGER access to "d" for an odd number, and allows it for
 * an even one. The mode stays 0755, so only the ACL tells the difference. */
static bool bar_by_acl(const struct view *view, long number)
{
	const struct {
		struct posix_acl_xattr_header head;
		struct posix_acl_xattr_entry entries[5];
	} acl = {{htole32(POSIX_ACL_XATTR_VERSION)},
		 {{htole16(ACL_USER_OBJ), htole16(7), UINT32_MAX},
		  {htole16(ACL_USER), htole16(number % 2 ? 0 : 5),
		   htole32(STRANGER)},
		  {htole16(ACL_GROUP_OBJ), htole16(5), UINT32_MAX},
		  {htole16(ACL_MASK), htole16(5), UINT32_MAX},
		  {htole16(ACL_OTHER), htole16(5), UINT32_MAX}}};
	int fd = openat(view->dir, "d", O_RDONLY);

	return closed_well(fd, fsetxattr(fd, "system.posix_acl_access", &acl,
					 sizeof(acl), 0) == 0);
}

/* --- functions that read the number back --- */

static long size_of(int dir, const char *path)
{
	struct stat st;

	return fstatat(dir, path, &st, 0) == 0 ? st.st_size : -1;
}

/* Returns 1 if a stat of the path fails with this error, 0 if it succeeds, and
 * -1 for another error. */
static long fails_with(int dir, const char *path, int error)
{
	return size_of(dir, path) >= 0 ? 0 : errno == error ? 1 : -1;
}

static long size_of_file(const struct view *view)
{
	return size_of(view->dir, "f");
}

static long size_below(const struct view *view)
{
	return size_of(view->dir, "d/f");
}

static long mode_of_file(const struct view *view)
{
	struct stat st;

	if (fstatat(view->dir, "f", &st, 0) != 0)
		return -1;
	return (st.st_mode - 0644) & 0777;
}

static long owner_by_fstat(const struct view *view)
{
	struct stat st;

	return fstat(view->count_fd, &st) == 0 ? (long)st.st_uid : -1;
}

static long further_links(const struct view *view)
{
	struct stat st;

	if (fstatat(view->dir, "d/f", &st, 0) != 0)
		return -1;
	return (long)st.st_nlink - 1;
}

static long read_count(int fd)
{
	long number;

	return pread(fd, &number, sizeof(number), 0) == sizeof(number) ? number
								       : -1;
}

static long read_open_file(const struct view *view)
{
	return read_count(view->count_fd);
}

static long open_and_read(const struct view *view)
{
	int fd = openat(view->dir, "count", O_RDONLY);
	long number = fd < 0 ? -1 : read_count(fd);

	return closed_well(fd, true) ? number : -1;
}

/* Reads the number from the mapping by a system call, because a plain load
 * would raise SIGBUS once the mount is dead. */
static long read_mapping(const struct view *view)
{
	long number = 0;
	struct iovec to = {&number, sizeof(number)};
	struct iovec from = {view->count_map, sizeof(number)};

	return process_vm_readv(getpid(), &to, 1, &from, 1, 0) < 0 ? -1
								   : number;
}

static long is_there(const struct view *view)
{
	long absent = fails_with(view->dir, "new", ENOENT);

	return absent < 0 ? -1 : !absent;
}

static long is_gone(const struct view *view)
{
	return fails_with(view->dir, "d/f", ENOENT);
}

static long is_in_listing(int at, const char *path, const char *name)
{
	int fd = openat(at, path, O_RDONLY);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	struct dirent *entry;
	bool found = false;
	int error;

	if (dir == NULL)
		return -1;
	errno = 0;
	while ((entry = readdir(dir)) != NULL)
		found |= strcmp(entry->d_name, name) == 0;
	error = errno;
	closedir(dir);
	errno = error;
	return error ? -1 : found;
}

static long is_listed(const struct view *view)
{
	return is_in_listing(view->dir, ".", "new");
}

/* Lists "d" and then gets the size of "d/f", as `ls -l` does. The attributes
 * may then come with the listing. */
static long listed_size(const struct view *view)
{
	return is_in_listing(view->dir, "d", "f") == 1 ? size_below(view) : -1;
}

static long link_target(const struct view *view)
{
	char target[24] = "";

	if (readlinkat(view->dir, "link", target, sizeof(target) - 1) < 0)
		return -1;
	return atol(target);
}

/* Returns 1 if the user STRANGER gets EACCES for "d/f", 0 if the stat succeeds,
 * and -1 for another error. setfsuid() affects only this thread. */
static long is_stranger_barred(const struct view *view)
{
	long barred;
	int error;

	setfsgid(STRANGER);
	setfsuid(STRANGER);
	barred = fails_with(view->dir, "d/f", EACCES);
	error = errno;
	setfsuid(0);
	setfsgid(0);
	errno = error;
	return barred;
}

static const struct subject subjects[] = {
	{"append", append, size_of_file, ENDLESS, "f", CLOSED},
	{"chmod", set_mode, mode_of_file, 01000, "f", CLOSED},
	{"fstat", set_owner, owner_by_fstat, ENDLESS, "count", O_PATH},
	{"pread", overwrite, read_open_file, ENDLESS, "count", O_RDONLY},
	{"reopen", overwrite, open_and_read, ENDLESS, "count", CLOSED},
	{"mapping", overwrite_and_sync, read_mapping, ENDLESS, "count", MAPPED},
	{"create", create_or_unlink, is_there, 2, "new", CLOSED},
	{"mkdir", mkdir_or_rmdir, is_there, 2, "new", CLOSED},
	{"link", link_or_unlink, further_links, 2, "d/f", CLOSED},
	{"listing", create_or_unlink, is_listed, 2, "f", CLOSED},
	{"long-listing", resize, listed_size, ENDLESS, "d/f", CLOSED},
	{"replace", replace_file, size_below, ENDLESS, "d/f", CLOSED},
	{"symlink", replace_link, link_target, ENDLESS, "link", CLOSED},
	{"move-file", move_file, is_gone, 2, "d/f", CLOSED},
	{"move-directory", move_directory, is_gone, 2, "d/f", CLOSED},
	{"exchange", exchange, size_below, 2, "d/f", CLOSED},
	{"permission", bar_by_mode, is_stranger_barred, 2, "d/f", CLOSED},
	{"acl", bar_by_acl, is_stranger_barred, 2, "d/f", CLOSED},
};

#endif
