/* A walk through an earlier tree and the present one, side by side. */
#include "client/cli/rollback.h"

#include <inttypes.h>
#include <linux/limits.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/listing.h"
#include "client/cli/pool.h"
#include "common/os/clock.h"
#include "common/pastino.h"

#define DEPTH_MAX 2048u
#define THREADS	  32u /* their changes share commits */

struct rollback {
	struct raftfs *fs;
	struct raftfs_who who;
	bool keeps_new;
	void *twins; /* a tree of tsearch(3) */
	struct pool *pool;
	_Atomic uint64_t restored, removed, unchanged;
	_Atomic int status;
	_Atomic bool gave_up;
};

/* A name in the present tree. */
struct spot {
	uint64_t dir;
	const char *name;
	const char *path;
	uint32_t depth;
	const struct raftfs_attr *then; /* NULL: it did not exist */
	const struct raftfs_attr *now;	/* NULL: it does not exist */
};

struct task {
	struct pool_task head;
	struct spot spot;
	char path[];
};

/* The present inode for an earlier one that had several names. */
struct twin {
	uint64_t then;
	uint64_t now;
};

static void visit(struct rollback *r, const struct spot *spot);

/* Without the cluster or the moment, all that follows would fail as well. */
static void report(struct rollback *r, const struct spot *spot,
		   enum rfs_err err)
{
	const int status = cli_fail(spot->path, err);

	r->status = cli_worst(r->status, status);
	if (status != CLI_FAILED || err == RFS_ERR_STALE || cli_has_timed_out())
		r->gave_up = true;
}

static bool is_unchanged(const struct raftfs_attr *then,
			 const struct raftfs_attr *now)
{
	return now != NULL && now->ino == pastino_own(then->ino) &&
	       now->version == then->version;
}

/* --- attributes --- */

/* Give `to` the extended attributes that `listed` has, as `from` has them or
 * lacks them. */
static enum rfs_err match_xattrs(struct rollback *r, uint64_t listed,
				 uint64_t from, uint64_t to)
{
	struct {
		char names[2 * XATTR_LIST_MAX];
		char value[XATTR_SIZE_MAX];
	} *room = malloc(sizeof(*room));
	size_t list_bytes = 0, bytes;

	if (room == NULL)
		return RFS_ERR_NOMEM;
	enum rfs_err err = raftfs_listxattr(r->fs, listed, room->names,
					    sizeof(room->names), &list_bytes);

	for (const char *name = room->names;
	     err == RFS_ERR_OK && name < room->names + list_bytes;
	     name += strlen(name) + 1) {
		err = raftfs_getxattr(r->fs, from, name, room->value,
				      sizeof(room->value), &bytes);
		if (err == RFS_ERR_NODATA)
			err = raftfs_removexattr(r->fs, r->who, to, name);
		else if (err == RFS_ERR_OK && listed == from)
			err = raftfs_setxattr(r->fs, r->who, to, name,
					      room->value, bytes, 0);
	}
	free(room);
	return err;
}

/* As with cp -p, users other than root keep what they cannot give away. */
static enum rfs_err restore_owner(struct rollback *r,
				  const struct raftfs_attr *then,
				  struct raftfs_attr *now)
{
	if (now->uid == then->uid && now->gid == then->gid)
		return RFS_ERR_OK;
	enum rfs_err err = raftfs_setattr(r->fs, r->who, now->ino, then,
					  RAFTFS_SET_UID | RAFTFS_SET_GID, now);

	if (err == RFS_ERR_PERM)
		err = raftfs_setattr(r->fs, r->who, now->ino, then,
				     RAFTFS_SET_GID, now);
	return err == RFS_ERR_PERM ? RFS_ERR_OK : err;
}

/* The owner comes first, because a change of it removes privileges. */
static enum rfs_err restore_attributes(struct rollback *r,
				       const struct raftfs_attr *then,
				       struct raftfs_attr *now)
{
	const uint32_t set = RAFTFS_SET_ATIME | RAFTFS_SET_MTIME |
			     (S_ISLNK(then->mode) ? 0 : RAFTFS_SET_MODE);
	struct raftfs_attr want = *then;
	enum rfs_err err = restore_owner(r, then, now);

