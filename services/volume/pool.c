/* Finds, lists, changes and deletes volumes. */
#include "services/volume/pool.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session.h"
#include "services/volume/internal.h"
#include "common/pastino.h"
#include "common/units.h"
#include "common/value.h"

#define LOCK_WAIT_NS (10 * NS_PER_SEC)

enum rfs_err pool_explain(const struct volume_pool *pool, enum rfs_err err)
{
	if (err == RFS_ERR_STALE)
		return RFS_ERR_BUSY;
	if (err != RFS_ERR_ACCESS && err != RFS_ERR_ROFS &&
	    err != RFS_ERR_DENIED)
		return err;
	return volume_fail(RFS_ERR_PERM, "%s; %s", volume_reason(),
			   session_is_remote(pool->fs)
				   ? "a remote client needs `raftfs client add "
				     "NAME DIR --squash none`"
				   : "the driver must run as root");
}

enum rfs_err volume_pool_space(struct volume_pool *pool, uint64_t *total_bytes,
			       uint64_t *free_bytes)
{
	struct raftfs_space space;
	uint64_t root, files;
	enum rfs_err err = layout_open(pool, "", false, &root);

	if (err != RFS_ERR_OK)
		return pool_explain(pool, err);
	err = raftfs_statfs_at(pool->fs, root ? root : RAFTFS_ROOT_INO, &space,
			       &files);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot get the free space");
	*total_bytes = space.total_bytes;
	*free_bytes = space.free_bytes;
	return RFS_ERR_OK;
}

enum rfs_err volume_pool_probe(struct volume_pool *pool, int64_t limit_ns)
{
	struct raftfs fs = session_within(pool->fs, limit_ns);
	struct volume_pool timed = *pool;
	uint64_t total_bytes, free_bytes;

	timed.fs = &fs;
	return volume_pool_space(&timed, &total_bytes, &free_bytes);
}

bool volume_pool_is_on_node(const struct volume_pool *pool)
{
	return !session_is_remote(pool->fs);
}

struct volume_pool *volume_pool_brief(struct volume_pool *pool)
{
	return &pool->work->brief;
}

/* The directory's own quota; zero if it has none. */
static enum rfs_err read_quota(struct volume_pool *pool, uint64_t ino,
			       struct raftfs_quota *own)
{
	struct raftfs_quota *quotas;
	size_t count;
	const enum rfs_err err = raftfs_quotas(pool->fs, ino, &quotas, &count);

	*own = (struct raftfs_quota){.ino = 0};
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot read the quota");
	for (size_t i = 0; i < count; i++)
		if (quotas[i].ino == ino)
			*own = quotas[i];
	free(quotas);
	return RFS_ERR_OK;
}

static enum rfs_err read_limits(struct volume_pool *pool, struct volume *volume)
{
	struct raftfs_quota quota;
	const enum rfs_err err = read_quota(pool, volume->ino, &quota);

	volume->bytes = quota.bytes_max;
	volume->files = quota.files_max;
	return err;
}

enum rfs_err volume_find_directory(struct volume_pool *pool, const char *path,
				   struct volume *volume)
{
	struct volume found = {.is_ready = true};

	if (path[0] != '/' || !value_path(path, found.path, sizeof(found.path)))
		return volume_fail(RFS_ERR_INVALID,
				   "the path \"%.200s\" must be absolute, "
				   "short, and without \"..\"",
				   path);
	if (!volume_path_is_safe(pool->root, found.path))
		return volume_fail(RFS_ERR_INVALID,
				   "%s would show the records of the volumes "
				   "in %s: choose another directory",
				   path, pool->root);
	enum rfs_err err = tree_open_path(pool->fs, RAFTFS_ROOT_INO, found.path,
					  false, &found.ino);

	if (err == RFS_ERR_OK && pastino_is(found.ino))
		err = volume_fail(
			RFS_ERR_INVALID,
			"a directory of a snapshot cannot be a volume");
	if (err == RFS_ERR_OK)
		err = read_limits(pool, &found);
	if (err == RFS_ERR_NOTDIR || err == RFS_ERR_NAMETOOLONG)
		err = RFS_ERR_INVALID;
	if (err != RFS_ERR_OK)
		return pool_explain(pool, volume_fail(err, "%s: %s", path,
						      volume_reason()));
	memcpy(found.record.existing, found.path, sizeof(found.path));
	*volume = found;
	return RFS_ERR_OK;
}

