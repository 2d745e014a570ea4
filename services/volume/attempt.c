/* The steps of one attempt to make a volume or snapshot.
 *
 *	a volume:    prepare -> for a clone, copy -> publish
 *	a snapshot:  prepare -> publish the cut
 *	its data:    resume -> copy -> publish in exchange for the cut
 *
 * Each attempt has its own directory in .work, and one rename publishes it. So
 * drivers need no lock: work that was moved to the trash cannot be published.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "client/lib/session.h"
#include "services/volume/internal.h"
#include "services/volume/pool.h"
#include "common/os/clock.h"
#include "common/pastino.h"

static enum rfs_err name_cut(struct volume_pool *pool,
			     const struct volume *snapshot,
			     char name[POOL_NAME_BYTES])
{
	uint64_t snapshots;
	const enum rfs_err err =
		layout_open(pool, POOL_SNAPSHOTS, true, &snapshots);

	if (err == RFS_ERR_OK)
		layout_cut_name(snapshots, snapshot->record.cut, snapshot->id,
				name);
	return err;
}

/* A snapshot of a volume is frozen too, because it may be deleted meanwhile. A
 * remote client cannot do that; check_source() then sees that it is still
 * there.
 */
static enum rfs_err freeze_source(struct volume_pool *pool,
				  struct attempt *attempt, const char *moment,
				  const struct volume *source)
{
	struct raftfs_snapshot snapshot;
	char name[POOL_NAME_BYTES];
	enum rfs_err err = RFS_ERR_OK;

	attempt->from = source->ino;
	if (session_is_remote(pool->fs) &&
	    attempt->volume.record.source_kind == VOLUME_KIND_SNAPSHOT)
		return RFS_ERR_OK;
	if (attempt->kind == VOLUME_KIND_SNAPSHOT) {
		memcpy(attempt->volume.record.cut, moment, VOLUME_TOKEN_BYTES);
		err = name_cut(pool, &attempt->volume, name);
	} else {
		layout_moment_name(attempt->work, moment, name);
	}
	if (err != RFS_ERR_OK)
		return err;
	err = raftfs_snapshot_create(pool->fs, name);
	if (err == RFS_ERR_FULL)
		return volume_fail(
			err, "the cluster has too many snapshots: wait for "
			     "earlier copies, or see `raftfs snapshot list`");
	if (err == RFS_ERR_OK || err == RFS_ERR_EXIST)
		err = raftfs_snapshot_find(pool->fs, name, &snapshot);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot freeze its source");
	attempt->volume.record.created_ns = snapshot.ts_ns;
	return tree_open_path(pool->fs, snapshot.root, source->path, false,
			      &attempt->from);
}

static enum rfs_err choose_limits(const struct volume_spec *spec,
				  const struct volume *source,
				  struct volume *volume)
{
	volume->bytes = spec->bytes	? spec->bytes
			: source->bytes ? source->bytes
					: spec->bytes_most;
	volume->files = spec->files ? spec->files : source->files;
	if (volume->bytes < source->bytes ||
	    (spec->bytes_most != 0 && volume->bytes > spec->bytes_most))
		return volume_fail(RFS_ERR_RANGE,
				   "its source has a size of %" PRIu64
				   " bytes: ask for at least that",
				   source->bytes);
	volume->record.bytes = volume->bytes;
	volume->record.files = volume->files;
	return RFS_ERR_OK;
}

static enum rfs_err describe_attempt(struct volume_pool *pool,
				     const struct volume_spec *spec,
				     struct attempt *attempt,
				     struct volume *source)
{
	struct volume_record *record = &attempt->volume.record;
	enum rfs_err err = RFS_ERR_OK;

	record->created_ns = clock_wall_ns();
	snprintf(record->options, sizeof(record->options), "%s",
		 spec->options ? spec->options : "");
	if (spec->existing != NULL) {
		err = volume_find_directory(pool, spec->existing, source);
		memcpy(record->existing, source->path, sizeof(source->path));
		return err;
	}
	if (spec->source_id != NULL) {
		err = volume_find(pool, spec->source_kind, spec->source_id,
				  source);
		memcpy(record->source_id, source->id, sizeof(source->id));
		record->source_kind = spec->source_kind;
		if (err == RFS_ERR_OK && !source->is_ready)
			return volume_fail(
				RFS_ERR_BUSY,
				"its source is still being copied: ask again");
	}
	return err ? err : choose_limits(spec, source, &attempt->volume);
}

/* Checks that root owns the attempt, because another user's record could be
 * neither used nor deleted. Removes the group and the ACL that its files would
 * inherit. */
