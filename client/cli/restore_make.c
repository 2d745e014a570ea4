/* Tasks in a pool, as many at a time as memory allows. */
#include "client/cli/restore_make.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"

#define THREADS 32u
#define ROOM	96u /* tasks, each with at most one window of data */

struct maker {
	struct transfer *transfer;
	struct raftfs *fs;
	struct pool *pool;
	sem_t room;
	atomic_bool stopped;
};

struct maker_file {
	struct maker *maker;
	struct restore_node *node;
	atomic_uint pieces; /* under way, and one until the end */
	atomic_bool failed;
	bool sound;
};

struct task {
	struct pool_task task; /* first: a pool task is ours */
	void (*run)(struct maker *maker, struct task *task);
	struct restore_node *node;
	struct maker_file *file;
	uint8_t *data;
	uint64_t offset;
	size_t bytes;
};

static bool is_of_the_cluster(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_NOSPC:
	case RFS_ERR_FULL:
	case RFS_ERR_CLOSED:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_UNKNOWN:
	case RFS_ERR_BUSY:
		return true;
	default:
		return false;
	}
}

static void fail(struct maker *maker, const struct restore_node *node,
		 enum rfs_err err)
{
	bool ends = is_of_the_cluster(err);

	/* Whatever else is under way fails of the same cause. */
	if (!ends || !atomic_exchange(&maker->stopped, true))
		transfer_fail(maker->transfer, node->entry->path, err);
}

/* --- one name --- */

static struct raftfs_new new_of(const struct manifest_entry *entry)
{
	return (struct raftfs_new){
		.who = {entry->attr.uid, entry->attr.gid},
		.mode = S_ISREG(entry->attr.mode) ? entry->attr.mode & 07777
						  : entry->attr.mode,
		.rdev = entry->attr.rdev,
		.exclusive = true,
		.dated = true,
		.atime_ns = entry->attr.atime_ns,
		.mtime_ns = entry->attr.mtime_ns,
	};
}

/* Whatever the node did not take over when it made the inode. */
static enum rfs_err fix_attr(struct maker *maker, struct restore_node *node,
			     const struct raftfs_attr *is)
{
	const struct raftfs_attr *want = &node->entry->attr;
	struct raftfs_attr after;
	uint32_t set = 0;

	if (is->uid != want->uid)
		set |= RAFTFS_SET_UID;
	if (is->gid != want->gid)
		set |= RAFTFS_SET_GID;
	/* A new owner costs the set-id bits. */
	if (!S_ISLNK(want->mode) &&
	    (set != 0 || (is->mode & 07777) != (want->mode & 07777)))
		set |= RAFTFS_SET_MODE;
	if (is->atime_ns != want->atime_ns)
		set |= RAFTFS_SET_ATIME;
	if (is->mtime_ns != want->mtime_ns)
		set |= RAFTFS_SET_MTIME;
	if (set == 0)
		return RFS_ERR_OK;
	enum rfs_err err = raftfs_setattr(maker->fs, maker->transfer->cli->who,
					  node->ino, want, set, &after);

	if (err == RFS_ERR_OK && !S_ISLNK(want->mode) &&
	    (after.mode & 07777) != (want->mode & 07777))
		err = raftfs_setattr(maker->fs, maker->transfer->cli->who,
				     node->ino, want, RAFTFS_SET_MODE, &after);
	return err;
}

static enum rfs_err set_xattrs(struct maker *maker,
			       const struct restore_node *node)
{
	const struct manifest_entry *entry = node->entry;
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < entry->xattr_count && err == RFS_ERR_OK; i++)
		err = raftfs_setxattr(maker->fs, maker->transfer->cli->who,
				      node->ino, entry->xattrs[i].name,
				      entry->xattrs[i].value,
				      entry->xattrs[i].bytes, 0);
	return err;
}

/* A new owner costs a program its capabilities, so extended attributes come
 * after that. An access control list may change the mode. */
static enum rfs_err set_all(struct maker *maker, struct restore_node *node,
			    struct raftfs_attr *attr)
{
	enum rfs_err err = fix_attr(maker, node, attr);