/* A volume's own directory, which holds its record. */
struct home {
	uint64_t parent, ino;
	bool skips_file; /* as for volume_locate() */
	struct volume_record record;
};

static enum rfs_err fail_on(struct volume_pool *pool, enum rfs_err err,
			    enum volume_kind kind, const char *id)
{
	if (err == RFS_ERR_NOENT)
		return volume_fail(err, "there is no %s \"%.128s\"",
				   layout_noun(kind), id);
	return pool_explain(pool,
			    volume_fail(err, "%s \"%s\": %s", layout_noun(kind),
					id, volume_reason()));
}

static enum rfs_err open_home(struct volume_pool *pool, enum volume_kind kind,
			      const char *id, struct home *home)
{
	enum rfs_err err = RFS_ERR_OK;
	uint64_t data;

	if (!volume_id_is_valid(id))
		return RFS_ERR_NOENT;
	if (home->parent == 0)
		err = layout_open(pool, layout_parent(kind), false,
				  &home->parent);
	if (err != RFS_ERR_OK || home->parent == 0)
		return err ? err : RFS_ERR_NOENT;
	err = tree_open_dir(pool->fs, home->parent, id, false, 0, &home->ino);
	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOTDIR ? RFS_ERR_CORRUPT : err;
	if (home->skips_file && layout_has_plain_record(pool, home->ino) &&
	    !tree_open_dir(pool->fs, home->ino, POOL_DATA, false, 0, &data))
		return RFS_ERR_OK;
	return layout_read_record(pool, home->ino, &home->record);
}

/* NOENT: its deletion cannot be undone. A cut has no data, so it ends with the
 * first step of a deletion. */
static enum rfs_err open_data(struct volume_pool *pool, const struct home *home,
			      uint64_t *data)
{
	uint64_t claims;

	return home->record.cut[0] != '\0'
		       ? tree_open_dir(pool->fs, home->ino, POOL_CLAIMS, false,
				       0, &claims)
		       : tree_open_dir(pool->fs, home->ino, POOL_DATA, false, 0,
				       data);
}

static enum rfs_err describe_once(struct volume_pool *pool,
				  enum volume_kind kind, const char *id,
				  struct home *home, struct volume *volume)
{
	struct volume found = {.is_ready = true};
	enum rfs_err err = open_home(pool, kind, id, home);

	if (err != RFS_ERR_OK)
		return fail_on(pool, err, kind, id);
	if (home->record.existing[0] != '\0') {
		err = volume_find_directory(pool, home->record.existing,
					    &found);
		if (err == RFS_ERR_NOENT || err == RFS_ERR_INVALID)
			err = RFS_ERR_OK;
		memcpy(found.path, home->record.existing, sizeof(found.path));
	} else {
		snprintf(found.path, sizeof(found.path), "%s/%s%s/" POOL_DATA,
			 pool->root,
			 kind == VOLUME_KIND_SNAPSHOT ? POOL_SNAPSHOTS "/" : "",
			 id);
		found.bytes = home->record.bytes;
		found.files = home->record.files;
		found.is_ready = home->record.cut[0] == '\0';
		err = open_data(pool, home, &found.ino);
		if (err == RFS_ERR_OK && kind == VOLUME_KIND_VOLUME)
			err = read_limits(pool, &found);
	}
	if (err != RFS_ERR_OK)
		return fail_on(pool, err == RFS_ERR_STALE ? RFS_ERR_NOENT : err,
			       kind, id);
	snprintf(found.id, sizeof(found.id), "%s", id);
	found.record = home->record;
	*volume = found;
	return RFS_ERR_OK;
}

/* The directory of a snapshot is exchanged when it gets ready. */
static enum rfs_err describe(struct volume_pool *pool, enum volume_kind kind,
			     const char *id, struct home *home,
			     struct volume *volume)
{
	enum rfs_err err;
	uint64_t before;

	do {
		before = home->ino;
		err = describe_once(pool, kind, id, home, volume);
	} while (err == RFS_ERR_NOENT && home->ino != before);
	return err;
}

enum rfs_err volume_find(struct volume_pool *pool, enum volume_kind kind,
			 const char *id, struct volume *volume)
{
	return describe(pool, kind, id, &(struct home){.parent = 0}, volume);
}

enum rfs_err volume_locate(struct volume_pool *pool, const char *id,
			   struct volume *volume)
{
	return describe(pool, VOLUME_KIND_VOLUME, id,
			&(struct home){.skips_file = true}, volume);
}