static enum rfs_err isolate_attempt(struct volume_pool *pool,
				    const struct attempt *attempt)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_setattr(
		pool->fs, TREE_ROOT_USER, attempt->dir,
		&(struct raftfs_attr){.mode = 0700}, RAFTFS_SET_MODE, &attr);

	if (err == RFS_ERR_OK && attr.uid != 0)
		return volume_fail(
			RFS_ERR_ACCESS,
			"the cluster does not take this driver for root");
	if (err == RFS_ERR_OK)
		err = raftfs_removexattr(pool->fs, TREE_ROOT_USER, attempt->dir,
					 "system.posix_acl_default");
	if (err && err != RFS_ERR_NODATA)
		return volume_fail_cluster(err, "cannot prepare its directory");
	return RFS_ERR_OK;
}

static enum rfs_err fill_attempt(struct volume_pool *pool,
				 struct attempt *attempt)
{
	const struct volume *volume = &attempt->volume;
	uint64_t claims;
	enum rfs_err err =
		layout_write_record(pool, attempt->dir, &volume->record);

	if (err != RFS_ERR_OK)
		return err;
	err = tree_open_dir(pool->fs, attempt->dir, POOL_CLAIMS, true, 0700,
			    &claims);
	if (err != RFS_ERR_OK || volume->record.existing[0] != '\0' ||
	    volume->record.cut[0] != '\0')
		return err;
	err = tree_open_dir(pool->fs, attempt->dir, POOL_DATA, true, 0755,
			    &attempt->data);
	if (err != RFS_ERR_OK || attempt->kind == VOLUME_KIND_SNAPSHOT ||
	    (volume->bytes == 0 && volume->files == 0))
		return err;
	err = raftfs_set_quota(
		pool->fs, &(struct raftfs_quota){.ino = attempt->data,
						 .bytes_max = volume->bytes,
						 .files_max = volume->files});
	return err ? volume_fail_cluster(err, "cannot set its quota") : err;
}

static enum rfs_err open_attempt(struct volume_pool *pool, const char *moment,
				 struct attempt *attempt)
{
	char token[VOLUME_TOKEN_BYTES];
	uint64_t trash;
	/* The trash is made now, because a full cluster must allow deleting. */
	enum rfs_err err = layout_open(pool, POOL_TRASH, true, &trash);

	if (err || (err = layout_open(pool, POOL_WORK, true, &attempt->work)))
		return err;
	layout_token(token);
	snprintf(attempt->name, sizeof(attempt->name), "%s-%s.%s.%s",
		 layout_noun(attempt->kind), attempt->volume.id, moment, token);
	err = tree_open_dir(pool->fs, attempt->work, attempt->name, true, 0700,
			    &attempt->dir);
	return err ? err : isolate_attempt(pool, attempt);
}

enum rfs_err attempt_prepare(struct volume_pool *pool,
			     const struct volume_spec *spec,
			     struct attempt *attempt)
{
	char moment[VOLUME_TOKEN_BYTES];
	struct volume source = {.ino = 0};
	enum rfs_err err = describe_attempt(pool, spec, attempt, &source);

	layout_token(moment);
	if (err == RFS_ERR_OK)
		err = open_attempt(pool, moment, attempt);
	if (err == RFS_ERR_OK && spec->source_id != NULL)
		err = freeze_source(pool, attempt, moment, &source);
	return err ? err : fill_attempt(pool, attempt);
}

/* --- the data of a snapshot --- */

static bool has_attempt(struct volume_pool *pool, const char *id)
{
	struct listing names;
	bool is_found = false;
	uint64_t work;

	if (layout_open(pool, POOL_WORK, false, &work) ||
	    tree_list(pool->fs, work, &names))
		return false;
	for (size_t i = 0; i < names.count; i++)
		is_found |=
			layout_work_moment(names.entries[i].name,
					   VOLUME_KIND_SNAPSHOT, id) != NULL;
	listing_free(&names);
	return is_found;
}

/* The source is looked up at the moment, because it may be deleted by now. */
static enum rfs_err open_cut(struct volume_pool *pool, struct attempt *attempt)
{
	struct raftfs_snapshot cut;
	struct volume_record source;
	uint64_t home;
	enum rfs_err err = name_cut(pool, &attempt->volume, attempt->cut_name);

	if (err != RFS_ERR_OK)
		return err;
	err = raftfs_snapshot_find(pool->fs, attempt->cut_name, &cut);
	if (err == RFS_ERR_NOENT && !session_is_remote(pool->fs))
		return volume_fail(RFS_ERR_CORRUPT,
				   "its moment is lost, because the cluster "
				   "has no snapshot %s: delete it",
				   attempt->cut_name);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot find its moment");
	if ((err = tree_open_path(pool->fs, cut.root, pool->root, false,
				  &home)) ||
	    (err = tree_open_dir(pool->fs, home,
				 attempt->volume.record.source_id, false, 0,
				 &home)))
		return err;
	err = tree_open_dir(pool->fs, home, POOL_DATA, false, 0,
			    &attempt->from);
	if (err != RFS_ERR_NOENT ||
	    (err = layout_read_record(pool, home, &source)))
		return err;
	if (source.existing[0] == '\0')
		return volume_fail(RFS_ERR_CORRUPT,
				   "its source has no data: delete it");
	return tree_open_path(pool->fs, cut.root, source.existing, false,
			      &attempt->from);
}