	if (err != RFS_ERR_OK || node->entry->xattr_count == 0)
		return err;
	err = set_xattrs(maker, node);
	if (err == RFS_ERR_OK)
		err = raftfs_getattr(maker->fs, node->ino, attr);
	return err != RFS_ERR_OK ? err : fix_attr(maker, node, attr);
}

static void complete_entry(struct maker *maker, struct restore_node *node,
			   enum rfs_err err, struct raftfs_attr *attr)
{
	if (err == RFS_ERR_OK) {
		node->ino = attr->ino;
		err = set_all(maker, node, attr);
	}
	if (err != RFS_ERR_OK)
		fail(maker, node, err);
	else
		maker->transfer->done_files++;
}

static void run_dir(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	struct raftfs_new as = new_of(node->entry);
	struct raftfs_attr attr;

	/* Children come before the mode that may forbid them. */
	as.mode = 0700;
	as.who = maker->transfer->cli->who;
	enum rfs_err err = raftfs_mkdir(maker->fs, node->parent->ino,
					node->name, &as, &attr);

	if (err == RFS_ERR_OK)
		node->ino = attr.ino;
	else
		fail(maker, node, err);
}

static void run_finish_dir(struct maker *maker, struct task *task)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_getattr(maker->fs, task->node->ino, &attr);

	complete_entry(maker, task->node, err, &attr);
}

static void run_plain(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct manifest_entry *entry = node->entry;
	const struct raftfs_new as = new_of(entry);
	struct raftfs_attr attr;
	enum rfs_err err;

	if (S_ISREG(entry->attr.mode))
		err = raftfs_put(maker->fs, node->parent->ino, node->name, "",
				 0, &as, &attr);
	else if (S_ISLNK(entry->attr.mode))
		err = raftfs_symlink(maker->fs, node->parent->ino, node->name,
				     entry->target, &as, &attr);
	else
		err = raftfs_mknod(maker->fs, node->parent->ino, node->name,
				   &as, &attr);
	complete_entry(maker, node, err, &attr);
}

static void run_link(struct maker *maker, struct task *task)
{
	const struct restore_node *node = task->node;
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_link(maker->fs, maker->transfer->cli->who,
				       node->first->ino, node->parent->ino,
				       node->name, &attr);

	if (err != RFS_ERR_OK)
		fail(maker, node, err);
	else
		maker->transfer->done_files++;
}

static void run_small(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct raftfs_new as = new_of(node->entry);
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_put(maker->fs, node->parent->ino, node->name,
				      task->data, task->bytes, &as, &attr);

	if (err == RFS_ERR_OK)
		maker->transfer->done_bytes += task->bytes;
	complete_entry(maker, node, err, &attr);
}

/* --- large files --- */

/* A file that is not whole would pass for one. */
static void remove_file(struct maker *maker, struct restore_node *node)
{
	enum rfs_err err = raftfs_unlink(maker->fs, maker->transfer->cli->who,
					 node->parent->ino, node->name);

	node->ino = 0;
	if (err != RFS_ERR_OK)
		fail(maker, node, err);
}

static void release(struct maker_file *file)
{
	struct maker *maker = file->maker;
	struct restore_node *node = file->node;
	struct raftfs_attr attr;

	if (atomic_fetch_sub(&file->pieces, 1) != 1)
		return;
	if (file->failed || !file->sound || maker->stopped) {
		remove_file(maker, node);
	} else {
		enum rfs_err err = raftfs_setattr(
			maker->fs, maker->transfer->cli->who, node->ino,
			&node->entry->attr, RAFTFS_SET_SIZE, &attr);

		complete_entry(maker, node, err, &attr);
	}
	free(file);
}

static void run_piece(struct maker *maker, struct task *task)
{
	struct maker_file *file = task->file;

	if (!file->failed && !maker->stopped) {
		enum rfs_err err = raftfs_write(
			maker->fs, maker->transfer->cli->who, file->node->ino,
			task->offset, task->data, task->bytes);

		if (err == RFS_ERR_OK)
			maker->transfer->done_bytes += task->bytes;
		else if (!atomic_exchange(&file->failed, true))
			fail(maker, file->node, err);
	}
	release(file);
}