enum rfs_err pool_find_cut(struct volume_pool *pool, const char *id,
			   const char *token, struct volume *snapshot)
{
	const enum rfs_err err =
		volume_find(pool, VOLUME_KIND_SNAPSHOT, id, snapshot);

	if (err == RFS_ERR_OK &&
	    strncmp(snapshot->record.cut, token, POOL_TOKEN_CHARS) != 0)
		return RFS_ERR_NOENT;
	return err;
}

static enum rfs_err list_page(struct volume_pool *pool,
			      const struct volume_query *query,
			      struct home *home, const struct listing *names,
			      struct volume *list, size_t *count)
{
	for (size_t i = 0; i < names->count; i++) {
		struct volume *next = &list[*count];

		if (query->after &&
		    strcmp(names->entries[i].name, query->after) <= 0)
			continue;
		const enum rfs_err err = describe(
			pool, query->kind, names->entries[i].name, home, next);

		if (err == RFS_ERR_NOENT || err == RFS_ERR_CORRUPT ||
		    err == RFS_ERR_VERSION || err == RFS_ERR_NOTDIR)
			continue;
		if (err != RFS_ERR_OK)
			return err;
		if (query->source_id == NULL ||
		    (next->record.source_kind == VOLUME_KIND_VOLUME &&
		     strcmp(query->source_id, next->record.source_id) == 0))
			++*count;
		if (query->most != 0 && *count > query->most)
			break;
	}
	return RFS_ERR_OK;
}

enum rfs_err volume_list(struct volume_pool *pool,
			 const struct volume_query *query, struct volume **list,
			 size_t *count, bool *has_more)
{
	struct home home = {.parent = 0};
	struct listing names;
	size_t found = 0;
	enum rfs_err err = layout_open(pool, layout_parent(query->kind), false,
				       &home.parent);

	if (err || (err = tree_list(pool->fs, home.parent, &names)))
		return pool_explain(pool, err);
	const size_t most = query->most != 0 && query->most < names.count
				    ? query->most
				    : names.count;
	struct volume *page = calloc(most + 1, sizeof(*page));

	err = page ? list_page(pool, query, &home, &names, page, &found)
		   : volume_fail(RFS_ERR_NOMEM, "out of memory");
	listing_free(&names);
	if (err != RFS_ERR_OK) {
		free(page);
		return err;
	}
	*list = page;
	*has_more = found > most;
	*count = *has_more ? most : found;
	return RFS_ERR_OK;
}

/* --- deleting --- */

static bool is_done(enum rfs_err err)
{
	return err == RFS_ERR_OK || err == RFS_ERR_NOENT ||
	       err == RFS_ERR_STALE;
}

static enum rfs_err remove_if_empty(struct volume_pool *pool, const char *id,
				    const struct home *home)
{
	const enum rfs_err err =
		raftfs_rmdir(pool->fs, TREE_ROOT_USER, home->parent, id);

	return is_done(err) || err == RFS_ERR_NOTEMPTY
		       ? RFS_ERR_OK
		       : volume_fail_cluster(err, "cannot delete it");
}

/* A driver records its mount and then looks for `claims`. So either it fails,
 * or the second check here sees it. */
static enum rfs_err close_to_users(struct volume_pool *pool, const char *id,
				   const struct home *home)
{
	char hosts[VOLUME_OPTIONS_BYTES] = "";
	uint64_t claims;
	enum rfs_err err = users_need_none(pool, home->ino);

	if (err != RFS_ERR_OK)
		return err;
	err = raftfs_rmdir(pool->fs, TREE_ROOT_USER, home->ino, POOL_CLAIMS);
	if (err == RFS_ERR_NOTEMPTY &&
	    volume_claims(pool, id, hosts, sizeof(hosts)) == RFS_ERR_OK)
		return volume_fail(err,
				   "it is in use on %s; for a host that is "
				   "gone, run `raftfs rm %s/%s/" POOL_CLAIMS
				   "/HOST`",
				   hosts, pool->root, id);
	if (!is_done(err))
		return volume_fail_cluster(err, "cannot delete it");
	err = users_need_none(pool, home->ino);
	if (err == RFS_ERR_NOTEMPTY)
		(void)!tree_open_dir(pool->fs, home->ino, POOL_CLAIMS, true,
				     0700, &claims);
	return err;
}

/* Each step names the old directory by its inode, or needs it to be empty. So a
 * slow driver cannot harm a new volume with the same name. */
