/* The walks of volumes. They end at their first failure. */
#include "services/volume/tree.h"

#include <linux/limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/volume/reason.h"
#include "client/lib/session.h"
#include "client/tree/content.h"
#include "client/tree/walk.h"
#include "common/check.h"
#include "common/clone_list.h"
#include "common/pastino.h"
#include "common/table.h"

#define THREADS 16u /* their changes share commits */

struct job {
	struct walk_report report; /* first: on_failure() */
	struct walk walk;
	const atomic_bool *is_stopped;
	_Atomic int err;
	char reason[VOLUME_REASON_BYTES];
	pthread_mutex_t links_lock;
	struct table links;
	struct batch *batch; /* NULL: each file has its own commands */
};

/* The copy of a file that has several names; in a batch also of a directory. */
struct copy_of {
	struct table_link link;
	uint64_t from, to;
};

enum rfs_err tree_list(struct raftfs *fs, uint64_t dir, struct listing *list)
{
	*list = (struct listing){.count = 0};
	const enum rfs_err err = dir ? listing_read(fs, dir, list) : RFS_ERR_OK;

	return err ? volume_fail_cluster(err, "cannot list a directory") : err;
}

enum rfs_err tree_open_dir(struct raftfs *fs, uint64_t parent, const char *name,
			   bool makes, uint32_t mode, uint64_t *ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_lookup(fs, parent, name, &attr);

	if (err == RFS_ERR_NOENT && makes)
		err = raftfs_mkdir(fs, parent, name,
				   &(struct raftfs_new){.mode = mode}, &attr);
	if (err == RFS_ERR_EXIST)
		err = raftfs_lookup(fs, parent, name, &attr);
	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "directory \"%s\"", name);
	if (!S_ISDIR(attr.mode))
		return volume_fail(RFS_ERR_NOTDIR,
				   "\"%s\" is not a directory; symbolic links "
				   "are not followed",
				   name);
	*ino = attr.ino;
	return RFS_ERR_OK;
}

enum rfs_err tree_open_path(struct raftfs *fs, uint64_t top, const char *path,
			    bool makes, uint64_t *ino)
{
	char copy[PATH_MAX], *rest = NULL;
	enum rfs_err err = RFS_ERR_OK;

	snprintf(copy, sizeof(copy), "%s", path);
	for (const char *name = strtok_r(copy, "/", &rest); name && !err;
	     name = strtok_r(NULL, "/", &rest))
		err = tree_open_dir(fs, top, name, makes, 0755, &top);
	if (err == RFS_ERR_OK)
		*ino = top;
	return err;
}

/* --- walking --- */

static struct handle handle_of(struct raftfs *fs, uint64_t ino)
{
	return handle_of_inode(fs, TREE_ROOT_USER,
			       &(struct raftfs_attr){.ino = ino});
}

static void on_failure(void *report, const char *path, enum rfs_err err)
{
	const char *cause = handle_take_cause(err);
	struct job *job = report;
	int none = RFS_ERR_OK;

	job->walk.is_stopped = true;
	if (!atomic_compare_exchange_strong(&job->err, &none, (int)err))
		return;
	if (cause != NULL)
		volume_fail(err, "at \"%s\": %s", basename(path), cause);
	else
		volume_fail_cluster(err, "at \"%s\"", basename(path));
	snprintf(job->reason, sizeof(job->reason), "%s", volume_reason());
}

static enum rfs_err run_walk(const struct walk_verb *verb, struct handle *from,
			     struct place *to, struct batch *batch,
			     const atomic_bool *is_stopped)
{
	struct job job = {.report.fail = on_failure,
			  .is_stopped = is_stopped,
			  .batch = batch,
			  .links_lock = PTHREAD_MUTEX_INITIALIZER};
	struct copy_of *link;

	if (walk_begin(&job.walk, verb, &job.report, &job)) {
		walk_add(&job.walk, from, to->name, to, to->name);
		walk_end(&job.walk);
	}
	while ((link = table_shift(&job.links)) != NULL)
		free(link);
	table_fini(&job.links);
	return job.err ? volume_fail((enum rfs_err)job.err, "%s", job.reason)
		       : RFS_ERR_OK;
}