/* --- tasks --- */

static void run(void *ctx, struct pool_task *pool_task)
{
	struct maker *maker = ctx;
	struct task *task = (struct task *)pool_task;

	/* A piece counts for its file even when nothing is done for it. */
	if (!maker->stopped || task->file != NULL)
		task->run(maker, task);
	free(task->data);
	free(task);
	sem_post(&maker->room);
}

static void add(struct maker *maker, struct task with)
{
	struct task *task = malloc(sizeof(*task));

	CHECK(task != NULL);
	*task = with;
	while (sem_wait(&maker->room) != 0)
		;
	pool_add(maker->pool, &task->task);
}

/* False: a directory above it could not be made, which was reported. */
static bool has_place(const struct restore_node *node)
{
	return node->parent != NULL && node->parent->ino != 0;
}

void maker_dir(struct maker *maker, struct restore_node *node)
{
	if (has_place(node))
		add(maker, (struct task){.run = run_dir, .node = node});
}

void maker_plain(struct maker *maker, struct restore_node *node)
{
	if (has_place(node))
		add(maker, (struct task){.run = run_plain, .node = node});
}

void maker_link(struct maker *maker, struct restore_node *node)
{
	if (has_place(node) && node->first->ino != 0)
		add(maker, (struct task){.run = run_link, .node = node});
}

void maker_small(struct maker *maker, struct restore_node *node, uint8_t *data,
		 size_t bytes)
{
	if (has_place(node))
		add(maker, (struct task){.run = run_small,
					 .node = node,
					 .data = data,
					 .bytes = bytes});
	else
		free(data);
}

void maker_finish_dir(struct maker *maker, struct restore_node *node)
{
	if (node->ino != 0)
		add(maker, (struct task){.run = run_finish_dir, .node = node});
}

struct maker_file *maker_file_begin(struct maker *maker,
				    struct restore_node *node)
{
	struct raftfs_new as = new_of(node->entry);
	struct maker_file *file;
	struct raftfs_attr attr;

	if (!has_place(node) || maker->stopped)
		return NULL;
	enum rfs_err err = raftfs_create(maker->fs, node->parent->ino,
					 node->name, &as, &attr);

	if (err != RFS_ERR_OK) {
		fail(maker, node, err);
		return NULL;
	}
	file = calloc(1, sizeof(*file));
	CHECK(file != NULL);
	node->ino = attr.ino;
	file->maker = maker;
	file->node = node;
	file->pieces = 1;
	return file;
}

void maker_file_piece(struct maker_file *file, uint64_t offset, uint8_t *data,
		      size_t bytes)
{
	file->pieces++;
	add(file->maker, (struct task){.run = run_piece,
				       .file = file,
				       .data = data,
				       .offset = offset,
				       .bytes = bytes});
}

void maker_file_end(struct maker_file *file, bool sound)
{
	file->sound = sound;
	release(file);
}

static void on_tick(void *ctx)
{
	struct maker *maker = ctx;

	transfer_show(maker->transfer);
}

void maker_wait(struct maker *maker)
{
	pool_drain(maker->pool, on_tick);
}

bool maker_has_stopped(const struct maker *maker)
{
	return maker->stopped;
}

struct maker *maker_new(struct transfer *transfer)
{
	struct maker *maker = calloc(1, sizeof(*maker));

	CHECK(maker != NULL);
	maker->transfer = transfer;
	maker->fs = transfer->cli->fs;
	sem_init(&maker->room, 0, ROOM);
	maker->pool = pool_new(THREADS, run, maker);
	if (maker->pool != NULL)
		return maker;
	cli_fail("restore", RFS_ERR_NOMEM);
	free(maker);
	return NULL;
}

void maker_free(struct maker *maker)
{
	if (maker == NULL)
		return;
	maker_wait(maker);
	pool_free(maker->pool);
	sem_destroy(&maker->room);
	free(maker);
}