static enum rfs_err remove_home(struct volume_pool *pool, const char *id,
				const struct home *home)
{
	enum rfs_err err = close_to_users(pool, id, home);

	if (err == RFS_ERR_OK)
		err = layout_discard(pool, home->ino, POOL_DATA);
	if (err != RFS_ERR_OK)
		return err;
	err = raftfs_unlink(pool->fs, TREE_ROOT_USER, home->ino, POOL_RECORD);
	return is_done(err) ? remove_if_empty(pool, id, home)
			    : volume_fail_cluster(err, "cannot delete it");
}

void pool_clear_remains(struct volume_pool *pool, enum volume_kind kind,
			const char *id)
{
	struct home home = {.parent = 0};
	uint64_t data;

	if (open_home(pool, kind, id, &home) == RFS_ERR_OK &&
	    home.record.existing[0] == '\0' &&
	    open_data(pool, &home, &data) == RFS_ERR_NOENT &&
	    (kind == VOLUME_KIND_VOLUME || !pool_cancel_work(pool, kind, id)))
		remove_home(pool, id, &home);
}

enum rfs_err pool_cancel_work(struct volume_pool *pool, enum volume_kind kind,
			      const char *id)
{
	struct listing names;
	uint64_t work;
	enum rfs_err err = layout_open(pool, POOL_WORK, false, &work);

	if (err || (err = tree_list(pool->fs, work, &names)))
		return err;
	for (size_t i = 0; i < names.count && err == RFS_ERR_OK; i++)
		if (layout_work_moment(names.entries[i].name, kind, id) != NULL)
			err = layout_discard(pool, work, names.entries[i].name);
	listing_free(&names);
	return err;
}

/* Opens a snapshot, and sees to it that no copy is exchanged for it any more:
 * see attempt_resume(). */
static enum rfs_err open_to_delete(struct volume_pool *pool, const char *id,
				   struct home *home)
{
	for (uint64_t closed = 0;; closed = home->ino) {
		enum rfs_err err =
			open_home(pool, VOLUME_KIND_SNAPSHOT, id, home);

		if (home->ino == closed)
			return err;
		if (err == RFS_ERR_NOENT)
			continue;
		if (err || (err = close_to_users(pool, id, home)) ||
		    (err = pool_cancel_work(pool, VOLUME_KIND_SNAPSHOT, id)))
			return err;
	}
}

enum rfs_err volume_delete(struct volume_pool *pool, enum volume_kind kind,
			   const char *id)
{
	struct home home = {.parent = 0};

	if (!volume_id_is_valid(id))
		return RFS_ERR_OK;
	enum rfs_err err = pool_cancel_work(pool, kind, id);

	if (err == RFS_ERR_OK)
		err = kind == VOLUME_KIND_SNAPSHOT
			      ? open_to_delete(pool, id, &home)
			      : open_home(pool, kind, id, &home);
	if (err == RFS_ERR_OK)
		err = remove_home(pool, id, &home);
	else if (err == RFS_ERR_NOENT && home.ino != 0)
		err = remove_if_empty(pool, id, &home);
	if (err == RFS_ERR_OK || err == RFS_ERR_NOENT)
		return RFS_ERR_OK;
	return fail_on(pool, err, kind, id);
}

/* --- sizes --- */

/* The lock keeps a smaller request of another driver from overtaking. */
static enum rfs_err raise_quota(struct volume_pool *pool, uint64_t home,
				uint64_t bytes, struct volume *volume)
{
	const struct raftfs_quota quota = {.ino = volume->ino,
					   .bytes_max = bytes};
	enum rfs_err err = raftfs_lock(pool->fs, home, true, LOCK_WAIT_NS);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err == RFS_ERR_LOCKED ? RFS_ERR_BUSY
								 : err,
					   "cannot lock it");
	err = read_limits(pool, volume);
	if (err == RFS_ERR_OK && volume->bytes != 0 && volume->bytes < bytes) {
		err = raftfs_change_quota(pool->fs, &quota, RAFTFS_KEEP_FILES);
		if (err != RFS_ERR_OK)
			volume_fail_cluster(err, "cannot set its quota");
		volume->bytes = bytes;
	}
	(void)!raftfs_unlock(pool->fs, home);
	return err;
}

