/* Creates the files of a restore in a thread pool, within a memory limit. */
#include "client/cli/backup/restore_make.h"

#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/cli/backup/backup_file.h"
#include "client/lib/session.h"
#include "client/tree/draft.h"
#include "client/tree/interrupt.h"
#include "client/tree/place.h"
#include "common/os/pool.h"
#include "client/cli/backup/restore_target.h"
#include "common/check.h"
#include "storaged/core/auth/acl.h"

#define THREADS 32u
#define ROOM	48u /* tasks, each with at most one window of data */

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
	struct handle dir;
	struct draft draft;
	pthread_mutex_t lock; /* of the draft, which the first piece begins */
	bool has_draft;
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
	struct maker_share share;
};

/* Every later run would fail in the same way, and only for this name. */
static bool is_final(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_PERM:
	case RFS_ERR_ACCESS:
	case RFS_ERR_DENIED:
	case RFS_ERR_INVALID:
	case RFS_ERR_NOTSUP:
	case RFS_ERR_RANGE:
	case RFS_ERR_NOTDIR:
	case RFS_ERR_NAMETOOLONG:
	case RFS_ERR_FBIG:
	case RFS_ERR_MLINK:
	case RFS_ERR_XDEV:
		return true;
	default:
		return false;
	}
}

void maker_note_error(struct maker *maker, enum rfs_err err)
{
	if (err != RFS_ERR_OK && !is_final(err))
		maker->stopped = true;
}

bool maker_has_stopped(const struct maker *maker)
{
	return maker->stopped || interrupt_is_pending();
}

static bool is_in_shared_dir(const struct restore_node *node)
{
	return node->parent != NULL && node->parent->role == RESTORE_SHARED;
}

/* Name the cure for what only root may do. */
static enum rfs_err explain(const struct maker *maker,
			    const struct restore_node *node, enum rfs_err err)
{
	const struct raftfs_attr *attr =
		&(node->entry->again ? node->first : node)->entry->attr;
	const uint32_t uid = maker->transfer->cli->who.uid;

	if (uid != 0 && (err == RFS_ERR_DENIED ||
			 (err == RFS_ERR_PERM && attr->uid != uid)))
		return handle_refuse(RFS_ERR_PERM,
				     "belongs to user %u and group %u; restore "
				     "it as root",
				     attr->uid, attr->gid);
	if (uid != 0 && err == RFS_ERR_ACCESS && is_in_shared_dir(node))
		return handle_refuse(err,
				     "permission denied; make its directory "
				     "writable, use --into DIR, or "
				     "restore it as root");
	return err;
}

static void fail(struct maker *maker, const struct restore_node *node,
		 enum rfs_err err)
{
	const bool is_taken = err == RFS_ERR_EXIST && is_in_shared_dir(node);

	/* Whatever else is under way fails of the same cause. */
	if (is_final(err) || is_taken ||
	    (!atomic_exchange(&maker->stopped, true) &&
	     !interrupt_is_pending()))
		transfer_fail_handle(maker->transfer, node->entry->path,
				     explain(maker, node, err));
}

/* --- attributes --- */

static struct handle handle_of(const struct maker *maker,
			       const struct restore_node *node)
{
	const struct raftfs_attr attr = {.ino = node->ino};

	return handle_of_inode(maker->fs, maker->transfer->cli->who, &attr);
}

static struct raftfs_new new_of(const struct manifest_entry *entry)
{
	return (struct raftfs_new){
		.who = {entry->attr.uid, entry->attr.gid},
		.mode = entry->attr.mode,
		.rdev = entry->attr.rdev,
		.exclusive = true,
		.dated = true,
		.atime_ns = entry->attr.atime_ns,
		.mtime_ns = entry->attr.mtime_ns,
	};
}

/* One that is refused does not keep the others away, such as an ACL. That
 * comes last, because it may forbid the owner to write. */
static enum rfs_err set_xattrs(const struct handle *file,
			       const struct manifest_entry *entry)
{
	enum rfs_err worst = RFS_ERR_OK;
	const struct manifest_xattr *acl =
		restore_tree_find_xattr(entry, ACL_ACCESS_NAME);
	const size_t first =
		acl != NULL ? (size_t)(acl - entry->xattrs) + 1 : 0;

	for (size_t i = 0; i < entry->xattr_count; i++) {
		const struct manifest_xattr *xattr =
			&entry->xattrs[(first + i) % entry->xattr_count];
		enum rfs_err err = file->ops->setxattr(
			file, xattr->name, xattr->value, xattr->bytes);

		if (err == RFS_ERR_OK)
			continue;
		if (!is_final(err))
			return err;
		worst = err;
	}
	return worst;
}