/* --- copying file by file, for remote clients --- */

/* Nobody sees the new tree yet, so its files need no drafts. */
static enum rfs_err make_file(struct walk_item *item)
{
	const struct handle *from = &item->from;
	const struct raftfs_new as = {
		.mode = (from->attr.mode & S_IFMT) |
			(S_ISLNK(from->attr.mode) ? 0777 : 0700),
		.rdev = from->attr.rdev};
	char *target = NULL;
	enum rfs_err err = S_ISLNK(as.mode) ? from->ops->readlink(from, &target)
					    : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = item->dir->ops->make(item->dir, item->name, &as, target,
					   &item->to);
	free(target);
	return err;
}

/* Does not open item->to if the file has a copy already. */
static enum rfs_err make_or_link(struct job *job, struct walk_item *item)
{
	enum rfs_err err = RFS_ERR_NOMEM;

	pthread_mutex_lock(&job->links_lock);
	struct copy_of *link = table_find(&job->links, item->from.attr.ino);

	if (link != NULL) {
		const struct handle copy = handle_of(item->dir->fs, link->to);

		err = copy.ops->link(&copy, item->dir, item->name);
	} else if ((link = calloc(1, sizeof(*link))) != NULL) {
		err = make_file(item);
		link->from = item->from.attr.ino;
		link->to = item->to.attr.ino;
		if (err ||
		    !table_add(&job->links, link, &link->link, &link->from)) {
			free(link);
			err = err ? err : RFS_ERR_NOMEM;
		}
	}
	pthread_mutex_unlock(&job->links_lock);
	return err;
}

/* Attributes come last, so that no child inherits a default ACL. */
static enum rfs_err copy_attributes(struct walk *walk, struct walk_item *item)
{
	const enum rfs_err err = handle_match_attr(&item->to, &item->from.attr);

	(void)walk;
	return err || item->lacks_xattrs
		       ? err
		       : handle_match_xattrs(&item->from, &item->to, true);
}

static enum rfs_err visit_copy(struct walk *walk, struct walk_item *item)
{
	const struct raftfs_attr *attr = &item->from.attr;
	struct job *job = walk->ctx;
	enum rfs_err err = RFS_ERR_OK;

	if (*job->is_stopped)
		return RFS_ERR_CLOSED;
	if (!S_ISDIR(attr->mode) && attr->nlink > 1)
		err = make_or_link(job, item);
	else if (item->depth > 0)
		err = make_file(item);
	if (err != RFS_ERR_OK || !handle_is_open(&item->to))
		return err;
	item->is_new = true;
	if (S_ISDIR(attr->mode))
		return walk_descend(walk, item);
	if (S_ISREG(attr->mode) && attr->size > 0)
		err = content_copy_file(&item->from, &item->to, false);
	return err ? err : copy_attributes(walk, item);
}

/* --- copying in batches --- */

struct waiting_name {
	struct raftfs_attr source;
	const struct copy_of *dir;
	struct copy_of *copy; /* NULL: no later name refers to it */
	bool is_link;	      /* an earlier name has made `copy` */
	char name[RAFTFS_NAME_MAX + 1];
};

/* Under job->links_lock. The threads only list directories side by side. */
struct batch {
	struct raftfs *fs;
	struct copy_of top;
	bool has_begun, has_failed;
	size_t count;
	struct waiting_name names[CLONE_LIST_ITEMS_MAX];
	uint8_t list[CLONE_LIST_ITEMS_MAX * CLONE_LIST_ITEM_MAX_BYTES];
};

