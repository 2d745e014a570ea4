/* Examines and makes data_dir. */
#include "client/cli/setup/newdisk.h"

#include <errno.h>
#include <libgen.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/config/node_dir.h"

#define PATH_BYTES (CONFIG_PATH_MAX + 2)

const char *newdisk_data_dir(const struct newhost *host)
{
	return host->data_dir != NULL ? host->data_dir : host->config.data_dir;
}

/* data_dir, or its nearest parent that is not missing. */
static const char *nearest(const struct newhost *host, char path[PATH_BYTES])
{
	char *dir = path;

	snprintf(path, PATH_BYTES, "%s/", newdisk_data_dir(host));
	while (access(dir, F_OK) != 0 && errno == ENOENT && dir[1] != '\0')
		dir = dirname(dir);
	return dir;
}

/* False, with errno: ".." follows a missing directory. Such a path looks new,
 * but may lead to existing files once that directory is made. */
static bool can_follow_dots(const char *dir)
{
	char part[PATH_BYTES];

	for (const char *at = dir; (at = strstr(at, "/..")) != NULL; at++) {
		snprintf(part, sizeof(part), "%.*s/", (int)(at - dir), dir);
		if ((at[3] == '/' || at[3] == '\0') && access(part, F_OK) != 0)
			return false;
	}
	return true;
}

int newdisk_check(const struct newhost *host)
{
	const struct config *config = &host->config;
	const char *dir = newdisk_data_dir(host);
	const bool was_node = host->is_configured || host->has_left;
	char path[PATH_BYTES], example[NAME_MAX + 1];

	if (!can_follow_dots(dir) || access(nearest(host, path), W_OK) != 0)
		return newhost_fail(host,
				    "cannot keep data in %s: %s; choose "
				    "another --data-dir",
				    dir, strerror(errno));
	if ((!was_node || strcmp(dir, config->data_dir) != 0) &&
	    node_dir_is_shared(config, dir, example))
		return newhost_fail(host,
				    "%s has other files, such as %s; a node "
				    "needs a directory of its own: --data-dir "
				    "%s%sraftfs",
				    dir, example, dir,
				    dir[strlen(dir) - 1] == '/' ? "" : "/");
	if (!was_node && node_dir_is_shared(config, config->run_dir, example))
		return newhost_fail(host,
				    "%s has other files, such as %s; put the "
				    "configuration into a directory of its own",
				    config->run_dir, example);
	return CLI_OK;
}

uint64_t newdisk_free_bytes(const struct newhost *host)
{
	char path[PATH_BYTES];
	struct statvfs fs;

	if (statvfs(nearest(host, path), &fs) != 0 || fs.f_blocks == 0)
		return UINT64_MAX;
	if (fs.f_files > 0 && fs.f_favail == 0)
		return 0;
	return (uint64_t)fs.f_bavail * fs.f_frsize;
}

int newdisk_make(const struct newhost *host)
{
	const char *dir = newdisk_data_dir(host);
	const struct passwd *user = getpwnam(host->config.supervisor.user);
	char example[NAME_MAX + 1];

	if (node_dir_make(dir) != RFS_ERR_OK)
		return CLI_FAILED;
	/* Otherwise systemd gives the user all in it, also lost+found. The
	 * supervisor reports a failure. */
	if (user != NULL && !node_dir_is_shared(&host->config, dir, example))
		(void)!chown(dir, user->pw_uid, user->pw_gid);
	return CLI_OK;
}
