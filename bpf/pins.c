/* Directories of pins are made and removed under a lock of their parent. */
#include "bpf/pins.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/bpf.h>
#include <linux/magic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/os/log.h"

#define OWNER	     "cgroup"
#define DIRECTORY    (O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define LOCK_WAIT_MS 1000

/* Only root may enter /sys/fs/bpf. Another user needs a bind mount. */
static const char *root_path(void)
{
	const char *path = getenv("RAFTFS_PINS");

	return path != NULL ? path : PINS_ROOT;
}

const char *pins_path(const struct pins *pins, const char *name,
		      char path[PINS_PATH_MAX])
{
	snprintf(path, PINS_PATH_MAX, "%s/%s%s%s", root_path(), pins->name,
		 *name ? "/" : "", name);
	return path;
}

int pins_open(const struct pins *pins)
{
	char path[PINS_PATH_MAX];

	return open(pins_path(pins, "", path), DIRECTORY);
}

int pins_get(const struct pins *pins, const char *name)
{
	char path[PINS_PATH_MAX];
	union bpf_attr attr;

	memset(&attr, 0, sizeof(attr));
	attr.pathname = (uintptr_t)pins_path(pins, name, path);
	return (int)syscall(SYS_bpf, BPF_OBJ_GET, &attr, sizeof(attr));
}

bool pins_describe(int fd, void *info, size_t bytes)
{
	union bpf_attr attr;

	memset(info, 0, bytes);
	memset(&attr, 0, sizeof(attr));
	attr.info.bpf_fd = (__u32)fd;
	attr.info.info_len = (__u32)bytes;
	attr.info.info = (uintptr_t)info;
	return syscall(SYS_bpf, BPF_OBJ_GET_INFO_BY_FD, &attr, sizeof(attr)) ==
	       0;
}

bool pins_are_traced(const struct pins *pins)
{
	int fd = pins_open(pins);
	bool locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0;

	if (fd >= 0)
		close(fd);
	return locked;
}

bool pins_cgroup(const struct pins *pins, char cgroup[PINS_PATH_MAX])
{
	char path[PINS_PATH_MAX];
	ssize_t length = readlink(pins_path(pins, OWNER, path), cgroup,
				  PINS_PATH_MAX - 1);

	if (length < 0)
		return false;
	cgroup[length] = '\0';
	return true;
}

static bool next_directory(DIR *root, struct pins *pins)
{
	const struct dirent *entry = readdir(root);

	if (entry != NULL)
		snprintf(pins->name, sizeof(pins->name), "%s", entry->d_name);
	return entry != NULL;
}

bool pins_find(const char *cgroup, struct pins *pins)
{
	char owner[PINS_PATH_MAX];
	DIR *root = opendir(root_path());
	bool found = false;

	if (root == NULL)
		return false;
	while (!found && next_directory(root, pins))
		found = pins_cgroup(pins, owner) && strcmp(owner, cgroup) == 0;
	closedir(root);
	return found;
}

static bool is_bpffs(const char *path)
{
	struct statfs fs;

	return statfs(path, &fs) == 0 && fs.f_type == BPF_FS_MAGIC;
}

static enum rfs_err cannot_make(const char *path)
{
	log_errno("probes: make %s", path);
	return rfs_err_from_errno(errno);
}

enum rfs_err pins_make_root(void)
{
	if (!is_bpffs(PINS_BPFFS) &&
	    mount("bpf", PINS_BPFFS, "bpf", 0, "mode=0700") != 0) {
		log_warn("probes: no BPF file system at " PINS_BPFFS
			 ", and it cannot be mounted");
		return RFS_ERR_NOTSUP;
	}
	if (mkdir(PINS_ROOT, 0700) != 0 && errno != EEXIST)
		return cannot_make(PINS_ROOT);
	return RFS_ERR_OK;
}

/* Goes on without the lock if a stopped process of another node holds it. */
static DIR *lock_root(void)
{
	DIR *root = opendir(root_path());

	for (int ms = 0; root != NULL && ms < LOCK_WAIT_MS; ms++) {
		if (flock(dirfd(root), LOCK_EX | LOCK_NB) == 0)
			break;
		usleep(1000);
	}
	return root;
}

