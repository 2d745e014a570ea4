/* Claims and mounts volumes for their users on this host. */
#include "services/docker/attach.h"

#include <glob.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/mounts.h"
#include "services/docker/namefile.h"

#define MOUNTS	 ATTACH_RUN_DIR "/mounts"
#define CLAIMANT ATTACH_STATE_DIR "/host"

/* Host names change, and need not be unique. So the name in claims is chosen
 * once, with a random part. */
static enum rfs_err choose_claimant(char claimant[VOLUME_ID_BYTES])
{
	char host[HOST_NAME_MAX + 1] = "";

	(void)gethostname(host, sizeof(host));
	snprintf(claimant, VOLUME_ID_BYTES, "%s-%08x",
		 volume_id_is_valid(host) ? host : "host",
		 randombytes_random());
	return namefile_change(CLAIMANT, NAMEFILE_ADD, claimant);
}

enum rfs_err attach_init(struct attach *attach, const char *source)
{
	json_t *names = NULL;

	attach->host = (struct volume_host){.driver = "raftfs-docker",
					    .source = source};
	if (mkdir(MOUNTS, 0700) != 0 && errno != EEXIST)
		return volume_fail_errno("cannot make " MOUNTS);
	enum rfs_err err = namefile_read(CLAIMANT, &names);
	const char *name = json_string_value(json_array_get(names, 0));

	if (name != NULL)
		snprintf(attach->claimant, VOLUME_ID_BYTES, "%s", name);
	else if (err == RFS_ERR_OK)
		err = choose_claimant(attach->claimant);
	json_decref(names);
	return err;
}

const char *attach_path(const char *id, char path[VOLUME_PATH_BYTES])
{
	snprintf(path, VOLUME_PATH_BYTES, MOUNTS "/%s", id);
	return path;
}

static const char *users_path(const char *id, char path[VOLUME_PATH_BYTES])
{
	snprintf(path, VOLUME_PATH_BYTES, ATTACH_RUN_DIR "/%s.users", id);
	return path;
}

enum rfs_err attach_add_user(const struct attach *attach,
			     struct volume_pool *pool, const char *id,
			     const char *user)
{
	char path[VOLUME_PATH_BYTES];
	struct volume volume;
	enum rfs_err err =
		namefile_change(ATTACH_CLAIMED, NAMEFILE_ADD_IF_MISSING, id);

	if (err || (err = volume_claim(pool, id, attach->claimant)) ||
	    (err = volume_find(pool, VOLUME_KIND_VOLUME, id, &volume)) ||
	    (err = volume_host_mount(&attach->host, &volume,
				     volume.record.options,
				     attach_path(id, path))))
		return err;
	return namefile_change(users_path(id, path), NAMEFILE_ADD, user);
}

enum rfs_err attach_remove_user(const char *id, const char *user)
{
	char path[VOLUME_PATH_BYTES];

	return namefile_change(users_path(id, path), NAMEFILE_REMOVE_ONE, user);
}

struct bind_search {
	char path[VOLUME_PATH_BYTES]; /* of the plugin's own mount */
	dev_t device;
	bool is_found;
};

/* Each service with a mount namespace, and each container that sees the host's
 * root, has a copy of the plugin's own mount. Those are no users. */
static void search_table(const char *table, struct bind_search *search)
{
	struct mounts_entry line;
	struct mounts mounts;

	mounts_open(&mounts, table);
	while (mounts_next(&mounts, &line)) {
		if (search->device == 0 && !strcmp(line.path, search->path))
			search->device = line.device;
		if (line.device == search->device &&
		    strstr(line.path, search->path) == NULL)
			search->is_found = true;
	}
	mounts_close(&mounts);
}

void attach_forget_dead_users(const char *id)
{
	struct bind_search search = {.is_found = false};
	char path[VOLUME_PATH_BYTES];
	glob_t tables;

	if (access(users_path(id, path), F_OK) != 0 ||
	    glob("/proc/[0-9]*/mountinfo", GLOB_NOSORT, NULL, &tables) != 0)
		return;
	attach_path(id, search.path);
	search_table(MOUNTS_OWN, &search);
	for (size_t i = 0; i < tables.gl_pathc && !search.is_found; i++)
		search_table(tables.gl_pathv[i], &search);
	globfree(&tables);
	if (!search.is_found)
		(void)unlink(path);
}

static bool has_users(const char *id)
{
	char path[VOLUME_PATH_BYTES];

	return access(users_path(id, path), F_OK) == 0;
}

enum rfs_err attach_unmount(const struct attach *attach, const char *id)
{
	char path[VOLUME_PATH_BYTES];

	if (has_users(id))
		return RFS_ERR_OK;
	const enum rfs_err err =
		volume_host_unmount(&attach->host, attach_path(id, path));

	if (err == RFS_ERR_OK)
		(void)rmdir(path);
	return err;
}

enum rfs_err attach_release(const struct attach *attach,
			    struct volume_pool *pool, const char *id)
{
	enum rfs_err err = attach_unmount(attach, id);

	if (err || has_users(id) ||
	    (err = volume_release(pool, id, attach->claimant)))
		return err;
	return namefile_change(ATTACH_CLAIMED, NAMEFILE_REMOVE_ONE, id);
}
