/* Copy, hash, name; and the way back. */
#include "storaged/disk/snapshot.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/sectors.h"
#include "storaged/core/query.h"
#include "storaged/disk/changefile.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/migrate.h"

#define NAME_BYTES 160
#define LIST_MAX   64
#define COPY_NAME  "copying.tmp"
#define COME_NAME  "arriving.tmp"

struct snapshots {
	int dir_fd;
	char dir[512];
};

struct name {
	char text[NAME_BYTES];
	struct snapshot_meta meta; /* but for bytes */
};

static void name_make(const struct snapshot_meta *meta, char text[NAME_BYTES])
{
	int at = snprintf(text, NAME_BYTES,
			  "%016" PRIx64 ".%016" PRIx64 ".%016" PRIx64
			  ".%016" PRIx64 ".",
			  meta->index, meta->term, meta->epoch,
			  (uint64_t)meta->ts_ns);

	for (size_t i = 0; i < HASH_BYTES; i++)
		at += snprintf(text + at, NAME_BYTES - (size_t)at, "%02x",
			       meta->sha256[i]);
	snprintf(text + at, NAME_BYTES - (size_t)at, ".snap");
}

/* Parsed and made again it must be the same: anything else is not ours. */
static bool name_parse(const char *text, struct name *name)
{
	struct snapshot_meta *meta = &name->meta;
	uint64_t ts;
	int at = 0;

	memset(meta, 0, sizeof(*meta));
	if (sscanf(text,
		   "%16" SCNx64 ".%16" SCNx64 ".%16" SCNx64 ".%16" SCNx64
		   ".%n",
		   &meta->index, &meta->term, &meta->epoch, &ts, &at) != 4 ||
	    at == 0)
		return false;
	meta->ts_ns = (int64_t)ts;
	for (size_t i = 0; i < HASH_BYTES; i++) {
		unsigned int byte;

		if (sscanf(text + at, "%2x", &byte) != 1)
			return false;
		meta->sha256[i] = (uint8_t)byte;
		at += 2;
	}
	name_make(meta, name->text);
	return strcmp(name->text, text) == 0;
}

static int newest_first(const void *a, const void *b)
{
	uint64_t left = ((const struct name *)a)->meta.index;
	uint64_t right = ((const struct name *)b)->meta.index;

	return left > right ? -1 : left < right;
}

static size_t list(struct snapshots *snapshots, struct name names[LIST_MAX])
{
	DIR *dir = disk_list(snapshots->dir_fd);
	struct dirent *entry;
	size_t count = 0;

	while (dir && count < LIST_MAX && (entry = readdir(dir)))
		count += name_parse(entry->d_name, &names[count]);
	if (dir)
		closedir(dir);
	qsort(names, count, sizeof(*names), newest_first);
	return count;
}

static void discard_copy(struct snapshots *snapshots)
{
	unlinkat(snapshots->dir_fd, COPY_NAME, 0);
}

static void remove_others(struct snapshots *snapshots, const char *kept)
{
	struct name names[LIST_MAX];
	size_t count = list(snapshots, names);

	for (size_t i = 0; i < count; i++)
		if (strcmp(names[i].text, kept) != 0)
			unlinkat(snapshots->dir_fd, names[i].text, 0);
}

/* Earlier releases kept two, and a crash can leave two. */
static void remove_outdated(struct snapshots *snapshots)
{
	struct name names[LIST_MAX];

	if (list(snapshots, names) > 1 &&
	    snapshots_verify(snapshots, &names[0].meta, NULL) == RFS_ERR_OK)
		remove_others(snapshots, names[0].text);
}

void snapshots_remove_all(struct snapshots *snapshots)
{
	changefile_keep(snapshots->dir_fd, UINT64_MAX, 0);
	remove_others(snapshots, "");
}

int snapshots_dir_fd(const struct snapshots *snapshots)
{
	return snapshots->dir_fd;
}

enum rfs_err snapshots_open(const char *dir, struct snapshots **out)
{
	struct snapshots *snapshots = calloc(1, sizeof(*snapshots));