	if (now->uid != then->uid || now->gid != then->gid)
		want.mode &= ~(uint32_t)(S_ISUID | S_ISGID);
	if (err == RFS_ERR_OK)
		err = match_xattrs(r, now->ino, then->ino, now->ino);
	if (err == RFS_ERR_OK)
		err = match_xattrs(r, then->ino, then->ino, now->ino);
	if (err == RFS_ERR_OK)
		err = raftfs_setattr(r->fs, r->who, now->ino, &want, set, now);
	return err;
}

/* --- names in a directory --- */

static int by_name(const void *name, const void *entry)
{
	return strcmp(name, ((const struct listing_entry *)entry)->name);
}

static const struct raftfs_attr *find_name(const struct listing *listing,
					   const char *name)
{
	if (listing->count == 0)
		return NULL;
	const struct listing_entry *entry =
		bsearch(name, listing->entries, listing->count, sizeof(*entry),
			by_name);

	return entry != NULL ? &entry->attr : NULL;
}

static void run_task(void *ctx, struct pool_task *task)
{
	visit(ctx, &((struct task *)task)->spot);
	free(task);
}

/* Directories and hard links depend on other names: one thread does them. */
static bool stands_alone(const struct spot *spot)
{
	return (spot->now == NULL || !S_ISDIR(spot->now->mode)) &&
	       (spot->then == NULL ||
		(!S_ISDIR(spot->then->mode) && spot->then->nlink < 2));
}

/* The listings are in use until the pool is drained. */
static void visit_name(struct rollback *r, const struct spot *parent,
		       const char *name, const struct listing *then,
		       const struct listing *now)
{
	const char *dir = strcmp(parent->path, "/") != 0 ? parent->path : "";
	const size_t path_bytes = strlen(dir) + strlen(name) + 2;
	struct task *task = malloc(sizeof(*task) + path_bytes);

	if (task == NULL) {
		report(r, parent, RFS_ERR_NOMEM);
		return;
	}
	snprintf(task->path, path_bytes, "%s/%s", dir, name);
	task->spot = (struct spot){
		.dir = parent->now->ino,
		.name = name,
		.path = task->path,
		.depth = parent->depth + 1,
		.then = find_name(then, name),
		.now = find_name(now, name),
	};
	if (stands_alone(&task->spot))
		pool_add(r->pool, &task->head);
	else
		run_task(r, &task->head);
}

/* The owner of a read-only directory must be able to change its names. */
static enum rfs_err make_writable(struct rollback *r,
				  const struct raftfs_attr *dir)
{
	struct raftfs_attr attr = {.mode = dir->mode | S_IRWXU};

	if (r->who.uid == 0 || r->who.uid != dir->uid || attr.mode == dir->mode)
		return RFS_ERR_OK;
	return raftfs_setattr(r->fs, r->who, dir->ino, &attr, RAFTFS_SET_MODE,
			      &attr);
}

/* New names go first, which makes room in a quota. */
static enum rfs_err visit_names(struct rollback *r, const struct spot *dir)
{
	struct listing then = {.count = 0}, now = {.count = 0};
	enum rfs_err err =
		dir->depth < DEPTH_MAX ? RFS_ERR_OK : RFS_ERR_NAMETOOLONG;

	if (err == RFS_ERR_OK && dir->then != NULL)
		err = listing_read(r->fs, dir->then->ino, &then);
	if (err == RFS_ERR_OK)
		err = make_writable(r, dir->now);
	if (err == RFS_ERR_OK)
		err = listing_read(r->fs, dir->now->ino, &now);
	for (size_t i = 0; i < now.count && !r->keeps_new; i++)
		if (find_name(&then, now.entries[i].name) == NULL)
			visit_name(r, dir, now.entries[i].name, &then, &now);
	pool_drain(r->pool, NULL);
	for (size_t i = 0; i < then.count && err == RFS_ERR_OK; i++)
		visit_name(r, dir, then.entries[i].name, &then, &now);
	pool_drain(r->pool, NULL);
	listing_free(&then);
	listing_free(&now);
	return err;
}