/* The cut is checked after the attempt exists, and a deletion marks the cut
 * before it cancels the attempts. So no copy replaces a later snapshot. */
enum rfs_err attempt_resume(struct volume_pool *pool, bool yields,
			    struct attempt *attempt)
{
	struct volume *volume = &attempt->volume, found;
	char token[VOLUME_TOKEN_BYTES];

	if (yields && has_attempt(pool, volume->id))
		return RFS_ERR_EXIST;
	memcpy(token, volume->record.cut, sizeof(token));
	enum rfs_err err = open_cut(pool, attempt);

	if (err == RFS_ERR_OK)
		err = open_attempt(pool, token, attempt);
	const enum rfs_err wanted =
		pool_find_cut(pool, volume->id, token, &found);

	if (wanted != RFS_ERR_OK)
		return wanted == RFS_ERR_NOENT ? RFS_ERR_EXIST : wanted;
	volume->record.cut[0] = '\0';
	return err ? err : fill_attempt(pool, attempt);
}

/* --- publishing --- */

static enum rfs_err set_owner(struct volume_pool *pool,
			      const struct attempt *attempt)
{
	const struct volume_spec *owner = &attempt->owner;
	const uint32_t set = (owner->has_uid ? RAFTFS_SET_UID : 0) |
			     (owner->has_gid ? RAFTFS_SET_GID : 0) |
			     (owner->has_mode ? RAFTFS_SET_MODE : 0);
	const struct raftfs_attr want = {
		.uid = owner->uid, .gid = owner->gid, .mode = owner->mode};
	struct raftfs_attr now;
	const enum rfs_err err =
		set ? raftfs_setattr(pool->fs, TREE_ROOT_USER, attempt->data,
				     &want, set, &now)
		    : RFS_ERR_OK;

	return err ? volume_fail_cluster(err, "cannot set its owner") : err;
}

static enum rfs_err check_source(struct volume_pool *pool,
				 const struct attempt *attempt)
{
	struct volume source;

	if (attempt->from == 0 || pastino_is(attempt->from))
		return RFS_ERR_OK;
	const enum rfs_err err =
		volume_find(pool, VOLUME_KIND_SNAPSHOT,
			    attempt->volume.record.source_id, &source);

	if (err == RFS_ERR_OK && source.ino != attempt->from)
		return volume_fail(RFS_ERR_BUSY, "its source was replaced");
	return err;
}

/* A plain rename replaces only an empty directory. */
enum rfs_err attempt_publish(struct volume_pool *pool,
			     const struct attempt *attempt)
{
	uint64_t parent;
	enum rfs_err err = set_owner(pool, attempt);

	if (err || (err = check_source(pool, attempt)) ||
	    (err = layout_open(pool, layout_parent(attempt->kind), true,
			       &parent)))
		return err;
	err = raftfs_rename(pool->fs, TREE_ROOT_USER, attempt->work,
			    attempt->name, parent, attempt->volume.id,
			    attempt->cut_name[0] != '\0' ? RENAME_EXCHANGE : 0);
	if (err == RFS_ERR_NOTEMPTY || err == RFS_ERR_NOTDIR)
		return RFS_ERR_EXIST;
	if (err == RFS_ERR_NOENT)
		return volume_fail(RFS_ERR_BUSY, "it was deleted meanwhile");
	return err ? volume_fail_cluster(err, "cannot give it its name") : err;
}

/* After a success, other attempts are useless, and would keep their moment. */
void attempt_clean_up(struct volume_pool *pool, const struct attempt *attempt,
		      enum rfs_err err)
{
	char reason[VOLUME_REASON_BYTES];

	if (attempt->dir == 0)
		return;
	snprintf(reason, sizeof(reason), "%s", volume_reason());
	if (err != RFS_ERR_OK)
		(void)!layout_discard(pool, attempt->work, attempt->name);
	else
		(void)!pool_cancel_work(pool, attempt->kind,
					attempt->volume.id);
	if (err == RFS_ERR_OK && attempt->cut_name[0] != '\0')
		(void)!raftfs_snapshot_remove(pool->fs, attempt->cut_name);
	else if (attempt->volume.record.source_id[0] != '\0')
		source_snapshot_drop_unused(pool, attempt->work);
	volume_fail(err, "%s", reason);
}