	if (!snapshots)
		return RFS_ERR_NOMEM;
	snprintf(snapshots->dir, sizeof(snapshots->dir), "%s", dir);
	enum rfs_err err = disk_open_dir(AT_FDCWD, dir, &snapshots->dir_fd);
	if (err != RFS_ERR_OK) {
		free(snapshots);
		return err;
	}
	discard_copy(snapshots);
	unlinkat(snapshots->dir_fd, COME_NAME, 0);
	/* An earlier process may have died between naming one and this. */
	if (fsync(snapshots->dir_fd) != 0) {
		err = rfs_err_from_errno(errno);
		log_errno("snapshot: sync %s", dir);
		snapshots_close(snapshots);
		return err;
	}
	remove_outdated(snapshots);
	*out = snapshots;
	return RFS_ERR_OK;
}

void snapshots_close(struct snapshots *snapshots)
{
	if (!snapshots)
		return;
	close(snapshots->dir_fd);
	free(snapshots);
}

enum rfs_err snapshots_describe(struct lmdbkv *env, struct snapshot_meta *meta)
{
	struct kv kv;
	struct query_state state;
	enum rfs_err err = lmdbkv_begin_read(env, &kv);

	if (err != RFS_ERR_OK)
		return err;
	err = query_state(&kv, &state);
	lmdbkv_end_read(env, &kv);
	if (err != RFS_ERR_OK)
		return err;
	meta->index = state.applied_index;
	meta->term = state.term;
	meta->epoch = state.epoch;
	meta->ts_ns = state.ts_ns;
	return RFS_ERR_OK;
}

/* Read the description that the state in that file contains. */
static enum rfs_err read_meta(const char *path, struct snapshot_meta *meta)
{
	struct lmdbkv *env;
	enum rfs_err err = lmdbkv_open_readonly(path, &env);

	if (err != RFS_ERR_OK)
		return err;
	err = snapshots_describe(env, meta);
	lmdbkv_close(env);
	return err;
}

/* The file will replace a sound base, so it is read back from the disk (E13).
 * Damage must not go from here into snapshots, to peers, or over a later start. */
static enum rfs_err sync_and_check(const char *path, const atomic_bool *stop,
				   struct snapshot_meta *meta)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	enum rfs_err err;

	if (fd < 0 || fsync(fd) != 0) {
		err = rfs_err_from_errno(errno);
		log_errno("snapshot: sync %s", path);
	} else {
		sectors_drop_cache(fd);
		err = hash_file_until(fd, stop, &meta->bytes, meta->sha256);
	}
	if (fd >= 0)
		close(fd);
	return err == RFS_ERR_OK ? lmdbcheck_file(path, stop) : err;
}

enum rfs_err snapshots_copy(struct snapshots *snapshots,
			    const struct lmdbkv_pin *pin,
			    const atomic_bool *stop, struct snapshot_meta *meta)
{
	char path[600];

	snprintf(path, sizeof(path), "%s/%s", snapshots->dir, COPY_NAME);
	discard_copy(snapshots);
	enum rfs_err err = lmdbkv_copy(pin, path, stop);
	if (err == RFS_ERR_OK)
		err = sync_and_check(path, stop, meta);
	if (err == RFS_ERR_OK)
		err = read_meta(path, meta);
	if (err != RFS_ERR_OK)
		discard_copy(snapshots);
	return err;
}

static enum rfs_err publish(struct snapshots *snapshots, const char *from,
			    const struct snapshot_meta *meta)
{
	char name[NAME_BYTES];

	name_make(meta, name);
	bool is_new = faccessat(snapshots->dir_fd, name, F_OK, 0) != 0;
	if (renameat(snapshots->dir_fd, from, snapshots->dir_fd, name) != 0 ||
	    fsync(snapshots->dir_fd) != 0) {
		enum rfs_err err = rfs_err_from_errno(errno);

		log_errno("snapshot: publish %s", name);
		/* Nobody may find a name that a power cut can take away: the log
		 * would be given up for it. A name that existed before is
		 * already durable and must stay. */
		if (is_new)
			unlinkat(snapshots->dir_fd, name, 0);
		return err;
	}
	remove_others(snapshots, name);
	return RFS_ERR_OK;
}