static enum rfs_err remove_present(struct rollback *r, struct spot spot)
{
	enum rfs_err err;

	spot.then = NULL;
	if (r->keeps_new)
		return RFS_ERR_EXIST; /* it is in the way, with another type */
	if (S_ISDIR(spot.now->mode)) {
		err = visit_names(r, &spot);
		if (err == RFS_ERR_OK && !r->gave_up)
			err = raftfs_rmdir(r->fs, r->who, spot.dir, spot.name);
	} else {
		err = raftfs_unlink(r->fs, r->who, spot.dir, spot.name);
	}
	r->removed += err == RFS_ERR_OK;
	return err;
}

static enum rfs_err restore_dir(struct rollback *r, struct spot spot)
{
	const struct raftfs_new as = {.who = r->who, .mode = S_IRWXU};
	struct raftfs_attr dir;
	enum rfs_err err = RFS_ERR_OK;

	if (spot.now != NULL && !S_ISDIR(spot.now->mode)) {
		err = remove_present(r, spot);
		spot.now = NULL;
	}
	if (err == RFS_ERR_OK && spot.now == NULL) {
		err = raftfs_mkdir(r->fs, spot.dir, spot.name, &as, &dir);
		spot.now = &dir;
	}
	if (err == RFS_ERR_OK)
		err = visit_names(r, &spot);
	if (err != RFS_ERR_OK || r->gave_up)
		return err;
	err = raftfs_getattr(r->fs, spot.now->ino, &dir);
	if (err != RFS_ERR_OK || is_unchanged(spot.then, &dir))
		return err;
	return restore_attributes(r, spot.then, &dir);
}

/* --- files --- */

static int by_number(const void *a, const void *b)
{
	const struct twin *left = a, *right = b;

	return (left->then > right->then) - (left->then < right->then);
}

/* 0: none yet. */
static uint64_t find_twin(struct rollback *r, const struct raftfs_attr *then)
{
	if (then->nlink < 2)
		return 0;
	struct twin **found =
		tfind(&(struct twin){.then = then->ino}, &r->twins, by_number);

	return found != NULL ? (*found)->now : 0;
}

static enum rfs_err note_twin(struct rollback *r,
			      const struct raftfs_attr *then, uint64_t ino)
{
	if (then->nlink < 2 || find_twin(r, then) != 0)
		return RFS_ERR_OK;
	struct twin *twin = malloc(sizeof(*twin));

	if (twin == NULL)
		return RFS_ERR_NOMEM;
	*twin = (struct twin){then->ino, ino};
	if (tsearch(twin, &r->twins, by_number) != NULL)
		return RFS_ERR_OK;
	free(twin);
	return RFS_ERR_NOMEM;
}

static enum rfs_err share_content(struct rollback *r,
				  const struct raftfs_attr *then, uint64_t ino)
{
	struct raftfs_copy copy = {
		.from_ino = then->ino, .ino = ino, .bytes = then->size};

	while (copy.bytes > 0) {
		uint64_t copied = 0;
		enum rfs_err err =
			raftfs_copy_range(r->fs, r->who, &copy, &copied);

		if (err != RFS_ERR_OK || copied == 0)
			return err != RFS_ERR_OK ? err : RFS_ERR_CORRUPT;
		copy.from_offset = copy.offset += copied;
		copy.bytes -= copied;
	}
	return RFS_ERR_OK;
}

static enum rfs_err make_copy(struct rollback *r, const struct spot *spot,
			      const char *name, struct raftfs_attr *made)
{
	const struct raftfs_attr *then = spot->then;
	const struct raftfs_new as = {
		.who = r->who,
		.mode = (then->mode & S_IFMT) | S_IRUSR | S_IWUSR,
		.rdev = then->rdev,
	};
	char *target = NULL;
	enum rfs_err err;

	if (S_ISLNK(then->mode)) {
		err = raftfs_readlink(r->fs, then->ino, &target);
		if (err == RFS_ERR_OK)
			err = raftfs_symlink(r->fs, spot->dir, name, target,
					     &as, made);
		free(target);
	} else {
		err = raftfs_mknod(r->fs, spot->dir, name, &as, made);
	}
	if (err == RFS_ERR_OK && S_ISREG(then->mode))
		err = share_content(r, then, made->ino);
	return err == RFS_ERR_OK ? restore_attributes(r, then, made) : err;
}