/* Remove all entries, or only dangling links; then the directory, if empty. */
static void clear(DIR *root, const struct pins *pins, bool all)
{
	int fd = pins_open(pins);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	if (dir == NULL)
		return;
	while ((entry = readdir(dir)) != NULL)
		if (all || faccessat(fd, entry->d_name, F_OK, 0) != 0)
			unlinkat(fd, entry->d_name, 0);
	closedir(dir);
	unlinkat(dirfd(root), pins->name, AT_REMOVEDIR);
}

/* The cgroup of a node in another container may be invisible here. But the
 * kernel detaches a link only when its cgroup is removed. */
static bool is_gone(const struct pins *pins, const char *cgroup)
{
	struct bpf_link_info info;
	bool attached;
	int link;

	if (access(cgroup, F_OK) == 0 || errno != ENOENT)
		return false;
	link = pins_get(pins, "rtt_sync_in");
	if (link < 0)
		return true;
	attached = pins_describe(link, &info, sizeof(info)) &&
		   info.cgroup.cgroup_id != 0;
	close(link);
	return !attached;
}

/* Remove the pins of this cgroup and of those that are gone. */
static void sweep(DIR *root, const char *cgroup)
{
	char owner[PINS_PATH_MAX];
	struct pins pins;

	while (next_directory(root, &pins))
		if (pins_cgroup(&pins, owner) &&
		    (strcmp(owner, cgroup) == 0 || is_gone(&pins, owner)))
			clear(root, &pins, true);
	rewinddir(root);
	while (next_directory(root, &pins))
		if (pins.name[0] == '@')
			clear(root, &pins, false);
}

static void replace_dots(char *name)
{
	while ((name = strchr(name, '.')) != NULL)
		*name = ':';
}

static enum rfs_err claim(DIR *root, const char *cgroup, struct pins *pins)
{
	char path[PINS_PATH_MAX];
	int length = snprintf(pins->name, sizeof(pins->name), "%.200s",
			      basename(cgroup));

	replace_dots(pins->name);
	if (!pins_cgroup(pins, path))
		clear(root, pins, true); /* an earlier version left it */
	for (int number = 2; mkdirat(dirfd(root), pins->name, 0700) != 0;
	     number++) {
		if (errno != EEXIST)
			return cannot_make(pins_path(pins, "", path));
		snprintf(pins->name + length,
			 sizeof(pins->name) - (size_t)length, "+%d", number);
	}
	if (symlink(cgroup, pins_path(pins, OWNER, path)) != 0)
		return cannot_make(path);
	return RFS_ERR_OK;
}

static void link_by_cluster(DIR *root, const struct pins *pins,
			    const char *cluster, const char *node)
{
	char target[PINS_PATH_MAX];
	char link[PINS_PATH_MAX];

	snprintf(link, sizeof(link), "@%s", cluster);
	replace_dots(link);
	mkdirat(dirfd(root), link, 0700);
	snprintf(link, sizeof(link), "@%s/%s", cluster, node);
	replace_dots(link);
	snprintf(target, sizeof(target), "../%s", pins->name);
	if (symlinkat(target, dirfd(root), link) != 0)
		log_notice("probes: pinned in " PINS_ROOT
			   "/%s without the link %s: %s",
			   pins->name, link, strerror(errno));
}

enum rfs_err pins_create(const char *cgroup, const char *cluster,
			 const char *node, struct pins *pins)
{
	enum rfs_err err =
		is_bpffs(root_path()) ? RFS_ERR_OK : pins_make_root();
	DIR *root;

	if (err != RFS_ERR_OK)
		return err;
	if (!is_bpffs(root_path())) {
		log_warn("probes: %s is not in a BPF file system", root_path());
		return RFS_ERR_NOTSUP;
	}
	root = lock_root();
	if (root == NULL)
		return cannot_make(root_path());
	sweep(root, cgroup);
	err = claim(root, cgroup, pins);
	if (err == RFS_ERR_OK)
		link_by_cluster(root, pins, cluster, node);
	closedir(root);
	return err;
}

void pins_remove(const char *cgroup)
{
	DIR *root = is_bpffs(root_path()) ? lock_root() : NULL;

	if (root == NULL)
		return;
	sweep(root, cgroup);
	closedir(root);
}