/* A new owner costs a program its capabilities, so extended attributes come
 * after that. An access control list may change the mode. Other users than root
 * need the permission to write for them. */
static enum rfs_err set_all(struct handle *file,
			    const struct manifest_entry *entry)
{
	struct raftfs_attr first = entry->attr;

	if (entry->xattr_count > 0 && file->who.uid != 0)
		first.mode |= S_IWUSR;
	enum rfs_err err = handle_match_attr(file, &first);

	if (err != RFS_ERR_OK || entry->xattr_count == 0)
		return err;
	err = set_xattrs(file, entry);
	if (err == RFS_ERR_OK)
		err = file->ops->refresh(file);
	return err != RFS_ERR_OK ? err : handle_match_attr(file, &entry->attr);
}

static void count(struct maker *maker, const struct restore_node *node,
		  enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		fail(maker, node, err);
	else
		maker->transfer->done_files++;
}

/* err: of making or finding the file. */
static void complete_entry(struct maker *maker, struct restore_node *node,
			   enum rfs_err err, struct handle *file)
{
	if (err == RFS_ERR_OK) {
		node->ino = file->attr.ino;
		err = set_all(file, node->entry);
	}
	count(maker, node, err);
}

/* Only the answer to a link has a ctime that no other user can have caused. */
static enum rfs_err give_name(const struct maker *maker,
			      struct restore_node *node, struct draft *draft)
{
	struct raftfs_attr attr;

	if (!is_in_shared_dir(node))
		return draft_publish(draft, node->name, false);
	node->exposed_ns = RESTORE_EXPOSED_BEFORE;
	if (draft->name[0] != '\0')
		return draft_publish(draft, node->name, false);
	const enum rfs_err err =
		raftfs_link(maker->fs, draft->file.who, draft->file.attr.ino,
			    node->parent->ino, node->name, &attr);

	if (err == RFS_ERR_OK)
		node->exposed_ns = attr.ctime_ns;
	return handle_error_of_cluster(err);
}

/* The content is worth having, also if an attribute is refused. */
static void publish(struct maker *maker, struct restore_node *node,
		    struct draft *draft)
{
	enum rfs_err err = RFS_ERR_OK;

	if (is_in_shared_dir(node) && !S_ISLNK(node->entry->attr.mode))
		err = restore_target_disinherit(&draft->file);
	if (err == RFS_ERR_OK)
		err = set_all(&draft->file, node->entry);
	if (err != RFS_ERR_OK)
		fail(maker, node, err);
	if (maker_has_stopped(maker))
		return;
	err = give_name(maker, node, draft);
	if (err == RFS_ERR_OK)
		node->ino = draft->file.attr.ino;
	count(maker, node, err);
}

/* --- what is there --- */

static void run_look(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct handle dir = handle_of(maker, node->parent);
	struct handle file;
	const enum rfs_err err =
		dir.ops->open(&dir, node->name, NULL, HANDLE_LOOK, &file);

	if (err == RFS_ERR_OK) {
		node->present_mode = file.attr.mode;
	} else if (err != RFS_ERR_NOENT) {
		node->seen = true;
		fail(maker, node, err);
	}
}

static bool is_as_made(const struct restore_node *node,
		       const struct raftfs_attr *is)
{
	const struct raftfs_attr *want = &node->entry->attr;

	if (node->entry->again)
		return is->ino == node->first->ino;
	return (is->mode & S_IFMT) == (want->mode & S_IFMT) &&
	       is->mtime_ns == want->mtime_ns &&
	       (!S_ISREG(want->mode) || is->size == want->size);
}

static void run_find(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct handle dir = handle_of(maker, node->parent);
	struct handle file;
	enum rfs_err err =
		dir.ops->open(&dir, node->name, NULL, HANDLE_LOOK, &file);

	if (err == RFS_ERR_NOENT)
		return;
	node->seen = true;
	if (err == RFS_ERR_OK && !is_as_made(node, &file.attr)) {
		backup_say("restore", node->entry->path,
			   "changed since the interrupted restore; left as it "
			   "is");
		atomic_store(&maker->transfer->status, CLI_FAILED);
	} else if (node->entry->again || err != RFS_ERR_OK) {
		count(maker, node, err);
	} else if (file.attr.nlink > 1) {
		/* It is complete, and its other name may be within reach of
		 * other users. */
		node->ino = file.attr.ino;
		node->exposed_ns = RESTORE_EXPOSED_BEFORE;
		count(maker, node, err);
	} else {
		complete_entry(maker, node, err, &file);
	}
}