enum rfs_err snapshots_publish(struct snapshots *snapshots,
			       const struct snapshot_meta *meta)
{
	enum rfs_err err = publish(snapshots, COPY_NAME, meta);

	if (err == RFS_ERR_OK)
		changefile_keep(snapshots->dir_fd, meta->index, UINT64_MAX);
	else
		discard_copy(snapshots);
	return err;
}

/* No copy_file_range(2): on XFS and btrfs, state and base would share their
 * blocks, and one bad sector would damage both. */
static enum rfs_err copy_file(int from_fd, int to_fd)
{
	char piece[64 * 1024];
	ssize_t n;

	for (off_t at = 0; (n = pread(from_fd, piece, sizeof(piece), at)) != 0;
	     at += n)
		if (n < 0 || disk_write(to_fd, piece, (size_t)n, (uint64_t)at))
			return rfs_err_from_errno(errno);
	return RFS_ERR_OK;
}

/* Copy fd to a new durable file; what it hashes to is in *meta. A base is
 * read back from the disk for that (E13). */
static enum rfs_err copy_durably(int fd, int dir_fd, const char *name,
				 bool is_base, struct snapshot_meta *meta)
{
	int to = openat(dir_fd, name, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC,
			0600);

	if (to < 0) {
		log_errno("snapshot: create %s", name);
		return rfs_err_from_errno(errno);
	}
	enum rfs_err err = copy_file(fd, to);
	if (err == RFS_ERR_OK && fsync(to) != 0)
		err = rfs_err_from_errno(errno);
	if (is_base)
		sectors_drop_cache(to);
	if (err == RFS_ERR_OK)
		err = hash_file(to, &meta->bytes, meta->sha256);
	else
		log_errno("snapshot: copy to %s", name);
	close(to);
	return err;
}

static bool same_content(const struct snapshot_meta *a,
			 const struct snapshot_meta *b)
{
	return a->bytes == b->bytes &&
	       memcmp(a->sha256, b->sha256, HASH_BYTES) == 0;
}

enum rfs_err snapshots_receive(struct snapshots *snapshots, int fd,
			       const struct snapshot_meta *meta)
{
	struct snapshot_meta got = { 0 };
	char path[600];

	snprintf(path, sizeof(path), "%s/%s", snapshots->dir, COME_NAME);
	enum rfs_err err =
		copy_durably(fd, snapshots->dir_fd, COME_NAME, true, &got);
	if (err == RFS_ERR_OK && !same_content(&got, meta))
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		err = read_meta(path, &got);
	if (err == RFS_ERR_OK &&
	    (got.index != meta->index || got.term != meta->term))
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		err = publish(snapshots, COME_NAME, &got);
	if (err == RFS_ERR_OK)
		changefile_keep(snapshots->dir_fd, UINT64_MAX, 0);
	if (err != RFS_ERR_OK) {
		log_error("snapshot: %" PRIu64 " that arrived: %s", meta->index,
			  rfs_err_text(err));
		unlinkat(snapshots->dir_fd, COME_NAME, 0);
	}
	return err;
}

enum rfs_err snapshots_newest(struct snapshots *snapshots,
			      struct snapshot_meta *meta)
{
	struct name names[LIST_MAX];
	struct stat st;

	*meta = (struct snapshot_meta){ 0 };
	if (list(snapshots, names) == 0)
		return RFS_ERR_NOENT;
	if (fstatat(snapshots->dir_fd, names[0].text, &st, 0) != 0) {
		log_errno("snapshot: %s", names[0].text);
		return RFS_ERR_IO;
	}
	*meta = names[0].meta;
	meta->bytes = (uint64_t)st.st_size;
	return RFS_ERR_OK;
}

enum rfs_err snapshots_open_file(struct snapshots *snapshots,
				 const struct snapshot_meta *meta, int *fd)
{
	char name[NAME_BYTES];

	name_make(meta, name);
	int opened = openat(snapshots->dir_fd, name, O_RDONLY | O_CLOEXEC);
	if (opened < 0) {
		log_errno("snapshot: open %s", name);
		return rfs_err_from_errno(errno);
	}
	*fd = opened;
	return RFS_ERR_OK;
}

