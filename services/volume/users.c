/* A mount is an extended attribute of its volume's directory: the name has the
 * session, and the value is the host. */
#include "services/volume/users.h"

#include <inttypes.h>
#include <linux/limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "client/lib/session_note.h"
#include "services/volume/internal.h"
#include "common/os/host.h"
#include "common/os/mounts.h"

#define FOLLOW_SECONDS 2
#define RECORDED_MAX   1024 /* further mounts cost some reads in each round */

/* The name also has the session's stamp, because a restored cluster uses the
 * numbers again. NO_SESSION: it has ended. */
static enum rfs_err name_session(struct raftfs *fs, uint64_t session,
				 char name[POOL_NAME_BYTES])
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FIND_SESSION);
	call.request.cookie = session;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK && call.reply->value == 0)
		err = RFS_ERR_NO_SESSION;
	if (err == RFS_ERR_OK)
		snprintf(name, POOL_NAME_BYTES,
			 POOL_MOUNT_PREFIX "%" PRIu64 ".%" PRIu64, session,
			 call.reply->value);
	call_fini(&call);
	return err;
}

/* Sets `host` if the mount lives, and removes its record if it has ended. */
static enum rfs_err check_user(struct raftfs *fs, uint64_t home,
			       const char *name, char host[HOST_BYTES])
{
	char living[POOL_NAME_BYTES];
	enum rfs_err err = name_session(
		fs, strtoull(name + strlen(POOL_MOUNT_PREFIX), NULL, 10),
		living);
	size_t got;

	if (err ? err == RFS_ERR_NO_SESSION : strcmp(name, living) != 0)
		err = raftfs_removexattr(fs, TREE_ROOT_USER, home, name);
	else if (!err && !(err = raftfs_getxattr(fs, home, name, host,
						 HOST_BYTES - 1, &got)))
		host[got] = '\0';
	return err == RFS_ERR_NODATA ? RFS_ERR_OK : err;
}

enum rfs_err users_need_none(struct volume_pool *pool, uint64_t home)
{
	char names[2 * XATTR_LIST_MAX], host[HOST_BYTES] = "";
	size_t got = 0;
	enum rfs_err err =
		raftfs_listxattr(pool->fs, home, names, sizeof(names), &got);

	for (size_t at = 0; !err && at < got; at += strlen(names + at) + 1)
		if (strncmp(names + at, POOL_MOUNT_PREFIX,
			    strlen(POOL_MOUNT_PREFIX)) == 0)
			err = check_user(pool->fs, home, names + at, host);
	if (host[0] != '\0')
		return volume_fail(
			RFS_ERR_NOTEMPTY,
			"it is mounted on %s: unmount it there; if that host "
			"is gone, ask again when its session has expired",
			host);
	if (err && err != RFS_ERR_NOENT && err != RFS_ERR_STALE)
		return volume_fail_cluster(err, "cannot list its mounts");
	return RFS_ERR_OK;
}

/* `path` is the mounted directory; one outside the volumes needs no record. */
static enum rfs_err record_mount(const struct users_host *host,
				 const char *path, uint64_t session)
{
	struct volume_pool *pool = host->pool;
	const size_t root_bytes = strlen(pool->root);
	char id[VOLUME_ID_BYTES], name[POOL_NAME_BYTES];
	uint64_t home, claims;
	size_t got;

	if (strncmp(path, pool->root, root_bytes) != 0 ||
	    path[root_bytes] != '/')
		return RFS_ERR_OK;
	path += root_bytes + 1;
	snprintf(id, sizeof(id), "%.*s", (int)strcspn(path, "/"), path);
	enum rfs_err err = name_session(pool->fs, session, name);

	if (err || (err = layout_open(pool, id, false, &home)) || home == 0)
		return err ? err : RFS_ERR_NOENT;
	err = raftfs_getxattr(pool->fs, home, name, NULL, 0, &got);
	if (err == RFS_ERR_NODATA) {
		(void)!users_need_none(pool, home); /* removes old records */
		err = raftfs_setxattr(pool->fs, TREE_ROOT_USER, home, name,
				      host->name,
				      strnlen(host->name, HOST_BYTES - 1), 0);
	}
	return err ? err
		   : tree_open_dir(pool->fs, home, POOL_CLAIMS, false, 0,
				   &claims);
}

/* Returns the directory of the driver's next mount, or NULL. A bind has no
 * note. */
static const char *next_mount(const struct users_host *host,
			      struct mounts *mounts, uint64_t *session)
{
	const size_t bytes = strlen(host->driver);
	struct mounts_entry line;

	while (mounts_next(mounts, &line))
		if (mounts_is_raftfs(&line) &&
		    strncmp(line.source, host->driver, bytes) == 0 &&
		    line.source[bytes] == ':' &&
		    (*session = session_note_read(
			     line.path,
			     channel_mark(&host->pool->fs->shared->channel))) !=
			    0)
			return line.source + bytes + 1;
	return NULL;
}

enum rfs_err users_add(const struct users_host *host,
		       const struct volume *volume)
{
	enum rfs_err err = RFS_ERR_OK;
	struct mounts mounts;
	const char *path;
	uint64_t session;

	mounts_open(&mounts, MOUNTS_OWN);
	while (!err && (path = next_mount(host, &mounts, &session)) != NULL)
		if (strcmp(path, volume->path) == 0)
			err = record_mount(host, path, session);
	mounts_close(&mounts);
	if (err != RFS_ERR_NOENT || volume->record.existing[0] != '\0')
		return RFS_ERR_OK;
	return volume_fail(
		err,
		"the deletion of volume \"%s\" has begun: delete it again, or "
		"keep it with `raftfs mkdir %s/%s/" POOL_CLAIMS "`",
		volume->id, host->pool->root, volume->id);
}

struct recorded {
	uint64_t sessions[RECORDED_MAX];
	size_t count;
};

static bool is_recorded(const struct recorded *recorded, uint64_t session)
{
	for (size_t i = 0; i < recorded->count; i++)
		if (recorded->sessions[i] == session)
			return true;
	return false;
}

void users_follow(const struct users_host *first,
		  struct volume_pool *(*current_of)(struct volume_pool *first))
{
	struct users_host current = *first;
	const struct users_host *host = &current;

	for (struct recorded before = {.count = 0};; sleep(FOLLOW_SECONDS)) {
		struct volume_pool *pool = current_of(first->pool);
		struct recorded now = {.count = 0};
		struct mounts mounts;
		const char *path;
		uint64_t session;

		if (pool != current.pool)
			before.count = 0;
		current.pool = pool;
		mounts_open(&mounts, MOUNTS_OWN);
		while ((path = next_mount(host, &mounts, &session)) != NULL) {
			const enum rfs_err err =
				is_recorded(&before, session)
					? RFS_ERR_OK
					: record_mount(host, path, session);

			if ((!err || err == RFS_ERR_NOENT ||
			     err == RFS_ERR_ROFS ||
			     err == RFS_ERR_NO_SESSION) &&
			    now.count < RECORDED_MAX)
				now.sessions[now.count++] = session;
		}
		mounts_close(&mounts);
		before = now;
	}
}
