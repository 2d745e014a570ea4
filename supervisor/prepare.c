/* The steps of a start that need root. */
#include "supervisor/prepare.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bpf/pins.h"
#include "common/config/chunk_label.h"
#include "common/config/node_dir.h"
#include "common/os/log.h"
#include "proto/sockets.h"
#include "supervisor/precheck.h"

/* The daemons run as supervisor.user and open these by path. */
static enum rfs_err give_to_user(const struct config *config, const char *path)
{
	const struct passwd *user;
	struct stat st;

	if (geteuid() != 0 || config->supervisor.user[0] == '\0')
		return RFS_ERR_OK;
	user = getpwnam(config->supervisor.user);
	if (user == NULL) {
		log_error("supervisor.user: there is no user \"%s\"",
			  config->supervisor.user);
		return RFS_ERR_NOENT;
	}
	if (chown(path, user->pw_uid, user->pw_gid) == 0)
		return RFS_ERR_OK;
	int why = errno;

	/* A key on a read-only file system may have its owner already. */
	if (stat(path, &st) == 0 && st.st_uid == user->pw_uid && why != EINVAL)
		return RFS_ERR_OK;
	log_error("%s: cannot change its owner to %s: %s; %s, or set "
		  "supervisor.user = \"\"",
		  path, user->pw_name,
		  why == EINVAL ? "this user namespace does not map that user"
				: strerror(why),
		  why == EINVAL ? "map it" : "change it beforehand");
	return RFS_ERR_IO;
}