static enum rfs_err restore_file(struct rollback *r, const struct spot *spot)
{
	const uint64_t twin = find_twin(r, spot->then);
	const struct raftfs_attr *now = spot->now;
	struct raftfs_attr made;
	char name[64];

	if (now != NULL &&
	    (twin ? now->ino == twin : is_unchanged(spot->then, now))) {
		r->unchanged++;
		return note_twin(r, spot->then, now->ino);
	}
	snprintf(name, sizeof(name), ".raftfs-restore-%" PRIx64 "-%" PRIx64,
		 spot->then->ino, (uint64_t)clock_wall_ns());
	enum rfs_err err =
		twin ? raftfs_link(r->fs, r->who, twin, spot->dir, name, &made)
		     : make_copy(r, spot, name, &made);

	if (err == RFS_ERR_OK && now != NULL && S_ISDIR(now->mode))
		err = remove_present(r, *spot);
	if (err == RFS_ERR_OK)
		err = raftfs_rename(r->fs, r->who, spot->dir, name, spot->dir,
				    spot->name, 0);
	if (err != RFS_ERR_OK) {
		report(r, spot,
		       err); /* before the next call replaces the reason */
		(void)!raftfs_unlink(r->fs, r->who, spot->dir, name);
		return RFS_ERR_OK;
	}
	r->restored++;
	return note_twin(r, spot->then, made.ino);
}

/* --- the walk --- */

static void visit(struct rollback *r, const struct spot *spot)
{
	enum rfs_err err;

	if (r->gave_up)
		return;
	if (spot->then == NULL)
		err = remove_present(r, *spot);
	else if (spot->then->version == 0) /* listing.h */
		err = RFS_ERR_ACCESS;
	else if (S_ISDIR(spot->then->mode))
		err = restore_dir(r, *spot);
	else
		err = restore_file(r, spot);
	if (err != RFS_ERR_OK)
		report(r, spot, err);
}

/* The root has no name, and needs none as long as it stays a directory. */
static enum rfs_err locate(struct raftfs *fs, struct spot *spot, char *name,
			   struct raftfs_attr *now)
{
	enum rfs_err err = raftfs_walk_parent(fs, spot->path, now, name);

	spot->name = name;
	spot->now = now;
	if (err == RFS_ERR_INVALID && S_ISDIR(spot->then->mode))
		return raftfs_walk(fs, spot->path, true, now);
	if (err != RFS_ERR_OK)
		return err;
	spot->dir = now->ino;
	err = raftfs_lookup(fs, spot->dir, name, now);
	if (err != RFS_ERR_NOENT)
		return err;
	spot->now = NULL;
	return RFS_ERR_OK;
}

int rollback_run(struct cli *cli, const struct rollback_order *order)
{
	struct rollback r = {
		.fs = cli->fs, .who = cli->who, .keeps_new = order->keeps_new};
	struct spot spot = {.path = order->path, .then = &order->source};
	char name[RAFTFS_NAME_MAX + 1] = "";
	struct raftfs_attr now;
	enum rfs_err err = locate(cli->fs, &spot, name, &now);

	if (err != RFS_ERR_OK) {
		report(&r, &spot, err);
		if (err == RFS_ERR_NOENT)
			fprintf(stderr, "raftfs: make or restore its directory "
					"first\n");
		return r.status;
	}
	r.pool = pool_new(THREADS, run_task, &r);
	if (r.pool == NULL)
		return cli_fail(order->path, RFS_ERR_NOMEM);
	visit(&r, &spot);
	pool_free(r.pool);
	tdestroy(r.twins, free);
	printf("%" PRIu64 " restored, %" PRIu64 " removed, %" PRIu64
	       " unchanged\n",
	       r.restored, r.removed, r.unchanged);
	return r.status;
}