/* --- one name --- */

/* Children come before the mode that may forbid them. */
static void run_dir(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct handle parent = handle_of(maker, node->parent);
	const struct raftfs_new as = {.who = parent.who, .mode = 0700};
	struct handle dir;
	bool is_new;
	enum rfs_err err =
		place_make_dir(&parent, node->name, &as, &dir, &is_new);

	if (err == RFS_ERR_OK && !is_new && !node->is_continued)
		err = RFS_ERR_EXIST;
	/* An earlier run may have finished it. */
	if (err == RFS_ERR_OK && !is_new &&
	    ((dir.attr.mode & 07777) != as.mode ||
	     node->entry->xattr_count > 0))
		err = restore_target_make_private(&dir);
	if (err == RFS_ERR_OK)
		node->ino = dir.attr.ino;
	else
		fail(maker, node, err);
}

static void run_finish_dir(struct maker *maker, struct task *task)
{
	struct handle dir = handle_of(maker, task->node);

	complete_entry(maker, task->node, dir.ops->refresh(&dir), &dir);
}

/* For a shared directory. A special file has a temporary name there, so nobody
 * may open it before it has its ACL. */
static void run_draft(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct handle dir = handle_of(maker, node->parent);
	const struct raftfs_stretch part = {0, task->bytes};
	const struct handle_data data = {task->data, &part, 1};
	struct raftfs_new as = new_of(node->entry);
	struct draft draft;

	if (!S_ISREG(as.mode) && !S_ISLNK(as.mode))
		as.mode &= S_IFMT;
	enum rfs_err err = draft_begin(&draft, &dir, &as, node->entry->target);

	if (err == RFS_ERR_OK && task->bytes > 0)
		err = draft.file.ops->write(&draft.file, &data);
	if (err == RFS_ERR_OK)
		err = draft.file.ops->refresh(&draft.file);
	if (err == RFS_ERR_OK) {
		maker->transfer->done_bytes += task->bytes;
		publish(maker, node, &draft);
	} else {
		fail(maker, node, err);
	}
	draft_end(&draft);
}

static void run_plain(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	const struct handle dir = handle_of(maker, node->parent);
	const struct raftfs_new as = new_of(node->entry);
	struct handle file;
	enum rfs_err err = dir.ops->make(&dir, node->name, &as,
					 node->entry->target, &file);

	complete_entry(maker, node, err, &file);
}

static void run_link(struct maker *maker, struct task *task)
{
	const struct restore_node *node = task->node;
	const struct handle dir = handle_of(maker, node->parent);
	const struct handle first = handle_of(maker, node->first);

	if (node->parent->is_continued)
		run_find(maker, task);
	if (!node->seen)
		count(maker, node, dir.ops->link(&first, &dir, node->name));
}

/* One log entry makes the name with all its content, so it needs no draft. */
static void run_small(struct maker *maker, struct task *task)
{
	struct restore_node *node = task->node;
	struct raftfs_new as = new_of(node->entry);
	struct handle file = handle_of(maker, node);

	as.mode &= 07777;
	enum rfs_err err = handle_error_of_cluster(
		raftfs_put(maker->fs, node->parent->ino, node->name, task->data,
			   task->bytes, &as, &file.attr));

	if (err == RFS_ERR_OK)
		maker->transfer->done_bytes += task->bytes;
	complete_entry(maker, node, err, &file);
}

/* --- files of several pieces --- */

static void publish_file(struct maker_file *file)
{
	struct handle *made = &file->draft.file;
	const enum rfs_err err =
		made->ops->set(made, &file->node->entry->attr, RAFTFS_SET_SIZE);

	if (err == RFS_ERR_OK)
		publish(file->maker, file->node, &file->draft);
	else
		fail(file->maker, file->node, err);
}

static void fail_file(struct maker_file *file, enum rfs_err err)
{
	if (err != RFS_ERR_OK && !atomic_exchange(&file->failed, true))
		fail(file->maker, file->node, err);
}

