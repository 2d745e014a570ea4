/* Locks of open file descriptions, which another close(2) does not end. */
#include "client/lib/mount_mark.h"

#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static struct flock range_of(dev_t device, short type)
{
	return (struct flock){.l_type = type,
			      .l_start = (off_t)device,
			      .l_len = device == MOUNT_MARK_ANY ? 0 : 1};
}

static void mark(const char *path, dev_t device)
{
	struct flock range = range_of(device, F_RDLCK);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && fcntl(fd, F_OFD_SETLK, &range) != 0)
		close(fd);
}

static void mark_client(const char *config_path, dev_t device)
{
	struct config *config = malloc(sizeof(*config));

	if (config != NULL &&
	    config_load_any(config_path, NULL, config) == RFS_ERR_OK)
		mark(config->key_file, device);
	free(config);
}

void mount_mark_set(const struct endpoints *endpoints, const char *where,
		    dev_t device)
{
	char socket[ENDPOINTS_PATH_MAX];

	if (endpoints->tls != NULL) {
		mark_client(where, device);
		return;
	}
	for (size_t i = 0; i < endpoints->count; i++) {
		memcpy(socket, endpoints->path[i], sizeof(socket));
		const char *run_dir = dirname(socket);

		/* At a boot, the mount may come before its node. */
		if (endpoints->guest != NULL && mkdir(run_dir, 0755) == 0)
			(void)chmod(run_dir, 0755);
		mark(run_dir, device);
	}
}

static bool is_marked(const char *path, dev_t device)
{
	struct flock range = range_of(device, F_WRLCK);
	const int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	const bool exists =
		fcntl(fd, F_OFD_GETLK, &range) == 0 && range.l_type != F_UNLCK;

	close(fd);
	return exists;
}

bool mount_mark_exists(const struct config *config, dev_t device)
{
	return is_marked(config->is_client ? config->key_file : config->run_dir,
			 device);
}

bool mount_mark_is_left_behind(const struct config *config, dev_t device)
{
	char pattern[CONFIG_PATH_MAX + 16];
	bool is_found = false;
	glob_t keys;

	/* A new mount may get the device number while the old process ends. */
	if (mount_mark_exists(config, device))
		return false;
	snprintf(pattern, sizeof(pattern), "%s.old-*", config->key_file);
	if (glob(pattern, GLOB_NOESCAPE, NULL, &keys) != 0)
		return false;
	for (size_t i = 0; i < keys.gl_pathc && !is_found; i++)
		is_found = is_marked(keys.gl_pathv[i], device);
	globfree(&keys);
	return is_found;
}

/* No device number of a FUSE mount has these bits. */
static dev_t stopped_place(dev_t device, enum request_repair repair)
{
	return device | (dev_t)repair << 56;
}

void mount_mark_set_stopped(const char *where, dev_t device,
			    enum request_repair repair)
{
	mark_client(where, stopped_place(device, repair));
}

enum request_repair mount_mark_find_stopped(const struct config *config,
					    dev_t device)
{
	enum request_repair repair = REQUEST_REPAIR_REMOUNT;

	while (repair != REQUEST_REPAIR_NONE &&
	       !mount_mark_exists(config, stopped_place(device, repair)))
		repair--;
	return repair;
}