enum rfs_err snapshots_open_env(struct snapshots *snapshots,
				const struct snapshot_meta *meta,
				struct lmdbkv **env)
{
	char name[NAME_BYTES];
	char path[sizeof(snapshots->dir) + NAME_BYTES + 1];

	name_make(meta, name);
	snprintf(path, sizeof(path), "%s/%s", snapshots->dir, name);
	return lmdbkv_open_readonly(path, env);
}

enum rfs_err snapshots_verify(struct snapshots *snapshots,
			      const struct snapshot_meta *meta,
			      const atomic_bool *stop)
{
	struct snapshot_meta found;
	int fd = -1;
	enum rfs_err err = snapshots_open_file(snapshots, meta, &fd);

	if (err != RFS_ERR_OK)
		return err;
	sectors_drop_cache(fd);
	err = hash_file_until(fd, stop, &found.bytes, found.sha256);
	close(fd);
	if (err == RFS_ERR_OK &&
	    memcmp(found.sha256, meta->sha256, HASH_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	return err;
}

enum rfs_err snapshots_open_checked(struct snapshots *snapshots,
				    const struct snapshot_meta *meta,
				    struct lmdbkv **env)
{
	enum rfs_err err = snapshots_verify(snapshots, meta, NULL);

	return err == RFS_ERR_OK ? snapshots_open_env(snapshots, meta, env)
				 : err;
}

/* The hash comes before LMDB sees the file: it trusts what it maps. */
static enum rfs_err restore_one(struct snapshots *snapshots,
				const struct name *name, const char *path,
				struct snapshot_meta *meta)
{
	struct snapshot_meta inside = { 0 };
	int fd = -1;
	enum rfs_err err = snapshots_open_file(snapshots, &name->meta, &fd);

	if (err != RFS_ERR_OK)
		return err;
	*meta = name->meta;
	err = copy_durably(fd, AT_FDCWD, path, false, meta);
	close(fd);
	if (err == RFS_ERR_OK &&
	    memcmp(meta->sha256, name->meta.sha256, HASH_BYTES) != 0)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK)
		err = lmdbcheck_file(path, NULL);
	/* The hash is right, so this is no damage. */
	if (err == RFS_ERR_NOTSUP)
		log_error("snapshot: the base was written by another version of "
			  "LMDB, or with another word size or byte order: run "
			  "the node with the LMDB and machine type that wrote it");
	if (err == RFS_ERR_VERSION)
		err = migrate_add_checksums(path);
	if (err == RFS_ERR_OK)
		err = read_meta(path, &inside);
	if (err == RFS_ERR_OK && inside.index != meta->index)
		err = RFS_ERR_CORRUPT;
	if (err != RFS_ERR_OK) {
		log_warn("snapshot: %s: %s", name->text, rfs_err_text(err));
		unlink(path);
	}
	return err;
}

/* Tells whether a failed copy is the fault of its source. */
static bool is_unreadable(struct snapshots *snapshots, const struct name *name)
{
	struct snapshot_meta got;
	int fd = -1;

	if (snapshots_open_file(snapshots, &name->meta, &fd) != RFS_ERR_OK)
		return true;
	enum rfs_err err = hash_file(fd, &got.bytes, got.sha256);
	close(fd);
	return err == RFS_ERR_IO;
}

enum rfs_err snapshots_restore(struct snapshots *snapshots, const char *path,
			       struct snapshot_meta *meta)
{
	struct name names[LIST_MAX];
	size_t count = list(snapshots, names);

	for (size_t i = 0; i < count; i++) {
		enum rfs_err err =
			restore_one(snapshots, &names[i], path, meta);

		if (err == RFS_ERR_OK)
			return err;
		/* Try an older snapshot only if this one is damaged: the log
		 * may not reach back that far. */
		if (err != RFS_ERR_CORRUPT &&
		    !is_unreadable(snapshots, &names[i]))
			return err;
	}
	*meta = (struct snapshot_meta){ 0 };
	return RFS_ERR_NOENT;
}