static bool is_ready(struct maker_file *file)
{
	const struct raftfs_new as = new_of(file->node->entry);

	if (maker_has_stopped(file->maker))
		return false;
	pthread_mutex_lock(&file->lock);
	if (!file->has_draft && !file->failed) {
		fail_file(file,
			  draft_begin(&file->draft, &file->dir, &as, NULL));
		file->has_draft = !file->failed;
	}
	pthread_mutex_unlock(&file->lock);
	return !file->failed;
}

static void release(struct maker_file *file)
{
	if (atomic_fetch_sub(&file->pieces, 1) != 1)
		return;
	if (file->sound && is_ready(file))
		publish_file(file);
	if (file->has_draft)
		draft_end(&file->draft);
	pthread_mutex_destroy(&file->lock);
	free(file);
}

static enum rfs_err write_piece(struct maker_file *file, uint64_t offset,
				const uint8_t *from, size_t bytes)
{
	const struct handle *made = &file->draft.file;
	const struct raftfs_stretch part = {offset, offset + bytes};
	const struct handle_data data = {from, &part, 1};
	const enum rfs_err err = made->ops->write(made, &data);

	if (err == RFS_ERR_OK)
		file->maker->transfer->done_bytes += bytes;
	return err;
}

static void run_piece(struct maker *maker, struct task *task)
{
	(void)maker;
	if (is_ready(task->file))
		fail_file(task->file, write_piece(task->file, task->offset,
						  task->data, task->bytes));
	release(task->file);
}

static enum rfs_err share_some(const struct maker_file *file,
			       const struct raftfs_copy *share, uint64_t *done)
{
	const struct cli *cli = file->maker->transfer->cli;

	return handle_error_of_cluster(
		raftfs_copy_range(cli->fs, cli->who, share, done));
}

/* Otherwise the owner of one file could choose the content of another (B14). */
static bool has_changed(const struct maker *maker,
			const struct maker_share *share)
{
	struct raftfs_attr attr;

	return share->exposed_ns != 0 &&
	       (raftfs_getattr(maker->fs, share->copy.from_ino, &attr) !=
			RFS_ERR_OK ||
		attr.ctime_ns != share->exposed_ns);
}

/* A draft gets its size last. Until then it may end before some zeros. */
static void run_share(struct maker *maker, struct task *task)
{
	struct maker_file *file = task->file;
	struct raftfs_copy rest = task->share.copy;
	const bool is_own = rest.from_ino == 0;
	uint64_t done = 1;

	while (rest.bytes > 0 && done > 0 && is_ready(file)) {
		rest.ino = file->draft.file.attr.ino;
		if (is_own)
			rest.from_ino = rest.ino;
		fail_file(file, share_some(file, &rest, &done));
		rest.from_offset += done;
		rest.offset += done;
		rest.bytes -= done;
	}
	if (!is_own && (done == 0 || has_changed(maker, &task->share)))
		fail_file(file,
			  handle_refuse(RFS_ERR_INVALID,
					"a restored file that has its data was "
					"changed meanwhile; restore it again "
					"with --missing"));
	release(file);
}

/* --- tasks --- */

static void run(void *ctx, struct pool_task *pool_task)
{
	struct maker *maker = ctx;
	struct task *task = (struct task *)pool_task;

	/* A piece counts for its file even when nothing is done for it. */
	if (!maker_has_stopped(maker) || task->file != NULL)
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

void maker_look(struct maker *maker, struct restore_node *node)
{
	add(maker, (struct task){.run = run_look, .node = node});
}

void maker_find(struct maker *maker, struct restore_node *node)
{
	if (has_place(node))
		add(maker, (struct task){.run = run_find, .node = node});
}

void maker_plain(struct maker *maker, struct restore_node *node)
{
	if (has_place(node))
		add(maker,
		    (struct task){.run = is_in_shared_dir(node) ? run_draft
								: run_plain,
				  .node = node});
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
		add(maker,
		    (struct task){.run = is_in_shared_dir(node) ? run_draft
								: run_small,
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
	struct maker_file *file = calloc(1, sizeof(*file));

	CHECK(file != NULL);
	file->dir = handle_of(maker, node->parent);
	pthread_mutex_init(&file->lock, NULL);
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

void maker_file_share(struct maker_file *file, const struct maker_share *share)
{
	file->pieces++;
	add(file->maker,
	    (struct task){.run = run_share, .file = file, .share = *share});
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

struct maker *maker_new(struct transfer *transfer)
{
	struct maker *maker = calloc(1, sizeof(*maker));

	CHECK(maker != NULL);
	maker->transfer = transfer;
	maker->fs = transfer->cli->fs;
	maker->fs->shared->shares_syncs = true;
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