enum rfs_err volume_expand(struct volume_pool *pool, const char *id,
			   uint64_t bytes, struct volume *volume)
{
	struct home home = {.parent = 0};
	struct volume found = {.ino = 0};
	enum rfs_err err =
		describe(pool, VOLUME_KIND_VOLUME, id, &home, &found);

	if (err != RFS_ERR_OK)
		return err;
	if (found.record.existing[0] != '\0')
		return volume_fail(RFS_ERR_INVALID,
				   "volume \"%s\" is an existing directory: "
				   "use `raftfs quota set %s`",
				   id, found.path);
	pthread_mutex_lock(&pool->work->expand_lock);
	err = raise_quota(pool, home.ino, bytes, &found);
	pthread_mutex_unlock(&pool->work->expand_lock);
	if (err != RFS_ERR_OK)
		return fail_on(pool, err, VOLUME_KIND_VOLUME, id);
	*volume = found;
	return RFS_ERR_OK;
}

enum rfs_err volume_measure(struct volume_pool *pool,
			    const struct volume *volume,
			    struct volume_usage *usage)
{
	struct raftfs_space space;
	struct raftfs_quota quota;
	uint64_t free_files;

	if (volume->ino == 0)
		return volume_fail(RFS_ERR_NOENT, "%s is missing",
				   volume->path);
	enum rfs_err err =
		raftfs_statfs_at(pool->fs, volume->ino, &space, &free_files);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot measure %s",
					   volume->path);
	err = read_quota(pool, volume->ino, &quota);
	if (err != RFS_ERR_OK)
		return err;
	usage->total_bytes = space.total_bytes;
	usage->free_bytes = space.free_bytes;
	usage->used_bytes =
		quota.ino ? quota.bytes : space.total_bytes - space.free_bytes;
	usage->used_files = quota.ino ? quota.files : space.files;
	usage->free_files = free_files == UINT64_MAX ? UINT32_MAX : free_files;
	usage->total_files = usage->used_files + usage->free_files;
	return RFS_ERR_OK;
}

/* --- claims --- */

/* *claims is 0 while a deletion runs, or after it was interrupted. */
static enum rfs_err open_claims(struct volume_pool *pool, const char *id,
				uint64_t *claims)
{
	struct home home = {.parent = 0};
	enum rfs_err err = open_home(pool, VOLUME_KIND_VOLUME, id, &home);

	*claims = 0;
	if (err != RFS_ERR_OK)
		return fail_on(pool, err, VOLUME_KIND_VOLUME, id);
	err = tree_open_dir(pool->fs, home.ino, POOL_CLAIMS, false, 0, claims);
	return is_done(err) ? RFS_ERR_OK : err;
}

enum rfs_err volume_claim(struct volume_pool *pool, const char *id,
			  const char *host)
{
	const struct raftfs_new as = {.mode = 0600};
	struct raftfs_attr attr;
	uint64_t claims;
	enum rfs_err err = open_claims(pool, id, &claims);

	if (err != RFS_ERR_OK)
		return err;
	err = claims ? raftfs_create(pool->fs, claims, host, &as, &attr)
		     : RFS_ERR_NOENT;
	if (err == RFS_ERR_NOENT || err == RFS_ERR_STALE)
		return volume_fail(RFS_ERR_NOENT,
				   "the deletion of volume \"%s\" has begun: "
				   "delete it again, or keep it with `raftfs "
				   "mkdir %s/%s/" POOL_CLAIMS "`",
				   id, pool->root, id);
	if (err != RFS_ERR_OK)
		volume_fail_cluster(err, "cannot claim volume \"%s\"", id);
	return pool_explain(pool, err);
}

enum rfs_err volume_release(struct volume_pool *pool, const char *id,
			    const char *host)
{
	uint64_t claims;
	enum rfs_err err = open_claims(pool, id, &claims);

	if (err == RFS_ERR_OK && claims != 0) {
		err = raftfs_unlink(pool->fs, TREE_ROOT_USER, claims, host);
		if (err != RFS_ERR_OK)
			volume_fail_cluster(err, "cannot release \"%s\"", id);
	}
	return is_done(err) ? RFS_ERR_OK : pool_explain(pool, err);
}

enum rfs_err volume_claims(struct volume_pool *pool, const char *id,
			   char *hosts, size_t bytes)
{
	struct listing names;
	uint64_t claims;
	size_t used = 0;
	enum rfs_err err = open_claims(pool, id, &claims);

	if (err || (err = tree_list(pool->fs, claims, &names)))
		return err;
	hosts[0] = '\0';
	for (size_t i = 0; i < names.count && used < bytes; i++)
		used += (size_t)snprintf(hosts + used, bytes - used, "%s%s",
					 i > 0 ? ", " : "",
					 names.entries[i].name);
	listing_free(&names);
	return RFS_ERR_OK;
}