/* A child asks the kernel, so that groups and ACLs count. */
static bool user_may_write(const char *name, const char *dir)
{
	const struct passwd *user = geteuid() == 0 ? getpwnam(name) : NULL;
	int status;

	if (user == NULL)
		return access(dir, W_OK | X_OK) == 0;
	const pid_t pid = fork();

	if (pid == 0)
		_exit(initgroups(name, user->pw_gid) != 0 ||
		      setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0 ||
		      access(dir, W_OK | X_OK) != 0);
	return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

static enum rfs_err use_shared_dir(const struct config *config,
				   const char *path, const char *example)
{
	if (user_may_write(config->supervisor.user, path)) {
		log_notice("%s has other files, such as %s; its owner and mode "
			   "stay as they are",
			   path, example);
		return RFS_ERR_OK;
	}
	log_error("%s has other files, such as %s, and the daemons' user may "
		  "not write there; give the node a directory of its own: see "
		  "data_dir in raftfs.conf(5)",
		  path, example);
	return RFS_ERR_IO;
}

static enum rfs_err prepare_dir(const struct config *config, const char *path,
				mode_t mode)
{
	char example[NAME_MAX + 1];

	if (node_dir_make(path) != RFS_ERR_OK)
		return RFS_ERR_IO;
	if (node_dir_is_shared(config, path, example))
		return use_shared_dir(config, path, example);
	if (chmod(path, mode) != 0)
		log_warn("%s: cannot set its mode: %s", path, strerror(errno));
	return give_to_user(config, path);
}

/* A link could lead to any file. */
static bool is_roots_file(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	       st.st_nlink == 1 && st.st_uid == 0;
}

void prepare_secrets(const struct config *config)
{
	const char *const paths[] = {config->objects.credentials,
				     config->objects.encryption_key};

	for (size_t i = 0; i < 2 && config->objects.endpoint[0] != '\0'; i++)
		if (is_roots_file(paths[i]))
			(void)give_to_user(config, paths[i]);
}

/* It is never made, and a bare mount point stays as it is. storaged reports a
 * directory that it cannot use. */
static void prepare_chunk_dir(const struct config *config)
{
	const char *dir = config->chunk_dir;
	char example[NAME_MAX + 1];

	if (dir[0] != '\0' && chunk_label_dir_has(dir, CHUNK_LABEL_ACCEPT) &&
	    !node_dir_has_foreign(dir, example))
		(void)give_to_user(config, dir);
}

bool prepare_files(const struct config *config)
{
	prepare_secrets(config);
	prepare_chunk_dir(config);
	/* Others reach the sockets in run_dir, each with its own mode. */
	return give_to_user(config, config->key_file) == RFS_ERR_OK &&
	       prepare_dir(config, config->run_dir, 0755) == RFS_ERR_OK &&
	       prepare_dir(config, config->data_dir, 0700) == RFS_ERR_OK;
}

static bool owns_data(const struct config *config, const char *user, uid_t uid)
{
	char path[CONFIG_PATH_MAX + 32], example[NAME_MAX + 1];
	struct stat st;

	snprintf(path, sizeof(path), "%s/raftd", config->data_dir);
	if (stat(path, &st) != 0 || st.st_uid == uid)
		return true;
	if (node_dir_is_shared(config, config->data_dir, example) ||
	    node_dir_is_shared(config, config->run_dir, example))
		log_error("the data belongs to another user, and lies among "
			  "other files, such as %s; give %s only the files "
			  "that data_dir in raftfs.conf(5) lists",
			  example, user);
	else
		log_error("the data belongs to another user; run: chown -R %s: "
			  "%s %s",
			  user, config->data_dir, config->run_dir);
	return false;
}

/* A supervisor that ran as root may have left this file. The directory is the
 * user's, so links are left alone. */
static void give_leftover(const char *dir, const char *name, uid_t uid)
{
	char path[CONFIG_PATH_MAX + 32];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	if (lstat(path, &st) == 0 && st.st_nlink == 1 &&
	    lchown(path, uid, (gid_t)-1) != 0)
		log_errno("%s: cannot change its owner", path);
}

/* raftfs-follower.service runs as root, and its host may become a node. The
 * directory comes last: until then the user cannot put links in it. */
static void give_clock_state(const struct config *config, uid_t uid)
{
	static const char *const names[] = {"drift", "rate", "."};
	char path[CONFIG_PATH_MAX + 32];
	struct stat st;

	snprintf(path, sizeof(path), "%s/timesyncd", config->data_dir);
	const int fd =
		open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return;
	const bool is_roots =
		fstat(fd, &st) == 0 && st.st_uid == 0 && !(st.st_mode & 022);

	for (size_t i = 0; is_roots && i < sizeof(names) / sizeof(*names); i++)
		if (fchownat(fd, names[i], uid, (gid_t)-1,
			     AT_SYMLINK_NOFOLLOW) != 0 &&
		    errno != ENOENT)
			log_errno("%s/%s: cannot change its owner", path,
				  names[i]);
	close(fd);
}

bool prepare_for(struct config *config, const char *user)
{
	char *configured = config->supervisor.user;
	const struct passwd *entry = getpwnam(user);
	uid_t uid;

	if (geteuid() != 0 || entry == NULL) {
		log_error("cannot prepare for \"%s\": %s", user,
			  entry == NULL ? "there is no such user"
					: "that needs root");
		return false;
	}
	uid = entry->pw_uid;
	if (configured[0] != '\0' && strcmp(configured, user) != 0) {
		log_error("%s: supervisor.user is %s, but the service runs as "
			  "%s; run \"systemctl daemon-reload\", or set "
			  "User=%s with \"systemctl edit raftfs\"",
			  config->path, configured, user, configured);
		return false;
	}
	snprintf(configured, sizeof(config->supervisor.user), "%s", user);
	if (!precheck(config, true) || !owns_data(config, user, uid) ||
	    !prepare_files(config))
		return false;
	(void)precheck_optional(config); /* for its warnings */
	give_leftover(config->data_dir, "supervisor.lock", uid);
	give_leftover(config->run_dir, SOCKETS_PID_FILE, uid);
	give_clock_state(config, uid);
	/* The node works without probes. */
	if (config->supervisor.bpf && pins_make_root() == RFS_ERR_OK)
		(void)give_to_user(config, PINS_ROOT);
	return true;
}
