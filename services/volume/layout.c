/* The directories and names below the root of a pool. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "services/volume/internal.h"
#include "common/units.h"

#define RECORD_XATTR "trusted.volume.record"

void layout_token(char token[POOL_TOKEN_CHARS + 1])
{
	uint64_t number;

	randombytes_buf(&number, sizeof(number));
	snprintf(token, POOL_TOKEN_CHARS + 1, "%016" PRIx64, number);
}

enum rfs_err layout_open(struct volume_pool *pool, const char *name, bool makes,
			 uint64_t *ino)
{
	enum rfs_err err = tree_open_path(pool->fs, RAFTFS_ROOT_INO, pool->root,
					  makes, ino);

	if (err == RFS_ERR_OK && name[0] != '\0')
		err = tree_open_dir(pool->fs, *ino, name, makes, 0700, ino);
	if (err == RFS_ERR_NOENT && !makes) {
		*ino = 0;
		return RFS_ERR_OK;
	}
	return err ? volume_fail(err, "cannot use %s for volumes: %s",
				 pool->root, volume_reason())
		   : err;
}

const char *layout_parent(enum volume_kind kind)
{
	return kind == VOLUME_KIND_SNAPSHOT ? POOL_SNAPSHOTS : "";
}

const char *layout_noun(enum volume_kind kind)
{
	return kind == VOLUME_KIND_SNAPSHOT ? "snapshot" : "volume";
}

enum rfs_err layout_write_record(struct volume_pool *pool, uint64_t dir,
				 const struct volume_record *record)
{
	char text[VOLUME_RECORD_BYTES];
	const size_t bytes = volume_record_format(record, text);
	struct raftfs_attr attr;
	enum rfs_err err =
		raftfs_put(pool->fs, dir, POOL_RECORD, text, bytes,
			   &(struct raftfs_new){.mode = 0600}, &attr);

	if (err == RFS_ERR_OK)
		err = raftfs_setxattr(pool->fs, TREE_ROOT_USER, attr.ino,
				      RECORD_XATTR, text, bytes, 0);
	return err ? volume_fail_cluster(err, "cannot write its record") : err;
}

bool layout_has_plain_record(struct volume_pool *pool, uint64_t dir)
{
	struct raftfs_attr attr;
	size_t bytes;

	return !raftfs_lookup(pool->fs, dir, POOL_RECORD, &attr) &&
	       S_ISREG(attr.mode) && attr.uid == 0 &&
	       raftfs_getxattr(pool->fs, attr.ino, RECORD_XATTR, NULL, 0,
			       &bytes) == RFS_ERR_NODATA;
}

static enum rfs_err read_text(struct raftfs *fs, const struct raftfs_attr *file,
			      char text[VOLUME_RECORD_BYTES], size_t *got)
{
	const enum rfs_err err = raftfs_getxattr(
		fs, file->ino, RECORD_XATTR, text, VOLUME_RECORD_BYTES, got);

	if (err ? err != RFS_ERR_NODATA : *got == file->size)
		return err;
	return raftfs_read(fs, file->ino, 0, text, VOLUME_RECORD_BYTES, got);
}

enum rfs_err layout_read_record(struct volume_pool *pool, uint64_t dir,
				struct volume_record *record)
{
	char text[VOLUME_RECORD_BYTES];
	struct raftfs_attr attr;
	size_t got = 0;
	enum rfs_err err = raftfs_lookup(pool->fs, dir, POOL_RECORD, &attr);

	if (err == RFS_ERR_OK && S_ISREG(attr.mode) && attr.uid == 0)
		err = read_text(pool->fs, &attr, text, &got);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err == RFS_ERR_STALE ? RFS_ERR_NOENT
								: err,
					   "cannot read the record");
	err = volume_record_parse(text, got, record);
	return err ? volume_fail(err, "the record is damaged, is not root's, "
				      "or is of a later release")
		   : err;
}

enum rfs_err layout_discard(struct volume_pool *pool, uint64_t dir,
			    const char *name)
{
	char token[POOL_TOKEN_CHARS + 1];
	uint64_t trash;
	enum rfs_err err = layout_open(pool, POOL_TRASH, true, &trash);

	if (err != RFS_ERR_OK)
		return err;
	layout_token(token);
	err = raftfs_rename(pool->fs, TREE_ROOT_USER, dir, name, trash, token,
			    0);
	if (err && err != RFS_ERR_NOENT && err != RFS_ERR_STALE)
		return volume_fail_cluster(err, "cannot move %s to the trash",
					   name);
	pthread_mutex_lock(&pool->work->lock);
	pool->work->discard_count++;
	pthread_cond_broadcast(&pool->work->changed);
	pthread_mutex_unlock(&pool->work->lock);
	return RFS_ERR_OK;
}

const char *layout_work_moment(const char *name, enum volume_kind kind,
			       const char *id)
{
	const size_t tail = (size_t)2 * (1 + POOL_TOKEN_CHARS);
	char head[POOL_NAME_BYTES];

	if (strlen(name) <= tail)
		return NULL;
	const size_t bytes = strlen(name) - tail;

	if (id != NULL && ((size_t)snprintf(head, sizeof(head), "%s-%s",
					    layout_noun(kind), id) != bytes ||
			   memcmp(head, name, bytes) != 0))
		return NULL;
	return name + bytes + 1;
}

void layout_moment_name(uint64_t work, const char *moment,
			char name[POOL_NAME_BYTES])
{
	snprintf(name, POOL_NAME_BYTES, "volume-copy-%" PRIu64 "-%.*s", work,
		 POOL_TOKEN_CHARS, moment);
}

void layout_cut_name(uint64_t snapshots, const char *token, const char *id,
		     char name[POOL_NAME_BYTES])
{
	snprintf(name, POOL_NAME_BYTES, "volume-cut-%" PRIu64 "-%s%s%s",
		 snapshots, token, id[0] != '\0' ? "-" : "", id);
}

void layout_wait(struct volume_pool *pool, int64_t wait_ns)
{
	struct timespec until;

	clock_gettime(CLOCK_MONOTONIC, &until);
	wait_ns += until.tv_nsec;
	until.tv_sec += wait_ns / NS_PER_SEC;
	until.tv_nsec = wait_ns % NS_PER_SEC;
	pthread_cond_clockwait(&pool->work->changed, &pool->work->lock,
			       CLOCK_MONOTONIC, &until);
}