static size_t encode_batch(struct batch *batch)
{
	struct writer w;

	writer_init(&w, batch->list, sizeof(batch->list));
	for (size_t i = 0; i < batch->count; i++) {
		const struct waiting_name *next = &batch->names[i];
		const struct clone_list_item item = {
			next->is_link ? next->copy->to : next->source.ino,
			next->dir->to,
			{(const uint8_t *)next->name, strlen(next->name)}};

		clone_list_put(&w, &item);
		if (next->copy != NULL && !next->is_link)
			next->copy->to = CLONE_LIST_EARLIER + i;
	}
	CHECK(!w.bad);
	return writer_bytes(&w);
}

static enum rfs_err fill_bare(struct raftfs *fs,
			      const struct raftfs_attr *source, uint64_t ino)
{
	struct walk_item item = {
		.from = handle_of_inode(fs, TREE_ROOT_USER, source),
		.to = handle_of(fs, ino)};
	enum rfs_err err = item.to.ops->refresh(&item.to);

	if (err == RFS_ERR_OK && S_ISREG(source->mode) && source->size > 0 &&
	    !(err = content_copy_file(&item.from, &item.to, false)))
		err = item.to.ops->refresh(&item.to);
	return err ? err : copy_attributes(NULL, &item);
}

/* Makes at least one of the waiting names. */
static enum rfs_err send_batch(struct batch *batch)
{
	struct waiting_name *names = batch->names;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_CLONE);
	call.mutation = true;
	call.request.data =
		(ProtobufCBinaryData){encode_batch(batch), batch->list};
	enum rfs_err err = session_run(batch->fs, &call);
	const struct clone_list_result done =
		clone_list_unpack(err ? 0 : call.reply->value);

	call_fini(&call);
	if (done.count == 0 || done.count > batch->count)
		return err ? err : RFS_ERR_IO;
	batch->has_begun = true;
	for (size_t i = 0; i < done.count; i++)
		if (names[i].copy != NULL && !names[i].is_link)
			names[i].copy->to = done.first_ino + i;
	if (done.is_last_bare)
		err = fill_bare(batch->fs, &names[done.count - 1].source,
				done.first_ino + done.count - 1);
	batch->count -= done.count;
	memmove(names, names + done.count, batch->count * sizeof(*names));
	return err;
}

static enum rfs_err add_name(struct job *job, const struct walk_item *item)
{
	const struct raftfs_attr *attr = &item->to.attr;
	struct batch *batch = job->batch;
	struct waiting_name *next = &batch->names[batch->count];
	struct copy_of *copy = table_find(&job->links, attr->ino);

	CHECK(batch->count < CLONE_LIST_ITEMS_MAX && pastino_is(attr->ino));
	next->is_link = copy != NULL;
	if (copy == NULL && (S_ISDIR(attr->mode) || attr->nlink > 1)) {
		if ((copy = calloc(1, sizeof(*copy))) == NULL)
			return RFS_ERR_NOMEM;
		copy->from = attr->ino;
		if (!table_add(&job->links, copy, &copy->link, &copy->from)) {
			free(copy);
			return RFS_ERR_NOMEM;
		}
	}
	next->source = *attr;
	next->copy = copy;
	next->dir = item->depth == 1
			    ? &batch->top
			    : table_find(&job->links, item->dir->attr.ino);
	snprintf(next->name, sizeof(next->name), "%s", item->name);
	return ++batch->count == CLONE_LIST_ITEMS_MAX ? send_batch(batch)
						      : RFS_ERR_OK;
}

/* This walk has one tree, so item->to is the source. */
static enum rfs_err visit_batched(struct walk *walk, struct walk_item *item)
{
	struct job *job = walk->ctx;
	enum rfs_err err = RFS_ERR_OK;

	if (*job->is_stopped)
		return RFS_ERR_CLOSED;
	pthread_mutex_lock(&job->links_lock);
	if (item->depth > 0 && !job->batch->has_failed) {
		err = add_name(job, item);
		job->batch->has_failed = err != RFS_ERR_OK;
	}
	pthread_mutex_unlock(&job->links_lock);
	return err || !S_ISDIR(item->to.attr.mode) ? err
						   : walk_descend(walk, item);
}

static enum rfs_err leave_batched(struct walk *walk, struct walk_item *item)
{
	const struct job *job = walk->ctx;
	struct batch *batch = job->batch;
	enum rfs_err err = RFS_ERR_OK;

	if (item->depth > 0)
		return RFS_ERR_OK;
	while (batch->count > 0 && err == RFS_ERR_OK)
		err = *job->is_stopped ? RFS_ERR_CLOSED : send_batch(batch);
	return err ? err : fill_bare(batch->fs, &item->to.attr, batch->top.to);
}

/* False: the node refuses batches, as for a remote client; nothing was copied.
 */
static bool copy_batched(const struct handle *source, uint64_t to,
			 const atomic_bool *is_stopped, enum rfs_err *err)
{
	static const struct walk_verb verb = {.threads = THREADS,
					      .visits_extra = true,
					      .visit = visit_batched,
					      .leave = leave_batched};
	struct batch *batch = calloc(1, sizeof(*batch));

	if (batch == NULL)
		return false;
	batch->fs = source->fs;
	batch->top.to = to;
	*err = run_walk(&verb, &(struct handle){.ops = NULL},
			&(struct place){.name = ".", .file = *source}, batch,
			is_stopped);
	const bool has_begun = batch->has_begun;

	free(batch);
	return has_begun || *err != RFS_ERR_PERM;
}

enum rfs_err tree_copy(struct raftfs *fs, uint64_t from, uint64_t to,
		       const atomic_bool *is_stopped)
{
	static const struct walk_verb verb = {.threads = THREADS,
					      .visit = visit_copy,
					      .leave = copy_attributes};
	struct handle source = handle_of(fs, from);
	struct place target = {.name = ".", .file = handle_of(fs, to)};
	enum rfs_err err = source.ops->refresh(&source);

	if (err != RFS_ERR_OK)
		return volume_fail_cluster(err, "cannot read the source");
	if (pastino_is(from) && copy_batched(&source, to, is_stopped, &err))
		return err;
	target.file.attr.mode = S_IFDIR;
	return run_walk(&verb, &source, &target, NULL, is_stopped);
}

/* --- removing --- */

static bool is_not_gone(struct walk *walk, const struct walk_item *item,
			enum rfs_err err)
{
	(void)walk;
	(void)item;
	return err != RFS_ERR_NOENT && err != RFS_ERR_STALE;
}

static enum rfs_err visit_remove(struct walk *walk, struct walk_item *item)
{
	const struct job *job = walk->ctx;

	if (*job->is_stopped)
		return RFS_ERR_CLOSED;
	return S_ISDIR(item->to.attr.mode) ? walk_descend(walk, item)
					   : walk_remove(walk, item);
}

enum rfs_err tree_remove(struct raftfs *fs, uint64_t parent, const char *name,
			 const atomic_bool *is_stopped)
{
	static const struct walk_verb verb = {.threads = THREADS,
					      .visits_extra = true,
					      .visit = visit_remove,
					      .leave = walk_remove,
					      .is_failure = is_not_gone};
	struct place place = {.dir = handle_of(fs, parent)};
	const enum rfs_err err = place.dir.ops->open(&place.dir, name, NULL,
						     HANDLE_LOOK, &place.file);

	if (err != RFS_ERR_OK)
		return is_not_gone(NULL, NULL, err)
			       ? volume_fail_cluster(err, "\"%s\"", name)
			       : RFS_ERR_OK;
	snprintf(place.name, sizeof(place.name), "%s", name);
	return run_walk(&verb, &(struct handle){.ops = NULL}, &place, NULL,
			is_stopped);
}
